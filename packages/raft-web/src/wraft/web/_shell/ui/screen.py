"""Decides what a member's page tells the user and offers, from plain facts and without I/O.

To add a banner, yield it below. If it needs a new fact or action, `Presenter` provides that.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, Literal, NamedTuple

from wraft.core import RaftError, Role, Status, is_keeper
from wraft.core.errors import Diverged, OutcomeUnknown, Removed, Superseded
from wraft.core.unstable import Level, describe_difference
from wraft.storage.localstorage import QUOTA as LOCAL_QUOTA
from wraft.web._shell.model.earlier_versions import Reason, Version
from wraft.web._shell.model.link_rotation import Replacement
from wraft.web._shell.storage.storage_manager import StorageEstimate
from wraft.web._shell.ui.connection import UNREACHABLE, keeper_space_notice
from wraft.web._shell.ui.errors import Update, outdated_notice
from wraft.web._shell.ui.messages import error_text
from wraft.web._shell.ui.saving import CHANGING_KIND, describe_saving, is_warning
from wraft.web.app import Saving

STUCK_AFTER: Final = 4.0
"""Seconds after which the opening screen says that nobody has the data."""

_LOW_SPACE: Final = 100 * 1024 * 1024
"""Bytes. With less than this, and less than a tenth of the quota, the user is warned."""

_WRONG_CLOCK: Final = 120.0
"""Seconds by which this device's clock must be off before the user is told."""


class Facts(NamedTuple):
    """What a page knows. The defaults describe a running app without any problem."""

    status: Status
    noun: str  # what the app calls its data
    has_app: bool = True  # There is data to show.
    has_bar: bool = True
    is_borrowed: bool = False  # That data is another device's.
    has_pending: bool = False  # changes of this device
    is_slow: bool = False  # One of them has waited for a noticeable time.
    refusals: Sequence[RaftError] = ()  # of the changes that the app keeps for the user to resolve
    is_outdated: bool = False  # This version of the page cannot read the newest data.
    lacks_release: bool = False
    update: Update = "checking"
    has_dismissed_mismatch: bool = False

    introducer: str = "joined"  # an `IntroducerState`
    peers: Sequence[str] = ()  # the `PeerState` of each other device, until there is data
    searched: float = 0.0  # seconds for which it has looked for others without an error
    connection_error: str = ""
    is_offline: bool = False
    has_met_others: bool = False
    may_recover: bool = False  # The majority is lost.
    should_recover: bool = False  # Waiting for it is unlikely to help.

    has_keepers: bool = False  # The site has some.
    is_kept: bool = False  # They should have the data.
    keeper_error: str = ""  # why they store no changes
    is_gone: bool = False  # They no longer have a copy.
    has_newer_copy: bool = False  # Theirs is from a later forced recovery than this device's.

    replacement: Replacement | None = None
    replaced_by: str | None = None  # a person's name
    link_error: RaftError | None = None
    awaits_keepers: bool = False  # They have yet to close the old link.
    is_owner: bool = False
    should_keep_owner_link: bool = False
    has_wrong_owner_link: bool = False
    is_demoted: bool = False  # It was an owner under an earlier link, and the user does not know.
    is_changing_kind: bool = False
    has_left_behind: bool = False  # pending changes under another link
    has_old_version: bool = False  # of that link's journal, on which those changes may build
    offers_new_link: bool = False
    has_newer_link: bool = False  # This browser has opened a link that claims to replace this one.
    old_link_lacks_release: bool = False  # This page cannot read another link's journal.

    estimate: StorageEstimate = StorageEstimate()
    local_space: int | None = None  # free code units of local storage, if the journal is there


class Banner(NamedTuple):
    """A line above the status bar."""

    name: str  # its `data-testid`
    text: str  # at most 25 words
    buttons: Mapping[str, str] = {}  # labels by action, which is also their `data-testid`
    kind: Literal["warning", "halted", "calm", "transient"] = "warning"
    error: str = ""  # what `JoinedRoom.error` says instead
    links_to_check: bool = False
    more: str = ""  # behind "More"


