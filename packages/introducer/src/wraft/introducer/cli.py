"""The `wraft introducer` command. `wraft web serve` reuses its options and its server."""

import asyncio
import contextlib
import errno
import logging
import os
import signal
import socket
import sys
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import click
import msgspec

from wraft.cli.open_files import OpenFileReports, raise_file_limit
from wraft.cli.options import (
    PORT,
    Command,
    Decorator,
    combine,
    hide_secrets,
    log_level_option,
    option,
)
from wraft.introducer._client_address import THIS_MACHINE, parse_network
from wraft.introducer._clients import BACKLOG
from wraft.introducer._handshake import (
    HEALTH_PATH,
    KEEPER_PATH,
    check_secret,
    parse_keeper_host,
    parse_origin,
)
from wraft.introducer._ice_servers import IceServers
from wraft.introducer._limits import Limits
from wraft.introducer._settings import KeeperSettings, Settings
from wraft.introducer._websocket_server import KeeperError, MetricsAddressError, Server

_OTHER_FILES = 64
"""File descriptors needed in addition to those for connections."""


class Options(msgspec.Struct, frozen=True):
    """The parsed command line."""

    host: str
    port: int
    log_level: str
    settings: Settings


def run(program: str, options: Options, on_started: Callable[[Server], None]) -> int:
    """Serve until SIGINT or SIGTERM. If that fails, print an error as `program` and return 1."""
    handler = logging.StreamHandler()
    handler.addFilter(OpenFileReports())
    logging.basicConfig(
        level=options.log_level.upper(),
        format="%(asctime)s %(levelname)s %(message)s",
        handlers=[handler],
    )
    _allow_connections(program, options.settings.limits.connections)
    try:
        asyncio.run(_run(options, on_started))
    except OSError as error:
        print(f"{program}: {hide_secrets(_explain(error, options))}", file=sys.stderr)
        return 1
    except KeeperError as error:
        print(f"{program}: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:  # on Windows, where the event loop cannot handle signals
        return 0
    return 0


async def _run(options: Options, on_started: Callable[[Server], None]) -> None:
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGINT, signal.SIGTERM):
        with contextlib.suppress(NotImplementedError):
            loop.add_signal_handler(number, stop.set)
    async with Server((options.host, options.port), options.settings) as server:
        on_started(server)
        sys.stdout.flush()
        await stop.wait()


def _allow_connections(program: str, connections: int) -> None:
    """Raise the open file limit, and warn if it is still too low for `connections`."""
    # Handshakes and downloads can double the sockets, and each download also holds its file. The
    # event loop accepts all sockets that wait before the server can refuse one.
    limit = raise_file_limit(4 * connections + BACKLOG + _OTHER_FILES)
    if limit is not None and limit < connections + _OTHER_FILES:
        print(
            f"{program}: {connections} connections need more than the {limit} open files"
            f" that this process may have. Raise the limit (ulimit -n), or use --connections"
            f" {max(1, limit - _OTHER_FILES)}",
            file=sys.stderr,
        )


def _explain(error: OSError, options: Options) -> str:
    """Return an error message that includes what to do."""
    host, port, option = options.host, options.port, "--port"
    if isinstance(error, MetricsAddressError) and options.settings.metrics_address:
        (host, port), option = options.settings.metrics_address, "--metrics-address"
    if error.errno == errno.EADDRINUSE:
        return (
            f"port {port} on {host} is already in use. Stop the program that uses it, or choose"
            f" another port with {option}"
        )
    if error.errno == errno.EACCES:
        return f"port {port} needs more privileges. Choose one above 1023 with {option}"
    reason = error.strerror or error
    if isinstance(error, socket.gaierror) or error.errno == errno.EADDRNOTAVAIL:
        reason = (
            "this machine does not have that address. Use 127.0.0.1 for local connections, or"
            " 0.0.0.0 for all interfaces"
        )
    return f"cannot listen on {host} port {port}: {reason}"


# --- options -------------------------------------------------------------------------------------

DEFAULT_PORT = 8765

