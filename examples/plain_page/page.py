"""A member in a browser window, without wraft-web."""

import asyncio

from js import document, location, window
from shared import Counter

from wraft.core import Node
from wraft.storage.localstorage import LocalStorage
from wraft.transport.common import Durability, cluster_name, new_key
from wraft.transport.webrtc.browser import BrowserTransport


async def main() -> None:
    """Join the cluster whose key is in the URL, or bootstrap a new one."""
    is_new = not location.hash
    key = location.hash = new_key(Durability.BROWSER) if is_new else location.hash[1:]
    storage = await LocalStorage.open("counter", cluster_name(key))
    node_id = storage.node_id
    transport = BrowserTransport("ws://localhost:8765/v1", key)
    window.onpagehide = lambda _: transport.leave()
    node = Node(Counter(), node_id=node_id, storage=storage, transport=transport, bootstrap=is_new)
    button, output, line = document.querySelectorAll("button, output, p")

    def draw(*_: object) -> None:
        status = node.status()
        output.value, button.disabled = node.state.value, status.leader is None
        line.textContent = status.error or f"{status.role}, voters: {len(status.voters)}"

    await node.start()
    node.observe_state(draw)
    node.observe_status(draw)
    button.onclick = lambda _: asyncio.ensure_future(node.propose(Counter.add(100)))
    draw()
