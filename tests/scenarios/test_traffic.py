"""How much a leader sends: on narrow links, to silent peers, and to peers with other logs."""

from heapq import heappop, heappush
from itertools import count
from math import inf

import pytest

from tests.scenarios.cluster import ScriptedCluster
from tests.unit.core.support import Member, leadership_of
from wraft.core import Config
from wraft.core._consensus.effects import (
    Output,
    PeersChanged,
    Persisted,
    Proposed,
    Received,
    SnapshotTaken,
    Unreachable,
)
from wraft.core._wire.codec import encode_message
from wraft.core._wire.messages import AppendEntries, AppendReply, InstallSnapshot, Message


class Link:
    """Connects leader "a" to "c", which has an empty log. "b" replies to every heartbeat.

    :param delay: seconds in each direction
    :param rate: bytes per second from the leader
    :param queue: bytes over which the transport refuses a message
    """

    def __init__(self, leader: Member, *, delay: float, rate: float, queue: float = inf) -> None:
        self.leader = leader
        self.peer = Member(node_id="c", configuration=None, config=leader.raft.config)
        self.now = leader.now
        self.sent = 0
        """Bytes that the transport has taken."""
        self._delay, self._rate, self._queue = delay, rate, queue
        self._free_at = self.now
        self._number = count()
        self._arrivals: list[tuple[float, int, Member, Received]] = []

    def run(self, seconds: float) -> float:
        """Run until "c" has the whole log, and return how long it took."""
        raft, start = self.leader.raft, self.now
        while self.peer.raft.log.last_index < raft.log.last_index:
            if self._arrivals and self._arrivals[0][0] <= leadership_of(raft).heartbeat_deadline:
                self.now, _, receiver, received = heappop(self._arrivals)
                self._step(receiver, received)
            else:
                self.now = leadership_of(raft).heartbeat_deadline
                reply = AppendReply(raft.term, True, raft.log.last_index)
                self._step(self.leader, Received("b", reply))
            assert self.now - start < seconds
        return self.now - start

    def _step(self, member: Member, *inputs: Received | Persisted | Unreachable) -> None:
        output = member.raft.step(self.now, inputs)
        refused = self._send(member, output)
        if refused is not None:
            self._step(member, refused)
        if output.write is not None:
            self._step(member, Persisted(output.write.id))

    def _send(self, member: Member, output: Output) -> Unreachable | None:
        """Send all messages up to the first refused one."""
        for send in output.sends:
            if member is self.peer:
                self._arrive(self.now + self._delay, self.leader, Received("c", send.message))
            elif "c" in send.to:
                size = len(encode_message(send.message))
                if (self._free_at - self.now) * self._rate + size > self._queue:
                    return refusal(send.message)
                self.sent += size
                self._free_at = max(self._free_at, self.now) + size / self._rate
                self._arrive(self._free_at + self._delay, self.peer, Received("a", send.message))
        return None

    def _arrive(self, time: float, receiver: Member, received: Received) -> None:
        heappush(self._arrivals, (time, next(self._number), receiver, received))


def refusal(message: Message) -> Unreachable | None:
    """Return what the driver reports after the transport has refused this message."""
    if isinstance(message, AppendEntries):
        return Unreachable("c", message.prev_log_index + 1)
    if isinstance(message, InstallSnapshot) and message.data:
        return Unreachable("c", offset=message.offset)
    return None


@pytest.mark.parametrize("queue", [2**18, 2**20, inf])
def test_a_narrow_link_carries_each_entry_about_once(queue: float) -> None:
    leader = Member(config=Config(max_inflight_messages=64)).lead()
    for request in range(1500):
        leader.step(Proposed(request, bytes(1000)))
    size = 1500 * 1000
    link = Link(leader, delay=0.02, rate=250_000, queue=queue)
    assert link.run(60.0) < 1.3 * size / 250_000
    assert link.sent < 1.1 * size


@pytest.mark.parametrize("queue", [inf, 1_000_000, 200_000])
@pytest.mark.parametrize(
    "delay, rate",
    [(0.01, 1e9), (0.2, 1e9), (0.02, 1_000_000.0), (0.02, 100_000.0)],
    ids=["near", "far", "8 Mbit/s", "0.8 Mbit/s"],
)
def test_a_link_carries_a_snapshot_about_once(delay: float, rate: float, queue: float) -> None:
    leader = Member([1] * 6, config=Config(trailing_entries=0)).lead()
    leader.accept("b")
    size = 2_000_000
    leader.step(SnapshotTaken(leader.raft.applied_index, bytes(size)))
    link = Link(leader, delay=delay, rate=rate, queue=queue)
    link.run(300.0)
    assert link.sent == pytest.approx(size, rel=0.25)


def test_a_silent_peer_receives_new_entries_once_and_then_heartbeats() -> None:
    def sent_to_c(output: Output) -> int:
        return sum(len(encode_message(send.message)) for send in output.sends if "c" in send.to)

    leader = Member([1, 1]).lead().settle()
    leader.step(PeersChanged(frozenset("bc")))
    once = sent_to_c(leader.step(*(Proposed(request, bytes(1000)) for request in range(200))))
    assert once < 2 * leader.raft.config.max_append_bytes
    later = 0
    for _ in range(300):
        later += sent_to_c(leader.step(after=leader.raft.config.heartbeat_interval))
        leader.accept("b")
    assert later < 300 * 100


@pytest.mark.parametrize(
    "leader, follower, refusals",
    [
        ([1, *[2] * 200], [1], 1),
        ([1, *[2] * 200], [1, *[3] * 200], 1),
        # The terms of the two logs alternate, so that a hint can skip only one of them.
        (
            [1, *(term for term in (2, 4, 6, 8, 10) for _ in range(20))],
            [1, *(term for term in (3, 5, 7, 9) for _ in range(24))],
            5,
        ),
    ],
    ids=["missing entries", "conflicting entries", "many conflicting terms"],
)
def test_a_leader_finds_where_the_logs_agree_in_one_round_trip_per_term(
    leader: list[int], follower: list[int], refusals: int
) -> None:
    cluster = ScriptedCluster("abc", logs={"a": leader, "b": follower, "c": [1]}, terms={"a": 10})
    cluster.elect("a")
    cluster.settle()
    assert cluster.terms("b") == cluster.terms("a")
    refused = [
        message
        for sender, _, message in cluster.delivered
        if sender == "b" and isinstance(message, AppendReply) and not message.accepted
    ]
    assert len(refused) <= refusals
