"""The read rounds that peers have acknowledged."""

from tests.unit.core.support import Member, leadership_of
from wraft.core.consensus.reads import on_acknowledged


def test_a_peer_acknowledges_the_latest_round_that_has_started() -> None:
    leadership = leadership_of(Member().lead().raft)
    leadership.read_round = 5
    progress = leadership.progress["b"]
    for number, acknowledged in ((3, 3), (2, 3), (6, 3), (5, 5)):
        on_acknowledged(leadership, progress, number)
        assert progress.read_round == acknowledged
