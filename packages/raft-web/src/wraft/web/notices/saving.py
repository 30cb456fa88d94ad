"""The status bar's text: where the data is saved, what is wrong, and what the user can do.

`MESSAGES` is the table of all states. A message claims only what this device knows. For example,
a device cannot know who else has a copy, or who has the page open without a connection.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import PROCESS, Diverged, Removed, Role, Superseded, is_keeper
from wraft.core.observability.fault_tolerance import Level

if TYPE_CHECKING:
    from wraft.core import Status


_CLONED: Final = "a copy of it was used in another place"

_WORDS: Final = ("no", "one", "two", "three", "four")


class Saving(NamedTuple):
    """What the bar says, and how serious it is. A phone shows `advice` below `message`."""

    level: Level
    message: str
    advice: str = ""


class Facts(NamedTuple):
    """The inputs that select a message. Messages can use these fields as placeholders."""

    status: Status
    is_borrowed: bool
    """The page shows another device's state, because this one is not a member yet."""
    is_refused: bool
    """The keepers are connected, but store no changes. A banner says why."""
    is_slow: bool
    """One of this device's changes has been pending for a noticeable time."""
    is_closed: bool
    """The link was replaced by a new one. A banner says what to do."""
    is_alone: bool
    """No other member is connected. A keeper may be."""
    on_servers: bool
    """All voters are processes or keepers."""
    lacks_servers: bool
    """The old or the new voters are such servers, and no majority of them is connected."""
    majority: int
    missing: int
    """How many more voters this device would have to reach for a majority."""
    waits: bool
    """Neither this device nor its leader reaches a majority."""
    voters_here: int
    """The connected voters that keep up, with this device if it is one."""
    copies: int
    """The connected members that have got the data, with this device."""


class Row(NamedTuple):
    """A state, and what the bar says in it."""

    state: str
    applies: Callable[[Facts], bool]
    saving: Saving


_WAIT: Final = "Changes wait here."
_ALONE: Final = "Nobody else is connected."
_MAY_CLOSE: Final = "You can close this page."

CHANGING_KIND: Final = Saving(Level.FRAGILE, "Changing where it is saved…", "Keep this page open.")

