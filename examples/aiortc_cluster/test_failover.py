"""Three members replicate a guest list over WebRTC, and the list survives a crash of the leader."""

import msgspec
import pytest

from wraft.core import Context, command
from wraft.node.testing import MakeCluster


class GuestList(msgspec.Struct):
    """The replicated State. Replace it with your own."""

    names: list[str] = []

    @command
    def invite(self, context: Context, name: str) -> None:
        """Add a guest. Every member applies the commands in the same order."""
        self.names.append(name)


@pytest.fixture
def anyio_backend() -> str:
    """Run the tests on asyncio, which aiortc requires."""
    return "asyncio"


@pytest.mark.anyio
async def test_data_survives_a_crash_of_the_leader(raft_cluster: MakeCluster) -> None:
    """An acknowledged write is never lost, and a restarted member catches up."""
    cluster = await raft_cluster(size=3, state=GuestList, transport="webrtc")
    await cluster.leader.propose(GuestList.invite("Ada Lovelace"))

    killed = cluster.leader_number
    await cluster.kill(killed)
    leader = await cluster.wait_for_leader()
    await leader.propose(GuestList.invite("Grace Hopper"))

    await cluster.restart(killed)
    for number in cluster.running:
        names = await cluster[number].read(lambda guests: list(guests.names))
        assert names == ["Ada Lovelace", "Grace Hopper"]
