"""Which entries are durable while writes are under way."""

from math import inf

from wraft.core.consensus.pending_writes import CHECKPOINT_FACTOR, PendingWrites


def pending() -> PendingWrites:
    """Return the state of a log with three durable entries."""
    return PendingWrites(3, 0, now=0.0)


def write(writes: PendingWrites, last_index: int, now: float = 0.0) -> None:
    writes.start_write(last_index, 0, 0, now)


def test_entries_are_durable_when_their_write_is() -> None:
    writes = pending()
    for last_index in (4, 5, 6):
        write(writes, last_index)
    assert (writes.durable_index, writes.first_unwritten, writes.next_write) == (3, 7, 4)
    writes.finish(2, 0.0)
    assert writes.durable_index == 5, "earlier writes are durable too"
    writes.finish(1, 0.0)
    writes.finish(3, 0.0)
    assert writes.durable_index == 6


def test_a_commit_index_that_no_write_has_is_saved_at_the_earliest_deadline() -> None:
    writes = pending()
    writes.save_commit_index(0, deadline=1.0)
    assert writes.save_deadline == inf
    for deadline in (3.0, 2.0, 4.0):
        writes.save_commit_index(1, deadline)
    assert writes.save_deadline == 2.0


def test_a_truncated_entry_is_not_durable() -> None:
    writes = pending()
    write(writes, 6)
    writes.truncate(5)
    assert (writes.truncated_from, writes.first_unwritten) == (5, 5)
    write(writes, 5)  # Another entry 5.
    writes.finish(1, 0.0)
    assert writes.durable_index == 4
    writes.finish(2, 0.0)
    assert writes.durable_index == 5


def test_only_written_entries_need_a_truncation() -> None:
    writes = pending()
    writes.truncate(4)
    assert writes.truncated_from == 0
    for index in (3, 2, 3):
        writes.truncate(index)
    assert (writes.truncated_from, writes.durable_index) == (2, 1)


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


def test_a_storage_is_stalled_if_no_write_finishes() -> None:
    writes = pending()
    assert not writes.is_stalled(99.0, timeout=1.0)
    write(writes, 4, now=10.0)
    write(writes, 5, now=10.5)
    assert not writes.is_stalled(10.9, timeout=1.0)
    assert writes.is_stalled(11.0, timeout=1.0)
    writes.finish(1, 11.5)
    assert not writes.is_stalled(12.4, timeout=1.0)
    assert writes.is_stalled(12.5, timeout=1.0)
    writes.finish(2, 12.6)
    assert not writes.is_stalled(99.0, timeout=1.0)


def test_a_checkpoint_may_take_longer() -> None:
    writes = pending()
    writes.replaces_all = True
    write(writes, 4)
    assert not writes.is_stalled(CHECKPOINT_FACTOR - 0.1, timeout=1.0)
    assert writes.is_stalled(CHECKPOINT_FACTOR, timeout=1.0)