MESSAGES: Final = (
    Row(
        "closed",
        lambda now: now.is_closed,
        Saving(Level.HALTED, "This link was replaced.", "It gets no more changes."),
    ),
    Row(
        "restored from another device",
        lambda now: now.status.removed_by_recovery,
        Saving(Level.HALTED, "Restored on another device.", "This copy gets no changes."),
    ),
    Row(
        "removed",
        lambda now: now.status.stopped_by(Removed),
        Saving(Level.HALTED, "This device was removed.", "It gets no more changes."),
    ),
    Row(
        "stopped",
        lambda now: now.status.error is not None,
        Saving(Level.HALTED, "This device has stopped.", "It saves no more changes."),
    ),
    Row(
        "the replay differs",
        lambda now: now.status.comparison.replay_differs,
        Saving(Level.HALTED, "What you see may be wrong.", "The app has an error."),
    ),
    Row(
        "cannot apply the log",
        lambda now: now.status.state_error is not None,
        Saving(Level.HALTED, "This page is out of date.", _WAIT),
    ),
    Row(
        "newcomer with the state of another device",
        lambda now: now.is_borrowed,
        Saving(Level.FRAGILE, "Possibly not the newest.", _WAIT),
    ),
    Row(
        "refused by the keepers",
        lambda now: now.is_refused,
        Saving(Level.HALTED, _WAIT, "The server does not save."),
    ),
    # --- without a majority ---
    Row(
        "without its server",
        lambda now: now.waits and now.lacks_servers and now.majority == 1,
        Saving(Level.HALTED, _WAIT, "The server is not connected."),
    ),
    Row(
        "without enough servers",
        lambda now: now.waits and now.lacks_servers,
        Saving(Level.HALTED, _WAIT, "Too few servers answer."),
    ),
    Row(
        "without anybody",  # as often with a list of few people: this is no alarm
        lambda now: now.waits and now.is_alone,
        Saving(Level.FRAGILE, _WAIT, _ALONE),
    ),
    Row(
        "without one voter",
        lambda now: now.waits and now.missing == 1,
        Saving(Level.HALTED, _WAIT, "A device must come back."),
    ),
    Row(
        "without several voters",
        lambda now: now.waits,
        Saving(Level.HALTED, _WAIT, "{missing} devices must come back."),
    ),
    Row(
        "without a leader, after amnesia",
        lambda now: now.status.leader is None and bool(now.status.recovering_members),
        Saving(Level.HALTED, "Changes may be missing.", "Open the other devices."),
    ),
    Row(
        "without a leader, because no voter can apply the log",
        lambda now: (
            now.status.leader is None
            and set() < {*now.status.voters} <= {*now.status.outdated_members}
        ),
        Saving(Level.HALTED, _WAIT, "The others need an update."),
    ),
    Row(
        "without a leader",
        lambda now: now.status.leader is None,
        Saving(Level.FRAGILE, "Connecting…"),
    ),
    # --- with a leader ---
    Row(
        "corrupt",
        lambda now: now.status.node_id in now.status.comparison.corrupt_members,
        Saving(Level.HALTED, "This device has other data.", "The app has an error."),
    ),
    Row(
        "after a mismatch",  # Its cause is still there, so this stays until the page is reloaded.
        lambda now: now.status.comparison.mismatch is not None,
        Saving(Level.FRAGILE, "Devices had different data.", "The app has an error."),
    ),
    Row(
        "catching up",
        lambda now: now.status.recovering or now.status.node_id not in _members(now.status),
        Saving(Level.FRAGILE, "Getting the newest changes…"),
    ),
    Row(
        "a change waits",  # for a voter that is frozen, and still counts as connected
        lambda now: now.is_slow,
        Saving(Level.FRAGILE, "Saving…", "Keep this page open."),
    ),
    Row(
        "the votes move to keepers",
        lambda now: (
            any(map(is_keeper, now.status.outgoing + now.status.voters)) and not now.on_servers
        ),
        Saving(Level.FRAGILE, "Saving on the server…", "Keep this page open."),
    ),
    Row(
        "reaches its server only through its leader",
        lambda now: now.lacks_servers,
        Saving(Level.FRAGILE, "Saved via another device.", "The server is not connected."),
    ),
    Row(
        "reaches the majority only through its leader",
        lambda now: now.missing > 0,
        Saving(Level.FRAGILE, "Saved on {majority} devices or more."),
    ),
    Row(
        "too few voters keep up",
        lambda now: now.voters_here < now.majority,
        Saving(Level.FRAGILE, "Saving is slow.", "A device is behind."),
    ),
    Row(
        "on a server",
        lambda now: now.on_servers and now.voters_here == 1,
        Saving(Level.SAFE, "Saved on a server.", _MAY_CLOSE),
    ),
    Row(
        "on servers",
        lambda now: now.on_servers,
        Saving(Level.SAFE, "Saved on {voters_here} servers.", _MAY_CLOSE),
    ),
    Row(
        "a voter may fail",
        lambda now: now.status.fault_tolerance > 0,
        Saving(Level.SAFE, "Saved on {voters_here} devices.", "Any {may_close} can be closed."),
    ),
    Row(
        "no voter may fail",
        lambda now: now.voters_here > 1,
        Saving(Level.FRAGILE, "Saved on {voters_here} devices.", "Changes need {all}."),
    ),
    # --- with a single voter ---
    Row(
        "alone",
        lambda now: now.is_alone,
        Saving(Level.FRAGILE, "Saved on this device.", "To share it, keep it open."),
    ),
    Row(
        "the others have no copy yet",
        lambda now: now.copies == 1,
        Saving(Level.FRAGILE, "Saved on this device."),
    ),
    Row(
        "the only voter",
        lambda now: now.status.node_id in now.status.voters,
        Saving(Level.FRAGILE, "Saved on {copies} devices.", "Changes need this device."),
    ),
    Row(
        "the only learner",
        lambda now: now.copies == 2,
        Saving(Level.FRAGILE, "Saved on 2 devices.", "Changes need the other one."),
    ),
    Row(
        "one of several learners",
        lambda _: True,
        Saving(Level.FRAGILE, "Saved on {copies} devices."),
    ),
)
"""The first matching row wins. To fit on a phone, each text has at most 28 characters."""


def has_data(status: Status) -> bool:
    """Whether this member has the data.

    The entry that adds it as a member follows all data that was written earlier.
    """
    is_member = status.node_id in {*status.voters, *status.learners}
    return is_member and status.applied_index >= status.configuration_index


def describe_saving(status: Status, **flags: bool) -> Saving:
    """Return what the bar says. The flags are the first fields of `Facts`."""
    facts = _facts(status, **flags)
    level, message, advice = next(row.saving for row in MESSAGES if row.applies(facts))
    words = {
        **facts._asdict(),
        "may_close": _count(status.fault_tolerance),
        "all": "both" if facts.voters_here == 2 else "all of them",
    }
    return Saving(level, message.format_map(words), advice.format_map(words))


