"""The conformance suite of wraft.core, with `NativeTransport`."""

import secrets
from collections.abc import AsyncIterator, Sequence

import pytest

from wraft import introducer
from wraft.core.interfaces import Transport
from wraft.testing.conformance import TransportConformance
from wraft.transport.webrtc.native import NativeTransport


class TestNativeTransport(TransportConformance):
    @pytest.fixture(autouse=True)
    async def _introducer(self) -> AsyncIterator[None]:
        async with introducer.serve() as server:
            self.url = server.url
            yield

    async def open(self, count: int) -> Sequence[Transport]:
        key = secrets.token_hex(16)
        return [NativeTransport(self.url, key) for _ in range(count)]
