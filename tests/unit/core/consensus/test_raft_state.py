"""The state of one member: its start, roles, log and messages."""

from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.core.support import Member, configured, entry
from wraft.core import Config
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.election import may_start_election
from wraft.core._consensus.extensions.releases import can_apply
from wraft.core._consensus.log import Restored, Snapshot
from wraft.core._consensus.raft import Raft
from wraft.core._wire.messages import Header

of = Configuration.of
SNAPSHOT = Snapshot(9, 3, 8, of("abcd"), b"state")


# --- roles --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "configurations, commit, expected",
    [
        ([of("ab")], 1, True),
        ([of("bc", "a")], 1, False),
        ([of("abc"), of("bc")], 1, True),
        ([of("abc"), of("bc")], 2, False),
        ([of("bc"), of("b")], 1, False),
    ],
    ids=["a voter", "a learner", "its removal is not committed", "it is removed", "a non-member"],
)
def test_voters_campaign_until_their_removal_is_committed(
    configurations: list[Configuration], commit: int, expected: bool
) -> None:
    raft = Member(configuration=None).raft
    raft.append(
        [
            configured(index, 1, configuration)
            for index, configuration in enumerate(configurations, 1)
        ]
    )
    raft.commit_index = commit
    assert may_start_election(raft) is expected


# --- messages -----------------------------------------------------------------------------------


def test_a_member_that_cannot_apply_the_log_campaigns_only_for_one_that_can() -> None:
    raft = Member().raft
    raft.releases.can_apply = False
    raft.connected = frozenset("bx")
    raft.headers = {"b": Header(can_apply=False), "x": Header()}
    assert not may_start_election(raft)
    raft.headers["b"] = Header()
    assert may_start_election(raft)
    assert can_apply(raft, "c"), "it has said nothing else"


def test_a_leaders_snapshot_can_replace_what_a_member_cannot_apply() -> None:
    raft = Member().raft
    raft.releases.can_apply = False
    raft.install(SNAPSHOT)
    assert raft.releases.can_apply


# --- Which configuration in a log is in force, and which members are removed ---------------------


WITHOUT_A = replace(of("bc"), tombstones=("a",))


def history(*configurations: Configuration) -> Raft:
    """A log with these configurations from entry 1 on."""
    made = Member(configuration=None).raft
    entries = [
        configured(index, 1, configuration) for index, configuration in enumerate(configurations, 1)
    ]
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
    made.append([configured(2, 1, WITHOUT_A)])
    made.commit_configuration()
    assert made.tombstones == {"a"}