def _facts(
    status: Status,
    *,
    is_borrowed: bool = False,
    is_refused: bool = False,
    is_slow: bool = False,
    is_closed: bool = False,
) -> Facts:
    here = {status.node_id, *status.connected} - {*status.other_clusters}
    electorates = [{*status.voters}, *([{*status.outgoing}] if status.outgoing else [])]
    voters = {*status.voters, *status.outgoing}
    missing = max(len(one) // 2 + 1 - len(one & here) for one in electorates)
    behind = {*status.lagging_members, *status.recovering_members}
    joining = {
        peer
        for peer, progress in status.progress.items()
        if progress.match_index < status.configuration_index
    }
    priorities = status.voter_priorities
    servers = {one for one in voters if is_keeper(one) or priorities.get(one, 0) >= PROCESS}
    devices = {one for one in here if not is_keeper(one)}
    return Facts(
        status,
        is_borrowed=is_borrowed,
        is_refused=is_refused,
        is_slow=is_slow,
        is_closed=is_closed,
        is_alone=all(map(is_keeper, status.connected)),
        on_servers=bool(voters) and voters == servers,
        lacks_servers=any(
            one <= servers and 2 * len(one & here) <= len(one) for one in electorates if one
        ),
        majority=max(len(one) // 2 + 1 for one in electorates),
        missing=missing,
        waits=missing > 0 and status.leader not in status.connected,
        voters_here=len(voters & here - behind),
        copies=len(_members(status) & devices - joining),
    )


def _members(status: Status) -> set[str]:
    return {*status.voters, *status.outgoing, *status.learners}


def stopped_notice(status: Status) -> str:
    """Why this device has stopped; "" if it runs, or if a banner offers to join again."""
    if status.error is None or status.stopped_by(Removed) or status.stopped_by(Diverged):
        return ""
    why = _CLONED if status.stopped_by(Superseded) else status.error.rstrip(".")
    others = " The other devices have everything that was saved." if len(status.voters) > 1 else ""
    advice = "" if "reload" in why.lower() else " Reload the page to continue."
    return f"This device has stopped: {why}.{others}{advice}"


def mismatch_notice(status: Status) -> str:
    """Explain a state mismatch to the user and the developer; "" if there was none."""
    comparison = status.comparison
    if comparison.replay_differs:
        return (
            "This page reads the saved changes differently than last time. None of them is lost. "
            "Tell whoever made the app: the browser's console has the details."
        )
    if comparison.mismatch is None:
        return ""
    if status.node_id in comparison.corrupt_members:
        now = "What you see may be wrong, until this device has taken the data of the others."
    elif comparison.repairs:
        now = "This device has taken the data of the others."
    else:
        now = "This device has kept its data."
    return (
        f"The same changes have given different data on different devices. {now} For the app's "
        f"developer: the states came to differ at {comparison.mismatch.entries}. Either a command "
        "is not deterministic, or other code changes the State. Reload the page to dismiss this."
    )


def _count(number: int) -> str:
    return _WORDS[number] if number < len(_WORDS) else str(number)


# --- members that catch up after amnesia ----------------------------------------------------------


RECOVERED_ALONE: Final = (
    "The browser ended without notice, and may have lost the newest changes. No other device has "
    "them, so this one continues with what it has."
)


class Notices(NamedTuple):
    """The notices that a new status calls for."""

    new: tuple[str, ...] = ()  # to show until they are over
    brief: tuple[str, ...] = ()  # to show for a few seconds
    over: tuple[str, ...] = ()  # to remove


class CatchUpNotices:
    """Compares each status with the one before."""

    def __init__(self) -> None:
        self._recovering: frozenset[str] = frozenset()
        self._recovered_alone = False

    def update(self, status: Status) -> Notices:
        """Return what changed since the last status.

        Only a leader knows whether its peers have recovered, so other members report only on
        themselves. Without a leader, or once this member has stopped, the status line suffices.
        """
        leads = status.role is Role.LEADER
        before = self._recovering
        own = {status.node_id} & {*status.recovering_members}
        now = self._recovering = frozenset(status.recovering_members if leads else own)
        if status.leader is None or status.error is not None:
            return Notices(over=tuple(_recovering(status, member) for member in sorted(before)))
        gone = before - now
        recovered = gone if leads else gone & {status.node_id}
        brief = [_recovered(status, member) for member in sorted(recovered)]
        if status.recovered_alone and not self._recovered_alone:
            self._recovered_alone = True
            brief.append(RECOVERED_ALONE)
        return Notices(
            tuple(_recovering(status, member) for member in sorted(now - before)),
            tuple(brief),
            tuple(_recovering(status, member) for member in sorted(gone)),
        )


def _recovering(status: Status, member: str) -> str:
    return (
        f"{_name(status, member)} may have missed the newest changes, and is getting them from the "
        "others now."
    )


def _recovered(status: Status, member: str) -> str:
    return f"{_name(status, member)} is up to date again."


def _name(status: Status, member: str) -> str:
    return "This device" if member == status.node_id else "Another device"
