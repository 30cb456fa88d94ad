"""Finds members in the local network by service discovery over multicast DNS (RFC 6763, RFC 6762).

Each member announces its address with a hash of the cluster key, by which only members recognize
it. Anybody in the network can read and forge that. So an address from here is worth no more than
one that a user has typed: the encrypted connection proves who is there.
"""

import asyncio
import hashlib
import ipaddress
import secrets
from collections.abc import Callable, Collection, Coroutine
from typing import Any, Final

import ifaddr
from zeroconf import Error, InterfaceChoice, ServiceListener, Zeroconf
from zeroconf.asyncio import AsyncServiceInfo, AsyncZeroconf

from wraft.transport.common.cluster_key import room_id
from wraft.transport.tcp.addresses import Address

SERVICE: Final = "_wraft._tcp.local."
_LOOPBACK: Final = "127.0.0.1"
_ANSWER_TIME: Final = 2.0
"""Seconds in which all members answer. The question is repeated after the first one."""
_RESOLVE_TIME: Final = 3000
"""Milliseconds in which a member names its address."""
_CHECK_INTERVAL: Final = 20.0
"""Seconds until a change of this machine's network is noticed."""
_MAX_SERVICES: Final = 128
_MAX_ADDRESSES: Final = 16
"""Of one member. Strangers can announce any number."""


class MulticastDns(ServiceListener):
    """Announces this member, and finds the others, from `start` to `stop`.

    :param listen: where this member accepts connections. It uses only these interfaces. None: all
    :param on_failed: called with the reason if this machine has no network for it, and if that is
        new. It tries again by itself
    :param open_zeroconf: makes the `AsyncZeroconf`
    """

    def __init__(
        self,
        cluster_key: str,
        listen: Address | None,
        *,
        on_failed: Callable[[str], None],
        open_zeroconf: Callable[..., AsyncZeroconf] = AsyncZeroconf,
    ) -> None:
        self.is_searching = True
        """Some members may not have answered yet."""
        self._room = hashlib.sha256(f"mdns {room_id(cluster_key)}".encode()).hexdigest()[:16]
        self._name = secrets.token_hex(8)
        self._listen = listen
        self._on_found: Callable[[Collection[Address]], None] = lambda _addresses: None
        self._on_failed = on_failed
        self._open_zeroconf = open_zeroconf
        self._problem = ""
        self._found: dict[str, list[Address]] = {}
        """The addresses of each member, by the name of its service."""
        self._tasks: set[asyncio.Task[None]] = set()

    def start(self, port: int, on_found: Callable[[Collection[Address]], None]) -> None:
        """Begin. Call it once.

        :param port: the port that this member listens on; 0: do not announce it
        :param on_found: called after each change, with the addresses of all members found
        """
        self._on_found = on_found
        self._spawn(self._run(port))
        asyncio.get_running_loop().call_later(_ANSWER_TIME, self._end_search)

    async def find(self) -> Collection[Address]:
        """Search once without an announcement, in place of `start` and `stop`."""
        found: set[Address] = set()
        self.start(0, found.update)
        await asyncio.sleep(_ANSWER_TIME)
        await self.stop()
        return found

    async def stop(self) -> None:
        """Tell the others that this member is gone, and end. Idempotent."""
        for task in self._tasks:
            task.cancel()
        if self._tasks:
            await asyncio.wait(self._tasks)

    def _end_search(self) -> None:
        self.is_searching = False

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.get_running_loop().create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    # --------------------------------------------------------------------------- the announcement

    async def _run(self, port: int) -> None:
        while True:
            try:
                async with self._open_zeroconf(interfaces=self._interfaces()) as zeroconf:
                    self._problem = ""
                    await self._announce(zeroconf, port)
            except (OSError, RuntimeError, Error) as error:  # RuntimeError: there is no interface.
                if str(error) != self._problem:
                    self._problem = str(error)
                    self._on_failed(self._problem)
            await asyncio.sleep(_CHECK_INTERVAL)

    async def _announce(self, zeroconf: AsyncZeroconf, port: int) -> None:
        """Announce this member, and follow the changes of this machine's network."""
        await zeroconf.async_add_service_listener(SERVICE, self)
        hosts: list[str] = []
        while True:
            if port and hosts != (hosts := self._hosts()):
                info = AsyncServiceInfo(
                    SERVICE,
                    f"{self._name}.{SERVICE}",
                    port=port,
                    properties={"room": self._room},
                    server=f"{self._name}.local.",  # not the name of the machine
                    parsed_addresses=hosts,
                )
                await zeroconf.async_unregister_all_services()
                announced = await zeroconf.async_register_service(info)
                await announced
            await asyncio.sleep(_CHECK_INTERVAL)
            await zeroconf.async_update_interfaces()

    def _interfaces(self) -> InterfaceChoice | list[str]:
        host = _ip_address(self._listen)
        return [host] if host else InterfaceChoice.All

    def _hosts(self) -> list[str]:
        """Return the addresses at which others reach this member."""
        if host := _ip_address(self._listen):
            return [host]
        own = {str(ip.ip) for adapter in ifaddr.get_adapters() for ip in adapter.ips if ip.is_IPv4}
        return sorted(own - {_LOOPBACK}) or [_LOOPBACK]

    # ------------------------------------------------------------------------------ other members

    def add_service(self, zc: Zeroconf, type_: str, name: str) -> None:
        """See `ServiceListener`."""
        if len(self._tasks) <= _MAX_SERVICES:
            self._spawn(self._resolve(zc, type_, name))

    def update_service(self, zc: Zeroconf, type_: str, name: str) -> None:
        """See `ServiceListener`."""
        self.add_service(zc, type_, name)

    def remove_service(self, _zc: Zeroconf, _type: str, name: str) -> None:
        """See `ServiceListener`."""
        if self._found.pop(name, None) is not None:
            self._report()

    async def _resolve(self, zeroconf: Zeroconf, kind: str, name: str) -> None:
        if name.startswith(self._name):
            return
        try:
            info = await zeroconf.async_get_service_info(kind, name, _RESOLVE_TIME)
        except Error:
            return  # the name is malformed
        if info is None or not info.port or info.properties.get(b"room") != self._room.encode():
            return
        addresses = [Address(host, info.port) for host in info.parsed_addresses()[:_MAX_ADDRESSES]]
        if self._found.get(name) != addresses:
            self._found[name] = addresses
            if len(self._found) > _MAX_SERVICES:
                del self._found[next(iter(self._found))]
            self._report()

    def _report(self) -> None:
        self._on_found({address for found in self._found.values() for address in found})


def _ip_address(listen: Address | None) -> str:
    """Return the IP address to listen on; "" if it is any, or given as a name."""
    host = "" if listen is None else listen.host
    if host == "localhost":
        return _LOOPBACK
    try:
        return "" if ipaddress.ip_address(host).is_unspecified else host
    except ValueError:
        return ""