class Opening(NamedTuple):
    """What the page says until there is data to show."""

    message: str
    may_last: bool = False  # this step may take a long time
    needs_sender: bool = False  # nobody who is connected has the data
    has_new_link: bool = False
    request: str = ""  # what to ask of the sender
    links_to_check: bool = False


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
        *_obstacles(facts, saving),
        *_saving_warning(facts, saving),
        *_refusals(facts),
        *_delays(facts),
        *_reminders(facts),
        *_past_mismatch(facts),
        *_owner_notices(facts),
    ]
    if not facts.has_app:
        opening = _opening(facts)
        return Screen(saving, banners, opening, opening.message)
    errors = (banner.error for banner in banners if banner.error)
    otherwise = "" if facts.status.keepers else facts.connection_error
    return Screen(saving, banners, None, next(errors, otherwise))


# --- banners --------------------------------------------------------------------------------------

_CLONED: Final = "a copy of it was used in another place"
_REMOVED: Final = (
    "This device was removed by another one. If it joins again, it keeps this copy aside."
)
_STOPPED: Final = "This device has stopped. Reload the page to continue."
_KEEPS_OWN: Final = "This device keeps its own, too."
_RESTORED: Final = "Somebody restored this {noun} from their device. Continue with that version?"
_DIVERGED: Final = (
    "The server has lost changes that this device has. Continue with the others' version?"
)
_SPLIT_KEPT: Final = (
    "There are two versions of this {noun}, and the server has this one. Switch the other devices."
)
_SPLIT: Final = (
    "There are two versions of this {noun}. Choose one, and switch the devices that have the other."
)
_ONLY_BORROWED: Final = "Nobody who has this {noun} is here, and this device has not stored it yet."
_MISREAD: Final = "What you see may be wrong. Nothing is lost."
_MISREAD_CAUSE: Final = (
    "The saved changes may give another result here than when they were made. This can happen "
    "after an update of the site, or in another time zone."
)
_TELL_AUTHOR: Final = "Please tell whoever made the app."
_UNSTORABLE: Final = f"A bug in the app has put an invalid value into this {{noun}}. {_TELL_AUTHOR}"
_UNDONE: Final = f"A bug in the app showed a change that was never saved. {_TELL_AUTHOR}"
_SET_ASIDE: Final[dict[Reason, str]] = {
    "replaced": "This device kept its earlier version, which may have changes that are missing.",
    "forked": "This {noun} also continues under another link, with changes that are missing here.",
    "corrupt": "This device kept what it showed before it took the others' version of this {noun}.",
    "cloned": "A copy of this device was used elsewhere. This one kept its earlier version.",
    "unreadable": "This device still has the last version of this {noun} that it could read.",
    "outdated": "Until this page is updated, it keeps the last version that it could read.",
}
_NOT_SET_ASIDE: Final = "This browser has no space to keep this version aside."

# No button opens it: somebody who was locked out can also make a link that claims to be newer.
_NEWER_LINK: Final = "You have already opened a newer link: see “Your {noun}s”."
_UPDATE_ADVICE: Final[dict[Update, str]] = {
    "checking": "Updating…",
    "stale": "They stay on this device. Please tell the site's owner.",
    "failed": "The update could not be downloaded. This page tries again.",
    "manual": "Reload it.",
}


