"""A driver proposes the commands of its durable queue."""

from tests.unit.core.rig import Rig
from wraft.core.state_machine.keyvalue import Put


def test_queued_commands_wait_for_a_leader() -> None:
    rig = Rig("abc")
    results: list[object] = []
    for key in "kl":
        rig.queue.add(Put(key, "v"), results.append)
        rig.driver.propose_queued()
    rig.lead()
    rig.accept()
    assert rig.state.items == {"k": "v", "l": "v"}
    assert results == [None, None]


def test_a_leader_proposes_a_queued_command_at_once() -> None:
    rig = Rig("abc").lead()
    rig.queue.add(Put("k", "v"), None)
    rig.driver.propose_queued()
    rig.accept()
    assert rig.state.items == {"k": "v"}
