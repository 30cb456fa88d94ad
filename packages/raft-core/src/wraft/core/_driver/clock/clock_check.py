"""Compares this member's wall clock with those of the other members and the keepers.

A wrong clock must not move the log's time, which never goes back. A member therefore uses the
latest time that most clocks have reached, including at least one member's (`agreed_offset`):

- A single wrong clock among three or more has no effect.
- Of only two, the earlier one wins, because a late timer does less harm than an early one.
  A clock that is behind even the log is ignored, unless most are, in which case the log is wrong.
- Keepers can hold the time back, but cannot advance it beyond the clocks of all members.
- Without keepers, a voter asks its host's *reference clock*, if it has one, and counts that like a
  keeper's. So even the first entry of a member that is alone has a checked time.

A member sends its time in each `Greeting`, and a keeper in each `FetchReply`, so both arrive before
an election. Earlier versions send none, and are not counted. A delay only makes a peer's clock seem
earlier, so there is no need to measure the round trip.

If the wall clock jumps, either it was changed or the machine has slept while its monotonic clock
stood still. Only the peers can tell which, so a leader holds back proposals until they have
answered. It could not have committed them without those peers anyway.

The caller supplies both clocks; this module does no I/O.
"""

import logging
from collections.abc import Callable, Collection, Mapping, Sequence
from math import inf
from typing import Final, NamedTuple

from msgspec import Struct

from wraft.core._config import MAX_PENDING
from wraft.core._consensus.effects import Input, PeersChanged, Proposed, Received, Send
from wraft.core._consensus.quorum import is_quorum
from wraft.core._consensus.state import RaftState
from wraft.core._driver.peers.peers import Peers
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import StateMachine
from wraft.core._types import KEEPER_PREFIX, NodeId, Role, Time, is_keeper, timestamp_of
from wraft.core._wire.messages import FetchLog, FetchReply, Forward, Greeting

_log = logging.getLogger("wraft.core")

TOLERANCE: Final = 10.0
"""Seconds by which two clocks may differ and still agree."""

MAX_DRIFT: Final = 2.0
"""Seconds by which the wall clock may move against the monotonic one before that is a jump."""

_RECHECK_DIFFERING: Final = 60.0
_RECHECK_AGREEING: Final = 3600.0
"""Seconds until a peer is asked again. A keeper does not announce that its clock was changed."""

REFERENCE: Final = f"{KEEPER_PREFIX}site"
"""The name of the reference clock among the peers."""
_REFERENCE_TIMEOUT: Final = 3.0
"""Seconds for which a leader that knows no other clock holds back proposals for it."""

_UNITS: Final = (("days", 86_400), ("hours", 3600), ("minutes", 60))


class ClockStatus(Struct, frozen=True, kw_only=True):
    """How this member's wall clock compares with those of the other members and the keepers."""

    ahead_by: float = 0.0
    """Seconds by which this member's clock is ahead of the others, or negative if it is behind. It
    is 0 if most clocks, including this one, are within 10 seconds of it."""
    differing: dict[NodeId, float] = {}
    """The peers whose clocks differ by more than that, and the seconds by which each is ahead."""
    log_ahead_by: float = 0.0
    """Seconds by which `Context.now` is ahead of most clocks, if that is more than 10. It takes 17
    hours to recover from each minute, unless somebody calls `Admin.set_time_back`."""


def describe_difference(ahead_by: float) -> str:
    """Return words such as "3 hours ahead of" or "40 seconds behind"."""
    seconds = abs(ahead_by)
    unit, size = next((unit for unit in _UNITS if seconds >= 2 * unit[1]), ("seconds", 1))
    return f"{seconds / size:,.0f} {unit} {'ahead of' if ahead_by > 0 else 'behind'}"


def agreed_offset(members: Sequence[float], keepers: Sequence[float]) -> float:
    """Return the latest value that most clocks have reached, including one of `members`."""
    return min(_lower_median([*members, *keepers]), max(members))