def _obstacles(facts: Facts, saving: Saving) -> Iterator[Banner]:
    """Yield the problems that somebody must solve."""
    status = facts.status
    noun = facts.noun
    if (text := _replaced_notice(facts)) and facts.has_app and not facts.is_changing_kind:
        buttons = {} if facts.replacement == "closed" else {"open-new-link": "Open the new link"}
        more = _without_new_link(facts)
        yield Banner("old-link", text, buttons, error=f"{text} {more}".strip(), more=more)
    yield from _left_out(facts, saving)
    if error := stopped_notice(status):
        yield Banner("problem", _STOPPED, kind="halted", error=f"{_STOPPED} {error}", more=error)
    elif status.comparison.replay_differs and status.error is None:
        yield from _misread(noun)
    elif error := _outdated_notice(facts):
        yield Banner("problem", error, kind="halted", error=error)
    elif status.node_id in status.comparison.corrupt_members:
        text = f"What you see may be wrong: the other devices have another version of this {noun}."
        yield Banner("problem", text, kind="halted", more=_mismatch_details(status))
    if (error := facts.keeper_error) and facts.is_gone:
        buttons = {"copy-gone": "Restore it…"} if facts.may_recover else {}
        yield Banner("keeper-error", error, buttons, error=error)
    elif error:
        text = "The server has a problem. If it lasts, tell the site's owner."
        yield Banner("keeper-error", text, error=error, more=error)
    if status.peers.other_clusters:
        text, buttons = _SPLIT, {"switch-version": "Switch this device…"}
        if status.keepers and status.leader:  # If it left, the keepers would give it this again.
            text, buttons = _SPLIT_KEPT, {}
        error = f"There are two versions of this {noun}."
        yield Banner("split", text.format(noun=noun), buttons, error=error)


def _misread(noun: str) -> Iterator[Banner]:
    """Yield the ways out if the replay differs, or cannot be confirmed. The safest comes first."""
    text = _misread_notice(noun)
    yield Banner("problem", text, kind="halted", error=text, more=_MISREAD_CAUSE)
    text = "If no device does, ask the site's owner to undo the last update."
    buttons = {"save-misread": "Save as a file", "accept-replay": "Keep it as it is…"}
    yield Banner("replay", text, buttons)


def _misread_notice(noun: str) -> str:
    return f"{_MISREAD} To repair it, also open the {noun} on a device that shows it correctly."


def viewer_misread_banner() -> Banner:
    """Say the same for a view-only link, which no other device can repair."""
    text = f"{_MISREAD} Tell the link's sender, or ask the site's owner to undo the last update."
    buttons = {"save-misread": "Save as a file"}
    return Banner("problem", text, buttons, "halted", more=_MISREAD_CAUSE)


def _past_mismatch(facts: Facts) -> Iterator[Banner]:
    """Yield a note that devices have differed, if this one has the right data now."""
    status = facts.status
    comparison = status.comparison
    is_wrong = status.error or status.state.error or status.node_id in comparison.corrupt_members
    if comparison.mismatch is None or is_wrong or facts.has_dismissed_mismatch:
        return
    text = f"Another device showed this {facts.noun} differently. Nothing has changed here."
    if comparison.repairs:
        text = f"This device now shows the same {facts.noun} as the others."
    dismiss = {"dismiss-mismatch": "Dismiss"}
    yield Banner("mismatch", text, dismiss, "calm", more=_mismatch_details(status))


def _left_out(facts: Facts, saving: Saving) -> Iterator[Banner]:
    """Yield the offer to rejoin, if the others continue without this device."""
    status = facts.status
    noun = facts.noun
    if status.recovery.removed_by_recovery or status.stopped_by(Diverged):
        text = _RESTORED.format(noun=noun) if status.recovery.removed_by_recovery else _DIVERGED
        yield Banner("restored", f"{text} {_KEEPS_OWN}", {"rejoin": "Continue"}, error=saving.text)
    elif status.stopped_by(Removed):
        yield Banner("removed", _REMOVED, {"rejoin": "Join again"}, "halted", error=saving.text)
    elif facts.has_newer_copy and not (status.error or facts.replacement):
        text = _RESTORED.format(noun=noun)
        error = f"The server has another version of this {noun}."
        yield Banner("restored", f"{text} {_KEEPS_OWN}", {"rejoin": "Continue"}, error=error)


def _saving_warning(facts: Facts, saving: Saving) -> Iterator[Banner]:
    """Yield the bar's warning if there is no bar, because the app may not show it."""
    if not facts.has_bar and is_warning(saving):
        is_halted = saving.level is Level.HALTED
        yield Banner("saving-warning", saving.text, kind="halted" if is_halted else "transient")


