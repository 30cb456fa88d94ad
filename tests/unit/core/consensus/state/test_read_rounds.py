"""Reads that wait, and the rounds that peers have acknowledged."""

from wraft.core.consensus.leadership import ReadRounds


def test_a_peer_acknowledges_the_latest_round_that_has_started() -> None:
    reads = ReadRounds()
    reads.round = 5
    for number, acknowledged in ((3, 3), (2, 3), (6, 3), (5, 5)):
        reads.acknowledge("b", number)
        assert reads.acknowledged == {"b": acknowledged}


def test_a_read_is_ready_when_its_entry_is_applied() -> None:
    reads = ReadRounds()
    reads.confirmed = [(4, 70), (6, 71), (5, 72)]
    assert reads.take_ready(5) == [70, 72]
    assert reads.take_ready(5) == []
    assert reads.take_ready(6) == [71]


def test_rounds_and_waiting_reads_end_with_the_term() -> None:
    reads = ReadRounds()
    reads.round, reads.starts = 5, True
    reads.acknowledge("b", 5)
    reads.waiting.append((5, 4, "", 70))
    reads.end_term()
    assert (reads.starts, len(reads.waiting)) == (False, 0)
    reads.start_term()
    assert (reads.round, reads.acknowledged) == (0, {})
