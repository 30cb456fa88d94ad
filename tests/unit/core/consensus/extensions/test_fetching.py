"""One member and real keepers, step by step (`docs/explanation/keepers.md`)."""

import pytest
from msgspec.structs import replace

from tests.unit.core.consensus.extensions.stored_keeper import (
    HANDOVER,
    ONE,
    REPLACEMENT,
    THREE,
    StoredKeeper,
    connect,
    elect,
    exchange,
    fetch,
    history,
    random_term,
)
from tests.unit.core.support import Member, append, configured, entries, request_vote, sent, terms
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import (
    ApplyFailed,
    PeersChanged,
    ReadRequested,
    SnapshotTaken,
)
from wraft.core._consensus.extensions.keepers import MAX_TERM_STARTS
from wraft.core._consensus.log import Snapshot, prepare_snapshot
from wraft.core._consensus.membership.changes import apply_change, check_change
from wraft.core._keeper import Keeper
from wraft.core._types import RANDOM_BITS, Entry, Index, Term
from wraft.core._wire.messages import (
    Acknowledged,
    AppendEntries,
    AppendReply,
    FetchLog,
    FetchReply,
    ForwardReply,
    Header,
    InstallSnapshot,
    MembersChange,
    RequestVote,
    VoteReply,
)
from wraft.core._wire.records import Incarnation
from wraft.core.errors import Diverged, OperationRefused

# --- keepers --------------------------------------------------------------------------------------


def test_a_keeper_votes_once_in_a_term_even_for_the_same_id() -> None:
    keeper, request = StoredKeeper(), request_vote(Member(configuration=ONE).raft)
    assert keeper.ask(request) == VoteReply(2, granted=True, pre=False)
    assert keeper.ask(request) == VoteReply(2, granted=False, pre=False)


def test_a_keeper_refuses_a_stale_log_and_keeps_its_term() -> None:
    keeper = StoredKeeper(entries([2, 2], 2))
    for last_index, last_term in (2, 2), (9, 1):
        request = RequestVote(3, last_index, last_term, pre=False)
        assert keeper.ask(request) == VoteReply(3, granted=False, pre=False)
    assert keeper.ask(RequestVote(3, 3, 2, pre=False)) == VoteReply(3, granted=True, pre=False)


@pytest.mark.parametrize("stale_entries", [1, 2, 5])
def test_a_keeper_drops_a_log_that_conflicts_with_a_snapshot(stale_entries: int) -> None:
    """Its log ends before, at or after the snapshot. Its last term would be too low for votes."""
    keeper = StoredKeeper(entries([2] * stale_entries, 2), term=3)
    keeper.compact(Snapshot(3, 3, 1, ONE, b"state"))
    assert keeper.ask(RequestVote(4, 9, 2, pre=False)) == VoteReply(4, granted=False, pre=False)
    assert keeper.ask(RequestVote(4, 3, 3, pre=False)) == VoteReply(4, granted=True, pre=False)
    assert not keeper.storage.entries


def test_a_keeper_keeps_the_entries_after_a_snapshot_of_its_own_log() -> None:
    """It has acknowledged them, so they may be committed."""
    keeper = StoredKeeper(entries([2, 2, 2], 2))
    keeper.compact(Snapshot(3, 2, 1, ONE, b"state"))
    assert keeper.ask(RequestVote(3, 3, 2, pre=False)) == VoteReply(3, granted=False, pre=False)
    assert list(keeper.storage.entries) == [4]


def test_a_keeper_refuses_the_leader_of_an_older_term() -> None:
    keeper = StoredKeeper(term=3)
    assert keeper.ask(append(2, 1, 1, [2])) == AppendReply(3, False, 0)
    assert keeper.storage.state.last_index == 1


def test_a_keeper_takes_and_commits_only_what_follows_a_common_entry() -> None:
    keeper = StoredKeeper(entries([2, 2], 2))
    assert keeper.ask(append(3, 3, 3, [3], commit=4)) == AppendReply(3, False, 3, 3, 2)
    assert keeper.ask(append(3, 2, 2, commit=4)) == AppendReply(3, True, 2)
    assert (keeper.storage.state.last_index, keeper.storage.state.commit_index) == (3, 2)


