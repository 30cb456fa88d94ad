"""The conformance suite of wraft.core, with `TcpTransport`."""

import secrets
from collections.abc import Sequence

import pytest

from tools.harness.ports import free_ports
from wraft.core.interfaces import Transport
from wraft.testing.conformance import TransportConformance
from wraft.transport.tcp import TcpTransport

pytestmark = pytest.mark.real_clock


class TestTcpTransport(TransportConformance):
    @pytest.fixture(autouse=True, params=["127.0.0.1", "[::1]"])
    def _host(self, request: pytest.FixtureRequest) -> None:
        self.host = request.param

    async def open(self, count: int) -> Sequence[Transport]:
        """Everyone knows the address of the first member only."""
        key = secrets.token_hex(16)
        (port,) = free_ports(1, self.host.strip("[]"))
        first = f"{self.host}:{port}"
        return [
            TcpTransport(key, listen=f"{self.host}:{0 if number else port}", join=first)
            for number in range(count)
        ]
