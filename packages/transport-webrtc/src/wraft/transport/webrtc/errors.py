"""The errors of this package. Faults of peers and of the network are events, never errors.

Exception
+-- TransportError
|   +-- WebRTCUnavailable      the browser has no WebRTC
|   +-- CodeRefused            a connection code cannot be used, for a `CodeFault`
+-- ValueError                 an invalid key, address or setting; a payload that is too large
|   +-- InvalidInvitationError the text that a user pasted has no cluster key
+-- RuntimeError               a transport was started twice
"""

import enum


class TransportError(Exception):
    """An error whose message is written for the user of a page."""


class WebRTCUnavailable(TransportError):
    """The browser has no WebRTC."""


class CodeFault(enum.Enum):
    """Why a connection code cannot be used."""

    INCOMPLETE = "it is not a whole code, or the code of another cluster"
    OWN = "this member made it"
    OUTDATED = "it answers an offer that this member does not have any more"
    CONNECTED = "its member is connected already"


class CodeRefused(TransportError):
    """A connection code cannot be used."""

    def __init__(self, fault: CodeFault) -> None:
        super().__init__(f"This connection code cannot be used: {fault.value}.")
        self.fault = fault
