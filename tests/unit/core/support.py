"""Logs by their terms, and one member that a test brings into any state."""

import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from math import inf
from random import Random
from zlib import crc32

import pytest

from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.effects import Checkpoint, Input, Output, Persisted, Received, Write
from wraft.core._consensus.log import Restored
from wraft.core._consensus.raft import Raft
from wraft.core._consensus.state import Leadership
from wraft.core._types import COMMAND, CONFIGURATION, Entry, Index, Term
from wraft.core._wire.messages import AppendEntries, AppendReply, Message, RequestVote, VoteReply
from wraft.core._wire.records import RECORD_VERSION, Incarnation

ABC = Configuration.of("abc")


@contextmanager
def lowered(**limits: int) -> Iterator[None]:
    """Replace constants of `wraft.core._config`, so that a test can reach them cheaply."""
    with pytest.MonkeyPatch.context() as patch:
        for name, value in limits.items():
            users = [
                module
                for path, module in sys.modules.items()
                if path.startswith("wraft.core.") and name in vars(module)
            ]
            for module in users:
                patch.setattr(module, name, value)
        yield


def entry(index: Index, term: Term, data: bytes = b"x") -> Entry:
    """Return a command."""
    return Entry(index, term, COMMAND, data)


def entries(terms: Iterable[Term], start: Index = 1) -> list[Entry]:
    """Return one command for each term, from index `start` on."""
    return [entry(index, term) for index, term in enumerate(terms, start)]


def configured(index: Index, term: Term, configuration: Configuration = ABC) -> Entry:
    """Return an entry with a configuration."""
    return Entry(index, term, CONFIGURATION, encode_configuration(configuration))


def sealed(body: bytes, version: int = RECORD_VERSION) -> bytes:
    """Return a record with any body and version, and a correct checksum."""
    head = bytes([version])
    return head + crc32(head + body).to_bytes(4, "big") + body


def indexes(log: Iterable[Entry]) -> list[Index]:
    return [item.index for item in log]


def terms(raft: Raft) -> list[Term]:
    """Return the terms in its log, from index 1 on."""
    return [item.term for item in raft.log.slice(1, raft.log.last_index + 1)]


def leadership_of(raft: Raft) -> Leadership:
    """Return what a member has as the leader, which it must be."""
    assert raft.leadership is not None
    return raft.leadership


