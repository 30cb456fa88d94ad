"""A keeper that is no voter in a member's configuration cannot change that member's state."""

from collections.abc import Iterator
from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.core.consensus.extensions.stored_keeper import (
    HANDOVER,
    ONE,
    THREE,
    StoredKeeper,
    connect,
    elect,
    exchange,
    fetch,
)
from tests.unit.core.support import Member, configured, entries, sent, terms
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import OperationRequested, PeersChanged
from wraft.core._consensus.log import Snapshot
from wraft.core._keeper import KeeperReply
from wraft.core._types import next_generation
from wraft.core._wire.messages import (
    AppendReply,
    FetchLog,
    FetchReply,
    ForwardedChange,
    MembersChange,
    RequestVote,
    SnapshotReply,
    VoteReply,
)
from wraft.core.status import status_of

DEVICES = Configuration.of("abc")
LEARNING = Configuration.of("abc", ["@0"])
UNNAMED = {
    "never added": DEVICES,
    "a learner": LEARNING,
    "removed": replace(DEVICES, tombstones=("@0",)),
    "beside other keepers": Configuration.of(["@1"], "ab"),
}
NEXT_GENERATION = next_generation(1)
LIES: dict[str, KeeperReply] = {
    "committed": FetchReply(1, 2, 1, 2, FetchLog(0), 0),
    "another history": FetchReply(9, 1, 9, 1, FetchLog(0), 0),
    "a long log": FetchReply(9, 99, 9, 99, FetchLog(0), 0),
    "a forced cluster": FetchReply(NEXT_GENERATION, 9, NEXT_GENERATION, 9, FetchLog(0), 0),
    "a vote": VoteReply(1, granted=True, pre=False, recovering=True),
    "the term of a vote": VoteReply(99, granted=False, pre=False),
    "the term of a refusal": AppendReply(99, False, 0),
    "the term of a snapshot": SnapshotReply(99, b"name", 0, 0),
}


def state_of(member: Member) -> object:
    raft = member.raft
    return status_of(raft, None), raft.election_deadline, raft.removed, member.out.incompatible


@pytest.mark.parametrize("lie", LIES)
@pytest.mark.parametrize("keeper", UNNAMED)
def test_no_reply_of_an_unnamed_keeper_changes_a_member(keeper: str, lie: str) -> None:
    member = Member([1], configuration=UNNAMED[keeper])
    member.follow(commit=1)
    member.step(PeersChanged(frozenset({"@0"})))
    member.wait()
    before = state_of(member)
    member.receive("@0", LIES[lie])
    assert state_of(member) == before


@pytest.mark.parametrize("lie", LIES)
def test_a_keeper_that_is_left_as_a_learner_does_not_depose_the_leader(lie: str) -> None:
    member = Member(configuration=LEARNING).lead()
    member.receive("@0", LIES[lie])
    assert (member.raft.role, member.raft.commit_index) == (Role.LEADER, 0)


def test_a_leader_takes_the_term_of_a_keeper_that_it_is_asked_to_add() -> None:
    """The keeper has voted during an earlier attempt, and refuses all leaders of older terms."""
    member = Member(configuration=LEARNING).lead()
    member.accept("b")
    member.step(OperationRequested(ForwardedChange("x", 0, MembersChange(keepers=("@0",)), "")))
    member.receive("@0", AppendReply(5, False, 0))
    assert member.raft.term == 5


def test_an_unnamed_keeper_is_not_shown_as_a_peer() -> None:
    member = Member(configuration=DEVICES)
    member.step(PeersChanged(frozenset({"@0", "b"})))
    assert status_of(member.raft, None).connected == ("b",)


def test_an_unnamed_keeper_that_keeps_reconnecting_does_not_restart_a_poll() -> None:
    member = Member(configuration=THREE)
    first, second = (StoredKeeper((), THREE, name=name) for name in ("@0", "@1"))
    out = connect(member, first, second)
    exchange(member, first, out)
    connect(member, first, second, StoredKeeper(name="@9"))
    assert sent(exchange(member, second, out), RequestVote)


# --- signed entries and snapshots -----------------------------------------------------------------


@pytest.mark.parametrize("compacts", [False, True])
def test_a_member_takes_no_signed_log_in_which_the_keeper_does_not_vote(compacts: bool) -> None:
    member = Member(configuration=DEVICES)
    moved = Configuration.of(["@1"], "abc")
    log = [configured(2, 1, HANDOVER), configured(3, 2, moved), *entries([2], 4)]
    keeper = StoredKeeper(log, DEVICES, commit=4)
    if compacts:
        keeper.compact(Snapshot(3, 2, 3, moved, b"state"))
    before = state_of(member)
    fetch(member, keeper)
    assert state_of(member) == before