def _refusals(facts: Facts) -> Iterator[Banner]:
    """Yield the way to refused changes, which the app may show far outside the screen."""
    if not (count := len(facts.refusals)):
        return
    verb = "was not" if count == 1 else "were not"
    if any(isinstance(error, OutcomeUnknown) for error in facts.refusals):
        verb = "may not have been"
    text = f"{count} of your changes {verb} saved."
    yield Banner("refused", text, {"show-refused": "Show it" if count == 1 else "Show next"})


def _delays(facts: Facts) -> Iterator[Banner]:
    """Yield what the page is waiting for, and how to stop waiting."""
    status = facts.status
    if status.error is not None:
        return
    is_paused = facts.may_recover and not (facts.is_kept or facts.replacement)
    if status.state.stuck_entry or status.recovery.recovering_members:
        is_paused = False  # Waiting for the others may not help.
    if is_paused and facts.connection_error in {"", UNREACHABLE}:
        yield _paused(facts)
        return
    if (text := facts.connection_error) and status.leader is None:
        yield Banner("connection-error", text, {}, "transient", links_to_check=not facts.is_offline)
    elif _is_preview(facts) and _lacks_source(status) and not facts.replacement:
        text = _ONLY_BORROWED.format(noun=facts.noun)
        yield Banner("only-borrowed", text, {"save-borrowed": "Save as a file"}, "calm")
    if facts.should_recover and status.state.stuck_entry:
        text = "If reloading does not help, you can drop that change."
        yield Banner("stuck", text, {"stuck-options": "Continue without it…"})
    elif facts.should_recover:
        yield Banner("lost", "", {"new-cluster-options": "Are the others not coming back?"}, "calm")
    if who := _who(
        status, set(status.recovery.recovering_members) & {status.node_id, *status.connected}
    ):
        text = f"{who} may have missed the newest changes, and is getting them from the others now."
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
    text = f"This {facts.noun} is paused until the others open it again."
    more = ""
    if facts.has_newer_link:
        text = f"This {facts.noun} is paused. {_NEWER_LINK.format(noun=facts.noun)}"
    elif not facts.has_met_others:  # Nobody may be left to say that the link was replaced.
        more = "If they have it open, ask whether they have a newer link."
    buttons = {"continue-alone": "Are the others not coming back?"}
    if facts.has_keepers and facts.is_owner:
        buttons = {"kept-link": "Continue without them…"}
    elif facts.has_keepers:
        text += " Its creator can make a link that always works."
    return Banner(
        "paused", text, buttons, "calm", links_to_check=bool(facts.connection_error), more=more
    )


def _reminders(facts: Facts) -> Iterator[Banner]:
    """Yield what can wait."""
    is_usable = facts.status.error is None and not facts.replacement
    if is_usable and facts.has_left_behind and facts.has_old_version:
        # A change to an item that only the old version has would silently do nothing.
        text = (
            "To add the changes that you made under another link, first add what is missing from "
            "the earlier version, or delete it."
        )
        yield Banner("left-behind", text)
    elif is_usable and facts.has_left_behind:
        text = (
            "This device has changes that it made under another link. If you add them, everybody "
            "who has this link will see them."
        )
        yield Banner("left-behind", text, {"add-left-behind": "Add them"})
    if is_usable and facts.old_link_lacks_release:
        text = "Changes under your old link need another version of this page."
        yield Banner("old-link-outdated", f"{text} {_UPDATE_ADVICE[facts.update]}")
    if facts.status.state.newer_commands and not facts.is_outdated:
        text = "Some of your changes need another version of this page."
        yield Banner("newer-changes", f"{text} {_UPDATE_ADVICE[facts.update]}")
    if is_usable and facts.awaits_keepers:
        text = "The server has not followed the new link yet. Keep this page open."
        yield Banner("old-link-open", text)
    if is_usable and facts.offers_new_link and facts.is_owner:
        text = "A removed device still has the link, so it can join again."
        buttons = {"offered-new-link": "Make a new link…", "decline-link": "Keep this link"}
        yield Banner("link-offer", text, buttons)
    if facts.status.state.unstorable:
        more = "Your changes are still saved, but you cannot make a new link or open a saved copy."
        yield Banner("unstorable", _UNSTORABLE.format(noun=facts.noun), more=more)
    if facts.status.state.undone_change:
        yield Banner("undone-change", _UNDONE)
    if is_usable and (notice := keeper_space_notice(facts.status, facts.noun)):
        yield Banner("keeper-space", notice[0], more=notice[1])
    if text := storage_warning(facts.estimate, local_space=facts.local_space):
        yield Banner("storage-warning", text)
    if is_usable and abs(facts.status.clock.ahead_by) >= _WRONG_CLOCK:
        yield _wrong_clock(facts.status)