_LIMITS = {
    "connections": "maximum concurrent connections",
    "address_connections": "maximum concurrent connections per client address",
    "address_attempts": "maximum new connections per minute per client address",
    "buffer_bytes": "maximum memory for unfinished uploads and downloads, in bytes",
    "address_buffer_bytes": "maximum memory for those of one client address, in bytes",
}

_KEEPER_LIMITS = {
    "copy_bytes": "maximum size of one cluster's state, in bytes",
    "total_bytes": "maximum size of all copies, in bytes",
    "address_copies": "maximum new copies per day per client address",
    "address_percent": "maximum share of the space for the copies that one client address created",
    "days": "delete copies that are unused for this many days; 0 keeps them forever",
    "room_viewers": "maximum concurrent viewers per cluster",
}

_OPTION_OF_FIELD = {
    "stun_urls": "stun_url",
    "turn_urls": "turn_url",
    "turn_secret": "turn_secret_file",
}


def read_options(given: Mapping[str, Any]) -> Options:
    """Check the parameters of `introducer` against each other, or raise `click.UsageError`."""
    with_turn = given["turn_url"] or given["turn_secret_file"]
    try:
        limits = Limits(**{name: given[name] for name in _LIMITS})
        ice_servers = IceServers(
            stun_urls=given["stun_url"],
            turn_urls=given["turn_url"],
            turn_secret=_read_secret(given, "turn_secret") if with_turn else "",
        )
        token_secret = _read_secret(given, "token_secret")
        check_secret(token_secret)
        if given["turn_url"] and not (token_secret or given["turn_for_anybody"]):
            raise ValueError(
                "turn_url would let anyone use your TURN server. Admit only your visitors with"
                " --token-secret-file, or add --turn-for-anybody"
            )
    except ValueError as error:
        field, space, reason = str(error).partition(" ")
        if field == "token_secret":
            file = given["token_secret_file"]
            source = (
                f"--token-secret-file: the secret in {file}" if file else "INTRODUCER_TOKEN_SECRET"
            )
            raise click.UsageError(f"{source} {reason}") from None
        name = _OPTION_OF_FIELD.get(field, field).replace("_", "-")
        raise click.UsageError(f"--{name}{space}{reason}") from None
    settings = Settings(
        limits=limits,
        ice_servers=ice_servers,
        origins=frozenset(given["origin"]) or None,
        trusted_proxies=tuple(map(str, given["trusted_proxy"])) or THIS_MACHINE,
        token_secret=token_secret,
        metrics_address=given["metrics_address"],
        log_clients=given["log_clients"],
        keeper=_keeper_settings(given),
    )
    return Options(given["host"], given["port"], given["log_level"], settings)


def _keeper_settings(given: Mapping[str, Any]) -> KeeperSettings | None:
    values = {name: given[f"keep_{name}"] for name in _KEEPER_LIMITS}
    values = {name: value for name, value in values.items() if value is not None}
    if given["keep"]:
        return KeeperSettings(location=given["keep"], hosts=given["keep_host"], **values)
    if given["keep"] is not None or values or given["keep_host"]:
        raise click.UsageError(
            "the keeper options require --keep with a directory for the database"
        )
    return None


def _read_secret(given: Mapping[str, Any], name: str) -> str:
    """Return the secret in the file that an option names, or in the environment, or "".

    :raises ValueError: the file cannot be read, or has no secret.
    """
    file: Path | None = given[f"{name}_file"]
    if file is None:
        variable = f"INTRODUCER_{name.upper()}"
        if os.environ.get(variable) == "":  # that would switch off what it protects
            raise ValueError(f"{name}_file is not given, and {variable} is empty: set or unset it")
        return os.environ.get(variable, "")
    # The site's server signs tokens with the text of this same file, including any BOM.
    encoding = "utf-8" if name == "token_secret" else "utf-8-sig"
    try:
        secret = file.read_text(encoding=encoding).strip()
    except OSError as error:
        # Without the name of the file: it may be the secret itself, given by mistake.
        raise ValueError(f"{name}_file: cannot read the file: {error.strerror}") from None
    except UnicodeError:
        raise ValueError(f"{name}_file: {file} is not UTF-8 text: save it as UTF-8") from None
    if not secret:
        raise ValueError(f"{name}_file: {file} is empty")  # that would switch off what it protects
    return secret


