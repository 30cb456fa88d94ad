"""Says to a server's operator why an introducer does not work, and what to do.

The sentences of an introducer are for the users of pages: "Reload the page" helps no server.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

if TYPE_CHECKING:
    from wraft.transport.webrtc import IntroducerStatus

_ADVICE: Final = {
    "bad_token": "Give this member a valid token with --introducer-token-file. The file is read "
    "again at each attempt, so a new token in it needs no restart.",
    "bad_protocol": "Update the older of the two programs.",
    "room_full": "Stop members that nobody needs.",
    "too_many_rooms": "Raise --connections of the introducer, or use another one.",
    "too_many_connections": "Raise --connections or --address-connections of the introducer.",
    "replaced": "If another process runs this member, stop one of the two.",
}
"""What an operator can do, by the code of the refusal. It replaces the advice to the user of a
page, which is all after the first sentence."""
_BROKER: Final = (
    "Correct the user name and the password in --introducer, or the access rules of the broker."
)


def explain_refusal(code: str, message: str) -> tuple[str, str]:
    """Return why an introducer refuses a member, and what to do; "" if there is nothing to do."""
    if code == "broker":
        return _sentence(message), _BROKER
    if code in _ADVICE:
        return _sentence(message.partition(". ")[0]), _ADVICE[code]
    return _sentence(message), ""


def for_operator(status: IntroducerStatus) -> IntroducerStatus:
    """Return the status with a problem that a server's operator understands."""
    if status.problem is None:
        return status
    if status.code is not None:
        problem = " ".join(explain_refusal(status.code, status.problem)).strip()
    elif status.state == "lost":
        problem = f"{status.problem} `wraft doctor --introducer {status.address}` says why."
    else:
        return status
    return msgspec.structs.replace(status, problem=problem)


def _sentence(text: str) -> str:
    return text.rstrip(". ") + "."