class Member:
    """One member of a cluster. The test sends its messages and moves its clock.

    The log starts with the configuration, as entry 1 of term 1. Commands with the terms in `log`
    follow. Writes are durable immediately unless `slow` is set.
    """

    def __init__(
        self,
        log: Sequence[Term] = (),
        *,
        node_id: NodeId = "a",
        configuration: Configuration | None = ABC,
        term: Term | None = None,
        voted_for: NodeId | None = None,
        config: Config | None = None,
        slow: bool = False,
        incarnation: Incarnation | None = None,
    ) -> None:
        stored = [] if configuration is None else [configured(1, 1, configuration)]
        stored += entries(log, len(stored) + 1)
        last = stored[-1].term if stored else 0
        self.now = 100.0
        self.slow = slow
        self.writes: list[Write | Checkpoint] = []
        restored = Restored(node_id, last if term is None else term, voted_for, stored)
        restored.incarnation = incarnation or restored.incarnation
        self.raft = Raft(config or Config(), restored, rng=Random(0), now=self.now)
        campaigns = node_id in self.raft.configuration.all_voters
        self.out = Output(self.raft.election_deadline if campaigns else inf)

    def step(self, *inputs: Input, after: float = 0.0) -> Output:
        """Make a step, `after` seconds from the last one, and return its output.

        Unless the member is slow, a second step follows when the write is durable. `out` is the
        output of the last step.
        """
        self.now += after
        first = self.out = self.raft.step(self.now, inputs)
        if first.write is not None:
            self.writes.append(first.write)
            if not self.slow:
                self.persist()
        return first

    def receive(self, sender: NodeId, *messages: Message, after: float = 0.0) -> Output:
        return self.step(*(Received(sender, message) for message in messages), after=after)

    def persist(self) -> Output:
        """Make all writes durable."""
        return self.step(Persisted(self.raft.pending_writes.last_write))

    def wait(self) -> Output:
        """Make a step when the election timeout ends."""
        return self.step(after=max(self.raft.election_deadline - self.now, 0.0))

    # --- roles ---------------------------------------------------------------------------------

    def follow(self, leader: NodeId = "b", *, commit: Index = 0, term: Term | None = None) -> None:
        """Receive a heartbeat of `leader`, which has the same log."""
        log = self.raft.log
        term = self.raft.term if term is None else term
        self.receive(leader, AppendEntries(term, log.last_index, log.last_term, commit, ()))
        assert self.raft.leader == leader

    def become_pre_candidate(self) -> "Member":
        self.wait()
        assert self.raft.role is Role.PRE_CANDIDATE
        return self

    def become_candidate(self) -> "Member":
        """Start an election. Unless the member is slow, its own vote is durable."""
        self.become_pre_candidate()
        for voter in sorted(self.raft.configuration.all_voters - {self.raft.node_id}):
            if self.raft.role is Role.PRE_CANDIDATE:
                self.receive(voter, VoteReply(self.raft.term + 1, granted=True, pre=True))
        assert self.raft.role is Role.CANDIDATE
        return self

    def lead(self) -> "Member":
        """Become leader, with a no-op as the last entry that no other member has."""
        self.become_candidate()
        for voter in sorted(self.raft.configuration.all_voters - {self.raft.node_id}):
            if self.raft.role is Role.CANDIDATE:
                self.receive(voter, VoteReply(self.raft.term, granted=True, pre=False))
        assert self.raft.role is Role.LEADER
        return self

    def settle(self) -> "Member":
        """As leader: all peers acknowledge the whole log, until it is committed."""
        for _ in range(10):
            if self.raft.commit_index == self.raft.log.last_index:
                break
            for peer in sorted(leadership_of(self.raft).progress):
                self.accept(peer)
        assert self.raft.commit_index == self.raft.log.last_index
        return self

    def accept(self, peer: NodeId, match_index: Index | None = None) -> Output:
        """As leader: `peer` acknowledges the log up to `match_index`, by default all of it."""
        match = self.raft.log.last_index if match_index is None else match_index
        return self.receive(peer, AppendReply(self.raft.term, True, match))


def sent[M: Message](out: Output, kind: type[M]) -> list[M]:
    """Return the messages of one kind in an output."""
    return [send.message for send in out.sends if isinstance(send.message, kind)]


def only[M: Message](out: Output, kind: type[M]) -> M:
    """Return the message of an output, which must have one message, of this kind."""
    assert len(out.sends) == 1
    (message,) = sent(out, kind)
    return message


def replicated(out: Output) -> dict[NodeId, list[list[Index]]]:
    """Return the indexes of the entries in each AppendEntries of an output, by peer."""
    found: dict[NodeId, list[list[Index]]] = {}
    for send in out.sends:
        if isinstance(send.message, AppendEntries):
            for peer in send.to:
                found.setdefault(peer, []).append(indexes(send.message.entries))
    return found


def append(
    term: Term,
    prev: Index = 0,
    prev_term: Term = 0,
    new: Sequence[Term] = (),
    commit: Index = 0,
) -> AppendEntries:
    """Return AppendEntries with a command for each term in `new`."""
    return AppendEntries(term, prev, prev_term, commit, tuple(entries(new, prev + 1)))


def request_vote(raft: Raft, *, newer_by: int = 1, pre: bool = False) -> RequestVote:
    """Return a request for a vote by a candidate that has the same log as `raft`."""
    return RequestVote(raft.term + newer_by, raft.log.last_index, raft.log.last_term, pre)
