"""Looks up the IP addresses of names."""

import asyncio
import socket
from contextlib import suppress
from threading import Thread
from typing import Any

from wraft.transport.tcp.addresses import Address

Endpoint = tuple[int, str, int]
"""The address family, an IP address and a port."""


class Resolver:
    """Looks up names in threads of its own, one for each name at a time.

    A server of names that does not answer can take half a minute. In the threads of the event loop,
    that would delay the end of the program, and all else that uses these threads.
    """

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._running: dict[Address, asyncio.Future[list[Endpoint]]] = {}

    async def resolve(self, address: Address) -> list[Endpoint]:
        """Return all IP addresses of a name.

        :raises OSError: there is none, or nobody knows
        """
        found = self._running.get(address)
        if found is None:
            found = self._running[address] = self._loop.create_future()
            Thread(target=self._look_up, args=(address, found), daemon=True).start()
        return await asyncio.shield(found)

    def _look_up(self, address: Address, found: asyncio.Future[list[Endpoint]]) -> None:
        result: list[Endpoint] | OSError
        try:
            infos = socket.getaddrinfo(*address, type=socket.SOCK_STREAM)
            result = [(info[0], _host(info[4]), address.port) for info in infos]
        except OSError as error:
            result = error
        with suppress(RuntimeError):  # The event loop has ended meanwhile.
            self._loop.call_soon_threadsafe(self._on_found, address, found, result)

    def _on_found(
        self,
        address: Address,
        found: asyncio.Future[list[Endpoint]],
        result: list[Endpoint] | OSError,
    ) -> None:
        del self._running[address]
        if isinstance(result, OSError):
            found.set_exception(result)
            found.exception()  # Perhaps nobody waits for it any more.
        else:
            found.set_result(result)


def _host(place: tuple[Any, ...]) -> str:
    """Return the IP address; a link-local one of IPv6 with its interface."""
    scope = place[3] if len(place) > 3 else 0
    return f"{place[0]}%{scope}" if scope else str(place[0])
