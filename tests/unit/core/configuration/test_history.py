"""Which configuration in a log is in force, and which members are removed."""

from msgspec.structs import replace

from tests.unit.core.support import configured, entry
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.state import ConfigurationHistory
from wraft.core.wire.entries import HOLD, SKIP, Entry

of = Configuration.of
WITHOUT_A = replace(of("bc"), tombstones=("a",))


def history(*configurations: Configuration) -> ConfigurationHistory:
    """A log with these configurations from entry 1 on."""
    made = ConfigurationHistory()
    entries = [configured(index, 1, each) for index, each in enumerate(configurations, 1)]
    made.start_configurations(0, Configuration(), entries)
    return made


def test_the_last_configuration_is_in_force() -> None:
    made = history(of("a"), of("abc", "", "a"))
    assert (made.configuration, made.configuration_index) == (of("abc", "", "a"), 2)
    made.add_configurations([entry(3, 1), configured(4, 1, of("abc"))])
    assert (made.configuration, made.uncommitted_configuration) == (of("abc"), 4)


def test_truncating_its_entry_restores_the_previous_configuration() -> None:
    made = history(of("a"), of("abc", "", "a"))
    made.truncate_configurations(3)
    assert made.configuration_index == 2
    made.truncate_configurations(2)
    assert (made.configuration, made.uncommitted_configuration) == (of("a"), 1)


def test_entries_before_the_snapshot_are_skipped() -> None:
    made = history()
    entries = [configured(5, 1, of("abc")), configured(8, 1, of("ab"))]
    made.start_configurations(5, of("abc"), entries)
    assert made.configurations == [(5, of("abc")), (8, of("ab"))]


def test_removed_voters_are_among_those_since_an_earlier_entry() -> None:
    made = history(of("ab"), of("bc", "", "ab"), of("bc", "d"))
    assert made.voters_since(4) == made.voters_since(3) == {*"bc"}
    assert made.voters_since(2) == made.voters_since(1) == {*"abc"}


def test_holds_and_skips_are_known_while_they_are_in_the_log() -> None:
    made = history(of("ab"))
    hold, skip = Entry(3, 1, HOLD, b"\x02"), Entry(4, 1, SKIP, b"\x02")
    made.add_configurations([entry(2, 1), hold, skip])
    assert (made.skip_entries, made.configuration_index) == ([hold, skip], 1)
    made.truncate_configurations(4)
    assert made.skip_entries == [hold]
    made.compact_skip_entries(3)
    assert made.skip_entries == []


def test_a_member_is_removed_by_a_committed_configuration_that_is_not_joint() -> None:
    made = history(replace(WITHOUT_A, outgoing=("a", "b", "c")))
    made.commit_configuration()
    assert made.tombstones == frozenset()
    made.add_configurations([configured(2, 1, WITHOUT_A)])
    made.commit_configuration()
    assert made.tombstones == {"a"}
