"""Starts and stops the server. `_clients.py` handles the connections."""

from __future__ import annotations

import asyncio
import contextlib
import http
import json
import socket
import time
from collections.abc import AsyncIterator, Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Final, Self

from msgspec.structs import asdict
from websockets.asyncio.server import Server as Listener
from websockets.asyncio.server import ServerConnection
from websockets.asyncio.server import serve as listen
from websockets.http11 import Request, Response

from wraft.introducer._client_address import THIS_MACHINE
from wraft.introducer._clients import LIBRARY_LOGGER, Clients
from wraft.introducer._handshake import (
    HEALTH_PATH,
    WEBSOCKET_PATH,
    Handshake,
    check_secret,
    page,
    parse_keeper_host,
    parse_origin,
)
from wraft.introducer._ice_servers import IceServers
from wraft.introducer._limits import Limits
from wraft.introducer._metrics import CONTENT_TYPE, KEEPER_METRICS, Counts, Metrics, prometheus_text
from wraft.introducer._room_rules import Introducer
from wraft.introducer._settings import KeeperSettings, Settings, Site

if TYPE_CHECKING:
    from wraft.keeper import KeeperServer


_SEND_BUFFER_BYTES: Final = 32_768
"""Enough for 160 KB/s to the other side of the world. With Linux's default of up to 4 MB per
connection, a few hundred hostile clients could exhaust the kernel's socket memory."""
_RECEIVE_BUFFER_BYTES: Final = 65_536
"""Linux would let it grow to megabytes, which stay filled while reading is paused."""
_LOOPBACK: Final = ("127.0.0.1", "::1", "localhost")


class MetricsAddressError(OSError):
    """The introducer cannot listen at `Settings.metrics_address`."""


class KeeperError(Exception):
    """The keeper cannot start. The message says what to do."""


@contextlib.asynccontextmanager
async def _run_keeper(
    keeper_settings: KeeperSettings,
    limits: Limits,
    handshake: Handshake,
    is_own_host: Callable[[str], bool],
) -> AsyncIterator[KeeperServer]:
    """Run the keeper during the block.

    :raises KeeperError: it cannot start
    """
    try:
        import wraft.keeper as package  # noqa: PLC0415  an extra
    except ImportError as error:
        raise KeeperError(
            "--keep needs the keeper. In WRaft's repository, run: "
            'pip install "./packages/introducer[keeper]"'
        ) from error
    quotas = package.Limits(
        copy_bytes=keeper_settings.copy_bytes,
        total_bytes=keeper_settings.total_bytes,
        address_copies=keeper_settings.address_copies,
        address_percent=keeper_settings.address_percent,
        days=keeper_settings.days,
        room_viewers=keeper_settings.room_viewers,
        room_members=limits.room_members,
    )
    try:
        async with package.KeeperServer(
            keeper_settings.location,
            quotas,
            is_own_host=is_own_host,
            check_token=handshake.check_token,
        ) as keeper:
            yield keeper
    except package.DatabaseError as error:
        raise KeeperError(f"the keeper cannot open its database: {error}") from error


