"""Serves a site and an introducer on this machine, for a cluster in several windows."""

from __future__ import annotations

import errno
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Final, NamedTuple, TypeVar

from wraft.introducer import serve
from wraft.web.builder.serve import SiteServer
from wraft.web.page.settings import site_json

HOST: Final = "127.0.0.1"
PORTS_TO_TRY: Final = 20

AnyServer = TypeVar("AnyServer", bound=SiteServer)


class LocalCluster(NamedTuple):
    """Where the site is."""

    port: int
    hosts: list[str]
    introducer: str
    """Its address for processes and other pages on this machine."""


def member_hosts(port: int, count: int = 3, name: str = "wraft{}.localhost") -> list[str]:
    """Return host names of this machine, one per member, each of them an origin of its own."""
    return [f"{name.format(number)}:{port}" for number in range(count)]


def introducer_url(port: int) -> str:
    """Return the address of an introducer for `site.json`: pages have different host names."""
    return f"ws://{{hostname}}:{port}/v1"


def keeper_url(port: int) -> str:
    """Return the address of that introducer's keeper, likewise."""
    return f"ws://{{hostname}}:{port}/keeper/v1"


@asynccontextmanager
async def serve_cluster(
    make_server: Callable[[int], AnyServer],
    port: int,
    files: dict[str, bytes],
    name: str = "wraft{}.localhost",
    *,
    keep: str = "",
) -> AsyncIterator[LocalCluster]:
    """Serve a site, and run its introducer, during the block.

    :param make_server: makes the server for a port
    :param port: the port to use if it is free
    :param files: more files of the server; gets `site.json`
    :param name: the host names, with {} for the number
    :param keep: the folder of a keeper; "" for a site without one
    :raises OSError: it cannot listen
    :raises KeeperError: the keeper cannot start
    """
    async with AsyncExitStack() as stack:
        server = _listen(make_server, port)
        stack.callback(server.server_close)
        other_port = await _start_introducer(stack, server.port + 1, keep)
        url, keepers = introducer_url(other_port), [keeper_url(other_port)] if keep else []
        hosts = member_hosts(server.port, name=name)
        files["/site.json"] = site_json(url, hosts, len(hosts), keepers=keepers).encode()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        yield LocalCluster(server.port, hosts, f"ws://{HOST}:{other_port}/v1")


def _listen(make_server: Callable[[int], AnyServer], port: int) -> AnyServer:
    """Listen on this port, or on the next one that is free."""
    for candidate in range(port, port + PORTS_TO_TRY):
        try:
            return make_server(candidate)
        except OSError as error:
            if error.errno not in {errno.EADDRINUSE, errno.EACCES}:
                raise
    return make_server(0)


async def _start_introducer(stack: AsyncExitStack, port: int, keep: str) -> int:
    """Start it on this port if it is free, as windows of the last time try to reach it there."""
    try:
        server = await stack.enter_async_context(serve(HOST, port, keep=keep))
    except OSError:
        server = await stack.enter_async_context(serve(HOST, 0, keep=keep))
    return server.port
