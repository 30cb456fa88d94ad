"""Turns errors and amounts into text for the user."""

from __future__ import annotations


def error_text(error: BaseException) -> str:
    """The error's message without a full stop at the end, or its class if it has no message."""
    text = str(error).strip().rstrip(".")
    return text or type(error).__name__


def size_text(units: int) -> str:
    """An amount of storage: "812 B", "3.4 KB", "1.2 MB".

    :param units: bytes, or code units of local storage, which takes one for each character we write
    """
    if units < 1024:
        return f"{units} B"
    amount = units / 1024
    for unit in ("KB", "MB", "GB"):
        if amount < 1024:
            return f"{amount:.1f} {unit}"
        amount /= 1024
    return f"{amount:.1f} TB"
