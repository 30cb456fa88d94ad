"""The errors of this package. Faults of peers and of the network are events, never errors.

Exception
+-- TransportError
|   +-- WebRTCUnavailable      the browser has no WebRTC
+-- ValueError                 an invalid key, address or setting; a payload that is too large
|   +-- InvalidInvitationError the text that a user pasted has no cluster key
+-- RuntimeError               a transport was started twice
"""


class TransportError(Exception):
    """An error whose message is written for the user of a page."""


class WebRTCUnavailable(TransportError):
    """The browser has no WebRTC."""