def _lower_median(values: Collection[float]) -> float:
    return sorted(values)[(len(values) - 1) // 2]


class _Reading(NamedTuple):
    """A peer's clock."""

    offset: float | None
    """Its time minus this member's monotonic time, or None if it has sent no time."""
    ask_at: float = inf
    is_repeated: bool = False
    """Whether the previous reading was the same, so that it is not due to a delayed message."""


class ClockCheck(Timed):
    """What one member knows about the clocks. Each `now` comes from the monotonic clock.

    :param wall_clock: returns seconds since 1970
    :param ask_reference: has `on_reference` called later
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        peers: Peers,
        clock: Callable[[], float],
        wall_clock: Callable[[], float],
        *,
        ask_reference: Callable[[], None] | None = None,
    ) -> None:
        self._ask_reference = ask_reference
        self._reference_due = -inf
        """Until when to wait for the reference clock."""
        self._raft = raft
        self._machine = machine
        self._peers = peers
        self._clock = clock
        self.wall_clock = wall_clock
        self.offset, self._is_valid = self._read_own()
        """The wall clock minus the monotonic clock. Call `on_jump` if it is off by `MAX_DRIFT`."""
        self.correction = 0.0
        """The seconds to add to the wall clock."""
        self.is_holding = False
        """Whether the inputs of the next step must pass through `admit`."""
        self.status = ClockStatus()
        self._readings: dict[NodeId, _Reading] = {}
        self._outdated: set[NodeId] = set()
        """The peers that have not sent their time since the latest jump."""
        self._wait_until = -inf
        """Until when to wait for those that are not needed for a quorum."""
        self._retry_at = -inf
        self._is_unsure = False
        self._held: list[Input] = []
        self._seen: object = None

    def on_jump(self) -> None:
        """Forget the peers' clocks and ask again, if the wall clock has really jumped."""
        offset, is_valid = self._read_own()
        if abs(offset - self.offset) < MAX_DRIFT:
            return  # The caller's monotonic time was stale.
        self.offset, self._is_valid = offset, is_valid
        self.correction = 0.0
        self._outdated |= self._offsets().keys()
        if self._outdated:
            now = self._clock()
            self._wait_until = now + self._raft.config.election_timeout
            self._retry_at = -inf
            self._is_unsure = self.is_holding = True
            self.wake_at(now)

    def on_reference(self, time: Time | None, now: float) -> None:
        """Take the time of the reference clock, or None if it could not be read."""
        self._reference_due = -inf
        if time is not None:
            self._record(REFERENCE, time, now)
        self._update(now)

    @property
    def latest_offset(self) -> float:
        """The earliest offset that most clocks have not passed, including this member's."""
        offsets = [*self._counted().values(), *([self.offset] if self._is_valid else [])]
        return sorted(offsets)[len(offsets) // 2] if offsets else inf

    @property
    def is_time_agreed(self) -> bool:
        """Whether this member's corrected clock is within `TOLERANCE` of `latest_offset`."""
        is_close = abs(self.offset + self.correction - self.latest_offset) <= TOLERANCE
        return is_close and not self._is_unsure

    def admit(self, inputs: list[Input]) -> list[Input]:
        """Return the inputs for a step, which lack proposals while the time is in doubt."""
        if not self._must_hold():
            held, self._held = self._held, []
            self.is_holding = self._is_unsure
            return held + inputs
        self._held += filter(_is_proposal, inputs)
        del self._held[MAX_PENDING:]  # Their proposers retry.
        return [item for item in inputs if not _is_proposal(item)]

    def on_step(self, inputs: Sequence[Input], now: float) -> None:
        """Take the times from the inputs of a step that was not routine."""
        raft = self._raft
        has_news = False
        for item in inputs:
            if isinstance(item, PeersChanged):
                self._forget_disconnected()
                has_news = True
            elif isinstance(item, Received) and isinstance(item.message, Greeting | FetchReply):
                self._record(item.sender, item.message.time, now)
                if isinstance(item.message, Greeting) and item.message.asks_time:
                    self._peers.headers.greet((item.sender,))
                has_news = True
        seen = (raft.configuration, raft.leader, raft.role)
        if has_news or seen != self._seen:
            self._seen = seen
            self._update(now)

    def due(self, now: float) -> None:
        """Ask the peers whose time is missing or old."""
        if now >= self._retry_at:
            self._ask([peer for peer, ask_at in self._questions().items() if now >= ask_at], now)
        self._update(now)

    # --- readings ------------------------------------------------------------------------------

    def _read_own(self) -> tuple[float, bool]:
        time = timestamp_of(self.wall_clock())
        return (time or 0) / 1e6 - self._clock(), time is not None

    def _record(self, peer: NodeId, time: Time | None, now: float) -> None:
        previous = self._readings.get(peer, _Reading(None)).offset
        self._outdated.discard(peer)
        if time is None:
            self._readings[peer] = _Reading(None)
            return
        offset = time / 1e6 - now
        is_repeated = previous is not None and abs(offset - previous) <= TOLERANCE
        if abs(offset - self.offset) <= TOLERANCE:
            delay = _RECHECK_AGREEING
        else:
            delay = _RECHECK_DIFFERING if is_repeated else self._raft.config.retry_interval
        self._readings[peer] = _Reading(offset, now + delay, is_repeated)

    def _forget_disconnected(self) -> None:
        """Voters still count, because what a leader appends meanwhile commits when they return."""
        raft = self._raft
        kept = raft.configuration.all_voters | {REFERENCE}
        for peer in self._readings.keys() - raft.connected - kept:
            del self._readings[peer]
            self._outdated.discard(peer)

    def _offsets(self) -> dict[NodeId, float]:
        """Return the current readings of the peers that have sent a time."""
        return {
            peer: reading.offset
            for peer, reading in sorted(self._readings.items())
            if reading.offset is not None and peer not in self._outdated
        }

    def _counted(self) -> dict[NodeId, float]:
        """Like `_offsets`, for the clocks that have a say."""
        configuration = self._raft.configuration
        counted = configuration.replicas | configuration.keepers | self._reference()
        return {peer: offset for peer, offset in self._offsets().items() if peer in counted}

    def _reference(self) -> frozenset[NodeId]:
        """Return `REFERENCE` if this member uses it."""
        configuration = self._raft.configuration
        is_needed = self._raft.node_id in configuration.all_voters and not configuration.keepers
        return frozenset([REFERENCE] if is_needed and self._ask_reference else [])

    # --- asking --------------------------------------------------------------------------------

    def _missing(self) -> frozenset[NodeId]:
        """Return the peers whose time is awaited. Unlike a member, a keeper must be asked."""
        asked = self._raft.configuration.keepers | self._reference()
        return (asked - self._readings.keys()) | self._outdated

    def _questions(self) -> dict[NodeId, float]:
        """Return when to ask each peer."""
        raft = self._raft
        peers = raft.configuration.replicas
        if raft.leader is not None:  # Otherwise this member polls the keepers anyway.
            peers |= raft.configuration.keepers
        questions = {peer: reading.ask_at for peer, reading in self._readings.items()}
        questions |= dict.fromkeys(self._missing(), -inf)
        reachable = (peers & raft.connected) | self._reference()
        return {peer: questions[peer] for peer in sorted(reachable & questions.keys())}

    def _ask(self, peers: Sequence[NodeId], now: float) -> None:
        if REFERENCE in peers:
            self._request_reference(now)
        if keepers := tuple(peer for peer in peers if is_keeper(peer) and peer != REFERENCE):
            self._peers.outbox.transmit(Send(keepers, FetchLog(after=self._raft.commit_index)))
        if members := tuple(peer for peer in peers if not is_keeper(peer)):
            self._peers.headers.greet(members, asks_time=True)
        if peers:
            self._retry_at = now + self._raft.config.retry_interval

    def _request_reference(self, now: float) -> None:
        """Its answer may never come, so it is missing only until it has been asked."""
        if REFERENCE in self._missing():
            self._outdated.discard(REFERENCE)
            self._readings[REFERENCE] = _Reading(None)
            self._reference_due = now + _REFERENCE_TIMEOUT
        reading = self._readings[REFERENCE]
        self._readings[REFERENCE] = reading._replace(ask_at=now + _RECHECK_DIFFERING)
        if self._ask_reference is not None:
            self._ask_reference()

    # --- conclusions ---------------------------------------------------------------------------

    def _update(self, now: float) -> None:
        configuration = self._raft.configuration
        if self._reference() & self._missing():
            self._request_reference(now)
        offsets = self._counted()
        self._correct(offsets, now)
        self._report(offsets)

        missing = self._missing()
        lacks_quorum = bool(missing) and not is_quorum(
            configuration, configuration.all_voters - missing
        )
        is_waiting = now < self._wait_until and not offsets and bool(missing & self._raft.connected)
        awaits_reference = now < self._reference_due and not offsets
        self._is_unsure = lacks_quorum or is_waiting or awaits_reference
        self.is_holding |= self._is_unsure

        self.wake_at(max(now, self._retry_at, min(self._questions().values(), default=inf)))
        if is_waiting:
            self.wake_by(self._wait_until)
        if awaits_reference:
            self.wake_by(self._reference_due)
        if self._held and not self._must_hold():
            self.wake_by(now)  # For a step, which takes them.

    def _must_hold(self) -> bool:
        """A candidate may become the leader and append proposals within one step."""
        return self._is_unsure and self._raft.role in (Role.LEADER, Role.CANDIDATE)

    def _correct(self, offsets: Mapping[NodeId, float], now: float) -> None:
        if self._is_valid:
            offsets = {**offsets, self._raft.node_id: self.offset}
        earliest = self._offset_of_log(now) - TOLERANCE
        plausible = {peer: offset for peer, offset in offsets.items() if offset >= earliest}
        if 2 * len(plausible) >= len(offsets):
            offsets = plausible
        members = [offset for peer, offset in offsets.items() if not is_keeper(peer)]
        keepers = [offset for peer, offset in offsets.items() if is_keeper(peer)]
        correction = agreed_offset(members or [self.offset], keepers) - self.offset
        self.correction = correction if abs(correction) > TOLERANCE else 0.0

    def _offset_of_log(self, now: float) -> float:
        """Return the log's latest time as an offset.

        Before the first command there are no timers to protect, so without a server's clock this
        member's takes its place. Otherwise a newcomer could make the cluster begin in 1970.
        """
        raft, latest = self._raft, self._machine.timeline.now
        if latest or raft.configuration.keepers or REFERENCE in self._counted():
            return latest - now
        entries = raft.log.slice(raft.log.first_index, raft.log.last_index + 1)
        is_new = raft.snapshot is None and not any(entry.time for entry in entries)
        return self.offset if is_new else -inf

    def _report(self, offsets: Mapping[NodeId, float]) -> None:
        differing = {
            peer: offset - self.offset
            for peer, offset in offsets.items()
            if abs(offset - self.offset) > TOLERANCE and self._readings[peer].is_repeated
        }
        has_majority = 2 * len(differing) <= len(offsets)
        ahead_by = 0.0 if has_majority else -_lower_median(differing.values())
        if ahead_by and not self.status.ahead_by:
            _log.warning(
                "the clock of member %s is %s that of %s: correct whichever is wrong, or timers "
                "may fire late",
                self._raft.node_id,
                describe_difference(ahead_by),
                ", ".join(differing),
            )
        self.status = ClockStatus(ahead_by=ahead_by, differing=differing)


def _is_proposal(item: Input) -> bool:
    return type(item) is Proposed or (type(item) is Received and type(item.message) is Forward)