class Server:
    """An introducer, as returned by `serve`. Use it once, as an async context manager."""

    def __init__(self, address: tuple[str | None, int], settings: Settings) -> None:
        self._address = address
        self._settings = settings
        self._renewal: asyncio.TimerHandle | None = None
        self._introducer = Introducer(
            settings.limits, lambda member: settings.ice_servers.for_member(member, time.time())
        )
        self._pages = {HEALTH_PATH: self._health_page, "/metrics": self._metrics_page}
        # A proxy passes every path of a site on, so the metrics would be public.
        hides_metrics = settings.metrics_address or settings.site
        public_pages = {HEALTH_PATH: self._health_page} if hides_metrics else self._pages
        self._handshake = Handshake(
            self._introducer,
            public_pages,
            settings,
            requires_localhost=settings.is_local and self._address[0] in _LOOPBACK,
        )
        self._clients: Clients
        self._keeper: KeeperServer | None = None
        self._exits = contextlib.AsyncExitStack()
        self._listener: Listener | None = None

    @property
    def port(self) -> int:
        """The TCP port. If `host` resolves to several addresses, this is the port of the first."""
        return self._bound_address()[1]

    @property
    def url(self) -> str:
        """The URL for clients on this machine. It uses the first address if `host` has several."""
        host, port = self._bound_address()
        host = {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host)  # noqa: S104  this binds nothing
        return f"ws://{f'[{host}]' if ':' in host else host}:{port}{WEBSOCKET_PATH}"

    def counts(self) -> Counts:
        """Return the current number of rooms, members and connections."""
        return self._introducer.counts()

    @property
    def metrics(self) -> Metrics:
        """Counters since the server started."""
        metrics = self._introducer.metrics
        if self._keeper is not None:
            statistics = self._keeper.statistics()
            metrics.keeper = {name: getattr(statistics, name) for name in KEEPER_METRICS}
            metrics.keeper_refusals = statistics.refusals
        return metrics

    async def __aenter__(self) -> Self:
        settings = self._settings
        keeper_settings = self._settings.keeper
        is_exposed = self._address[0] not in _LOOPBACK
        if keeper_settings and not keeper_settings.hosts and is_exposed and not settings.is_local:
            raise KeeperError(
                "a keeper that other machines can reach must know its host name, or another"
                " keeper could impersonate its members. Add --keep-host NAME for"
                " wss://NAME/keeper/v1, or --keep-host NAME:PORT for a port other than 443"
            )
        async with contextlib.AsyncExitStack() as exits:
            if keeper_settings is not None:
                keeper = _run_keeper(
                    keeper_settings, settings.limits, self._handshake, self._is_keeper_host
                )
                self._keeper = await exits.enter_async_context(keeper)
            if settings.metrics_address is not None:
                await exits.enter_async_context(await self._serve_pages(*settings.metrics_address))
            self._clients = Clients(self._introducer, self._handshake, settings, self._keeper)
            self._listener = await self._clients.listen(*self._address)
            exits.push_async_callback(self._clients.stop, self._listener)
            for listening in self._listener.sockets:  # Accepted sockets inherit the option.
                listening.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, _SEND_BUFFER_BYTES)
                listening.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _RECEIVE_BUFFER_BYTES)
            self._renew_credentials_later()
            self._exits = exits.pop_all()
        return self

    async def __aexit__(self, *_: object) -> None:
        if self._renewal is not None:
            self._renewal.cancel()
        await self._exits.aclose()

    def _is_keeper_host(self, host: str) -> bool:
        if self._settings.keeper and self._settings.keeper.hosts:
            return host in self._settings.keeper.hosts
        name, _, port = host.rpartition(":")
        is_local = name in _LOOPBACK or name.endswith(".localhost")
        sockets = self._listener.sockets if self._listener else ()
        is_own_port = any(port == str(listening.getsockname()[1]) for listening in sockets)
        # A container or a tunnel may forward another port to a development server.
        return is_local and (is_own_port or self._settings.is_local)

    def _bound_address(self) -> tuple[str, int]:
        if self._listener is None or not self._listener.sockets:
            raise RuntimeError("the introducer is not listening")
        host, port = self._listener.sockets[0].getsockname()[:2]
        return host, port

    async def _serve_pages(self, host: str, port: int) -> Listener:
        """Serve the status pages at an address of their own, which can be private."""

        def answer(_: ServerConnection, request: Request) -> Response:
            make = self._pages.get(request.path.partition("?")[0])
            return make() if make else page("Not found.\n", http.HTTPStatus.NOT_FOUND)

        never_called = ServerConnection.wait_closed  # No request gets a WebSocket.
        try:
            return await listen(
                never_called, host, port, process_request=answer, logger=LIBRARY_LOGGER
            )
        except OSError as error:
            raise MetricsAddressError(error.errno, error.strerror) from error

    def _health_page(self) -> Response:
        is_healthy = self._keeper is None or self._keeper.is_healthy
        health = {"status": "ok" if is_healthy else "database unavailable", **asdict(self.counts())}
        status = http.HTTPStatus.OK if is_healthy else http.HTTPStatus.SERVICE_UNAVAILABLE
        return page(json.dumps(health, separators=(",", ":")), status, "application/json")

    def _metrics_page(self) -> Response:
        return page(prometheus_text(self.counts(), self.metrics), content_type=CONTENT_TYPE)

    def _renew_credentials_later(self) -> None:
        seconds = self._settings.ice_servers.renew_every
        if seconds is not None:
            self._renewal = asyncio.get_running_loop().call_later(seconds, self._renew_credentials)

    def _renew_credentials(self) -> None:
        self._clients.flush(self._introducer.on_credentials_due())
        self._renew_credentials_later()


