"""A test with a cluster does not wait for the timers of its State."""

import pytest
from msgspec import Struct

from wraft.core import Context, InvalidConfig, command
from wraft.node.testing import MakeCluster

pytestmark = pytest.mark.real_clock


class Alarm(Struct):
    has_rung: bool = False

    @command
    def wind(self, context: Context) -> None:
        context.call_at(context.now + 3600, Alarm.ring)

    @command
    def ring(self, _context: Context) -> None:
        self.has_rung = True


@pytest.mark.slow
async def test_a_timer_runs_when_the_clocks_are_put_forward(raft_cluster: MakeCluster) -> None:
    cluster = await raft_cluster(size=3, state=Alarm)
    await cluster[0].propose(Alarm.wind())
    cluster.advance(1800)
    await cluster.kill(cluster.leader_number)
    leader = await cluster.wait_for_leader()
    assert not await leader.read(lambda alarm: alarm.has_rung)
    cluster.advance(1800)
    await cluster.wait_for(lambda: leader.state.has_rung)
    with pytest.raises(InvalidConfig, match="seconds"):
        cluster.advance(-1)
