"""The banners about problems that somebody must solve."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from wraft.core import Status
from wraft.core.errors import (
    Diverged,
    JournalDamaged,
    Removed,
    StorageFailed,
    StorageFull,
    StorageInUse,
    Superseded,
    WrongApp,
)
from wraft.web._i18n import N_, _
from wraft.web._shell.ui.errors import outdated_notice
from wraft.web._shell.ui.facts import Banner, Facts
from wraft.web._shell.ui.messages import error_text, translation_or
from wraft.web.app import Saving

_REASONS: Final = {
    StorageFull.__name__: N_("The reason: this browser's storage for this site is full."),
    StorageFailed.__name__: N_(
        "The reason: this browser's storage for this site is full or blocked, or was cleared. If "
        "reloading does not help, delete old data of this site."
    ),
    StorageInUse.__name__: N_("The reason: another tab has taken over."),
    JournalDamaged.__name__: N_("The reason: this browser's copy is damaged."),
    WrongApp.__name__: N_("The reason: the other devices run another app."),
}
_REMOVED: Final = N_(
    "This device was removed by another one. If it joins again, it keeps this copy aside."
)
_KEEPS_OWN: Final = N_("This device keeps its own, too.")
_RESTORED: Final = N_(
    "Somebody restored this {noun} from their device. Continue with that version?"
)
_DIVERGED: Final = N_(
    "The server has lost changes that this device has. Continue with the others' version?"
)
_SPLIT_KEPT: Final = N_(
    "There are two versions of this {noun}, and the server has this one. Switch the other devices."
)
_SPLIT: Final = N_(
    "There are two versions of this {noun}. Choose one, and switch the devices that have the other."
)
_MISREAD_CAUSE: Final = N_(
    "The saved changes may give another result here than when they were made. This can "
    "happen after an update of the site, or in another time zone."
)


def obstacles(facts: Facts, saving: Saving) -> Iterator[Banner]:
    """Yield the problems that somebody must solve."""
    status = facts.status
    noun = facts.noun
    if (text := replaced_notice(facts)) and facts.has_app and not facts.is_changing_kind:
        buttons = {} if facts.replacement == "closed" else {"open-new-link": _("Open the new link")}
        more = _without_new_link(facts)
        yield Banner("old-link", text, buttons, error=f"{text} {more}".strip(), more=more)
    yield from _left_out(facts, saving)
    if error := stopped_notice(status):
        text = _("This device has stopped. Reload the page to continue.")
        yield Banner("problem", text, kind="halted", error=f"{text} {error}", more=error)
    elif status.comparison.replay_differs and status.error is None:
        yield from _misread(noun)
    elif error := unreadable_notice(facts):
        yield Banner("problem", error, kind="halted", error=error)
    elif status.node_id in status.comparison.corrupt_members:
        text = _(
            "What you see may be wrong: the other devices have another version of this {noun}.",
            noun=noun,
        )
        yield Banner("problem", text, kind="halted", more=_mismatch_details(status))
    if (error := facts.keeper_error) and facts.is_gone:
        buttons = {"copy-gone": _("Restore it…")} if facts.may_recover else {}
        yield Banner("keeper-error", error, buttons, error=error)
    elif error:
        text = _("The server has a problem. If it lasts, tell the site's owner.")
        yield Banner("keeper-error", text, error=error, more=error)
    if status.peers.other_clusters:
        text, buttons = _SPLIT, {"switch-version": _("Switch this device…")}
        if status.keepers and status.leader:  # If it left, the keepers would give it this again.
            text, buttons = _SPLIT_KEPT, {}
        error = _("There are two versions of this {noun}.", noun=noun)
        yield Banner("split", _(text, noun=noun), buttons, error=error)


def _misread(noun: str) -> Iterator[Banner]:
    """Yield the ways out if the replay differs, or cannot be confirmed. The safest comes first."""
    text = _misread_notice(noun)
    yield Banner("problem", text, kind="halted", error=text, more=_(_MISREAD_CAUSE))
    text = _("If no device does, ask the site's owner to undo the last update.")
    buttons = {"save-misread": _("Save as a file"), "accept-replay": _("Keep it as it is…")}
    yield Banner("replay", text, buttons)


def _misread_notice(noun: str) -> str:
    return _(
        "What you see may be wrong. Nothing is lost. To repair it, also open the {noun} on a "
        "device that shows it correctly.",
        noun=noun,
    )


def viewer_misread_banner() -> Banner:
    """Say the same for a view-only link, which no other device can repair."""
    text = _(
        "What you see may be wrong. Nothing is lost. Tell the link's sender, or ask the "
        "site's owner to undo the last update."
    )
    buttons = {"save-misread": _("Save as a file")}
    return Banner("problem", text, buttons, "halted", more=_(_MISREAD_CAUSE))


def past_mismatch(facts: Facts) -> Iterator[Banner]:
    """Yield a note that devices have differed, if this one has the right data now."""
    status = facts.status
    comparison = status.comparison
    is_wrong = status.error or status.state.error or status.node_id in comparison.corrupt_members
    if comparison.mismatch is None or is_wrong or facts.has_dismissed_mismatch:
        return
    text = _(
        "Another device showed this {noun} differently. Nothing has changed here.", noun=facts.noun
    )
    if comparison.repairs:
        text = _("This device now shows the same {noun} as the others.", noun=facts.noun)
    dismiss = {"dismiss-mismatch": _("Dismiss")}
    yield Banner("mismatch", text, dismiss, "calm", more=_mismatch_details(status))


def _left_out(facts: Facts, saving: Saving) -> Iterator[Banner]:
    """Yield the offer to rejoin, if the others continue without this device."""
    status = facts.status
    noun = facts.noun
    if status.recovery.removed_by_recovery or status.stopped_by(Diverged):
        text = _(_RESTORED, noun=noun) if status.recovery.removed_by_recovery else _(_DIVERGED)
        yield Banner(
            "restored", f"{text} {_(_KEEPS_OWN)}", {"rejoin": _("Continue")}, error=saving.text
        )
    elif status.stopped_by(Removed):
        yield Banner(
            "removed", _(_REMOVED), {"rejoin": _("Join again")}, "halted", error=saving.text
        )
    elif facts.has_newer_copy and not (status.error or facts.replacement):
        text = _(_RESTORED, noun=noun)
        error = _("The server has another version of this {noun}.", noun=noun)
        yield Banner("restored", f"{text} {_(_KEEPS_OWN)}", {"rejoin": _("Continue")}, error=error)


def replaced_notice(facts: Facts) -> str:
    noun = facts.noun
    if facts.replacement is None:
        return ""
    has_pending = facts.has_pending or facts.status.state.newer_commands > 0
    if facts.replacement == "moved":
        notice = _("This is the old link. The {noun} continues under a new one.", noun=noun)
        if has_pending:
            notice += " " + _("Everybody who has that will see your pending changes.")
        return notice
    if facts.replacement == "moving" and facts.link_error:
        return _("This device cannot use the new link. Nothing is lost.")
    if facts.replacement == "moving":
        return _("Moving to a new link…")
    if facts.has_newer_link:
        # No button opens it: somebody who was locked out can also make a link that seems newer.
        return _(
            "This is the old link. You have already opened a newer link: see “Your {nouns}”.",
            noun=noun,
        )
    if name := facts.replaced_by:
        notice = _("{name} made a new link for this {noun}. Ask for it.", name=name, noun=noun)
    else:
        notice = _("Somebody made a new link for this {noun}. Ask for it.", noun=noun)
    if has_pending:
        notice += " " + _("Open it in this browser to add your pending changes.")
    return notice


def _without_new_link(facts: Facts) -> str:
    """How to continue if the new link is out of reach; "" if it is not."""
    noun = facts.noun
    if facts.replacement == "closed":
        return _(
            "If the new link is lost, choose “Save as a file” in the menu, and open that "
            "under “Your {nouns}”.",
            noun=noun,
        )
    if facts.replacement == "moving" and facts.link_error:
        advice = _(
            "To continue, choose “Save as a file” in the menu, and open that under “Your {nouns}”.",
            noun=noun,
        )
        reason = _reason(type(facts.link_error).__name__, error_text(facts.link_error))
        return f"{reason} {advice}"
    return ""


def unreadable_notice(facts: Facts) -> str:
    is_stuck = bool(facts.status.state.stuck_entry)
    if not facts.is_outdated or (is_stuck and facts.status.recovery.removed_by_recovery):
        return ""
    if facts.status.comparison.replay_differs:
        return _misread_notice(facts.noun)
    return outdated_notice(facts.update, lacks_release=facts.lacks_release, is_stuck=is_stuck)


def stopped_notice(status: Status) -> str:
    """Why this device has stopped; "" if it runs, or if a banner offers to join again."""
    if status.error is None or status.stopped_by(Removed) or status.stopped_by(Diverged):
        return ""
    if status.stopped_by(Superseded):
        notice = _("The reason: a copy of it was used in another place.")
    else:
        notice = _reason(status.error_type, status.error.rstrip("."))
    if len(status.voters) > 1:
        notice += " " + _("The other devices have everything that was saved.")
    return notice


def _reason(error_type: str | None, error: str) -> str:
    """Explain an error by the name of its class. Any other one is a bug, so it is quoted."""
    quoted = _("The reason: {error}.", error=error)
    return translation_or(quoted, _REASONS[error_type]) if error_type in _REASONS else quoted


def _mismatch_details(status: Status) -> str:
    if (mismatch := status.comparison.mismatch) is None:
        return ""
    first, last = mismatch.first_index, mismatch.last_index
    if first == last:
        place = N_("For the app's developer: the states came to differ at entry {last}.")
    else:
        place = N_(
            "For the app's developer: the states came to differ at one of the entries {first} to "
            "{last}."
        )
    causes = _(
        "The devices may have different libraries or time zones, or a release was amended. If "
        "not, look for a command that is not deterministic."
    )
    return f"{_(place, first=first, last=last)} {causes}"
