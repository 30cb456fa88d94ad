"""The bot of the guide works with the State of the tutorial."""

import asyncio
import sys
from types import ModuleType
from typing import Any

import pytest

from tests.docs.follow import blocks_of
from tools.harness.repository import ROOT
from wraft.node.testing import MakeCluster


def run_block(page: str, text: str, name: str, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Run the first code of a page that has this text, as a module."""
    blocks = blocks_of((ROOT / "docs" / page).read_text())
    module = ModuleType(name)
    monkeypatch.setitem(sys.modules, name, module)
    exec(next(block.code for block in blocks if text in block.code), vars(module))
    return module


@pytest.mark.slow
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
