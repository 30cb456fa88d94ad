import pytest

from tests.unit.testing.invariants.generations import recovered
from wraft.core._consensus.log import Restored
from wraft.testing import InvariantViolated
from wraft.testing._invariants.membership import check_forced_cluster


def test_a_recovery_keeps_all_entries_and_adds_a_configuration_of_a_new_generation() -> None:
    after = recovered()
    before = Restored("a", 1, None, after.entries[:-1])
    check_forced_cluster(before, after)
    for entries, term in ((after.entries[:-2], 1), (after.entries[:-1], after.term)):
        with pytest.raises(InvariantViolated, match="forced new cluster: a had entries"):
            check_forced_cluster(Restored("a", term, None, entries), after)