def _wrong_clock(status: Status) -> Banner:
    other, more = "another device's", "If this clock is right, the other device's is wrong."
    if any(map(is_keeper, status.clock.differing)):
        other, more = "the server's", "If this clock is right, tell the site's owner."
    difference = describe_difference(status.clock.ahead_by)
    text = f"This device's clock is {difference} {other}. Check its date and time."
    return Banner("wrong-clock", text, kind="calm", more=more)


def _owner_notices(facts: Facts) -> Iterator[Banner]:
    if facts.status.error or facts.replacement:
        return
    dismiss = {"dismiss-owner-notice": "Dismiss"}
    if facts.has_wrong_owner_link:
        text = "This owner link is incomplete or wrong, so you are a guest here."
        yield Banner("owner-notice", text, dismiss)
    elif facts.is_demoted:
        text = (
            f"The new link has made this device a guest. To manage the {facts.noun} here again, "
            "open the new owner link."
        )
        more = "It is in the menu of the device that made the new link."
        yield Banner("demoted", text, {"dismiss-demotion": "Dismiss"}, "calm", more=more)
    elif facts.should_keep_owner_link:
        text = f"Keep your owner link, to manage this {facts.noun} from another device."
        yield Banner("owner-notice", text, {"keep-owner-link": "Show it…", **dismiss}, "calm")


def set_aside_banner(version: Version, noun: str, *, more: int, can_add: bool) -> Banner:
    """Offer a version that was set aside. Unlike the others, this banner needs no member."""
    text = _SET_ASIDE[version.reason].format(noun=noun) if version.item else _NOT_SET_ASIDE
    others = f"It has {more} more: delete this one to see the next." if more else ""
    buttons = {"add-old-version": "Add what is missing…"} if can_add else {}
    buttons |= {"save-old-version": "Save as a file", "delete-old-version": "Delete that version…"}
    return Banner("old-version", text, buttons, more=others)


def _replaced_notice(facts: Facts) -> str:
    noun = facts.noun
    if facts.replacement is None:
        return ""
    has_pending = facts.has_pending or facts.status.state.newer_commands > 0
    if facts.replacement == "moved":
        notice = f"This is the old link. The {noun} continues under a new one."
        if has_pending:
            notice += " Everybody who has that will see your pending changes."
        return notice
    if facts.replacement == "moving" and facts.link_error:
        return "This device cannot use the new link. Nothing is lost."
    if facts.replacement == "moving":
        return "Moving to a new link…"
    if facts.has_newer_link:
        return f"This is the old link. {_NEWER_LINK.format(noun=noun)}"
    who = facts.replaced_by or "Somebody"
    pending = " Open it in this browser to add your pending changes." if has_pending else ""
    return f"{who} made a new link for this {noun}. Ask for it.{pending}"


def _without_new_link(facts: Facts) -> str:
    """How to continue if the new link is out of reach; "" if it is not."""
    file = f"choose “Save as a file” in the menu, and open that under “Your {facts.noun}s”."
    if facts.replacement == "closed":
        return f"If the new link is lost, {file}"
    if facts.replacement == "moving" and facts.link_error:
        return f"The reason: {error_text(facts.link_error)}. To continue, {file}"
    return ""


def _outdated_notice(facts: Facts) -> str:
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
    why = _CLONED if status.stopped_by(Superseded) else status.error.rstrip(".")
    others = " The other devices have everything that was saved." if len(status.voters) > 1 else ""
    return f"The reason: {why}.{others}"


