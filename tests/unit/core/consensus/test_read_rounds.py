"""Reads that wait, and the rounds that peers have acknowledged."""

from tests.unit.core.support import Member, leadership_of
from wraft.core.consensus.reads import on_acknowledged, take_ready


def test_a_peer_acknowledges_the_latest_round_that_has_started() -> None:
    leadership = leadership_of(Member().lead().raft)
    leadership.read_round = 5
    progress = leadership.progress["b"]
    for number, acknowledged in ((3, 3), (2, 3), (6, 3), (5, 5)):
        on_acknowledged(leadership, progress, number)
        assert progress.read_round == acknowledged


def test_a_read_is_ready_when_its_entry_is_applied() -> None:
    raft = Member().raft
    raft.confirmed_reads = [(4, 70), (6, 71), (5, 72)]
    for raft.applied_index, ready in ((5, [70, 72]), (5, []), (6, [71])):
        assert take_ready(raft) == ready