def test_a_keeper_confirms_a_read() -> None:
    keeper = StoredKeeper()
    member = elect(Member(configuration=ONE), keeper)
    for _ in range(3):
        heartbeat = member.step(after=member.raft.config.heartbeat_interval)
        exchange(member, keeper, exchange(member, keeper, heartbeat))
    assert member.raft.applied_index == 2
    out = member.step(ReadRequested(7))
    assert not out.reads
    assert list(exchange(member, keeper, out).reads) == [7]


# --- what a member takes --------------------------------------------------------------------------


def test_a_voter_keeps_its_entries_if_the_log_of_a_keeper_is_not_ahead() -> None:
    """It may have acknowledged them. The request is from before it had them."""
    member = Member([3], configuration=HANDOVER)
    keeper = StoredKeeper(entries([2, 2], 2), HANDOVER)
    connect(member, keeper)
    member.receive("@0", keeper.ask(FetchLog(1, 1000)))
    assert terms(member.raft) == [1, 3]


def test_a_member_takes_the_term_of_a_keeper_with_its_entries() -> None:
    member = Member(configuration=THREE)
    fetch(member, StoredKeeper(entries([2], 2), THREE, term=3))
    assert (terms(member.raft), member.raft.term) == ([1, 2], 3)


def test_only_the_first_attempt_with_a_single_keeper_skips_the_pre_vote() -> None:
    member, keeper = Member(configuration=ONE), StoredKeeper(entries([2], 2))
    [first] = sent(exchange(member, keeper, connect(member, keeper)), RequestVote)
    [second] = sent(exchange(member, keeper, member.wait()), RequestVote)
    assert (first.pre, second.pre) == (False, True)


def test_a_member_that_knows_of_no_keeper_fetches_the_configuration_and_leads() -> None:
    before = Configuration.of("b", "a")
    keeper = StoredKeeper([configured(2, 1, ONE)], before)
    assert elect(Member(configuration=before), keeper).raft.configuration == ONE


def test_a_member_that_knows_of_no_keeper_polls_again_after_a_lost_reply() -> None:
    before = Configuration.of("b", "a")
    member, keeper = Member(configuration=before), StoredKeeper([configured(2, 1, ONE)], before)
    connect(member, keeper)
    exchange(member, keeper, exchange(member, keeper, member.wait()))
    assert member.raft.configuration == ONE


def test_a_member_leaves_the_term_of_a_leader_whose_entries_it_drops() -> None:
    """Figure 8: the leader has sent it the entry of term 2, and would take it for a clone."""
    leader = Member([2], node_id="b", configuration=THREE, term=3)
    voters = [StoredKeeper((), THREE, name=name) for name in ("@1", "@2")]
    out = connect(leader, *voters)
    for _ in "poll", "pre-vote", "vote":
        out = [exchange(leader, keeper, out) for keeper in voters][-1]
    term = leader.raft.term
    leader.accept("a", 2)
    member = Member([2], configuration=THREE, term=term)
    fetch(member, StoredKeeper(entries([3], 2), THREE))
    assert terms(member.raft) == [1, 3]
    [refusal] = sent(member.receive("b", AppendEntries(term, 2, 2, 0, ())), AppendReply)
    member.receive("b", *sent(leader.receive("a", refusal), Acknowledged))
    assert member.raft.term > term


def test_a_member_takes_nothing_from_a_log_that_is_ahead_but_lacks_a_committed_entry() -> None:
    """Figure 8: the leader of term 4 has committed the entry of term 2."""
    member = Member([2], configuration=THREE, term=4)
    member.follow(commit=2)
    member.wait()
    fetch(member, StoredKeeper(entries([3, 3], 2), THREE))
    assert terms(member.raft) == [1, 2]


def test_a_candidate_that_fetches_counts_no_more_votes() -> None:
    member = Member(configuration=THREE, term=2)
    free = [StoredKeeper((), THREE, name=name) for name in ("@0", "@1")]
    ahead = StoredKeeper(entries([2], 2), THREE, name="@2")
    out = connect(member, *free, ahead)
    for _ in "poll", "pre-vote":
        out = [exchange(member, keeper, out) for keeper in free][-1]
    assert member.raft.candidacy is not None
    fetching = exchange(member, ahead, member.wait())
    exchange(member, ahead, fetching)
    for keeper in free:
        exchange(member, keeper, out)
    assert (member.raft.role, terms(member.raft)) == (Role.FOLLOWER, [1, 2])


