"""The sockets of the example do what a Transport must do."""

from __future__ import annotations

import tempfile

from examples.own_transport.socket_transport import SocketTransport
from tests.examples.programs import run_readme
from wraft.testing.conformance import TransportConformance


class TestSocketTransport(TransportConformance):
    def setup_method(self) -> None:
        self.folder = tempfile.TemporaryDirectory()  # The paths of sockets must be short.

    def teardown_method(self) -> None:
        self.folder.cleanup()

    async def open(self, count: int) -> list[SocketTransport]:
        return [SocketTransport(self.folder.name) for _ in range(count)]


def test_three_members_replicate_a_command() -> None:
    assert run_readme("own_transport") == "{'colour': 'red'}\n"
