"""Which entries are durable while writes are under way."""

from wraft.core.consensus.state import PendingWrites


def pending() -> PendingWrites:
    """Return the state of a log with three durable entries."""
    return PendingWrites(3, 0, now=0.0)


def write(writes: PendingWrites, last_index: int, now: float = 0.0) -> None:
    writes.start_write(last_index, 0, 0, now)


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
