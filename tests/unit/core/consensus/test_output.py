"""The output of a step: one write, the messages, and the entries to apply."""

from collections.abc import Callable
from math import inf

from tests.unit.core.roles import follower, in_every_role
from tests.unit.core.support import (
    ABC,
    Member,
    append,
    configured,
    entries,
    only,
    request_vote,
    sent,
)
from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import StepDown, Write
from wraft.core._consensus.log import Snapshot, prepare_snapshot
from wraft.core._consensus.state import PendingWrites
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    RequestVote,
    TimeoutNow,
    VoteReply,
)
from wraft.core._wire.records import Incarnation

SAVE_DELAY = Config().commit_save_delay


# --- the write ----------------------------------------------------------------------------------


def test_only_entries_that_were_written_are_truncated() -> None:
    write = follower().receive("b", append(3, 3, 1, [2, 2]), append(4, 3, 1, [4])).write
    assert isinstance(write, Write)
    assert (write.truncate_from, write.entries) == (0, entries([4], 4))


def test_votes_and_configurations_are_synced_and_commands_are_not() -> None:
    member = Member([1], term=3)
    vote = member.receive("b", request_vote(member.raft, newer_by=0)).write
    assert isinstance(vote, Write)
    assert (vote.voted_for, vote.entries, vote.sync) == ("b", [], True)
    message = AppendEntries(3, 2, 1, 0, (configured(3, 3, Configuration.of("abcd")),))
    added = member.receive("b", message).write
    assert isinstance(added, Write)
    assert (added.sync, added.incarnation) == (True, Incarnation(0, False, 3))
    command = member.receive("b", append(3, 3, 3, [3])).write
    assert isinstance(command, Write)
    assert (command.sync, command.incarnation) == (False, None)
    truncated = member.receive("c", append(4, 2, 1, [4])).write
    assert isinstance(truncated, Write)
    assert truncated.incarnation == Incarnation(0, False, 1)


def test_a_new_commit_index_waits_for_another_write() -> None:
    member = follower()
    out = member.receive("b", append(3, 3, 1, commit=2))
    assert (out.write, out.deadline) == (None, member.now + SAVE_DELAY)
    write = member.receive("b", append(3, 3, 1, [3], commit=2), after=SAVE_DELAY / 2).write
    assert write is not None
    assert write.commit_index == 2
    member.receive("b", append(3, 4, 3, commit=4))
    alone = member.step(after=SAVE_DELAY).write
    assert isinstance(alone, Write)
    assert (alone.commit_index, alone.entries, alone.sync) == (4, [], False)
    assert member.step(after=SAVE_DELAY).write is None


def test_a_member_that_is_about_to_stop_writes_a_new_commit_index_immediately() -> None:
    member = follower()
    assert member.step(StepDown()).write is None
    member.receive("b", append(3, 3, 1, commit=2))
    write = member.step(StepDown()).write
    assert isinstance(write, Write)
    assert (write.commit_index, write.entries) == (2, [])


# --- messages -----------------------------------------------------------------------------------


def test_replies_wait_until_all_changes_are_durable() -> None:
    member = Member([1, 1], term=3, slow=True)
    out = member.receive("b", append(3, 3, 1), append(3, 3, 1, [3]))
    assert [send.after for send in out.sends] == [1]
    out = member.receive("b", append(3, 3, 1, [3]))
    assert out.write is None
    assert [send.after for send in out.sends] == [1], "that write is not durable yet"


def test_one_reply_confirms_all_accepted_messages_of_a_step() -> None:
    messages = [
        AppendEntries(3, 3, 1, 0, tuple(entries([2, 2], 4)), read_round=7),
        append(3, 9, 3),
        AppendEntries(3, 3, 1, 0, (), read_round=6),
    ]
    out = follower().receive("b", *messages)
    refused, accepted = sent(out, AppendReply)
    assert (refused.accepted, refused.match_index) == (False, 9)
    assert accepted == AppendReply(3, True, 5, read_round=7)


def test_only_the_present_leader_gets_a_reply() -> None:
    out = follower().receive("b", append(3, 3, 1, [3]), append(4, 2, 1))
    assert only(out, AppendReply) == AppendReply(4, True, 2)
    out = follower().receive("b", append(3, 3, 1, [3]), AppendReply(9, True, 1))
    assert out.sends == []


def test_a_member_that_starts_an_election_in_the_step_does_not_reply() -> None:
    out = follower().receive("b", append(3, 3, 1, [3]), TimeoutNow(3))
    assert isinstance(only(out, RequestVote), RequestVote)


# --- entries to apply ---------------------------------------------------------------------------


def test_a_partial_snapshot_is_dropped_when_its_entries_are_committed() -> None:
    member = Member([1, 1], term=4)
    encoded = prepare_snapshot(Snapshot(9, 3, 8, ABC, b"state"))
    size, data = len(encoded.payload), encoded.payload[:8]
    member.receive("b", InstallSnapshot(4, 9, 3, size, encoded.digest, 0, data))
    assert member.raft.incoming is not None
    member.receive("b", append(4, 3, 1, [3] * 6, commit=9))
    assert member.raft.incoming is None


# --- results, changes and the deadline ----------------------------------------------------------


def test_only_the_role_at_the_end_of_a_step_is_reported() -> None:
    member = Member([1, 1], term=3).become_candidate()
    out = member.receive("b", VoteReply(4, granted=True, pre=False), append(9, 3, 1))
    assert out.role is Role.FOLLOWER


@in_every_role
def test_a_late_step_does_all_that_was_due(make: Callable[[], Member]) -> None:
    member = make()
    member.step(after=1e6)
    assert member.now < member.out.deadline <= member.now + 2.0 or member.out.deadline == inf


# --- Which entries are durable while writes are in flight ----------------------------------------


def pending() -> PendingWrites:
    """Return the state of a log with three durable entries."""
    return PendingWrites(3, 0, now=0.0)


def write(writes: PendingWrites, last_index: int, now: float = 0.0) -> None:
    writes.start_write(last_index, 0, 0, now)


def test_an_installed_snapshot_is_durable_with_its_own_write() -> None:
    writes = pending()
    write(writes, 5)
    writes.install()
    assert (writes.replaces_all, writes.durable_index) == (True, 0)
    write(writes, 9)
    writes.finish(1, 0.0)
    assert writes.durable_index == 0
    writes.finish(2, 0.0)
    assert writes.durable_index == 9