def serve(
    host: str | None = "127.0.0.1",
    port: int = 0,
    *,
    limits: Limits | None = None,
    origins: Iterable[str] | None = None,
    ice_servers: IceServers | None = None,
    trusted_proxies: Sequence[str] = THIS_MACHINE,
    token_secret: str = "",
    metrics_address: tuple[str, int] | None = None,
    log_clients: bool = False,
    keep: str = "",
    keep_hosts: Sequence[str] = (),
    site: Site | None = None,
    is_local: bool = False,
) -> Server:
    """Run an introducer: `async with introducer.serve() as server: ...`.

    Leaving the block closes all connections with code 1001 and leaves no socket or task behind.
    This takes up to `Limits.close_seconds` if a client does not respond.

    :param host: the address or name to listen on; None for all addresses of this machine
    :param port: the TCP port; 0 selects a free one, which `Server.port` returns
    :param origins: the origins whose pages may connect, like "https://example.org"; None allows all
    :param ice_servers: the STUN and TURN servers that members use; None for none
    :param trusted_proxies: the reverse proxies whose `X-Forwarded-For` header is trusted, such as
        "192.0.2.1" or "10.0.0.0/8"; by default this machine
    :param token_secret: admit only clients whose token is signed with this secret; "" admits all
    :param metrics_address: a separate host and port for `/metrics`; None serves it on `port`
    :param log_clients: whether to log the addresses, member ids and rooms of clients
    :param keep: also run a keeper, with its database in this directory; see `--keep`
    :param keep_hosts: the host names at which members reach the keeper; see `--keep-host`
    :param site: for `wraft web`; yields the HTTP response to a request for any other path
    :param is_local: this is a development server. It admits only its own pages and those of
        `origins`, and its keeper serves `localhost` on any port. On a loopback address, it rejects
        requests for other host names, to prevent DNS rebinding
    :raises TypeError: a list is given as a single string.
    :raises ValueError: the port is out of range, the secret is too short, or an origin, proxy or
        host name is malformed.
    :raises OSError: on entering the block, if the address cannot be bound.
    :raises KeeperError: on entering the block, if the keeper cannot start.
    """
    lists = {"origins": origins, "trusted_proxies": trusted_proxies, "keep_hosts": keep_hosts}
    for name, value in lists.items():
        if isinstance(value, str):  # Each character would count as an item.
            raise TypeError(f"{name} is {value!r}, but must be a list: write [{value!r}]")
    if not 0 <= port <= 65_535:
        raise ValueError(f"port is {port!r}, but must be from 0 to 65535")
    check_secret(token_secret)
    hosts = tuple(map(parse_keeper_host, keep_hosts))
    settings = Settings(
        limits=limits or Limits(),
        ice_servers=ice_servers or IceServers(),
        origins=None if origins is None else frozenset(map(parse_origin, origins)),
        trusted_proxies=tuple(trusted_proxies),
        token_secret=token_secret,
        metrics_address=metrics_address,
        log_clients=log_clients,
        keeper=KeeperSettings(location=keep, hosts=hosts) if keep else None,
        site=site,
        is_local=is_local,
    )
    return Server((host, port), settings)
