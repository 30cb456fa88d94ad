"""The pump repeats the batch of the durable queue, and continues with the next one."""

from math import inf

from tests.unit.core.rig import Rig
from tests.unit.core.support import entry
from wraft.core.state_machine.keyvalue import Put
from wraft.core.types import NOOP, Entry
from wraft.core.wire.messages import AppendEntries, Forward, Removal


def test_a_follower_repeats_a_batch_until_it_is_applied() -> None:
    rig = Rig("abc")
    rig.queue.add(Put("k", "v"), None)
    rig.follow()
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (Entry(2, 1, NOOP, b""),)))
    rig.queue.add(Put("l", "v"), None)
    (batch,) = [message for message in rig.to("b") if isinstance(message, Forward)]
    rig.now = rig.queue.deadline
    rig.driver.tick()
    assert batch in rig.to("b")
    rig.follow_in_next_term("c")
    assert batch in rig.to("c")
    rig.deliver("c", AppendEntries(2, 2, 1, 3, (entry(3, 2, batch.proposals[0].data),)))
    assert rig.state.items == {"k": "v"}
    assert any(isinstance(message, Forward) for message in rig.to("c"))


def test_a_removed_member_has_no_deadline_for_what_waits() -> None:
    rig = Rig("abc")
    rig.queue.add(Put("k", "v"), None)
    rig.follow()
    rig.deliver("b", AppendEntries(1, 1, 1, 2, (Entry(2, 1, NOOP, b""),)))
    assert rig.queue.deadline < inf
    rig.deliver("b", Removal(3))
    assert rig.driver.problem is not None
    assert rig.driver.deadline == inf
