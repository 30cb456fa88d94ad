"""The sockets of the example do what a Transport must do."""

from __future__ import annotations

import asyncio
import tempfile

from examples.own_transport.socket_transport import SocketTransport
from tests.examples.programs import run_readme
from wraft.testing.conformance import TransportConformance
from wraft.testing.conformance._waiting import turns, until


class TestSocketTransport(TransportConformance):
    def setup_method(self) -> None:
        self.folder = tempfile.TemporaryDirectory()  # The paths of sockets must be short.

    def teardown_method(self) -> None:
        self.folder.cleanup()

    async def open(self, count: int) -> list[SocketTransport]:
        return [SocketTransport(self.folder.name) for _ in range(count)]


async def test_the_length_of_a_payload_can_arrive_in_parts() -> None:
    received: list[tuple[str, bytes]] = []
    with tempfile.TemporaryDirectory() as folder:
        transport = SocketTransport(folder)
        await transport.start("a", lambda *message: received.append(message), lambda _: None)
        _, writer = await asyncio.open_unix_connection(f"{folder}/a")
        for part in b"b\n\0\0", b"\0\2hi":
            writer.write(part)
            await turns()
        await until(lambda: bool(received), "nothing arrived", 30)
        writer.close()
        await transport.stop()
    assert received == [("b", b"hi")]


def test_three_members_replicate_a_command() -> None:
    assert run_readme("own_transport") == "{'colour': 'red'}\n"