def _address(text: str) -> tuple[str, int]:
    host, colon, port = text.rpartition(":")
    if not (colon and host and port.isdecimal()):
        raise ValueError(f"{text!r} is not an address like 127.0.0.1:9101")
    return host.strip("[]"), PORT(int(port))


def _host(text: str) -> str:
    if not text:  # The system would listen on all interfaces.
        raise ValueError("the address is empty: use 0.0.0.0 for all interfaces")
    return text.strip("[]")  # an IPv6 address, written as in a URL


def _limit_option(name: str) -> Decorator:
    return option(f"--{name.replace('_', '-')} N", _LIMITS[name], default=getattr(Limits(), name))


def _keeper_limit_option(name: str) -> Decorator:
    text = f"{_KEEPER_LIMITS[name]} (default: {getattr(KeeperSettings(location=''), name)})"
    return option(f"--keep-{name.replace('_', '-')} N", text, type=click.IntRange(0, 10**15))


@click.command(cls=Command)
@option("--host HOST", "where to listen; 0.0.0.0 for all of IPv4", type=_host, default="127.0.0.1")
@option("--port PORT", "port to listen on; 0 selects a free one", type=PORT, default=DEFAULT_PORT)
@log_level_option
@option("--log-clients", "log the address, member id and room prefix of clients that join or leave")
@option("--metrics-address HOST:PORT", "serve /metrics here instead of at --port", type=_address)
@option(
    "--origin ORIGIN",
    "allow only pages from this origin, e.g. https://example.org; can be repeated (default: all)",
    type=parse_origin,
    multiple=True,
)
@option(
    "--token-secret-file FILE",
    "require a token signed with the secret in this file, or in INTRODUCER_TOKEN_SECRET",
    type=Path,
)
@option(
    "--trusted-proxy NETWORK",
    "trust X-Forwarded-For from this reverse proxy, e.g. 192.0.2.1 or 10.0.0.0/8; can be"
    " repeated (default: this machine)",
    type=parse_network,
    multiple=True,
)
@option(
    "--keep DIR",
    "also run a keeper at /keeper/v1, which stores encrypted copies of clusters in this directory"
    " or at a URL such as postgresql://user@host/database",
)
@option(
    "--keep-host NAME[:PORT]",
    "the host name at which members reach the keeper, e.g. example.org for port 443; can"
    " be repeated (default: localhost and --port)",
    type=parse_keeper_host,
    multiple=True,
)
@combine(*map(_keeper_limit_option, _KEEPER_LIMITS))
@option("--stun-url URL", "a STUN server, e.g. stun:example.org:3478; repeatable", multiple=True)
@option("--turn-url URL", "a TURN server, e.g. turn:example.org:3478; repeatable", multiple=True)
@option("--turn-for-anybody", "issue TURN credentials to all clients, without --token-secret-file")
@option(
    "--turn-secret-file FILE",
    "a file with the TURN server's static-auth-secret; alternatively, set INTRODUCER_TURN_SECRET",
    type=Path,
)
@combine(*map(_limit_option, _LIMITS))
def introducer(**given: Any) -> int:
    """Run the signalling server through which members find each other."""
    options = read_options(given)
    status = run("wraft introducer", options, partial(_announce, options))
    if status == 0:
        print("The introducer has stopped.")
    return status


def _announce(options: Options, server: Server) -> None:
    health = server.url.replace("ws:", "http:").rpartition("/")[0] + HEALTH_PATH
    print(f"The introducer listens at {server.url} (health: {health}); Ctrl-C stops it.")
    if options.settings.keeper is not None:
        print(f"Its keeper is at {server.url.rpartition('/')[0]}{KEEPER_PATH}.")
