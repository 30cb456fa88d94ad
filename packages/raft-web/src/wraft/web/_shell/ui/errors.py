"""Tells the user why the member is not running or a change was not saved, and what to do."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final, Literal, NamedTuple

from wraft.core import errors
from wraft.web._i18n import N_, _, localize
from wraft.web._shell.ui.messages import error_text, translation_or

# --- the error screen -----------------------------------------------------------------------------

_CLEAR: Final = N_(
    "Other devices still have their copies. If one of them is open, you can delete the "
    'copy of this browser under "Your {nouns}", and open the link again to get a new one.'
)
_DAMAGED: Final = N_("This browser's copy of this {noun} is damaged.")
_FULL: Final = N_("This browser's storage for this site is full.")
_FREE: Final = N_(
    "Delete what you do not need here, then try again. What was saved is still there."
)
_NEWER: Final = N_("A newer version of this page stored this {noun}.")
_UPDATE: Final = N_("Try again to get that version. Nothing is lost.")
_UNBLOCK: Final = N_(
    "Free some space, allow site data for this page or leave private browsing, then try "
    "again. What was saved before is still there."
)
_BLOCKED: Final = N_("This browser does not let the page store anything.")
_UNUSABLE: Final = N_("This browser's storage cannot be used.")


class ErrorScreen(NamedTuple):
    """What the error screen says."""

    message: str
    hint: str
    title: str = ""  # "" for that of `page.html`
    button: str = ""  # likewise


_SCREENS: Final[tuple[tuple[type[Exception], str, str], ...]] = (
    (errors.StorageFull, _FULL, _FREE),
    (errors.JournalDamaged, _DAMAGED, _CLEAR),
    (errors.WrongJournal, N_("This browser's copy belongs to another device."), _CLEAR),
    (
        errors.Superseded,
        N_("This device was copied, and the other copy was used in another place."),
        N_('Save what you need. Delete this copy under "Your {nouns}", then open the link again.'),
    ),
    (errors.WrongApp, N_("This {noun} belongs to another app."), N_("The details: {error}.")),
    (errors.UnsupportedVersion, _NEWER, _UPDATE),
    (
        errors.OperationRefused,
        N_("It is not possible to continue with this device's copy."),
        N_("Nothing was changed."),
    ),
    (
        errors.InvalidConfig,
        N_("This site has a wrong setting: {error}."),
        N_("The owner of the site can correct its site.json."),
    ),
)


def stopped_screen() -> ErrorScreen:
    """The screen after the user stopped the member."""
    return ErrorScreen(
        _("The other devices know that this one has stopped. Its copy is still in this browser."),
        _("Continue when you like. Until then, one device less may leave."),
        title=_("This device has stopped"),
        button=_("Continue"),
    )


def moved_screen(noun: str) -> ErrorScreen:
    """The screen after another tab of this browser has taken over."""
    return _other_tab_screen(
        _("This {noun} is open in another tab now. Nothing is lost.", noun=noun),
        _("To see what others see, open the link in a private window or in another browser."),
    )


def _other_tab_screen(message: str, hint: str) -> ErrorScreen:
    """Its button reloads the page, which then takes over."""
    return ErrorScreen(message, hint, title=_("Open in another tab"), button=_("Use it here"))


def error_screen(error: BaseException, noun: str) -> ErrorScreen:
    """Return the screen for the error that stopped the member or prevented it from starting.

    :param noun: what the app calls its data
    """
    while isinstance(error, BaseExceptionGroup) and len(error.exceptions) == 1:
        error = error.exceptions[0]
    if isinstance(error, errors.StorageInUse):
        return _other_tab_screen(
            _("This {noun} is open in another tab of this browser.", noun=noun),
            _("Continue there, or use it here. If that does not work, close the other tab first."),
        )
    text = error_text(error)
    for kind, message, hint in _SCREENS:
        if isinstance(error, kind):
            return ErrorScreen(_(message, error=text, noun=noun), _(hint, error=text, noun=noun))
    if isinstance(error, errors.StorageFailed):
        english = f"This browser does not let the page store anything: {text}."
        return ErrorScreen(translation_or(english, _BLOCKED), _(_UNBLOCK))
    if isinstance(error, errors.StorageError):
        return ErrorScreen(translation_or(f"{text}.", _UNUSABLE), _("Fix that, then try again."))
    return ErrorScreen(
        _("An unexpected error stopped this page: {error}.", error=text),
        _(
            "Try again. What was saved before is still there. The browser's console has the "
            "details."
        ),
    )


# --- a page that cannot apply the log -------------------------------------------------------------

Update = Literal["checking", "stale", "failed", "manual"]
"""What `requestUpdate` in `keep_site.mjs` returns; "manual" in a page that we must not reload."""

_OUTDATED: Final[dict[Update, str]] = {
    "checking": N_("The saved data needs another version of this page. Updating…"),
    "stale": N_(
        "The saved data needs another version of this page, which this site does not have. "
        "Nothing is lost. Please tell its owner."
    ),
    "failed": N_(
        "The saved data needs another version of this page, which could not be downloaded. "
        "Nothing is lost. This page tries again."
    ),
    "manual": N_(
        "The saved data needs another version of this page. Reload the page. Nothing is lost."
    ),
}


def outdated_notice(update: Update, *, lacks_release: bool, is_stuck: bool = False) -> str:
    """Why this page shows no newer changes, and what happens next."""
    if is_stuck:
        return _(
            "This page cannot carry out one of the changes, so it is out of date. Reload the page."
        )
    if lacks_release or update == "manual":
        return _(_OUTDATED[update])
    return _(
        "This version of the page cannot read the saved data, so the view may be "
        "incomplete. Nothing is lost. Please tell its developer."
    )


# --- changes --------------------------------------------------------------------------------------

NO_SPACE: Final = N_(
    "This browser has no space for your latest changes. Only this tab has them: do not "
    "close it until they are saved."
)

_NOT_SAVED: Final[dict[type[errors.RaftError], str]] = {
    errors.TooLarge: N_(
        "This change was not saved: it is too large. Shorten it, or split it into several parts."
    ),
    errors.Overloaded: N_(
        "This change was not saved: too many changes are waiting. Try again when they are saved."
    ),
    errors.StorageFailed: N_(
        "This change was not saved: this browser's storage is full or blocked. Free some "
        "space and retry."
    ),
    errors.QuotaExceeded: N_(
        "This change was not saved: there is no room for more. Delete something, then try again."
    ),
    errors.Stopped: N_(
        "This change was not saved: this device has stopped. Copy what you typed, then reload "
        "the page."
    ),
}

_SENTENCE_ENDS: Final = tuple(".!?…。؟।\N{FULLWIDTH EXCLAMATION MARK}\N{FULLWIDTH QUESTION MARK}")

_ID: Final = re.compile(r"^(\w+[:-])?[0-9a-f]{16,}$")


def failed_write(error: BaseException) -> str:
    """Return the message for a proposal that failed with `error`."""
    if isinstance(error, errors.OutcomeUnknown):
        return _("It is not certain that this change was saved. Check before you repeat it.")
    for kind, message in _NOT_SAVED.items():
        if isinstance(error, kind):
            return _(message)
    return _(
        "The app could not make this change. Details for its developer: {error}.",
        error=error_text(error),
    )


def obsolete_change(command: object, *, is_unknown: bool) -> str:
    """Return the message for a change that this version cannot read, quoting the user's input.

    :param command: as plain data
    """
    name = command.get("type") if isinstance(command, dict) else None
    if name and is_unknown:
        message = N_(
            "The change “{name}” may not have been saved, because this page has been updated since."
        )
    elif name:
        message = N_("The change “{name}” was not saved, because this page has been updated since.")
    elif is_unknown:
        message = N_("A change may not have been saved, because this page has been updated since.")
    else:
        message = N_("A change was not saved, because this page has been updated since.")
    return _with_input(_(message, name=str(name).replace("_", " ")), command)


def refused_change(command: object, error: errors.RaftError) -> str:
    """Return why a change was not saved, quoting the user's input.

    :param command: as plain data
    """
    if not isinstance(error, errors.Refused):
        return _with_input(failed_write(error), command)
    text = refusal_text(str(error)).strip()
    return _with_input(text if text.endswith(_SENTENCE_ENDS) else f"{text}.", command)


def refusal_text(message: str) -> str:
    """Return the message of a `Refused` in the page's language."""
    return localize(message) if message else _("This is not possible now.")


def _with_input(message: str, command: object) -> str:
    if not (values := ", ".join(dict.fromkeys(_entered_values(command)))):
        return message
    # Translators: "It" is a change that was not saved, and {values} is what the user had entered.
    contents = _("It contained {values}.", values=values)
    return f"{message} {contents}"


def _entered_values(data: object) -> Iterator[str]:
    """Yield the texts and numbers in plain data, without the tags and ids that nobody typed."""
    if isinstance(data, dict):
        data = [value for name, value in data.items() if name != "type"]
    if isinstance(data, list):
        for item in data:
            yield from _entered_values(item)
    elif isinstance(data, str) and data and not _ID.search(data):
        # Translators: Use the quotation marks of your language.
        yield _("“{text}”", text=data)
    elif type(data) in (int, float):
        yield str(data)
