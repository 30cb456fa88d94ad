"""Tells the user why a change was not saved."""

from __future__ import annotations

from typing import Final

from wraft.core import errors
from wraft.web.page.text import error_text

_SENTENCES: Final[tuple[tuple[type[errors.RaftError], str], ...]] = (
    (
        errors.Overloaded,
        "This change was not saved: too many changes are waiting. Try again in a moment.",
    ),
    (
        errors.SessionExpired,
        (
            "This change has waited for so long that nobody knows whether it was saved. "
            "Look before you repeat it."
        ),
    ),
    (errors.ProposalTooLarge, "This change was not saved, because it is too large: {error}."),
    (
        errors.ClusterVersionTooLow,
        (
            "This change was not saved: another device still shows an older version of this page. "
            "Reload the page there, then try again."
        ),
    ),
    (errors.CommandFailed, "This change was refused, so nothing has changed: {error}."),
    (  # A reload would not help.
        errors.Removed,
        "This change was not saved: this device was removed. Join again, then repeat it.",
    ),
    (
        errors.Stopped,
        "This change was not saved: this device takes no part any more. Reload the page.",
    ),
)


def failed_write(error: BaseException) -> str:
    """A sentence about a proposal that failed with `error`."""
    for kind, text in _SENTENCES:
        if isinstance(error, kind):
            return text.format(error=error_text(error))
    return f"This change failed with an unexpected error: {error_text(error)}."
