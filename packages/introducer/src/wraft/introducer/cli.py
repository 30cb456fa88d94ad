"""The command `wraft introducer`."""

import asyncio
import contextlib
import errno
import signal
import socket
import sys
from collections.abc import Sequence

from wraft.introducer.clients import BACKLOG
from wraft.introducer.handshake import KEEPER_PATH
from wraft.introducer.options import Options, parse
from wraft.introducer.process import OpenFileReports, raise_file_limit, write_log
from wraft.introducer.status_pages import HEALTH_PATH, MetricsAddressError
from wraft.introducer.websocket_server import KeeperError, Server

_OTHER_FILES = 64
"""Open files besides those of the connections."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Run an introducer until SIGINT or SIGTERM. Return 0, or 1 if it cannot start."""
    options = parse(arguments)
    write_log(options.log_level)
    _allow_connections(options.settings.limits.connections)
    try:
        asyncio.run(_run(options))
    except OSError as error:
        print(f"wraft introducer: {_explain(error, options)}", file=sys.stderr)
        return 1
    except KeeperError as error:
        print(f"wraft introducer: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:  # on Windows, where the event loop cannot handle signals
        return 0
    return 0


async def _run(options: Options) -> None:
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    loop.set_exception_handler(OpenFileReports())
    for number in (signal.SIGINT, signal.SIGTERM):
        with contextlib.suppress(NotImplementedError):
            loop.add_signal_handler(number, stop.set)
    async with Server((options.host, options.port), options.settings) as server:
        health = server.url.replace("ws:", "http:").rpartition("/")[0] + HEALTH_PATH
        print(f"The introducer listens at {server.url} (health: {health}); Ctrl-C stops it.")
        if options.settings.keeping is not None:
            print(f"Its keeper is at {server.url.rpartition('/')[0]}{KEEPER_PATH}.")
        sys.stdout.flush()
        await stop.wait()
    print("The introducer has stopped.")


def _allow_connections(connections: int) -> None:
    """Raise the limit of open files, and warn if it is too low for so many connections."""
    # Twice, because sockets that wait for their handshake or are refused need a file, too. And the
    # event loop accepts as many as wait before the server can refuse one.
    limit = raise_file_limit(2 * connections + BACKLOG + _OTHER_FILES)
    if limit is not None and limit < connections + _OTHER_FILES:
        print(
            f"wraft introducer: {connections} connections need more than the {limit} open files"
            f" that this process may have. Raise the limit (ulimit -n), or use --connections"
            f" {max(1, limit - _OTHER_FILES)}",
            file=sys.stderr,
        )


def _explain(error: OSError, options: Options) -> str:
    """Return the problem and what to do about it."""
    host, port, option = options.host, options.port, "--port"
    if isinstance(error, MetricsAddressError):
        host, port, option = error.host, error.port, "--metrics-address"
    if error.errno == errno.EADDRINUSE:
        return (
            f"another program uses port {port} on {host}. Stop that one, or choose another port"
            f" with {option}"
        )
    if error.errno == errno.EACCES:
        return f"port {port} needs more privileges. Choose one above 1023 with {option}"
    problem = error.strerror or error
    if isinstance(error, socket.gaierror) or error.errno == errno.EADDRNOTAVAIL:
        problem = (
            "this machine does not have that address. Take 127.0.0.1 for programs on this machine,"
            " or 0.0.0.0 for all"
        )
    return f"cannot listen on {host} port {port}: {problem}"
