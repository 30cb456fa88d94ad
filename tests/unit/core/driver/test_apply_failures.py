"""A state that cannot apply an entry stays as it is, while its member continues."""

import pytest
from msgspec.structs import replace

from tests.unit.core.outdated import UNREADABLE, outdated
from tests.unit.core.rig import Rig, command
from tests.unit.core.support import configured, entry
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.log import Snapshot, prepare_snapshot
from wraft.core._driver import control
from wraft.core._types import SKIPPED, Entry, Release
from wraft.core._wire.codec import decode_header
from wraft.core._wire.messages import (
    FAILED,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedProposal,
    ForwardReply,
    InstallSnapshot,
)
from wraft.core.errors import StateFailed

NEXT_RELEASE = replace(Configuration.of("abc"), release=Release(2, "b"))


def test_the_state_stays_at_the_last_entry_that_it_could_apply() -> None:
    rig, _ = outdated()
    assert rig.driver.error is None
    assert "entry 3 cannot be applied" in str(rig.driver.health.error)
    assert (rig.state.items, rig.raft.applied_index) == ({"k": "v"}, 2)
    rig.to("b")
    rig.deliver("b", AppendEntries(1, 4, 1, 5, (entry(5, 1, command("c", 2, "l")),)))
    assert rig.to("b") == [AppendReply(1, True, 5)], "it stores entries"
    assert rig.state.items == {"k": "v"}


def test_a_version_that_this_program_does_not_know_is_not_applied() -> None:
    """It could apply the commands after it, but might get other results than newer programs."""
    rig = Rig("abc").follow()
    entries = (configured(2, 1, NEXT_RELEASE), entry(3, 1, command("c", 1, "k")))
    rig.deliver("b", AppendEntries(1, 1, 1, 3, entries))
    assert rig.health.missing_release == 2
    assert rig.state.items == {}


def test_a_snapshot_of_a_newer_version_is_stored_and_not_loaded() -> None:
    rig = Rig("abc").follow()
    newer = Rig().machine
    newer.programs.release = NEXT_RELEASE.release
    encoded = prepare_snapshot(Snapshot(9, 1, 8, NEXT_RELEASE, newer.snapshot()))
    size = len(encoded.payload)
    rig.deliver("b", InstallSnapshot(1, 9, 1, size, encoded.digest, 0, encoded.payload))
    assert rig.health.missing_release == 2
    assert rig.raft.snapshot is not None
    assert (rig.raft.snapshot.index, len(rig.checkpoints)) == (9, 1)
    assert rig.to("b") == [AppendReply(1, True, 9)]


# --- skipped entries ---------------------------------------------------------------------------


def test_the_proposer_of_a_skipped_entry_gets_an_error() -> None:
    rig = Rig("abc").follow()
    answers = rig.submit()
    (forward,) = rig.to("b")
    assert isinstance(forward, Forward)
    proposed = Entry(2, 1, SKIPPED, forward.proposals[0].data)
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (proposed,)))
    (answer,) = answers
    assert isinstance(answer, Outcome)
    assert (answer.status, rig.state.items) == (FAILED, {})


# --- A member that cannot apply an entry ---------------------------------------------------------


def test_pending_reads_end_and_there_are_no_snapshots() -> None:
    rig, reads = outdated()
    assert [type(answer) for answer in reads] == [StateFailed]
    control.request_snapshot(rig.driver)
    assert rig.checkpoints == []


def test_the_leader_is_told_and_asked_for_results_that_this_member_does_not_see() -> None:
    rig = Rig("abc").follow()
    answers = rig.submit()
    (forward,) = rig.to("b")
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, UNREADABLE),)))
    assert forward in rig.to("b")
    assert not decode_header(rig.payloads[-1]).can_apply
    assert answers == []


# --- Reads of a state that is out of date, and commands that some members cannot apply -----------


def test_reads_are_refused_if_the_state_cannot_apply_an_entry() -> None:
    rig, reads = outdated()
    with pytest.raises(StateFailed, match="entry 3"):
        rig.driver.read(5.0, reads.append)
    with pytest.raises(StateFailed, match="entry 3"):
        control.snapshot_of_state(rig.driver)


def test_a_follower_leaves_the_answer_to_the_leader() -> None:
    rig = Rig("abc").follow()
    rig.deliver("c", Forward((ForwardedProposal(1, UNREADABLE),)))
    assert rig.to("c") == [ForwardReply(1, 0, ())]