def _mismatch_details(status: Status) -> str:
    if (mismatch := status.comparison.mismatch) is None:
        return ""
    return (
        f"For the app's developer: the states came to differ at {mismatch.entries}. The devices "
        "may have different libraries or time zones, or a release was amended. If not, look for "
        "a command that is not deterministic."
    )


def storage_warning(estimate: StorageEstimate, *, local_space: int | None) -> str:
    """A warning when little space is left; "" otherwise."""
    _, usage, quota = estimate
    is_low = local_space is not None and local_space < LOCAL_QUOTA // 10
    if usage is not None and quota is not None:
        is_low |= quota - usage < min(quota // 10, _LOW_SPACE)
    if not is_low:
        return ""
    return "This browser's storage for this site is almost full. Delete what you do not need."


# --- the opening screen ---------------------------------------------------------------------------


def _opening(facts: Facts) -> Opening:
    status = facts.status
    noun = facts.noun
    is_stuck = facts.searched >= STUCK_AFTER
    if notice := _replaced_notice(facts) or _outdated_notice(facts):
        return Opening(notice, may_last=True, has_new_link=facts.replacement == "moved")
    nobody = f"Nobody who has this {noun} is here."
    request = "Ask the sender to open it while you keep this page open, or to send its newest link."
    if facts.has_keepers and not facts.is_kept:
        request = "Ask the sender to open it, and to tap “Invite” for a link that always works."
    if is_stuck and status.voters and _lacks_source(status):
        return Opening(nobody, may_last=True, needs_sender=True, request=request)
    if status.connected and (status.voters or not _lacks_source(status)):
        source = "the server" if any(map(is_keeper, status.connected)) else "another device"
        return Opening(f"Getting the {noun} from {source}…", may_last=is_stuck)
    if facts.connection_error and not status.connected:
        if facts.connection_error != UNREACHABLE:
            request = ""
        return Opening(facts.connection_error, may_last=True, request=request, links_to_check=True)
    if facts.introducer != "joined":
        return Opening("Connecting…")
    if "connecting" in facts.peers:
        return Opening("Connecting to another device…", request=request if is_stuck else "")
    if not is_stuck:
        return Opening(f"Looking for the {noun}…")
    message = nobody
    if facts.is_kept:
        message = f"The server does not have this {noun}."
        request = "Ask the sender to open it, and to press “Restore it” if their page offers that."
    if others := facts.peers.count("connected"):
        message += " One more device waits." if others == 1 else f" {others} more devices wait."
    return Opening(message, may_last=True, needs_sender=True, request=request)


def _lacks_source(status: Status) -> bool:
    """Whether a newcomer cannot get its own copy until another device returns.

    A keeper is no help if the creator left while storing the copy or handing over the vote.
    """
    if not status.voters:
        return set(status.peers.in_cluster) <= set(status.peers.incomplete_keepers)
    voters = {*status.voters, *status.configuration.outgoing}
    if status.leader in status.connected or all(map(is_keeper, voters)):
        return False
    connected_members = voters.union(status.learners).intersection(status.connected)
    return all(map(is_keeper, connected_members))


# --- members that catch up after amnesia ----------------------------------------------------------

RECOVERED_ALONE: Final = (
    "The browser ended without notice, and may have lost the newest changes. No other device has "
    "them, so this one continues with what it has."
)


def recovery_notes(before: Status | None, status: Status) -> Iterator[str]:
    """Yield what to say briefly when the status has changed."""
    were_recovering = before.recovery.recovering_members if before else ()
    if who := _who(status, set(were_recovering) - set(status.recovery.recovering_members)):
        yield f"{who} is up to date again."
    if status.recovery.recovered_alone and not (before and before.recovery.recovered_alone):
        yield RECOVERED_ALONE


def _who(status: Status, members: set[str]) -> str:
    """Only a leader knows how far its peers are. Without one, the status bar says enough."""
    if status.leader is None or status.error is not None:
        return ""
    if status.node_id in members:
        return "This device"
    return "Another device" if members and status.role is Role.LEADER else ""
