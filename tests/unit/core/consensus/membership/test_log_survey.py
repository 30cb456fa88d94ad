"""Members without a leader ask each other how far their logs go."""

from collections.abc import Callable

from tests.unit.core.roles import follower, in_every_role, whole_state
from tests.unit.core.support import Member, append, only
from wraft.core._consensus.effects import OperationRequested, PeersChanged
from wraft.core._consensus.extensions.amnesia import known_recovering
from wraft.core._wire.messages import LogSummary, LogSurvey

SUMMARY = LogSummary(7, 2, 6, recovering=True)


def test_all_connected_peers_are_asked() -> None:
    member = Member([1])
    assert member.step(OperationRequested(LogSurvey())).sends == []
    member.step(PeersChanged(frozenset({"c", "x"})))
    out = member.step(OperationRequested(LogSurvey()))
    assert [(send.to, send.message) for send in out.sends] == [(("c", "x"), LogSurvey())]


@in_every_role
def test_every_member_replies(make: Callable[[], Member]) -> None:
    member = make()
    raft, before = member.raft, whole_state(member.raft)
    summary = LogSummary(raft.log.last_index, raft.log.last_term, raft.commit_index)
    assert only(member.receive("x", LogSurvey()), LogSummary) == summary
    assert whole_state(raft) == before


def test_a_summary_contains_durable_entries_only() -> None:
    out = Member([1], slow=True).receive("b", LogSurvey(), append(1, 2, 1, [1]))
    assert out.write is not None
    assert {send.after for send in out.sends} == {out.write.id}


def test_the_latest_summary_of_each_peer_is_kept_until_there_is_a_leader() -> None:
    member = Member([1])
    for summary in (LogSummary(1, 1, 1), SUMMARY):
        member.receive("b", summary)
        assert member.raft.log_summaries == {"b": summary}
    assert known_recovering(member.raft) == {"b"}
    member.follow("c")
    assert (member.raft.log_summaries, known_recovering(member.raft)) == ({}, frozenset())


def test_with_a_leader_summaries_are_ignored() -> None:
    member = follower()
    member.receive("c", SUMMARY)
    assert member.raft.log_summaries == {}
