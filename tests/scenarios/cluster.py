"""A deterministic cluster in which nothing happens unless the script asks for it.

    cluster = ScriptedCluster("abc")
    cluster.elect("a")
    request = cluster.propose("a", b"x")
    cluster.settle()
    assert cluster.answer("a", request) is not None

Time is virtual and stands still unless the script moves it. Messages are encoded and wait on their
link until they are delivered. Writes go to a journal of real records: durable records survive a
crash and are read on restart. The script also decides whose election timeout expires first.
"""

from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from math import inf

from msgspec.structs import replace

from visualization.simulation.member import ScriptedJournal, ScriptedMember
from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.effects import (
    Input,
    OperationRequested,
    PeersChanged,
    Proposed,
    ReadRequested,
    Received,
)
from wraft.core._consensus.raft import Raft
from wraft.core._types import COMMAND, CONFIGURATION, Entry, Index, RequestId, Term
from wraft.core._wire.codec import decode_message, encode_message
from wraft.core._wire.messages import (
    Answer,
    ForwardedChange,
    MembersChange,
    Message,
    OperationReply,
    RequestVote,
    TransferRequest,
    VoteReply,
)
from wraft.core._wire.records import Step, encode_record
from wraft.core.recovery import NewCluster
from wraft.testing._offline_storage import OfflineStorage, recover

_MAX_ROUNDS = 100_000
"""The number of message rounds after which the members are assumed to be in an infinite loop."""

Link = tuple[NodeId, NodeId]
"""A directed edge of the network: (sender, receiver)."""


