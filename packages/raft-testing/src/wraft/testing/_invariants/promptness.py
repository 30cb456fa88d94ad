"""A leader sends new entries immediately, or after a short delay if a responsive quorum has them.

Source: `wraft.core._consensus.extensions.thrifty`. Without `Config.thrifty_delay`, a leader
sends everything that a peer's window allows. With it, the leader may delay an entry for at most
`thrifty_delay`, and only while it forms a quorum with the peers that have been sent everything,
not counting those that have been silent for two heartbeat intervals.

Only steps are checked, so a late timer is not a violation. Only new entries may be delayed: peers
that are behind get theirs immediately. A peer in the PROBE or SNAPSHOT state does not count as
having been sent everything.
"""

from collections import deque
from collections.abc import Collection

from wraft.core import NodeId, Role
from wraft.core._consensus.effects import Output
from wraft.core._consensus.progress import REPLICATE, PeerProgress
from wraft.core._types import Index, Term
from wraft.testing._invariants.base import Durable, Invariant, MemberView
from wraft.testing._invariants.quorums import has_quorum

_EPSILON = 1e-9


class _Leadership:
    """Records when one term's leader appended entries, and when it sent them to each peer."""

    def __init__(self, term: Term) -> None:
        self.term = term
        self.appended: deque[tuple[Index, float]] = deque()
        """Recent values of the log's last index, with the time at which each was first seen."""
        self.sent: dict[NodeId, deque[tuple[Index, float]]] = {}
        """By peer: the same for entries that were sent to it but not yet acknowledged."""

    def follow(self, leader: MemberView) -> None:
        """Store what is new after a step."""
        appended = self.appended
        last = leader.log.last_index
        if not appended or appended[-1][0] < last:
            appended.append((last, leader.now))
        while len(appended) > 2 and leader.now - appended[1][1] > 1.0:
            appended.popleft()
        for peer, progress in _progress(leader).items():
            sent = self.sent.setdefault(peer, deque())
            if progress.state is not REPLICATE:
                sent.clear()
                continue
            while sent and sent[-1][0] >= progress.next_index:
                sent.pop()
            while sent and sent[0][0] <= progress.match_index:
                sent.popleft()
            last_sent = progress.next_index - 1
            if last_sent > progress.match_index and (not sent or sent[-1][0] < last_sent):
                sent.append((last_sent, leader.now))


class Promptness(Invariant):
    """Checks the rule in the module docstring."""

    name = "promptness"

    def __init__(self) -> None:
        self._leaders: dict[NodeId, _Leadership] = {}

    def started(self, member: MemberView, durable: Durable) -> None:
        self._leaders.pop(member.node_id, None)

    def stepped(self, member: MemberView, output: Output) -> None:
        if member.role is not Role.LEADER:
            return
        leadership = self._leaders.get(member.node_id)
        if leadership is None or leadership.term != member.term:
            leadership = self._leaders[member.node_id] = _Leadership(member.term)
        leadership.follow(member)
        waiting = [peer for peer in _progress(member) if _waits(member, _progress(member)[peer])]
        if waiting:
            self._check_delay(leadership, member, waiting)
            self._check_quorum(leadership, member, waiting)

    def _check_delay(
        self, leadership: _Leadership, leader: MemberView, waiting: list[NodeId]
    ) -> None:
        limit = leader.config.thrifty_delay
        appended = leadership.appended
        for peer in waiting:
            index = _progress(leader)[peer].next_index
            since = next((time for last, time in appended if last >= index), leader.now)
            if index <= appended[0][0] or leader.now - since > limit - _EPSILON:
                raise self.fail(
                    f"{leader.node_id} has not sent entry {index} to {peer}, "
                    f"{leader.now - since:.4f} s after it was appended"
                )

    def _check_quorum(
        self, leadership: _Leadership, leader: MemberView, waiting: list[NodeId]
    ) -> None:
        last = leader.log.last_index
        served = {
            peer
            for peer, progress in _progress(leader).items()
            if progress.state is REPLICATE and progress.next_index > last
        }
        limit = leader.now - 2 * leader.config.heartbeat_interval
        sent = leadership.sent
        silent = {peer for peer in served if sent[peer] and sent[peer][0][1] < limit}
        if not has_quorum(leader.configuration, {leader.node_id, *served} - silent):
            raise self.fail(
                f"{leader.node_id} has not sent entry {last} to {_names(waiting)}; it was sent to "
                f"{_names(served)}, of which {_names(silent)} are silent, under "
                f"{leader.configuration}"
            )


def _names(members: Collection[NodeId]) -> str:
    return ", ".join(sorted(members)) or "none"


def _progress(member: MemberView) -> dict[NodeId, PeerProgress]:
    return {} if member.leadership is None else member.leadership.progress


def _waits(leader: MemberView, progress: PeerProgress) -> bool:
    """Whether a peer lacks entries that the leader could send."""
    config = leader.config
    return leader.log.first_index <= progress.next_index <= leader.log.last_index and (
        progress.may_send(config.max_inflight_messages)
    )
