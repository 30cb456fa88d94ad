"""Introducers and MQTT brokers behave alike."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest

from tests.conformance.introducer_sockets import SocketConformance
from tools.harness.mosquitto import Mosquitto
from wraft import introducer
from wraft.transport.webrtc._mqtt.broker_socket import BrokerSocket
from wraft.transport.webrtc._native.mqtt import NativePlatform
from wraft.transport.webrtc._signalling.frames import SocketOwner
from wraft.transport.webrtc.native import NativeSocket


class InProcess(SocketConformance):
    """Waits for what the sockets leave behind."""

    @pytest.fixture(autouse=True)
    async def _closing(self) -> AsyncIterator[None]:
        self.closing: list[asyncio.Task[None]] = []
        yield
        await asyncio.gather(*self.closing)


@pytest.mark.real_clock
class TestIntroducer(InProcess):
    @pytest.fixture(autouse=True)
    async def _introducer(self, _closing: None) -> AsyncIterator[None]:
        async with introducer.serve("127.0.0.1", 0) as self.server:
            yield

    def open_socket(self, cluster_key: str, owner: SocketOwner) -> NativeSocket:
        return NativeSocket(self.server.url, owner, on_closing=self.closing.append)


@pytest.mark.slow
@pytest.mark.real_clock
class TestMqttBroker(InProcess):
    @pytest.fixture(autouse=True)
    def _broker(self, broker: Mosquitto) -> None:
        self.broker = broker

    def open_socket(self, cluster_key: str, owner: SocketOwner) -> BrokerSocket:
        return BrokerSocket(
            self.broker.url,
            cluster_key,
            owner,
            NativePlatform(),
            on_closing=self.closing.append,
        )
