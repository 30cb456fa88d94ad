"""The banners that can wait."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from wraft.core import Status, is_keeper
from wraft.storage.localstorage import QUOTA as LOCAL_QUOTA
from wraft.web._i18n import N_, _, ngettext
from wraft.web._shell.model.earlier_versions import Reason, Version
from wraft.web._shell.storage.storage_manager import StorageEstimate
from wraft.web._shell.ui.connection import keeper_space_notice
from wraft.web._shell.ui.errors import Update
from wraft.web._shell.ui.facts import Banner, Facts

_LOW_SPACE: Final = 100 * 1024 * 1024
"""Bytes. With less than this, and less than a tenth of the quota, the user is warned."""

_WRONG_CLOCK: Final = 120.0
"""Seconds by which this device's clock must be off before the user is told."""

_SMALLEST_COUNT: Final = 2
"""A shorter time is given in the next smaller unit."""
_UNSTORABLE: Final = N_(
    "A bug in the app has put an invalid value into this {noun}. Please tell whoever made the app."
)
_UNDONE: Final = N_(
    "A bug in the app showed a change that was never saved. Please tell whoever made the app."
)
_SET_ASIDE: Final[dict[Reason, str]] = {
    "replaced": N_(
        "This device kept its earlier version, which may have changes that are missing."
    ),
    "forked": N_(
        "This {noun} also continues under another link, with changes that are missing here."
    ),
    "corrupt": N_(
        "This device kept what it showed before it took the others' version of this {noun}."
    ),
    "cloned": N_("A copy of this device was used elsewhere. This one kept its earlier version."),
    "unreadable": N_("This device still has the last version of this {noun} that it could read."),
    "outdated": N_("Until this page is updated, it keeps the last version that it could read."),
}
_NOT_SET_ASIDE: Final = N_("This browser has no space to keep this version aside.")

_UPDATE_ADVICE: Final[dict[Update, str]] = {
    "checking": N_("Updating…"),
    "stale": N_("They stay on this device. Please tell the site's owner."),
    "failed": N_("The update could not be downloaded. This page tries again."),
    "manual": N_("Reload it."),
}


def reminders(facts: Facts) -> Iterator[Banner]:
    """Yield what can wait."""
    is_usable = facts.status.error is None and not facts.replacement
    if is_usable and facts.has_left_behind and facts.has_old_version:
        # A change to an item that only the old version has would silently do nothing.
        text = _(
            "To add the changes that you made under another link, first add what is "
            "missing from the earlier version, or delete it."
        )
        yield Banner("left-behind", text)
    elif is_usable and facts.has_left_behind:
        text = _(
            "This device has changes that it made under another link. If you add them, "
            "everybody who has this link will see them."
        )
        yield Banner("left-behind", text, {"add-left-behind": _("Add them")})
    if is_usable and facts.old_link_lacks_release:
        text = _("Changes under your old link need another version of this page.")
        yield Banner("old-link-outdated", f"{text} {_(_UPDATE_ADVICE[facts.update])}")
    if facts.status.state.newer_commands and not facts.is_outdated:
        text = _("Some of your changes need another version of this page.")
        yield Banner("newer-changes", f"{text} {_(_UPDATE_ADVICE[facts.update])}")
    if is_usable and facts.awaits_keepers:
        text = _("The server has not followed the new link yet. Keep this page open.")
        yield Banner("old-link-open", text)
    if is_usable and facts.offers_new_link and facts.is_owner:
        text = _("A removed device still has the link, so it can join again.")
        buttons = {"offered-new-link": _("Make a new link…"), "decline-link": _("Keep this link")}
        yield Banner("link-offer", text, buttons)
    if facts.status.state.unstorable:
        more = _(
            "Your changes are still saved, but you cannot make a new link or open a saved copy."
        )
        yield Banner("unstorable", _(_UNSTORABLE, noun=facts.noun), more=more)
    if facts.status.state.undone_change:
        yield Banner("undone-change", _(_UNDONE))
    if is_usable and (notice := keeper_space_notice(facts.status, facts.noun)):
        yield Banner("keeper-space", notice[0], more=notice[1])
    if text := storage_warning(facts.estimate, local_space=facts.local_space):
        yield Banner("storage-warning", text)
    yield from _clock_banners(facts) if is_usable else ()


