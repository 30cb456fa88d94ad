"""Arbitrary messages never stop a member, and its journal always contains its state.

There is one exception: a faulty leader replaces committed entries. Then the member must stop.
"""

from collections.abc import Sequence
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.unit.core.support import configured, entries, lowered
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.effects import (
    Applied,
    Input,
    OperationRequested,
    Output,
    PeersChanged,
    Persisted,
    Proposed,
    ReadRequested,
    Received,
    StepDown,
    Unreachable,
    Write,
)
from wraft.core._consensus.raft import Raft
from wraft.core._journal.records import first_record, restore, write_record
from wraft.core._types import CONFIGURATION, Entry, Index
from wraft.core._wire.messages import (
    Answer,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedChange,
    ForwardedProposal,
    ForwardReply,
    MembersChange,
    OperationReply,
    ReadIndex,
    ReadIndexReply,
    RequestVote,
    TimeoutNow,
    TransferRequest,
    VoteReply,
)
from wraft.core.errors import InvariantBroken
from wraft.core.interfaces import Journal

CONFIG = Config(max_append_entries=2, max_inflight_messages=2)

# Mostly possible values, and sometimes any integer that a message can contain.
odd = st.sampled_from([-(2**63), -1, 2**40, 2**63 - 1])
terms = st.one_of(*[st.integers(0, 6)] * 5, odd)
indexes = st.one_of(*[st.integers(0, 9)] * 5, odd)
peers = st.sampled_from("abcdx")
sets_of_peers = st.frozensets(peers)
configurations = st.builds(
    Configuration.of, sets_of_peers, sets_of_peers, sets_of_peers, sets_of_peers
)
some_peers = st.lists(peers, max_size=2).map(tuple)
names = st.sampled_from(["", "a.1", "b.1"])
operations = st.one_of(
    st.builds(TransferRequest, names, indexes, st.none() | peers),
    st.builds(
        ForwardedChange,
        names,
        indexes,
        st.builds(
            MembersChange,
            some_peers,
            some_peers,
            some_peers,
            some_peers,
            some_peers,
            st.none() | indexes,
        ),
        names,
        st.just(0) | indexes,
    ),
)
data = st.binary(max_size=12)
contents = st.one_of(
    st.tuples(st.sampled_from([0, 1]), data),
    st.tuples(st.just(CONFIGURATION), data | configurations.map(encode_configuration)),
)
answers = st.lists(st.builds(Answer, indexes, st.integers(0, 4), data), max_size=2).map(tuple)


@st.composite
def appends(draw: st.DrawFn) -> AppendEntries:
    """Mostly valid: consecutive entries whose terms do not decrease."""
    prev, prev_term = draw(indexes), draw(terms)
    made = []
    index, term = prev, prev_term
    for kind, content in draw(st.lists(contents, max_size=3)):
        index += draw(st.sampled_from([1] * 20 + [0, 2]))
        term += draw(st.sampled_from([0, 0, 0, 1, 2, -1]))
        made.append(Entry(index, term, kind, content))  # type: ignore[arg-type]
    message_term = draw(st.just(max(term, 0)) | terms)
    return AppendEntries(message_term, prev, prev_term, draw(indexes), tuple(made))


received = st.builds(
    Received,
    peers,
    st.one_of(
        st.builds(RequestVote, terms, indexes, terms, st.booleans(), st.booleans()),
        st.builds(VoteReply, terms, st.booleans(), st.booleans()),
        appends(),
        st.builds(AppendReply, terms, st.booleans(), indexes, indexes, terms, indexes),
        st.builds(ReadIndex, indexes),
        st.builds(ReadIndexReply, indexes, indexes),
        st.builds(Forward, st.lists(st.builds(ForwardedProposal, indexes, data)).map(tuple)),
        st.builds(ForwardReply, terms, indexes, answers),
        st.builds(TimeoutNow, terms),
        st.builds(OperationReply, names, indexes, st.integers(0, 4), st.just(""), indexes, names),
        operations,
    ),
)
local = st.one_of(
    st.builds(Proposed, indexes, data),
    st.builds(ReadRequested, indexes),
    st.builds(OperationRequested, operations),
    st.just(StepDown()),
    st.builds(PeersChanged, sets_of_peers),
    st.builds(Unreachable, peers),
    st.builds(
        Applied, st.lists(st.tuples(peers, st.builds(Answer, indexes)), max_size=2).map(tuple)
    ),
)
steps = st.lists(
    st.tuples(
        st.sampled_from([0.0, 0.001, 0.1, 0.5, 2.0]),
        st.lists(st.one_of(received, received, local), max_size=3),
        st.booleans(),  # whether writes are durable before the next step
    ),
    max_size=25,
)


