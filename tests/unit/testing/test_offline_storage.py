import pytest

from tests.unit.core.support import configured
from wraft.core.errors import RecoveryRefused
from wraft.core.interfaces import Journal
from wraft.core.journal.records import first_record, restore
from wraft.core.wire.records import Step, encode_record
from wraft.testing.offline_storage import OfflineStorage, count_start, recover


def storage(records: list[bytes], *, may_tear: bool = False) -> OfflineStorage:
    return OfflineStorage(
        lambda: Journal(tuple(records), may_tear=may_tear), records.append, records.pop
    )


def test_a_recovery_replaces_a_torn_record() -> None:
    first = encode_record(Step(2, 1, None, 0, (configured(1, 1),)))
    records = [first_record("a"), first, first[:-1]]
    assert recover(storage(records, may_tear=True), "a").gone == ("b", "c")
    assert len(records) == 3
    assert restore(Journal(tuple(records)), "a").entries[-1].index == 2


def test_a_journal_without_a_cluster_cannot_be_recovered() -> None:
    records = [first_record("a")]
    with pytest.raises(RecoveryRefused):
        recover(storage(records), "a")
    assert len(records) == 1


def test_a_start_is_counted_in_the_journal() -> None:
    records = [first_record("a")]
    for number, nonces in enumerate(("x", "xy"), 1):
        restored = restore(Journal(tuple(records)), "a")
        count_start(storage(records), restored, nonces[-1])
        assert (restored.incarnation.start, restored.incarnation.nonces) == (number, tuple(nonces))
        assert restore(Journal(tuple(records)), "a") == restored


def test_it_takes_no_checkpoint() -> None:
    with pytest.raises(TypeError, match="no checkpoint"):
        storage([]).checkpoint(b"", lambda error: None)
