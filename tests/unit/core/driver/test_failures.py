"""A member that cannot apply an entry."""

from tests.unit.core.outdated import UNREADABLE, outdated
from tests.unit.core.rig import Rig, command
from tests.unit.core.support import entry
from wraft.core.consensus.effects import HeaderReceived, PeersChanged
from wraft.core.errors import StateFailed
from wraft.core.observability.status import status_of_member
from wraft.core.state_machine.keyvalue import KeyValue, KeyValueCommand, Put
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


# --- a state without enough stack --------------------------------------------------------------


class Shallow(KeyValue):
    """Fails for the key "deep", after it has changed something."""

    def apply(self, command: KeyValueCommand) -> str | None:
        if isinstance(command, Put) and command.key == "deep":
            self.items["half"] = "changed"
            raise RecursionError
        return super().apply(command)


def exhausted() -> Rig:
    """Return a follower that has applied "k", but not entry 3."""
    rig = Rig("abc", state=Shallow()).follow()
    rig.driver.put(PeersChanged(frozenset("bc")))
    entries = (entry(2, 1, command("c", 1, "k")), entry(3, 1, command("c", 2, "deep")))
    rig.deliver("b", AppendEntries(1, 1, 1, 3, entries))
    assert "RecursionError" in str(rig.driver.state_problem)
    return rig


def test_a_member_names_the_entry_at_which_it_is_stuck() -> None:
    assert status_of_member(exhausted().driver).stuck_entry == 3
