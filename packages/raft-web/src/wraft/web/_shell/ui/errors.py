"""Tells the user why the member is not running or a change was not saved, and what to do."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from wraft.core import errors
from wraft.web._shell.ui.messages import error_text

# --- the error screen -----------------------------------------------------------------------------

_CLEAR: Final = (
    "Other devices still have their copies. If one of them is open, you can delete the copy of "
    'this browser under "Your {noun}s", and open the link again to get a new one.'
)
_DAMAGED: Final = "This browser's copy of this {noun} is damaged."
_FULL: Final = "This browser's storage for this site is full."
_FREE: Final = "Delete what you do not need here, then try again. What was saved is still there."
_NEWER: Final = "A newer version of this page stored this {noun}."
_UPDATE: Final = "Try again to get that version. Nothing is lost."
_RETRY: Final = "Fix that, then try again."


class ErrorScreen(NamedTuple):
    """What the error screen says."""

    message: str
    hint: str
    title: str = ""  # "" for that of `page.html`
    button: str = ""  # likewise


_SCREENS: Final[tuple[tuple[type[Exception], str, str], ...]] = (
    (errors.StorageFull, _FULL, _FREE),
    (errors.JournalDamaged, _DAMAGED, _CLEAR),
    (errors.WrongJournal, "This browser's copy belongs to another device.", _CLEAR),
    (
        errors.Superseded,
        "This device was copied, and the other copy was used in another place.",
        'Save what you need. Delete this copy under "Your {noun}s", then open the link again.',
    ),
    (errors.WrongApp, "This {noun} belongs to another app.", "The details: {error}."),
    (errors.UnsupportedVersion, _NEWER, _UPDATE),
    (
        errors.StorageFailed,
        "This browser does not let the page store anything: {error}.",
        (
            "Free some space, allow site data for this page or leave private browsing, then try "
            "again. What was saved before is still there."
        ),
    ),
    (errors.StorageError, "{error}.", _RETRY),
    (
        errors.OperationRefused,
        "It is not possible to continue with this device's copy.",
        "Nothing was changed.",
    ),
    (
        errors.InvalidConfig,
        "This site has a wrong setting: {error}.",
        "The owner of the site can correct its site.json.",
    ),
)


STOPPED: Final = ErrorScreen(
    "The other devices know that this one has stopped. Its copy is still in this browser.",
    "Continue when you like. Until then, one device less may leave.",
    title="This device has stopped",
    button="Continue",
)
"""The screen after the user stopped the member."""


def moved_screen(noun: str) -> ErrorScreen:
    """The screen after another tab of this browser has taken over."""
    return _other_tab_screen(
        f"This {noun} is open in another tab now. Nothing is lost.",
        "To see what others see, open the link in a private window or in another browser.",
    )


def _other_tab_screen(message: str, hint: str) -> ErrorScreen:
    """Its button reloads the page, which then takes over."""
    return ErrorScreen(message, hint, title="Open in another tab", button="Use it here")


def error_screen(error: BaseException, noun: str) -> ErrorScreen:
    """Return the screen for the error that stopped the member or prevented it from starting.

    :param noun: what the app calls its data
    """
    while isinstance(error, BaseExceptionGroup) and len(error.exceptions) == 1:
        error = error.exceptions[0]
    if isinstance(error, errors.StorageInUse):
        return _other_tab_screen(
            f"This {noun} is open in another tab of this browser.",
            "Continue there, or use it here. If that does not work, close the other tab first.",
        )
    text = error_text(error)
    for kind, message, hint in _SCREENS:
        if isinstance(error, kind):
            return ErrorScreen(
                message.format(error=text, noun=noun), hint.format(error=text, noun=noun)
            )
    return ErrorScreen(
        f"An unexpected error stopped this page: {text}.",
        "Try again. What was saved before is still there. The browser's console has the details.",
    )


# --- a page that cannot apply the log -------------------------------------------------------------

Update = Literal["checking", "stale", "failed", "manual"]
"""What `requestUpdate` in `keep_site.mjs` returns; "manual" in a page that we must not reload."""

_OUTDATED: Final[dict[Update, str]] = {
    "checking": ". Updating…",
    "stale": (", which this site does not have. Nothing is lost. Please tell its owner."),
    "failed": ", which could not be downloaded. Nothing is lost. This page tries again.",
    "manual": ". Reload the page. Nothing is lost.",
}


def outdated_notice(update: Update, *, lacks_release: bool, is_stuck: bool = False) -> str:
    """Why this page shows no newer changes, and what happens next."""
    if is_stuck:
        return (
            "This page cannot carry out one of the changes, so it is out of date. Reload the page."
        )
    if lacks_release or update == "manual":
        return f"The saved data needs another version of this page{_OUTDATED[update]}"
    return (
        "This version of the page cannot read the saved data, so the view may be incomplete. "
        "Nothing is lost. Please tell its developer."
    )


# --- changes --------------------------------------------------------------------------------------

NO_SPACE: Final = (
    "This browser has no space for your latest changes. Only this tab has them: do not close it "
    "until they are saved."
)

_NOT_SAVED: Final[dict[type[errors.RaftError], str]] = {
    errors.TooLarge: "it is too large. Shorten it, or split it into several parts.",
    errors.Overloaded: "too many changes are waiting. Try again when they are saved.",
    errors.StorageFailed: "this browser's storage is full or blocked. Free some space and retry.",
    errors.QuotaExceeded: "there is no room for more. Delete something, then try again.",
    errors.Stopped: "this device has stopped. Copy what you typed, then reload the page.",
}

_ID: Final = re.compile(r"^(\w+[:-])?[0-9a-f]{16,}$")


def failed_write(error: BaseException) -> str:
    """Return the message for a proposal that failed with `error`."""
    if isinstance(error, errors.OutcomeUnknown):
        return "It is not certain that this change was saved. Check before you repeat it."
    for kind, reason in _NOT_SAVED.items():
        if isinstance(error, kind):
            return f"This change was not saved: {reason}"
    return f"The app could not make this change. Details for its developer: {error_text(error)}."


def obsolete_change(command: object, *, is_unknown: bool) -> str:
    """Return the message for a change that this version cannot read, quoting the user's input.

    :param command: as plain data
    """
    verb = "may not have been" if is_unknown else "was not"
    name = command.get("type") if isinstance(command, dict) else None
    change = f"The change “{name}”".replace("_", " ") if name else "A change"
    message = f"{change} {verb} saved, because this page has been updated since."
    entered = ", ".join(dict.fromkeys(_entered_values(command)))
    return f"{message} It contained {entered}." if entered else message


def refused_change(command: object, error: errors.RaftError) -> str:
    """Return why a change was not saved, quoting the user's input.

    :param command: as plain data
    """
    is_for_user = isinstance(error, errors.Refused)
    message = f"{error_text(error)}." if is_for_user else failed_write(error)
    entered = ", ".join(dict.fromkeys(_entered_values(command)))
    return f"{message} It contained {entered}." if entered else message


def _entered_values(data: object) -> Iterator[str]:
    """Yield the texts and numbers in plain data, without the tags and ids that nobody typed."""
    if isinstance(data, dict):
        data = [value for name, value in data.items() if name != "type"]
    if isinstance(data, list):
        for item in data:
            yield from _entered_values(item)
    elif isinstance(data, str) and data and not _ID.search(data):
        yield f"“{data}”"
    elif type(data) in (int, float):
        yield str(data)