class CheckedMember:
    """A member whose state is compared with its journal after every step."""

    def __init__(self, log: Sequence[int], *, leads: bool) -> None:
        start = [configured(1, 1), *entries(log, 2)]
        self.now = 0.0
        self.records = [first_record("a")]
        self.written = 0
        self.durable = 0
        self.raft = Raft(CONFIG, restore(Journal(self.records), "a"), rng=Random(0), now=0.0)
        term = start[-1].term
        self.step(Received("b", AppendEntries(term, 0, 0, 0, tuple(start))), Persisted(0))
        if leads:
            self.lead()

    def lead(self) -> None:
        self.persist()
        self.now += 2.0
        self.step()
        self.step(Received("b", VoteReply(self.raft.term + 1, granted=True, pre=True)))
        for voter in "bc":
            self.step(Received(voter, VoteReply(self.raft.term, granted=True, pre=False)))
        assert self.raft.role is Role.LEADER

    def step(self, *inputs: Input) -> None:
        raft = self.raft
        before = (raft.term, raft.voted_for, raft.commit_index, raft.applied_index)
        out = raft.step(self.now, inputs)
        if out.write is not None:
            self.written += 1
            assert isinstance(out.write, Write)
            assert out.write.id == self.written
            self.records.append(write_record(len(self.records) + 1, out.write))
        self.check(before, out)

    def check(self, before: tuple[int, str | None, Index, Index], out: Output) -> None:
        raft = self.raft
        term, voted_for, commit_index, applied_index = before
        assert raft.term >= term
        assert raft.term > term or voted_for in (None, raft.voted_for)
        assert raft.commit_index >= commit_index
        assert applied_index <= raft.applied_index <= min(raft.commit_index, raft.durable_index)
        assert [entry.index for entry in out.apply] == list(
            range(applied_index + 1, raft.applied_index + 1)
        )
        assert all(send.to and send.after <= self.written for send in out.sends)
        assert out.deadline > self.now
        assert (raft.leadership is not None) == (raft.role is Role.LEADER)
        if raft.leadership:
            for peer, progress in raft.leadership.progress.items():
                assert peer != "a"
                assert progress.match_index < progress.next_index <= raft.log.last_index + 1
        restored = restore(Journal(self.records), "a")
        assert (restored.term, restored.voted_for) == (raft.term, raft.voted_for)
        assert restored.entries == raft.log.slice(1, raft.log.last_index + 1)

    def persist(self) -> None:
        if self.durable < self.written:
            self.durable = self.written
            self.step(Persisted(self.durable))


@pytest.mark.slow
@settings(max_examples=200)
@given(st.lists(st.sampled_from([0, 0, 1]), max_size=5), st.booleans(), steps)
@lowered(MAX_UNAPPLIED_BYTES=40, MAX_PROPOSAL_BYTES=40)
def test_arbitrary_messages_never_stop_a_member(
    increments: list[int], leads: bool, run: list[tuple[float, list[Input], bool]]
) -> None:
    log = [1 + sum(increments[:count]) for count in range(1, len(increments) + 1)]
    member = CheckedMember(log, leads=leads)
    try:
        for delay, inputs, durable in run:
            member.now += delay
            member.step(*inputs)
            if durable:
                member.persist()
    except InvariantBroken as error:
        if "are committed" not in str(error):
            raise