def test_a_member_commits_only_entries_that_the_keeper_has_too() -> None:
    member = Member([2, 2], configuration=ONE)
    keeper = StoredKeeper(entries([3, 3], 2), commit=3)
    connect(member, keeper)
    exchange(member, keeper, member.wait())
    assert (terms(member.raft), member.raft.commit_index) == ([1, 2, 2], 0)


def test_a_clone_does_not_commit_its_old_entries_because_the_original_had_others() -> None:
    """Nothing needs to detect the clone of a learner before it proposes a command."""
    member = Member([2], configuration=ONE)
    member.receive("b", AppendEntries(3, 2, 3, 2, ()))
    member.receive("b", ForwardReply(3, 2, ()))
    assert member.raft.commit_index == 0


# --- slow links and slow disks --------------------------------------------------------------------


def test_a_snapshot_arrives_although_each_chunk_takes_longer_than_an_election_timeout() -> None:
    """The member polls meanwhile, and the others reply first. Their chunks would start it anew."""
    member = Member(configuration=THREE)
    keepers = [StoredKeeper(entries([2], 2), THREE, name=name) for name in THREE.voters]
    for keeper in keepers:
        keeper.compact(Snapshot(2, 2, 1, THREE, bytes(300)), chunk_bytes=100)
    in_flight = [connect(member, *keepers)]
    for _ in range(30):
        replies = [
            (keeper.name, reply)
            for out in in_flight
            for keeper in keepers
            for reply in keeper.replies_to(out)
        ]
        replies.sort(key=lambda item: isinstance(item[1], FetchReply) and bool(item[1].chunk))
        in_flight = [member.wait(), *(member.receive(*reply) for reply in replies)]
        keepers.append(keepers.pop(0))
        if member.raft.snapshot is not None:
            return
    pytest.fail("the snapshot never arrives")


def test_a_member_fetches_from_another_keeper_if_the_first_one_hangs() -> None:
    member = Member(configuration=THREE)
    hanging, other = (StoredKeeper(entries([2], 2), THREE, name=name) for name in ("@0", "@1"))
    exchange(member, hanging, connect(member, hanging, other))
    for _ in range(10):
        exchange(member, other, exchange(member, other, member.wait()))
    assert terms(member.raft) == [1, 2]


def test_a_leader_waits_for_a_keeper_that_writes_for_longer_than_an_election_timeout() -> None:
    """A keeper replies to nothing meanwhile, and the next leader would need a write as well."""
    member = elect(Member(configuration=ONE), StoredKeeper())
    config = member.raft.config
    member.step(after=2 * config.election_timeout)
    assert member.raft.leadership is not None
    member.step(after=config.storage_timeout)
    assert member.raft.leadership is None


def test_a_leader_without_a_connection_to_its_keeper_steps_down_as_usual() -> None:
    member = elect(Member(configuration=ONE), StoredKeeper())
    member.step(PeersChanged(frozenset()), after=2 * member.raft.config.election_timeout)
    assert member.raft.leadership is None


@pytest.mark.parametrize("idle,timeouts", [(False, 1), (True, 3)])
def test_a_member_replaces_a_frozen_leader_only_when_the_keeper_misses_it(
    idle: bool, timeouts: int
) -> None:
    member, storage, keeper = Member(configuration=ONE), StoredKeeper().storage, Keeper()
    keeper.answer(storage, "b", Header("c"), AppendEntries(1, 1, 1, 1, (), idle=idle), 0.0)
    member.step(PeersChanged(frozenset({"@0"})))
    for late in False, True:
        now = timeouts * member.raft.config.election_timeout + (0.1 if late else -0.1)
        reply = keeper.answer(storage, "a", Header("c"), FetchLog(0), now)
        assert reply is not None
        assert bool(sent(member.receive("@0", reply), RequestVote)) == late