class ScriptedCluster:
    """Members controlled by a test. Initially they are all running and connected.

    :param members: the ids of all nodes, including any outside the configuration
    :param voters: the voters of the initial configuration (entry 1, term 1). Defaults to all
    :param learners: the learners of the initial configuration
    :param logs: the terms of each member's entries, the first of which is the configuration.
        Defaults to just that entry, or to an empty log for non-members
    :param terms: each member's term, if it differs from that of its last entry
    """

    def __init__(
        self,
        members: Iterable[NodeId],
        *,
        voters: Iterable[NodeId] | None = None,
        learners: Iterable[NodeId] = (),
        logs: Mapping[NodeId, Sequence[Term]] | None = None,
        terms: Mapping[NodeId, Term] | None = None,
        config: Config | None = None,
    ) -> None:
        self.now = 0.0
        self.config = config or Config()
        self.delivered: list[tuple[NodeId, NodeId, Message]] = []
        """Sender, receiver and content of all delivered messages, in order."""
        self._members = {name: ScriptedMember(name, self._send) for name in members}
        self._links: dict[Link, deque[bytes]] = {}
        """The undelivered messages."""
        self._cut: set[Link] = set()
        self._requests = 0
        configuration = Configuration.of(self._members if voters is None else voters, learners)
        configuration = replace(configuration, cluster="c1")
        for name, member in self._members.items():
            log = [1] if name in configuration.members else []
            log = list((logs or {}).get(name, log))
            term = (terms or {}).get(name, log[-1] if log else 0)
            if term:
                entries = tuple(_entry(i, of, configuration) for i, of in enumerate(log, 1))
                record = encode_record(Step(2, term, None, 0, entries))
                member.journal.append(record)
            self.start(name)

    # --- the members' state -----------------------------------------------------------------------

    def raft(self, member: NodeId) -> Raft:
        """Return a member's consensus state.

        :raises LookupError: the member is stopped
        """
        raft = self._members[member].raft
        if raft is None:
            raise LookupError(f"member {member} is stopped")
        return raft

    def is_running(self, member: NodeId) -> bool:
        """Whether a member is running.

        :raises LookupError: there is no such member
        """
        return self._members[member].raft is not None

    @property
    def running(self) -> list[NodeId]:
        return [name for name, member in self._members.items() if member.raft is not None]

    @property
    def leaders(self) -> list[NodeId]:
        """The members that believe they are the leader."""
        return [name for name in self.running if self.raft(name).role is Role.LEADER]

    def terms(self, member: NodeId) -> list[Term]:
        """Return the terms of the entries in a member's log, without compacted ones."""
        log = self.raft(member).log
        return [entry.term for entry in log.slice(log.first_index, log.last_index + 1)]

    def applied(self, member: NodeId) -> list[bytes]:
        """Return the commands that a member has applied since its last start."""
        return self._members[member].applied

    def answer(self, member: NodeId, request: RequestId) -> Answer | None:
        """Return the result of a proposal, or None if it has none yet.

        For an applied command, the result's data is its 1-based position among all commands.
        """
        return self._members[member].answers.get(request)

    def reply(self, member: NodeId, name: str) -> OperationReply | None:
        """Return the latest reply to a change or transfer that was requested at this member."""
        return self._members[member].replies.get(name)

    def seen(self, member: NodeId, request: RequestId) -> tuple[bytes, ...] | None:
        """Return the commands that a read saw, or None if it has not succeeded yet."""
        return self._members[member].reads.get(request)

    def journal(self, member: NodeId) -> ScriptedJournal:
        """Return a member's journal, which is what survives a crash."""
        return self._members[member].journal

    def undelivered(self, sender: NodeId, receiver: NodeId) -> list[Message]:
        """Return the messages waiting on a link."""
        return [decode_message(data) for data in self._links.get((sender, receiver), ())]

    # --- requests ---------------------------------------------------------------------------------

    def campaign(self, member: NodeId) -> bool:
        """Expire this member's election timeout before all others, and return whether it wins.

        Only votes are delivered, so the new leader's messages are left waiting on the links.
        """
        self.now += self.config.election_timeout
        for other in self.running:
            raft = self.raft(other)
            later = self.now + self.config.election_timeout
            raft.election_deadline = max(raft.election_deadline, later)
        self.raft(member).election_deadline = self.now
        self.step(member)
        while any(self._deliver_vote(link) for link in sorted(self._links)):
            pass
        return self.raft(member).role is Role.LEADER

    def elect(self, member: NodeId) -> None:
        """Let a member campaign; it must win."""
        assert self.campaign(member), f"{member} was not elected"

    def propose(self, member: NodeId, data: bytes) -> RequestId:
        """Propose a command at any member; see `answer`."""
        self._requests += 1
        self.step(member, Proposed(self._requests, data))
        return self._requests

    def read(self, member: NodeId) -> RequestId:
        """Request a linearizable read at any member; see `seen`."""
        self._requests += 1
        self.step(member, ReadRequested(self._requests))
        return self._requests

    def change(self, member: NodeId, voters: Iterable[NodeId], *, expected_index: Index) -> str:
        """Request these voters, and the removal of all others; see `reply`."""
        now = self.raft(member).configuration
        voters = set(voters)
        change = MembersChange(
            add=tuple(sorted(voters - set(now.voters))),
            remove=tuple(sorted(now.members - voters)),
        )
        name, attempt = self._name()
        self.step(
            member,
            OperationRequested(ForwardedChange(name, attempt, change, now.change, expected_index)),
        )
        return name

    def transfer(self, member: NodeId, to: NodeId | None = None) -> str:
        """Request a leadership transfer; see `reply` and `leaders`."""
        name, attempt = self._name()
        self.step(member, OperationRequested(TransferRequest(name, attempt, to)))
        return name

    def _name(self) -> tuple[str, int]:
        self._requests += 1
        return f"operation {self._requests}", self._requests

    def step(self, member: NodeId, *inputs: Input) -> None:
        """Step a member with the given inputs. Without inputs, it only observes the time.

        :raises LookupError: the member is stopped
        """
        self.raft(member)
        self._members[member].step(self.now, *inputs)

    # --- time and messages ------------------------------------------------------------------------

    def settle(self) -> None:
        """Deliver messages until none are left. No time passes."""
        for _ in range(_MAX_ROUNDS):
            if not any(self.deliver(*link, 1) for link in sorted(self._links)):
                return
        raise AssertionError("the members never stop sending messages")

    def deliver(self, sender: NodeId, receiver: NodeId, count: int | None = None) -> int:
        """Deliver the messages on a link, or the oldest `count`. Returns how many there were."""
        queue = self._links.get((sender, receiver), deque())
        number = len(queue) if count is None else min(count, len(queue))
        for _ in range(number):
            self._receive(sender, receiver, queue.popleft())
        return number

    def drop(self, sender: NodeId, receiver: NodeId) -> int:
        """Discard the messages on a link, and return how many there were."""
        return len(self._links.pop((sender, receiver), ()))

    def wait(self, seconds: float) -> None:
        """Advance time. Timers fire on schedule, and messages are delivered immediately."""
        end = self.now + seconds
        self.settle()
        for _ in range(_MAX_ROUNDS):
            due = min((self._members[name].deadline for name in self.running), default=inf)
            if due > end:
                self.now = end
                return
            self.now = max(self.now, due)
            for name in self.running:
                if self._members[name].deadline <= self.now:
                    self.step(name)
            self.settle()
        raise AssertionError("the members never stop sending messages")

    def cut(self, one: NodeId, other: NodeId, *, both: bool = True) -> None:
        """Drop all messages from one member to the other, and in both directions if `both`.

        The transports do not report it; see `connect`.
        """
        for link in ((one, other), (other, one))[: 1 + both]:
            self._cut.add(link)
            self._links.pop(link, None)

    def isolate(self, member: NodeId) -> None:
        """Cut all links of a member."""
        for other in self._members.keys() - {member}:
            self.cut(member, other)

    def heal(self) -> None:
        """Restore all links."""
        self._cut.clear()

    def connect(self) -> None:
        """Make every transport report its peers: the running members reachable both ways."""
        for member in self.running:
            peers = {
                other
                for other in self.running
                if other != member and not {(member, other), (other, member)} & self._cut
            }
            self.step(member, PeersChanged(frozenset(peers)))

    def _send(self, sender: NodeId, to: Iterable[NodeId], message: Message) -> None:
        payload = encode_message(message)
        for peer in to:
            link = (sender, peer)
            receiver = self._members.get(peer)
            if receiver is not None and receiver.raft is not None and link not in self._cut:
                self._links.setdefault(link, deque()).append(payload)

    def _receive(self, sender: NodeId, receiver: NodeId, payload: bytes) -> None:
        message = decode_message(payload)
        self.delivered.append((sender, receiver, message))
        self.step(receiver, Received(sender, message))

    def _deliver_vote(self, link: Link) -> bool:
        queue = self._links.get(link, deque())
        for payload in queue:
            if isinstance(decode_message(payload), RequestVote | VoteReply):
                queue.remove(payload)
                self._receive(*link, payload)
                return True
        return False

    # --- storages and crashes ---------------------------------------------------------------------

    def slow(self, member: NodeId) -> None:
        """From now on, a member's writes become durable only when `persist` is called."""
        self._members[member].slow = True

    def persist(self, member: NodeId, count: int | None = None) -> None:
        """Make all writes of a member durable, or the oldest `count`."""
        self.raft(member)
        self._members[member].persist(self.now, count)

    def take_snapshot(self, member: NodeId) -> None:
        """Let a member take a snapshot, and compact its log as the config says."""
        self.raft(member)
        self._members[member].take_snapshot(self.now)

    def crash(self, *members: NodeId) -> None:
        """Stop members. They lose writes that are not durable, and messages from and to them."""
        for member in members:
            self._members[member].crash()
            for link in [link for link in self._links if member in link]:
                del self._links[link]

    def start(self, *members: NodeId) -> None:
        """Start members from their journals. This also undoes `slow`."""
        for member in members:
            self._members[member].start(self.config, self.now)

    def stopped_journal(self, member: NodeId) -> ScriptedJournal:
        """Return the journal of a stopped member, to change it.

        :raises ValueError: the member is running
        """
        if self.is_running(member):
            raise ValueError(f"member {member} is running: crash it first")
        return self.journal(member)

    def recover(self, member: NodeId) -> NewCluster:
        """Make a stopped member the only voter of a new generation.

        :raises OperationRefused: its journal has nothing to recover
        """
        journal = self.stopped_journal(member)
        storage = OfflineStorage(
            journal.load, lambda record: journal.append(record, sync=True), journal.records.pop
        )
        return recover(storage, member)


def _entry(index: Index, term: Term, configuration: Configuration) -> Entry:
    """Return the standard entry for this index and term, which is the same on all members."""
    if index == 1:
        return Entry(1, term, CONFIGURATION, encode_configuration(configuration))
    return Entry(index, term, COMMAND, b"%d of %d" % (index, term))
