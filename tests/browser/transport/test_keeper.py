"""A page and a process understand each other's ciphertext, in a keeper and through its relay."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from threading import Thread

import pytest
from anyio.from_thread import BlockingPortal, start_blocking_portal
from msgspec.structs import replace
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import ServerConnection, serve

from tests.browser.transport.conftest import Window
from tests.unit.transport.keeper.keepers import Room
from wraft.transport.keeper import frames

pytestmark = pytest.mark.both

PAGE = """
import secrets
from wraft.core import Config, Context, Node
from wraft.core.memory import MemoryStorage
from wraft.transport.keeper.browser import BrowserKeeperTransport

class Items:
    def __init__(self): self.items = []
    def apply(self, item: str, context: Context) -> list[str]:
        self.items.append(item)
        return list(self.items)
    def snapshot(self): return "\\n".join(self.items).encode()
    def restore(self, data): self.items = data.decode().splitlines()

def visit(key, url):
    return Node(
        Items(),
        node_id=secrets.token_hex(8),
        storage=MemoryStorage(),
        transport=BrowserKeeperTransport(key, url),
        config=Config(propose_timeout=60, snapshot_entries=8, trailing_entries=0),
    )
"""


@pytest.fixture
def portal() -> Iterator[BlockingPortal]:
    """An event loop beside that of Playwright."""
    with start_blocking_portal() as portal:
        yield portal


@pytest.fixture
def room(portal: BlockingPortal, tmp_path: Path) -> Iterator[Room]:
    room = Room(tmp_path)
    room.config = replace(room.config, snapshot_entries=8, trailing_entries=0)
    yield room
    portal.call(room.close)


def test_a_page_and_a_process_share_a_list(
    windows: list[Window], portal: BlockingPortal, room: Room
) -> None:
    items = [f"secret {number}" for number in range(20)]
    portal.call(room.begin, *items[:10])
    [keeper] = room.keepers
    window = windows[0]
    window.open()
    window.run(PAGE)
    visit = f"async with visit({room.key!r}, {keeper.url!r}) as node:\n"

    # Never at the same time. Each gets a snapshot and entries of the other.
    window.run(f"{visit} for item in {items[10:]}: result = await node.propose(item)")
    assert window.get("result") == items
    with portal.wrap_async_context_manager(room.visit("bob")) as bob:
        assert portal.call(bob.node.propose, "secret of bob") == [*items, "secret of bob"]

        # At the same time: the page forwards to the leader, in more than one frame.
        keeper.traffic.clear()
        window.run(f"{visit} result = await node.propose('secret' * 30_000)")
        assert window.get("result") == [*items, "secret of bob", "secret" * 30_000]
    assert any(frame[1] == frames.Relay.__struct_config__.tag for frame in keeper.traffic)
    assert b"secret" not in b"".join(keeper.traffic)


def test_a_page_disconnects_from_a_flood_of_small_frames(windows: list[Window]) -> None:
    """Each one is an event, behind which the messages of other members have to wait."""

    def flood(websocket: ServerConnection) -> None:
        with suppress(ConnectionClosed):
            websocket.recv()
            for _ in range(5000):
                websocket.send(b"x")
            websocket.recv()

    window = windows[0]
    window.open()
    with serve(flood, "127.0.0.1", 0) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        window.run(
            "from wraft.transport.keeper.browser import BrowserPlatform\n"
            f"link = BrowserPlatform().connect('ws://127.0.0.1:{server.socket.getsockname()[1]}')\n"
            "flooded = await link.__aenter__()\n"
            "await flooded.send(b'x')"
        )
        try:
            window.wait("flooded._socket.readyState != 1")
            assert window.get("flooded._is_flooded()")
        finally:
            window.run("await link.__aexit__(None, None, None)")
