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
