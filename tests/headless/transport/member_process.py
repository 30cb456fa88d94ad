"""A member in its own process. Test and member exchange lines of JSON.

`python -m tests.headless.transport.member_process INTRODUCER KEY NODE_ID` runs the member. It
reports `peers`, `message` and `lost`, sends the messages that its input asks for, and leaves when
its input ends.
"""

import asyncio
import json
import subprocess
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.headless.transport.members import digest, payload_of
from wraft.transport.common import PeerLost
from wraft.transport.webrtc import TransportEvent
from wraft.transport.webrtc.native import NativeTransport

ROOT = Path(__file__).resolve().parents[3]


class MemberProcess:
    """Starts the process and records its reports. Call `end` in any case."""

    def __init__(self, introducer: str, key: str, node_id: str) -> None:
        self.node_id = node_id
        self.peers: list[str] = []
        self.messages: list[list[Any]] = []
        """Sender, size and hash of each message."""
        self.lost: list[list[str]] = []
        command = [sys.executable, "-W", "error", "-m", "tests.headless.transport.member_process"]
        self._process = subprocess.Popen(
            [*command, introducer, key, node_id],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            cwd=ROOT,
        )
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def send(self, peer: str, size: int) -> None:
        """Let the member send a message."""
        assert self._process.stdin is not None
        self._process.stdin.write(json.dumps([peer, size]) + "\n")
        self._process.stdin.flush()

    def kill(self) -> None:
        """Kill the process with SIGKILL."""
        self._process.kill()

    def end(self) -> int:
        """Let the member leave, and return the exit code of the process."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._process.stdin.close()
        try:
            return self._process.wait(timeout=30)
        finally:
            self._process.kill()
            self._reader.join()
            self._process.stdout.close()

    def _read(self) -> None:
        assert self._process.stdout is not None
        for line in self._process.stdout:
            match json.loads(line):
                case ["peers", peers]:
                    self.peers = peers
                case ["message", *message]:
                    self.messages.append(message)
                case ["lost", *loss]:
                    self.lost.append(loss)


def _report(*report: object) -> None:
    print(json.dumps(report), flush=True)


def _on_event(event: TransportEvent) -> None:
    if isinstance(event, PeerLost):
        _report("lost", event.peer, event.reason)


async def _main(introducer: str, key: str, node_id: str) -> None:
    loop = asyncio.get_running_loop()
    lines: asyncio.Queue[str] = asyncio.Queue()

    def read(put: Callable[[str], None]) -> None:
        for line in sys.stdin:
            loop.call_soon_threadsafe(put, line)
        loop.call_soon_threadsafe(put, "")

    threading.Thread(target=read, args=(lines.put_nowait,), daemon=True).start()
    transport = NativeTransport(introducer, key, on_event=_on_event)
    await transport.start(
        node_id,
        lambda peer, payload: _report("message", peer, *digest(payload)),
        lambda peers: _report("peers", sorted(peers)),
    )
    while line := await lines.get():
        peer, size = json.loads(line)
        while not transport.send(peer, payload_of(size)):  # noqa: ASYNC110 - nothing reports it
            await asyncio.sleep(0.005)
    await transport.stop()
    others = asyncio.all_tasks() - {asyncio.current_task()}
    assert not others, others


if __name__ == "__main__":
    asyncio.run(_main(*sys.argv[1:]))
