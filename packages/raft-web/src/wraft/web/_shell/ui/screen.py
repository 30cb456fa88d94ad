"""Decides what a member's page tells the user and offers, from plain facts and without I/O.

To add a banner, yield it in `obstacles`, in `reminders`, or below if it is about waiting. If it
needs a new fact or action, `Presenter` provides that.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final, Literal, NamedTuple

from wraft.core import Role, Status, is_keeper
from wraft.core.errors import (
    OutcomeUnknown,
)
from wraft.core.unstable import Level
from wraft.web._i18n import N_, _, ngettext
from wraft.web._shell.ui.facts import Banner, Facts, Opening
from wraft.web._shell.ui.obstacles import (
    obstacles,
    past_mismatch,
)
from wraft.web._shell.ui.opening import describe_opening, lacks_source
from wraft.web._shell.ui.reminders import (
    owner_notices,
    reminders,
)
from wraft.web._shell.ui.saving import CHANGING_KIND, describe_saving, is_warning
from wraft.web.app import Saving


class Screen(NamedTuple):
    """Everything that the shell says around the app."""

    saving: Saving
    banners: Sequence[Banner]  # the most serious first
    opening: Opening | None
    error: str  # the most serious one, for `JoinedRoom.error`


def decide(facts: Facts) -> Screen:
    """Return what the page tells the user and offers."""
    saving = CHANGING_KIND
    if not facts.is_changing_kind:
        saving = describe_saving(
            facts.status,
            is_borrowed=facts.is_borrowed,
            is_refused=bool(facts.keeper_error),
            is_slow=facts.is_slow,
            is_closed=bool(facts.replacement),
            unsaved=len(facts.refusals),
        )
    banners = [
        *obstacles(facts, saving),
        *_saving_warning(facts, saving),
        *_refusals(facts),
        *_delays(facts),
        *reminders(facts),
        *past_mismatch(facts),
        *owner_notices(facts),
    ]
    if not facts.has_app:
        opening = describe_opening(facts)
        return Screen(saving, banners, opening, opening.message)
    errors = (banner.error for banner in banners if banner.error)
    otherwise = "" if facts.status.keepers else facts.connection_error
    return Screen(saving, banners, None, next(errors, otherwise))


_ONLY_BORROWED: Final = N_(
    "Nobody who has this {noun} is here, and this device has not stored it yet."
)


def _saving_warning(facts: Facts, saving: Saving) -> Iterator[Banner]:
    """Yield the bar's warning if there is no bar, because the app may not show it."""
    if not facts.has_bar and is_warning(saving):
        is_halted = saving.level is Level.HALTED
        yield Banner("saving-warning", saving.text, kind="halted" if is_halted else "transient")


def _refusals(facts: Facts) -> Iterator[Banner]:
    """Yield the way to refused changes, which the app may show far outside the screen."""
    if not (count := len(facts.refusals)):
        return
    text = ngettext(
        "{n} of your changes was not saved.", "{n} of your changes were not saved.", count
    )
    if any(isinstance(error, OutcomeUnknown) for error in facts.refusals):
        text = ngettext(
            "{n} of your changes may not have been saved.",
            "{n} of your changes may not have been saved.",
            count,
        )
    yield Banner("refused", text, {"show-refused": _("Show it") if count == 1 else _("Show next")})


def _delays(facts: Facts) -> Iterator[Banner]:
    """Yield what the page is waiting for, and how to stop waiting."""
    status = facts.status
    if status.error is not None:
        return
    is_paused = facts.may_recover and not (facts.is_kept or facts.replacement)
    if status.state.stuck_entry or status.recovery.recovering_members:
        is_paused = False  # Waiting for the others may not help.
    if is_paused and (facts.has_silent_peer or not facts.connection_error):
        yield _paused(facts)
        return
    if (text := facts.connection_error) and status.leader is None:
        yield Banner("connection-error", text, {}, "transient", links_to_check=not facts.is_offline)
    elif _is_preview(facts) and lacks_source(status) and not facts.replacement:
        text = _(_ONLY_BORROWED, noun=facts.noun)
        yield Banner("only-borrowed", text, {"save-borrowed": _("Save as a file")}, "calm")
    if facts.should_recover and status.state.stuck_entry:
        text = _("If reloading does not help, you can drop that change.")
        yield Banner("stuck", text, {"stuck-options": _("Continue without it…")})
    elif facts.should_recover:
        yield Banner(
            "lost", "", {"new-cluster-options": _("Are the others not coming back?")}, "calm"
        )
    recovering = set(status.recovery.recovering_members) & {status.node_id, *status.connected}
    if device := _device_to_mention(status, recovering):
        text = _(_CATCHING_UP[device])
        yield Banner("catching-up", text, kind="calm")


def _is_preview(facts: Facts) -> bool:
    """Whether the page shows data of a cluster that has not admitted this device yet.

    The data is either borrowed, or comes from a keeper whose log ends in an unfinished handover.
    """
    if facts.is_borrowed:
        return True
    status = facts.status
    outgoing = status.configuration.outgoing
    is_handing_over = bool(outgoing) and any(map(is_keeper, status.voters))
    is_member = status.node_id in {*outgoing, *status.voters, *status.learners}
    return facts.has_app and is_handing_over and not is_member


def _paused(facts: Facts) -> Banner:
    text = _("This {noun} is paused until the others open it again.", noun=facts.noun)
    more = ""
    if facts.has_newer_link:
        text = _(
            "This {noun} is paused. You have already opened a newer link: see “Your {nouns}”.",
            noun=facts.noun,
        )
    elif not facts.has_met_others:  # Nobody may be left to say that the link was replaced.
        more = _("If they have it open, ask whether they have a newer link.")
    buttons = {"continue-alone": _("Are the others not coming back?")}
    if facts.has_keepers and facts.is_owner:
        buttons = {"kept-link": _("Continue without them…")}
    elif facts.has_keepers:
        text += " " + _("Its creator can make a link that always works.")
    return Banner(
        "paused", text, buttons, "calm", links_to_check=bool(facts.connection_error), more=more
    )


RECOVERED_ALONE: Final = N_(
    "The browser ended without notice, and may have lost the newest changes. No other "
    "device has them, so this one continues with what it has."
)

_CATCHING_UP: Final = {
    "this": N_(
        "This device may have missed the newest changes, and is getting them from the others now."
    ),
    "other": N_(
        "Another device may have missed the newest changes, and is getting them from the "
        "others now."
    ),
}
_CAUGHT_UP: Final = {
    "this": N_("This device is up to date again."),
    "other": N_("Another device is up to date again."),
}


def recovery_notes(before: Status | None, status: Status) -> Iterator[str]:
    """Yield what to say briefly when the status has changed."""
    were_recovering = before.recovery.recovering_members if before else ()
    recovered = set(were_recovering) - set(status.recovery.recovering_members)
    if device := _device_to_mention(status, recovered):
        yield _(_CAUGHT_UP[device])
    if status.recovery.recovered_alone and not (before and before.recovery.recovered_alone):
        yield _(RECOVERED_ALONE)


def _device_to_mention(status: Status, members: set[str]) -> Literal["this", "other", ""]:
    """Only a leader knows how far its peers are. Without one, the status bar says enough."""
    if status.leader is None or status.error is not None:
        return ""
    if status.node_id in members:
        return "this"
    return "other" if members and status.role is Role.LEADER else ""
