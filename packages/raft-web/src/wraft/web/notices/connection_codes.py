"""What the dialog for connection codes says when a code cannot be used."""

from __future__ import annotations

from typing import Final

from wraft.transport.webrtc.errors import CodeFault

NO_CODE: Final = (
    "This is not a whole code. Scan it again, or copy it again on the other device and paste all "
    "of it."
)
NOT_FOUND: Final = (
    "The devices did not find each other. Connect both to the same Wi-Fi, or one to the hotspot of "
    "the other. Then begin again with new codes."
)
NO_CAMERA: Final = (
    "This page cannot use a camera here. Copy the code on the other device and paste it instead."
)

_FAULTS: Final = {
    CodeFault.INCOMPLETE: NO_CODE,
    CodeFault.OWN: (
        "This is the code of this device. Use the one that the other device shows when it has "
        "scanned this one."
    ),
    CodeFault.OUTDATED: (
        "This code answers an older one. Let the other device scan the code that you see here, "
        "then use its new one."
    ),
    CodeFault.CONNECTED: "The other device is connected already.",
}


def code_problem(fault: CodeFault) -> str:
    """Say why a code cannot be used, and what to do."""
    return _FAULTS[fault]


def other_session_problem(noun: str) -> str:
    """Say that a code answers one of another list."""
    return f"This code belongs to another {noun}. Let the other device scan the code you see here."