@pytest.mark.parametrize("silence,again", [(1.0, False), (2.999, True)])
def test_a_member_polls_again_early_only_if_the_keeper_is_about_to_miss_an_idle_leader(
    silence: float, again: bool
) -> None:
    member, storage, keeper = Member(configuration=ONE), StoredKeeper().storage, Keeper()
    timeout = member.raft.config.election_timeout
    keeper.answer(storage, "b", Header("c"), AppendEntries(1, 1, 1, 1, (), idle=True), 0.0)
    member.step(PeersChanged(frozenset({"@0"})))
    [poll] = sent(member.wait(), FetchLog)
    reply = keeper.answer(storage, "a", Header("c"), poll, silence * timeout)
    assert reply is not None
    member.receive("@0", reply)
    assert bool(sent(member.step(after=0.999 * timeout), FetchLog)) == again


# --- while members and keepers both vote ----------------------------------------------------------


def test_a_voter_that_cannot_apply_the_log_campaigns_for_a_member_that_can() -> None:
    """It has an entry that no keeper has, so it would vote for nobody else."""
    member, keeper = Member([1], configuration=HANDOVER), StoredKeeper((), HANDOVER)
    member.step(ApplyFailed(0), PeersChanged(frozenset({"@0", "b"})))
    outs = [exchange(member, keeper, member.wait()) for _ in range(2)]
    assert [bool(sent(out, RequestVote)) for out in outs] == [False, True]


def test_a_keeper_that_is_left_as_a_learner_can_be_removed() -> None:
    left = Configuration.of("a", ["b", "@0"])
    after = apply_change(left, MembersChange(keepers=("@1",)), "")
    assert after == replace(Configuration.of(["@1"], "ab"), tombstones=("@0",))


@pytest.mark.parametrize(
    "change",
    [
        MembersChange(keepers=()),
        MembersChange(add=("a",), keepers=()),
        MembersChange(remove=("@0",)),
    ],
)
def test_no_change_takes_the_votes_from_the_keepers(change: MembersChange) -> None:
    with pytest.raises(OperationRefused):
        check_change(ONE, change)


def test_a_keeper_of_the_cluster_before_a_forcing_is_refused() -> None:
    forced = replace(Configuration.of("a"), tombstones=("@0",))
    with pytest.raises(OperationRefused, match="was removed"):
        check_change(forced, MembersChange(keepers=("@0",)))


def test_a_recovering_member_campaigns_only_if_its_own_vote_does_not_count() -> None:
    for configuration, campaigns in (ONE, True), (HANDOVER, False):
        member = Member(configuration=configuration, incarnation=Incarnation(1, recovering=True))
        member.step()
        assert bool(sent(fetch(member, StoredKeeper((), configuration)), RequestVote)) == campaigns


# --- keepers that were rolled back, and those that only seem so -----------------------------------


def test_an_outgoing_keeper_may_lack_what_the_new_voters_have_committed() -> None:
    member = Member([1], configuration=REPLACEMENT)
    member.follow(commit=2)
    member.wait()
    keeper = StoredKeeper((), REPLACEMENT)
    assert not exchange(member, keeper, connect(member, keeper)).incompatible


def member_with(log: list[Entry], *, compacted: bool = False) -> Member:
    """Return a member that has applied these entries, and hears no leader."""
    member = Member(configuration=ONE, config=Config(trailing_entries=0))
    last = log[-1]
    member.receive("b", AppendEntries(last.term, 1, 1, last.index, tuple(log)))
    if compacted:
        member.step(SnapshotTaken(last.index, b"state"))
        assert member.raft.log.base_index == last.index
    member.wait()
    return member


def snapshot_of(log: list[Entry]) -> Snapshot:
    snapshot = member_with(log, compacted=True).raft.snapshot
    assert snapshot is not None
    return snapshot


COMMON, OURS, LATER = random_term(2), random_term(3, 5), random_term(4)
FIRST = history((COMMON, 2), (OURS, 2))
SECOND = {
    "the same election": history((COMMON, 2), (random_term(3, 6), 6)),
    "a later election": history((COMMON, 2), (LATER, 6)),
    "from within a term": history((COMMON, 2), (OURS, 1), (LATER, 6)),
}