def test_a_former_keeper_cannot_return_by_replaying_the_entry_that_named_it() -> None:
    """The entry was never committed, and the member has a later one in its place."""
    member = Member([2], configuration=DEVICES)
    keeper = StoredKeeper([configured(2, 1, HANDOVER)], DEVICES)
    connect(member, keeper)
    before = state_of(member)
    reply = keeper.ask(FetchLog(0, member.raft.config.max_append_bytes))
    member.receive("@0", replace(reply, term=9, last_index=9, last_term=9))
    assert state_of(member) == before


@pytest.mark.parametrize("base", [0, 2, 4, 6])
@pytest.mark.parametrize("is_new", [False, True], ids=["was away", "newcomer"])
def test_a_member_catches_up_in_many_steps_from_a_keeper_that_it_does_not_know(
    is_new: bool, base: int
) -> None:
    """The member that was away has an entry of term 3, which is ahead of the first batches."""
    config = Config(max_append_bytes=1)
    member = Member([] if is_new else [3], configuration=None if is_new else DEVICES, config=config)
    log = [*entries([2, 2], 2), configured(4, 2, ONE), *entries([4, 4], 5)]
    keeper = StoredKeeper(log, DEVICES, commit=6)
    if base:
        position, configuration = (1, DEVICES) if base < 4 else (4, ONE)
        snapshot = Snapshot(base, log[base - 2].term, position, configuration, bytes(300))
        keeper.compact(snapshot, chunk_bytes=100)
    raft = elect(member, keeper).raft
    assert (raft.commit_index, raft.log.term_at(6), raft.log.last_index) == (6, 4, 7)


def test_an_impostor_that_answers_first_does_not_delay_a_newcomer() -> None:
    member, keeper = Member(configuration=None), StoredKeeper(entries([2], 2))
    out = connect(member, keeper, StoredKeeper(name="@9"))
    for _ in "poll", "entries":
        member.receive("@9", LIES["a long log"])
        out = exchange(member, keeper, out)
    assert terms(member.raft) == [1, 2]


def test_a_member_starts_again_if_the_log_of_the_keeper_changes_during_the_download() -> None:
    member = Member(configuration=DEVICES)
    fetch(member, StoredKeeper(entries([2, 2], 2), DEVICES))
    keeper = StoredKeeper([*entries([3, 3], 2), configured(4, 3, ONE)], DEVICES)
    for _ in range(2):
        exchange(member, keeper, exchange(member, keeper, member.wait()))
    assert terms(member.raft) == [1, 3, 3, 3]


# --- arbitrary replies ----------------------------------------------------------------------------


def arbitrary_replies(rng: Random, source: StoredKeeper) -> Iterator[KeeperReply]:
    """Yield replies with signed parts of the source's log, and any other values."""
    while True:
        request = FetchLog(rng.randrange(6), rng.choice([0, 1, 1000]), rng.choice([0, 100, 200]))
        reply = source.ask(request)
        assert isinstance(reply, FetchReply)
        term, last_index = rng.randrange(9), rng.randrange(9)
        yield replace(
            reply,
            term=term,
            last_index=last_index,
            last_term=rng.randint(0, term),
            commit_index=rng.randint(0, last_index),
            request=replace(request, limit=rng.choice([0, Config().max_append_bytes])),
        )
        yield rng.choice(list(LIES.values()))


@pytest.mark.parametrize("keeper", UNNAMED)
@pytest.mark.parametrize("compacts", [False, True])
def test_a_member_behaves_the_same_with_and_without_an_impostor(
    keeper: str, compacts: bool
) -> None:
    rng, configuration = Random(0), UNNAMED[keeper]
    source = StoredKeeper(entries([2, 2, 4], 2), configuration, commit=3)
    if compacts:
        source.compact(Snapshot(3, 2, 1, configuration, bytes(200)), chunk_bytes=100)
    replies = arbitrary_replies(rng, source)
    attacked, other = (Member([2], configuration=configuration) for _ in range(2))
    for _ in range(50):
        follows = rng.random() < 0.2
        for member in attacked, other:
            member.step(PeersChanged(frozenset({"@0"})))
            if follows:
                member.follow(commit=1)
            member.wait()
        for _ in range(40):
            attacked.receive("@0", next(replies))
            assert state_of(attacked) == state_of(other)
