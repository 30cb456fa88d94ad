"""Members that run forever stay within what their storage holds."""

from contextlib import AsyncExitStack
from functools import partial

import anyio
import pytest
from msgspec import Struct

from tests.keyvalue import KeyValue
from tests.unit.storage.localstorage.browser import FakeBrowser
from tests.waiting import eventually
from wraft.core import Config, Context, Node
from wraft.core._state_machine.sessions import MAX_STORED_BYTES
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.storage.localstorage import QUOTA, LocalStorage

SESSION = "0123456789abcdef"
WRITERS = 64


def window(
    browser: FakeBrowser, network: MemoryNetwork, *, member: str = "a", session: str = SESSION
) -> Node[KeyValue]:
    """A member whose journal is in the localStorage of a browser."""
    return Node(
        KeyValue(),
        node_id=member * 16,
        storage=LocalStorage(browser.area, browser.page.browser, "kv", session, member * 16),
        transport=network.transport(),
        bootstrap=member == "a",
    )


async def write(browsers: list[FakeBrowser], *, count: int, size: int, keys: int) -> int:
    """Run a member in each browser, and write values of this size to `keys` keys in turn.

    Returns how many bytes the members have acknowledged.
    """
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        nodes = [
            await stack.enter_async_context(window(browser, network, member=member))
            for member, browser in zip("abc", browsers, strict=False)
        ]
        await eventually(lambda: len(nodes[0].status().voters) >= len(browsers))

        async def write_some(first: int) -> None:
            for number in range(first, count, WRITERS):
                await nodes[number % len(nodes)].propose(
                    KeyValue.put(str(number % keys), "x" * size)
                )

        async with anyio.create_task_group() as group:
            for first in range(WRITERS):
                group.start_soon(write_some, first)
        assert [node.status().error for node in nodes] == [None] * len(nodes)
    return count * size


@pytest.mark.slow
async def test_three_members_write_more_than_their_storages_hold() -> None:
    browsers = [FakeBrowser() for _ in range(3)]
    assert await write(browsers, count=1500, size=8000, keys=25) > 2 * QUOTA
    assert all(browser.area.used < QUOTA for browser in browsers)
    await write(browsers, count=WRITERS, size=1, keys=25)


@pytest.mark.slow
async def test_a_state_can_need_half_of_the_quota() -> None:
    assert await write([FakeBrowser()], count=500, size=50_000, keys=40) > 4 * QUOTA


async def test_data_of_other_programs_leaves_less_space() -> None:
    browser = FakeBrowser()
    browser.area.setItem("other", "x" * 4_500_000)
    assert await write([browser], count=500, size=8000, keys=12) > QUOTA - 4_500_000


@pytest.mark.slow
async def test_several_clusters_share_the_quota() -> None:
    browser = FakeBrowser()
    async with AsyncExitStack() as stack:
        nodes = [
            await stack.enter_async_context(window(browser, MemoryNetwork(), session=digit * 16))
            for digit in "0123"
        ]
        for number in range(200):
            for node in nodes:
                await node.propose(KeyValue.put(str(number % 16), "x" * 50_000))
        assert [node.status().error for node in nodes] == [None] * 4


class Page(Struct):
    """Returns 20 KB for each command."""

    text: str = "x" * 20_000

    def apply(self, command: str, context: Context) -> str:
        return self.text


async def test_results_of_ended_sessions_are_dropped_from_snapshots() -> None:
    storage = MemoryStorage()
    sizes = []
    start = partial(
        Node[Page],
        node_id="a" * 16,
        storage=storage,
        config=Config(trailing_entries=0),
        bootstrap=True,
    )
    for _ in range(30):
        async with start(Page(), transport=MemoryNetwork().transport()) as node:
            await node.propose("load")
            node.admin.take_snapshot()
            sizes.append(storage.size)
    assert sizes[-1] < sizes[0] + MAX_STORED_BYTES + 20_000, sizes
