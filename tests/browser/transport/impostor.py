"""An impostor: answers offers instead of the peer, with its own certificate."""

from __future__ import annotations

import asyncio
import queue
import threading
from typing import Any

from aiortc import RTCConfiguration, RTCPeerConnection, RTCSessionDescription

from wraft.transport.common.framing import PROTOCOL, Hello, Ready, decode, encode

USELESS_SDP = "v=0"


class Impostor:
    """Pretends to be `member`, in its own thread."""

    def __init__(self, member: str) -> None:
        self.received: queue.Queue[bytes] = queue.Queue()
        """The frames of all connections."""
        self._member = member
        self._connections: list[RTCPeerConnection] = []
        # Offers come in other threads, and can still come while the test ends.
        self._lock = threading.Lock()
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever)
        self._thread.start()

    def answer(self, offer: str) -> str:
        """Return the SDP of an answer, which is useless after `close`."""
        with self._lock:
            if self._loop.is_closed():
                return USELESS_SDP
            return asyncio.run_coroutine_threadsafe(self._answer(offer), self._loop).result()

    def wait_for(self, frame: bytes) -> None:
        """Wait until this frame arrives."""
        while self.received.get(timeout=90) != frame:
            pass

    def close(self) -> None:
        """Close all connections."""
        with self._lock:
            asyncio.run_coroutine_threadsafe(self._close(), self._loop).result()
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join()
            self._loop.close()

    async def _answer(self, offer: str) -> str:
        connection = RTCPeerConnection(RTCConfiguration(iceServers=[]))
        self._connections.append(connection)
        channel = connection.createDataChannel("raft", negotiated=True, id=0)

        @channel.on("open")
        def on_open() -> None:
            channel.send(encode(Hello(PROTOCOL, self._member, 1_000_000)))

        @channel.on("message")
        def on_message(frame: Any) -> None:
            self.received.put(frame)
            if isinstance(decode(frame), Hello):
                channel.send(encode(Ready()))

        # Without the mDNS names of the browser, which aiortc resolves too slowly.
        lines = [line for line in offer.splitlines() if ".local " not in line]
        await connection.setRemoteDescription(
            RTCSessionDescription("\r\n".join([*lines, ""]), "offer")
        )
        await connection.setLocalDescription(await connection.createAnswer())
        return connection.localDescription.sdp

    async def _close(self) -> None:
        for connection in self._connections:
            await connection.close()
        # aiortc continues to connect after `close`.
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)
