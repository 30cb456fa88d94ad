"""The bot of the guide works with the State of the tutorial."""

import asyncio

import pytest

from tests.docs.follow import run_block
from wraft.node.testing import MakeCluster


@pytest.mark.anyio
async def test_the_bot_gets_old_and_new_items(
    raft_cluster: MakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    items = run_block("tutorials/web_page.md", "class Items", "shopping.state", monkeypatch).Items
    bot = run_block("how_to/write_a_bot.md", "def main", "bot", monkeypatch)
    cluster = await raft_cluster(size=1, state=items, transport="webrtc")
    node = cluster[0]
    await node.propose(items.add("milk", id="m"))
    async with asyncio.TaskGroup() as tasks:
        running = tasks.create_task(bot.main(cluster.cluster_key, cluster.introducer))
        await cluster.wait_for(lambda: node.state.items["m"].got_by)
        await node.propose(items.add("bread", id="b"))
        await cluster.wait_for(lambda: node.state.items["b"].got_by)
        running.cancel()