def test_a_keeper_cannot_make_two_members_lead_in_one_term() -> None:
    """It lets each of them begin in the same term, however often it deposes them."""
    won: list[Term] = []
    for seed in range(3):
        member = Member(configuration=ONE)
        member.raft.rng.seed(seed)
        for _ in range(3):
            member.step(PeersChanged(frozenset()), after=10.0)
            won.append(elect(member, StoredKeeper(term=member.raft.term)).raft.term)
    assert len(set(won)) == len(won)
    assert len({term % 2**RANDOM_BITS for term in won}) == 3


@pytest.mark.parametrize("compacted", [False, True], ids=["log", "snapshot"])
@pytest.mark.parametrize("term,commit", [(OURS - 1, 5), (OURS + 1, 5), (OURS + 1, 4)])
@pytest.mark.parametrize("commands", [0, 1])
def test_a_member_notices_a_second_history_that_is_shorter_than_its_own(
    commands: int, term: Term, commit: Index, compacted: bool
) -> None:
    keeper = StoredKeeper(history((COMMON, 2), (term, commands)), commit=commit)
    with pytest.raises(Diverged, match="@0 has another history"):
        fetch(member_with(FIRST, compacted=compacted), keeper)


@pytest.mark.parametrize("prev", range(1, 8))
def test_a_keeper_appends_no_second_history_to_its_snapshot(prev: Index) -> None:
    keeper, log = StoredKeeper(FIRST), [configured(1, 1, ONE), *SECOND["a later election"]]
    keeper.compact(snapshot_of(FIRST))
    request = AppendEntries(LATER, prev, log[prev - 1].term, 0, tuple(log[prev:]))
    Keeper().answer(keeper.storage, "b", Header("c"), request, 0.0)
    assert not keeper.storage.entries


@pytest.mark.parametrize("compacted", [False, True], ids=["log", "snapshot"])
@pytest.mark.parametrize("base", [0, 6, 7, 10])
@pytest.mark.parametrize("name", SECOND)
def test_a_member_takes_nothing_of_a_second_history_from_a_keeper(
    name: str, base: Index, compacted: bool
) -> None:
    member, keeper = member_with(FIRST, compacted=compacted), StoredKeeper(SECOND[name], commit=11)
    if base:
        keeper.compact(snapshot_of(SECOND[name][: base - 1]))
    with pytest.raises(Diverged, match="@0 has another history"):
        fetch(member, keeper)
    assert (member.raft.log.last_index, member.raft.log.last_term) == (7, OURS)


@pytest.mark.parametrize("compacted", [False, True], ids=["log", "snapshot"])
@pytest.mark.parametrize("sends", ["entries", "snapshot", "heartbeat"])
@pytest.mark.parametrize("name", SECOND)
def test_a_member_takes_nothing_of_a_second_history_from_a_leader(
    name: str, sends: str, compacted: bool
) -> None:
    member, log = member_with(FIRST, compacted=compacted), SECOND[name]
    encoded = prepare_snapshot(snapshot_of(log))
    head = (LATER, encoded.index, encoded.term, len(encoded.payload), encoded.digest)
    messages: dict[str, AppendEntries | InstallSnapshot] = {
        "entries": AppendEntries(LATER, 1, 1, 0, tuple(log)),
        "snapshot": InstallSnapshot(*head, 0, encoded.payload),
        "heartbeat": AppendEntries(LATER, 7, log[5].term, 7, ()),
    }
    with pytest.raises(Diverged, match="b has another history"):
        member.receive("b", messages[sends])
    assert (member.raft.log.last_index, member.raft.log.last_term) == (7, OURS)


@pytest.mark.parametrize("leaders", [1, MAX_TERM_STARTS - 1, MAX_TERM_STARTS, MAX_TERM_STARTS + 1])
def test_a_member_takes_a_snapshot_of_its_own_history_however_long_it_was_away(
    leaders: int,
) -> None:
    later = [(random_term(election), 0) for election in range(4, 4 + leaders)]
    log = history((COMMON, 2), (OURS, 4), *later)
    member, keeper = member_with(FIRST), StoredKeeper(log)
    keeper.compact(snapshot_of(log))
    fetch(member, keeper)
    assert member.raft.snapshot == snapshot_of(log)
    assert len(snapshot_of(log).term_starts) <= MAX_TERM_STARTS
