"""Dials addresses, and retries those that fail."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from math import inf
from random import SystemRandom
from threading import Thread
from typing import Any, Final

from wraft.transport.common.dialing import retry_delay
from wraft.transport.tcp._addresses import Address
from wraft.transport.tcp._connection import CONNECT_TIMEOUT, TlsConnection, explain

_FIRST_DELAY: Final = 0.25
"""Seconds before the next attempt to reach an address; doubled for each further one."""
_MAX_DELAY: Final = 5.0

_SEARCH_AGAIN: Final = 10.0
"""Seconds before looking for a member again at an address where a different one was found."""


class _Target:
    """An address to connect to."""

    def __init__(self, next_at: float) -> None:
        self.next_at = next_at
        self.failures = 0
        self.error = ""
        self.members: dict[Endpoint, str] = {}
        """The member that was found at each IP address."""
        self.has_ended = False
        """Whether an attempt has ended."""
        self.is_complete = False
        """Whether one was found at all of them."""
        self.task: asyncio.Task[None] | None = None


class Dialer:
    """Connects to the addresses that `dial` gets, one attempt at a time for each.

    A name can have several IP addresses, of one member or of several. All are tried, and the name
    is looked up again for each attempt.

    :param connect: makes the protocol of a new connection
    :param is_reached: whether a member is connected, or is this one
    :param on_failed: called with an address and the reason, if that is new
    :param on_finished: called after each attempt
    """

    def __init__(
        self,
        *,
        connect: Callable[[], TlsConnection],
        is_reached: Callable[[str], bool],
        on_failed: Callable[[Address, str], None],
        on_finished: Callable[[], None],
    ) -> None:
        self._connect = connect
        self._is_reached = is_reached
        self._on_failed = on_failed
        self._on_finished = on_finished
        self._rng = SystemRandom()
        self._loop = asyncio.get_running_loop()
        self._resolver = Resolver()
        self._targets: dict[Address, _Target] = {}

    def has_reached_all(self, address: Address) -> bool:
        """Whether all members at this address are connected, or are this one."""
        target = self._targets.get(address)
        return (
            target is not None
            and target.is_complete
            and all(map(self._is_reached, target.members.values()))
        )

    def has_found_others(self, address: Address) -> bool:
        """Whether only others were found lately at the address of a member that is not connected.

        Addresses move from one member to another, for example in container platforms.
        """
        if not self.has_reached_all(address):
            return False
        return self._loop.time() - self._targets[address].next_at < _SEARCH_AGAIN

    def has_tried(self, address: Address) -> bool:
        """Whether an attempt to reach this address has ended."""
        target = self._targets.get(address)
        return target is not None and target.has_ended

    def dial(self, now: float, wanted: Mapping[Address, float]) -> float:
        """Begin the attempts that are due. Return when the next one is.

        :param wanted: the addresses, each with the delay of its first attempt
        """
        next_at = inf
        for address, delay in wanted.items():
            target = self._targets.get(address)
            if target is None:
                target = self._targets[address] = _Target(now + delay)
            if target.task is not None:
                continue
            if target.next_at > now:
                next_at = min(next_at, target.next_at)
            else:
                target.task = self._loop.create_task(self._try(address, target))
        return next_at

    async def stop(self) -> None:
        """End all attempts."""
        tasks = [target.task for target in self._targets.values() if target.task is not None]
        for task in tasks:
            task.cancel()
        if tasks:
            await asyncio.wait(tasks)

    async def _try(self, address: Address, target: _Target) -> None:
        reason = ""
        if self.has_reached_all(address):  # Search again: see `has_found_others`.
            target.members.clear()
        try:
            async with asyncio.timeout(CONNECT_TIMEOUT):
                endpoints = await self._resolver.resolve(address)
                target.members = {at: who for at, who in target.members.items() if at in endpoints}
                errors = await asyncio.gather(
                    *(self._reach(target, endpoint) for endpoint in endpoints)
                )
            reason = next(filter(None, errors), "")
            target.is_complete = len(target.members) == len(endpoints)
        except OSError as error:
            reason = explain(error)
        is_reached = any(map(self._is_reached, target.members.values()))
        target.task = None
        target.has_ended = True
        target.failures = 0 if is_reached else target.failures + 1
        target.next_at = self._loop.time() + retry_delay(
            self._rng, max(1, target.failures), _FIRST_DELAY, _MAX_DELAY
        )
        if reason != target.error:
            target.error = reason
            if reason:
                self._on_failed(address, reason)
        self._on_finished()

    async def _reach(self, target: _Target, endpoint: Endpoint) -> str:
        """Connect to an IP address. Return an error message, or "" on success."""
        known = target.members.get(endpoint)
        if known is not None and self._is_reached(known):
            return ""
        family, host, port = endpoint
        try:
            _, connection = await self._loop.create_connection(
                self._connect, host, port, family=family
            )
        except OSError as error:
            return explain(error)
        await connection.wait_settled()
        if connection.member is None:
            return connection.error
        target.members[endpoint] = connection.member
        return ""


# -------------------------------------------------------------------------------------------- names


Endpoint = tuple[int, str, int]
"""The address family, an IP address and a port."""


class Resolver:
    """Looks up names in threads of its own, one for each name at a time.

    An unresponsive DNS server can block for half a minute. In the event loop's default executor,
    that would delay shutdown and everything else that uses those threads.
    """

    def __init__(self) -> None:
        self._latest: dict[Address, Future[list[Endpoint]]] = {}

    async def resolve(self, address: Address) -> list[Endpoint]:
        """Return all IP addresses of a name.

        :raises OSError: the name cannot be resolved
        """
        found = self._latest.get(address)
        if found is None or found.done():
            found = self._latest[address] = Future()
            found.set_running_or_notify_cancel()  # A caller that gives up must not cancel it.
            Thread(target=_look_up, args=(address, found), daemon=True).start()
        return await asyncio.wrap_future(found)


def _look_up(address: Address, found: Future[list[Endpoint]]) -> None:
    try:
        infos = socket.getaddrinfo(*address, type=socket.SOCK_STREAM)
    except OSError as error:
        found.set_exception(error)
    else:
        found.set_result([(info[0], _host(info[4]), address.port) for info in infos])


def _host(place: tuple[Any, ...]) -> str:
    """Return the IP address; a link-local one of IPv6 with its interface."""
    scope = place[3] if len(place) > 3 else 0
    return f"{place[0]}%{scope}" if scope else str(place[0])