def _clock_banners(facts: Facts) -> Iterator[Banner]:
    if abs(facts.status.clock.ahead_by) >= _WRONG_CLOCK:
        yield _wrong_clock(facts.status)
    elif facts.status.clock.log_ahead_by >= _WRONG_CLOCK and not facts.is_offline:
        yield _wrong_time(facts)  # Offline, this device's own clock may be behind.


def _wrong_time(facts: Facts) -> Banner:
    text = _(
        "The time in this {noun} is {time} ahead, because a device's clock was wrong.",
        noun=facts.noun,
        time=_duration(facts.status.clock.log_ahead_by),
    )
    if facts.is_owner:
        return Banner("wrong-time", text, {"set-time-back": _("Set it back…")})
    return Banner("wrong-time", f"{text} {_('An owner can set it back.')}", kind="calm")


def _wrong_clock(status: Status) -> Banner:
    is_ahead = status.clock.ahead_by > 0
    time = _duration(abs(status.clock.ahead_by))
    if any(map(is_keeper, status.clock.differing)):
        more = _("If this clock is right, tell the site's owner.")
        ahead = N_("This device's clock is {time} ahead of the server's.")
        behind = N_("This device's clock is {time} behind the server's.")
    else:
        more = _("If this clock is right, the other device's is wrong.")
        ahead = N_("This device's clock is {time} ahead of another device's.")
        behind = N_("This device's clock is {time} behind another device's.")
    text = _(ahead if is_ahead else behind, time=time) + " " + _("Check its date and time.")
    return Banner("wrong-clock", text, kind="calm", more=more)


def _duration(seconds: float) -> str:
    if (days := seconds / 86_400) >= _SMALLEST_COUNT:
        return ngettext("{n} day", "{n} days", round(days))
    if (hours := seconds / 3600) >= _SMALLEST_COUNT:
        return ngettext("{n} hour", "{n} hours", round(hours))
    return ngettext("{n} minute", "{n} minutes", round(seconds / 60))


def owner_notices(facts: Facts) -> Iterator[Banner]:
    if facts.status.error or facts.replacement:
        return
    dismiss = {"dismiss-owner-notice": _("Dismiss")}
    if facts.has_wrong_owner_link:
        text = _("This owner link is incomplete or wrong, so you are a guest here.")
        yield Banner("owner-notice", text, dismiss)
    elif facts.is_demoted:
        text = _(
            "The new link has made this device a guest. To manage the {noun} here again, "
            "open the new owner link.",
            noun=facts.noun,
        )
        more = _("It is in the menu of the device that made the new link.")
        yield Banner("demoted", text, {"dismiss-demotion": _("Dismiss")}, "calm", more=more)
    elif facts.should_keep_owner_link:
        text = _(
            "Keep your owner link, to manage this {noun} from another device.", noun=facts.noun
        )
        yield Banner("owner-notice", text, {"keep-owner-link": _("Show it…"), **dismiss}, "calm")


def set_aside_banner(version: Version, noun: str, *, more: int, can_add: bool) -> Banner:
    """Offer a version that was set aside. Unlike the others, this banner needs no member."""
    text = _(_SET_ASIDE[version.reason], noun=noun) if version.item else _(_NOT_SET_ASIDE)
    others = ""
    if more:
        # Translators: "It" is this device, which has more earlier versions.
        others = ngettext(
            "It has {n} more: delete this one to see the next.",
            "It has {n} more: delete this one to see the next.",
            more,
        )
    buttons = {"add-old-version": _("Add what is missing…")} if can_add else {}
    buttons |= {
        "save-old-version": _("Save as a file"),
        "delete-old-version": _("Delete that version…"),
    }
    return Banner("old-version", text, buttons, more=others)


def storage_warning(estimate: StorageEstimate, *, local_space: int | None) -> str:
    """A warning when little space is left; "" otherwise."""
    usage, quota = estimate.usage, estimate.quota
    is_low = local_space is not None and local_space < LOCAL_QUOTA // 10
    if usage is not None and quota is not None:
        is_low |= quota - usage < min(quota // 10, _LOW_SPACE)
    if not is_low:
        return ""
    return _("This browser's storage for this site is almost full. Delete what you do not need.")
