"""Members find each other in a simulated local network."""

import asyncio
import gc
from collections.abc import Awaitable, Collection
from typing import Any, Self

import pytest
from zeroconf import BadTypeInNameException

from tests.unit.transport.tcp.members import KEY
from tests.waiting import eventually
from wraft.transport.tcp import multicast_dns
from wraft.transport.tcp.addresses import Address
from wraft.transport.tcp.multicast_dns import SERVICE, MulticastDns


class LocalNetwork:
    """What `AsyncZeroconf` objects in one network know."""

    def __init__(self) -> None:
        self.is_down = False
        self.services: dict[str, Any] = {}
        self.listeners: list[MulticastDns] = []

    def open(self, **_interfaces: object) -> Any:
        if self.is_down:
            raise OSError("Network is unreachable")
        return Zeroconf(self)

    async def async_get_service_info(self, _kind: str, name: str, _timeout: int) -> Any:
        if "\0" in name:
            raise BadTypeInNameException
        return self.services.get(name)


class Zeroconf:
    """An `AsyncZeroconf`."""

    def __init__(self, network: LocalNetwork) -> None:
        self._network: Any = network
        self._own: list[str] = []

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.async_unregister_all_services()

    async def async_add_service_listener(self, kind: str, listener: MulticastDns) -> None:
        for name in self._network.services:
            listener.add_service(self._network, kind, name)
        self._network.listeners.append(listener)

    async def async_register_service(self, info: Any) -> Awaitable[None]:
        self._own.append(info.name)
        self._network.services[info.name] = info
        for listener in self._network.listeners:
            listener.add_service(self._network, SERVICE, info.name)
        return asyncio.sleep(0)

    async def async_unregister_all_services(self) -> None:
        for name in self._own:
            del self._network.services[name]
            for listener in self._network.listeners:
                listener.remove_service(self._network, SERVICE, name)
        self._own.clear()

    async def async_update_interfaces(self) -> None: ...


class Found:
    """A member with its discovery, and what it has found."""

    def __init__(self, network: LocalNetwork, port: int, key: str = KEY) -> None:
        self.addresses: Collection[Address] = set()
        self.problems: list[str] = []
        listen = Address("127.0.0.1", port)
        self.discovery = MulticastDns(
            key, listen, on_failed=self.problems.append, open_zeroconf=network.open
        )
        self.discovery.start(port, self._on_found)

    def _on_found(self, addresses: Collection[Address]) -> None:
        self.addresses = addresses


async def test_members_of_one_cluster_find_each_other_until_they_leave() -> None:
    network = LocalNetwork()
    one, two = Found(network, 7401), Found(network, 7402)
    stranger, listener = Found(network, 7403, "f" * 32), Found(network, 0)
    both = {Address("127.0.0.1", 7401), Address("127.0.0.1", 7402)}
    await eventually(
        lambda: listener.addresses == both, "the one that accepts no connections finds both"
    )
    assert one.addresses == both - {Address("127.0.0.1", 7401)}
    assert two.addresses == both - {Address("127.0.0.1", 7402)}
    assert stranger.addresses == set()
    assert all("127.0.0.1" not in name for name in network.services)
    await one.discovery.stop()
    await eventually(lambda: two.addresses == set(), "the first one has left")
    for each in (two, stranger, listener):
        await each.discovery.stop()


async def test_a_machine_without_a_network_tries_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(multicast_dns, "_CHECK_INTERVAL", 0.001)
    network = LocalNetwork()
    network.is_down = True
    one, two = Found(network, 7401), Found(network, 7402)
    await eventually(lambda: bool(two.problems), "the problem is reported")
    await asyncio.sleep(0.01)
    assert one.problems == ["Network is unreachable"], "it is reported once"
    network.is_down = False
    await eventually(lambda: one.addresses == {Address("127.0.0.1", 7402)}, "the network is back")
    for each in (one, two):
        await each.discovery.stop()


async def test_a_search_before_the_start_announces_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(multicast_dns, "_ANSWER_TIME", 0.01)
    network = LocalNetwork()
    one = Found(network, 7401)
    await eventually(lambda: bool(network.services), "it is announced")
    listen = Address("127.0.0.1", 7402)
    search = MulticastDns(KEY, listen, on_failed=print, open_zeroconf=network.open)
    assert await search.find() == {Address("127.0.0.1", 7401)}
    assert one.addresses == set()
    await one.discovery.stop()


async def test_a_malformed_announcement_is_ignored(caplog: pytest.LogCaptureFixture) -> None:
    network = LocalNetwork()
    network.services["\0"] = None
    one, two = Found(network, 7401), Found(network, 7402)
    await eventually(
        lambda: one.addresses == {Address("127.0.0.1", 7402)}, "the other one is found"
    )
    for each in (one, two):
        await each.discovery.stop()
    gc.collect()  # then asyncio reports exceptions that nobody has caught
    await asyncio.sleep(0)
    assert caplog.messages == []
