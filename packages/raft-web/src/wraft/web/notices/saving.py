"""The status bar's sentence: on how many devices the data is saved, and what the user can do."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import Superseded
from wraft.core.observability.fault_tolerance import Level

if TYPE_CHECKING:
    from wraft.core import Status

SAFE_SIZE: Final = 3
"""The devices that are needed before one may fail."""

_PLAIN_REASONS: Final = {
    str(Superseded()): "a copy of it was started later in another place",
}
"""What to say instead of the core's texts."""

_WORDS: Final = ("no", "one", "two", "three", "four")


class Saving(NamedTuple):
    """A sentence, and how serious it is."""

    level: Level
    sentence: str


def describe_saving(status: Status) -> Saving:
    """Return the sentence for this status."""
    if status.removed:
        return Saving(Level.HALTED, "This device takes no part any more.")
    if status.problem is not None:
        others = " The others continue without it." if len(status.voters) > 1 else ""
        return Saving(Level.HALTED, f"This device has stopped.{others}")
    here = {status.node_id, *status.connected}
    voters = {*status.voters}
    majority = len(voters) // 2 + 1
    if voters and len(voters & here) < majority:
        return _without_majority(status, majority, majority - len(voters & here))
    if status.leader is None:
        return _without_leader(status)
    if status.recovering:
        return Saving(Level.FRAGILE, "This device is getting the newest changes.")
    if len(voters) == 1:
        return _of_one_voter(status, len(here & {*voters, *status.learners}))
    present = len((voters & here).difference(status.lagging_members))
    if status.fault_tolerance > 0:
        may_close = f"Any {_count(status.fault_tolerance)} can be closed."
        return Saving(Level.SAFE, f"Saved on {present} devices. {may_close}")
    saved = f"{present} of {len(voters)}" if present < len(voters) else f"{present}"
    sentence = f"Saved on {saved} devices. If one closes, new changes wait for it."
    return Saving(Level.FRAGILE, sentence)


def stopped_notice(status: Status) -> str:
    """Why this device has stopped; "" if it runs, or was removed: a banner says that."""
    if status.problem is None or status.removed:
        return ""
    why = _PLAIN_REASONS.get(status.problem, status.problem).rstrip(".")
    others = " The other devices have everything that was saved." if len(status.voters) > 1 else ""
    advice = "" if "reload" in why.lower() else " Reload the page to go on."
    return f"This device has stopped: {why}.{others}{advice}"


def outdated_notice(status: Status) -> str:
    """What to do if this window does not understand newer data; "" if it does."""
    if status.state_problem is None:
        return ""
    if status.stuck_entry:
        return (
            "This page cannot carry out one of the changes. What you see is out of date. Reload "
            "the page: there may be a newer version."
        )
    return (
        "This is an older version of this page, which does not understand the newest changes. "
        "What you see is out of date. Reload the page. Nothing is lost."
    )


def _without_majority(status: Status, majority: int, missing: int) -> Saving:
    """This device is not connected to a majority, but its leader may be."""
    if status.leader in status.connected:
        return Saving(Level.FRAGILE, f"Saved on {majority} devices or more.")
    if not status.connected:  # as often with a list of few people: this is no alarm
        sentence = "Nobody else is here. Your changes are kept, and sent later."
        return Saving(Level.FRAGILE, sentence)
    noun = "device" if missing == 1 else "devices"
    sentence = f"Waiting for {_count(missing)} more {noun}. Your changes are kept here."
    return Saving(Level.HALTED, sentence)


def _without_leader(status: Status) -> Saving:
    if status.recovering_members:
        sentence = "The newest changes may be missing here. Open the other devices."
        return Saving(Level.HALTED, sentence)
    return Saving(Level.FRAGILE, "Connecting…")


def _of_one_voter(status: Status, copies: int) -> Saving:
    """Any others still get their copy, or wait until there are enough of them."""
    if status.target_size == 1:
        return Saving(Level.FRAGILE, "Saved on one device only.")
    if copies == 1:
        return Saving(Level.FRAGILE, "Only on this device. Invite two more to keep it safe.")
    if copies < SAFE_SIZE:
        return Saving(Level.FRAGILE, f"On {copies} devices. Invite one more to keep it safe.")
    return Saving(Level.FRAGILE, f"Saving on {copies} devices…")


def _count(number: int) -> str:
    return _WORDS[number] if number < len(_WORDS) else str(number)
