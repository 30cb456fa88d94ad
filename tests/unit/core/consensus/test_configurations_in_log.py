"""Which configuration in a log is in force, and which members are removed."""

from random import Random

from msgspec.structs import replace

from tests.unit.core.support import Member, configured, entry
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.log import Restored, Snapshot
from wraft.core.consensus.raft import Raft

of = Configuration.of
WITHOUT_A = replace(of("bc"), tombstones=("a",))


def history(*configurations: Configuration) -> Raft:
    """A log with these configurations from entry 1 on."""
    made = Member(configuration=None).raft
    entries = [configured(index, 1, each) for index, each in enumerate(configurations, 1)]
    made.append(entries)
    return made


def test_entries_before_the_snapshot_are_skipped() -> None:
    entries = [configured(5, 1, of("abc")), entry(6, 1), entry(7, 1), configured(8, 1, of("ab"))]
    restored = Restored("a", 1, None, entries, base_index=4, base_term=1)
    restored.snapshot = Snapshot(5, 1, 5, of("abc"), b"")
    made = Raft(Config(), restored, rng=Random(0), now=0.0)
    assert made.configurations == [(5, of("abc")), (8, of("ab"))]


def test_a_member_is_removed_by_a_committed_configuration_that_is_not_joint() -> None:
    made = history(replace(WITHOUT_A, outgoing=("a", "b", "c")))
    made.commit_configuration()
    assert made.tombstones == frozenset()
    made.add_configurations([configured(2, 1, WITHOUT_A)])
    made.commit_configuration()
    assert made.tombstones == {"a"}
