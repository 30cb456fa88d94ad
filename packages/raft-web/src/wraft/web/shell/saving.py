"""The status bar's text: where the data is saved, what is wrong, and what the user can do.

`MESSAGES` is the table of all states. A message claims only what this device knows. For example,
a device cannot know who else has a copy, or who has the page open without a connection.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import PROCESS, Removed, is_keeper
from wraft.core.observability.fault_tolerance import Level

if TYPE_CHECKING:
    from wraft.core import Status


_WORDS: Final = ("no", "one", "two", "three", "four")


class Saving(NamedTuple):
    """What the bar says, and how serious it is. A phone shows `advice` below `message`."""

    level: Level
    message: str
    advice: str = ""

    @property
    def text(self) -> str:
        return f"{self.message} {self.advice}".strip()


class Situation(NamedTuple):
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


_WAIT: Final = "Changes wait here."
_ALONE: Final = "Nobody else is connected."
_MAY_CLOSE: Final = "You can close this page."

CHANGING_KIND: Final = Saving(Level.FRAGILE, "Changing where it is saved…", "Keep this page open.")

MESSAGES: Final[tuple[tuple[Callable[[Situation], bool], Saving], ...]] = (
    (  # closed
        lambda now: now.is_closed,
        Saving(Level.HALTED, "This link was replaced.", "It gets no more changes."),
    ),
    (  # restored from another device
        lambda now: now.status.removed_by_recovery,
        Saving(Level.HALTED, "Restored on another device.", "This copy gets no changes."),
    ),
    (  # removed
        lambda now: now.status.stopped_by(Removed),
        Saving(Level.HALTED, "This device was removed.", "It gets no more changes."),
    ),
    (  # stopped
        lambda now: now.status.error is not None,
        Saving(Level.HALTED, "This device has stopped.", "It saves no more changes."),
    ),
    (  # the replay differs
        lambda now: now.status.comparison.replay_differs,
        Saving(Level.HALTED, "What you see may be wrong.", "The app has an error."),
    ),
    (  # cannot apply the log
        lambda now: now.status.state_error is not None,
        Saving(Level.HALTED, "This page is out of date.", _WAIT),
    ),
    (  # newcomer with the state of another device
        lambda now: now.is_borrowed,
        Saving(Level.FRAGILE, "Possibly not the newest.", _WAIT),
    ),
    (  # refused by the keepers
        lambda now: now.is_refused,
        Saving(Level.HALTED, _WAIT, "The server does not save."),
    ),
    # --- without a majority ---
    (  # without its server
        lambda now: now.waits and now.lacks_servers and now.majority == 1,
        Saving(Level.HALTED, _WAIT, "The server is not connected."),
    ),
    (  # without enough servers
        lambda now: now.waits and now.lacks_servers,
        Saving(Level.HALTED, _WAIT, "Too few servers answer."),
    ),
    (  # without anybody, as often with a list of few people: this is no alarm
        lambda now: now.waits and now.is_alone,
        Saving(Level.FRAGILE, _WAIT, _ALONE),
    ),
    (  # without one voter
        lambda now: now.waits and now.missing == 1,
        Saving(Level.HALTED, _WAIT, "A device must come back."),
    ),
    (  # without several voters
        lambda now: now.waits,
        Saving(Level.HALTED, _WAIT, "{missing} devices must come back."),
    ),
    (  # without a leader, after amnesia
        lambda now: now.status.leader is None and bool(now.status.recovering_members),
        Saving(Level.HALTED, "Changes may be missing.", "Open the other devices."),
    ),
    (  # without a leader, because no voter can apply the log
        lambda now: (
            now.status.leader is None
            and set() < {*now.status.voters} <= {*now.status.outdated_members}
        ),
        Saving(Level.HALTED, _WAIT, "The others need an update."),
    ),
    (  # without a leader
        lambda now: now.status.leader is None,
        Saving(Level.FRAGILE, "Connecting…"),
    ),
    # --- with a leader ---
    (  # corrupt
        lambda now: now.status.node_id in now.status.comparison.corrupt_members,
        Saving(Level.HALTED, "This device has other data.", "The app has an error."),
    ),
    (  # after a mismatch. Its cause is still there, so this stays until the page is reloaded.
        lambda now: now.status.comparison.mismatch is not None,
        Saving(Level.FRAGILE, "Devices had different data.", "The app has an error."),
    ),
    (  # catching up
        lambda now: now.status.recovering or now.status.node_id not in _members(now.status),
        Saving(Level.FRAGILE, "Getting the newest changes…"),
    ),
    (  # a change waits for a voter that is frozen, and still counts as connected
        lambda now: now.is_slow,
        Saving(Level.FRAGILE, "Saving…", "Keep this page open."),
    ),
    (  # the votes move to keepers
        lambda now: (
            any(map(is_keeper, now.status.outgoing + now.status.voters)) and not now.on_servers
        ),
        Saving(Level.FRAGILE, "Saving on the server…", "Keep this page open."),
    ),
    (  # reaches its server only through its leader
        lambda now: now.lacks_servers,
        Saving(Level.FRAGILE, "Saved via another device.", "The server is not connected."),
    ),
    (  # reaches the majority only through its leader
        lambda now: now.missing > 0,
        Saving(Level.FRAGILE, "Saved on {majority} devices or more."),
    ),
    (  # too few voters keep up
        lambda now: now.voters_here < now.majority,
        Saving(Level.FRAGILE, "Saving is slow.", "A device is behind."),
    ),
    (  # on a server
        lambda now: now.on_servers and now.voters_here == 1,
        Saving(Level.SAFE, "Saved on a server.", _MAY_CLOSE),
    ),
    (  # on servers
        lambda now: now.on_servers,
        Saving(Level.SAFE, "Saved on {voters_here} servers.", _MAY_CLOSE),
    ),
    (  # a voter may fail
        lambda now: now.status.fault_tolerance > 0,
        Saving(Level.SAFE, "Saved on {voters_here} devices.", "Any {may_close} can be closed."),
    ),
    (  # no voter may fail
        lambda now: now.voters_here > 1,
        Saving(Level.FRAGILE, "Saved on {voters_here} devices.", "Changes need {all}."),
    ),
    # --- with a single voter ---
    (  # alone
        lambda now: now.is_alone,
        Saving(Level.FRAGILE, "Saved on this device.", "To share it, keep it open."),
    ),
    (  # the others have no copy yet
        lambda now: now.copies == 1,
        Saving(Level.FRAGILE, "Saved on this device."),
    ),
    (  # the only voter
        lambda now: now.status.node_id in now.status.voters,
        Saving(Level.FRAGILE, "Saved on {copies} devices.", "Changes need this device."),
    ),
    (  # the only learner
        lambda now: now.copies == 2,
        Saving(Level.FRAGILE, "Saved on 2 devices.", "Changes need the other one."),
    ),
    (  # one of several learners
        lambda _: True,
        Saving(Level.FRAGILE, "Saved on {copies} devices."),
    ),
)
"""The first matching row wins. To fit on a phone, each text has at most 28 characters."""


def describe_saving(
    status: Status,
    *,
    is_borrowed: bool = False,
    is_refused: bool = False,
    is_slow: bool = False,
    is_closed: bool = False,
) -> Saving:
    """Return what the bar says. `Situation` describes the flags."""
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
    now = Situation(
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
    level, message, advice = next(saving for applies, saving in MESSAGES if applies(now))
    words = {
        **now._asdict(),
        "may_close": _count(status.fault_tolerance),
        "all": "both" if now.voters_here == 2 else "all of them",
    }
    return Saving(level, message.format_map(words), advice.format_map(words))


def _members(status: Status) -> set[str]:
    return {*status.voters, *status.outgoing, *status.learners}


def _count(number: int) -> str:
    return _WORDS[number] if number < len(_WORDS) else str(number)
