"""A member that cannot apply an entry."""

from tests.unit.core.outdated import UNREADABLE, outdated
from tests.unit.core.rig import Rig
from tests.unit.core.support import entry
from wraft.core.consensus.effects import HeaderReceived
from wraft.core.errors import StateFailed
from wraft.core.wire.codec import decode_header
from wraft.core.wire.messages import AppendEntries, Header


def test_pending_reads_end_and_there_are_no_snapshots() -> None:
    rig, reads = outdated()
    assert [type(answer) for answer in reads] == [StateFailed]
    rig.driver.request_snapshot()
    assert rig.checkpoints == []


def test_the_leader_is_told_and_asked_for_results_that_this_member_does_not_see() -> None:
    rig = Rig("abc").follow()
    answers = rig.submit()
    (forward,) = rig.to("b")
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (entry(2, 1, UNREADABLE),)))
    assert forward in rig.to("b")
    assert not decode_header(rig.payloads[-1]).can_apply
    assert answers == []


def test_proposals_end_if_no_voter_can_apply_the_log() -> None:
    rig, _ = outdated()
    answers = rig.submit()
    rig.driver.put(HeaderReceived("b", Header(can_apply=False)))
    assert answers == []
    rig.driver.put(HeaderReceived("c", Header(can_apply=False)))
    (answer,) = answers
    assert isinstance(answer, StateFailed)
    assert "no member can apply the log" in str(answer)
