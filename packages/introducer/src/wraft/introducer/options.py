"""The options of the command `wraft introducer`."""

import argparse
import os
import re
from collections.abc import Sequence
from pathlib import Path

import msgspec

from wraft.introducer.access_tokens import check_secret
from wraft.introducer.client_address import TrustedProxies, parse_network
from wraft.introducer.handshake import host_name, parse_origin
from wraft.introducer.ice_servers import IceServers
from wraft.introducer.limits import Limits
from wraft.introducer.settings import Keeping, Settings

DEFAULT_PORT = 8765
_MAX_COUNT = 10**15

_LIMITS = {
    "room_members": "members in a room",
    "rooms": "rooms at a time",
    "connections": "connections at a time",
    "address_connections": "connections at a time from one client address",
    "address_attempts": "new connections in a minute from one client address",
    "rate": "frames a second from a client; a larger frame counts once for each KiB",
    "burst": "frames that a client can save up and send at once",
    "address_rate": "like --rate, for all connections of one client address together",
    "room_rate": "like --rate, for all members of a room together",
    "join_seconds": "time for the first frame of a client",
}

_KEEPER_LIMITS = {
    "copy_bytes": "bytes of one cluster's copy",
    "total_bytes": "bytes of all copies",
    "address_copies": "new copies in a day from one client address",
    "days": "days after which a copy that nobody uses is deleted; 0 for never",
    "room_viewers": "viewers of one cluster at a time",
}


class Options(msgspec.Struct, frozen=True):
    """What the command line says."""

    host: str
    port: int
    log_level: str
    settings: Settings


def parse(arguments: Sequence[str] | None) -> Options:
    """Parse the command line. Exits with code 2 and a message if it is wrong."""
    parser = _make_parser()
    given = parser.parse_args(arguments)
    try:
        limits = Limits(**{name: getattr(given, name) for name in _LIMITS})
        ice_servers = IceServers(
            stun_urls=tuple(given.stun_url),
            turn_urls=tuple(given.turn_url),
            turn_secret=_turn_secret(given),
        )
        proxies = TrustedProxies(
            networks=tuple(given.trusted_proxy or TrustedProxies().networks),
            header=given.client_address_header,
        )
        token_secret = _read_secret(given, "token_secret")
        check_secret(token_secret)
        if given.turn_url and not (token_secret or given.turn_for_anybody):
            raise ValueError(
                "turn_url would let anybody who makes up a room use your TURN server. Admit only "
                "your visitors with --token-secret-file, or add --turn-for-anybody"
            )
    except ValueError as error:
        field, space, problem = str(error).partition(" ")
        option = field.replace("_urls", "_url").replace("_", "-")
        parser.error(f"--{option}{space}{problem}")
    settings = Settings(
        limits=limits,
        ice_servers=ice_servers,
        origins=None if given.origin is None else frozenset(given.origin),
        proxies=proxies,
        token_secret=token_secret,
        metrics_address=given.metrics_address,
        log_clients=given.log_clients,
        keeping=_keeping(parser, given),
    )
    return Options(given.host, given.port, given.log_level, settings)


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="wraft introducer",
        description="The server through which members of a cluster find each other.",
    )
    parser.add_argument(
        "--host",
        type=_host,
        default="127.0.0.1",
        help="address to listen on; 0.0.0.0 for all IPv4 addresses (%(default)s)",
    )
    parser.add_argument(
        "--port",
        type=_port,
        default=DEFAULT_PORT,
        help="port to listen on; 0 selects a free one (%(default)s)",
    )
    parser.add_argument(
        "--log-level",
        choices=("debug", "info", "warning", "error"),
        default="info",
        help="least severity of messages on stderr (%(default)s)",
    )
    parser.add_argument(
        "--log-clients",
        action="store_true",
        help="log who joins and leaves: address, member id and beginning of the room's name",
    )
    parser.add_argument(
        "--metrics-address",
        type=_address,
        metavar="HOST:PORT",
        help="serve /metrics there instead of at --port, like 127.0.0.1:9101",
    )
    _add_admission(parser.add_argument_group("who may connect"))
    _add_keeper(parser.add_argument_group("the keeper, which stores encrypted copies of clusters"))
    _add_ice_servers(parser.add_argument_group("STUN and TURN servers for members"))
    group = parser.add_argument_group("limits")
    defaults = Limits()
    for name, meaning in _LIMITS.items():
        default = getattr(defaults, name)
        group.add_argument(
            f"--{name.replace('_', '-')}",
            type=type(default),
            default=default,
            metavar="N",
            help=f"{meaning} (%(default)s)",
        )
    return parser


def _add_admission(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--origin",
        action="append",
        type=_origin,
        help="serve only pages of this origin, like https://example.org; can be repeated (all)",
    )
    group.add_argument(
        "--token-secret-file",
        type=Path,
        metavar="FILE",
        help="admit only clients with a token that is signed with the secret in this file;"
        " alternatively, set INTRODUCER_TOKEN_SECRET",
    )
    group.add_argument(
        "--trusted-proxy",
        action="append",
        type=_network,
        metavar="NETWORK",
        help="a reverse proxy that tells the addresses of its clients, like 192.0.2.1 or"
        " 10.0.0.0/8; can be repeated (this machine)",
    )
    group.add_argument(
        "--client-address-header",
        type=_header,
        default=TrustedProxies().header,
        metavar="NAME",
        help="the header in which it tells them, also Forwarded (%(default)s)",
    )


def _add_keeper(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--keep",
        metavar="DIR",
        help="serve a keeper at /keeper/v1, with its database in this folder, or at an address like"
        " postgresql://user@host/database",
    )
    group.add_argument(
        "--keep-host",
        action="append",
        type=host_name,
        metavar="NAME",
        help="the name under which members reach the keeper, like example.org; can be repeated"
        " (the header Host of each request)",
    )
    for name, meaning in _KEEPER_LIMITS.items():
        group.add_argument(
            f"--keep-{name.replace('_', '-')}",
            type=_count,
            metavar="N",
            help=f"{meaning} ({getattr(Keeping(location=''), name)})",
        )


def _keeping(parser: argparse.ArgumentParser, given: argparse.Namespace) -> Keeping | None:
    values = {name: getattr(given, f"keep_{name}") for name in _KEEPER_LIMITS}
    values = {name: value for name, value in values.items() if value is not None}
    if given.keep:
        return Keeping(location=given.keep, hosts=tuple(given.keep_host or ()), **values)
    if given.keep is not None or values or given.keep_host:
        parser.error("a keeper needs --keep with the folder for its database")
    return None


def _add_ice_servers(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--stun-url",
        action="append",
        default=[],
        metavar="URL",
        help="a STUN server, like stun:stun.example.org:3478; can be repeated",
    )
    group.add_argument(
        "--turn-url",
        action="append",
        default=[],
        metavar="URL",
        help="a TURN server, like turn:turn.example.org:3478; can be repeated",
    )
    group.add_argument(
        "--turn-for-anybody",
        action="store_true",
        help="give TURN passwords to all clients; otherwise --turn-url needs --token-secret-file",
    )
    secret = group.add_mutually_exclusive_group()
    secret.add_argument(
        "--turn-secret",
        default="",
        metavar="SECRET",
        help="the TURN server's static-auth-secret; other users of this machine can see it here",
    )
    secret.add_argument(
        "--turn-secret-file",
        type=Path,
        metavar="FILE",
        help="a file with the secret; alternatively, set INTRODUCER_TURN_SECRET",
    )


def _turn_secret(given: argparse.Namespace) -> str:
    secret: str = given.turn_secret
    if secret or not (given.turn_url or given.turn_secret_file):
        return secret
    return _read_secret(given, "turn_secret")


def _read_secret(given: argparse.Namespace, name: str) -> str:
    """Return the secret in the file that an option names, or in the environment, or "".

    :raises ValueError: the file cannot be read, or has no secret.
    """
    file: Path | None = getattr(given, f"{name}_file")
    if file is None:
        return os.environ.get(f"INTRODUCER_{name.upper()}", "")
    try:
        secret = file.read_text(encoding="utf-8").strip()
    except OSError as error:
        # Without the name of the file: it may be the secret itself, given by mistake.
        raise ValueError(f"{name}_file: cannot read the file: {error.strerror}") from None
    except UnicodeError:
        raise ValueError(f"{name}_file: {file} is not a text file") from None
    if not secret:
        raise ValueError(f"{name}_file: {file} is empty")  # that would switch off what it protects
    return secret


def _count(text: str) -> int:
    if not text.isdecimal() or int(text) > _MAX_COUNT:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number from 0 to {_MAX_COUNT}")
    return int(text)


def _port(text: str) -> int:
    if not text.isdecimal() or int(text) > 65535:
        raise argparse.ArgumentTypeError(f"{text!r} is not a port from 0 to 65535")
    return int(text)


def _address(text: str) -> tuple[str, int]:
    host, colon, port = text.rpartition(":")
    if not colon or not host:
        raise argparse.ArgumentTypeError(f"{text!r} is not an address like 127.0.0.1:9101")
    return host.strip("[]"), _port(port)


def _host(text: str) -> str:
    return text.strip("[]")  # an IPv6 address, written as in a URL


def _header(text: str) -> str:
    if re.fullmatch(r"[A-Za-z0-9-]+", text) is None:
        raise argparse.ArgumentTypeError(f"{text!r} is not the name of a header")
    return text


def _network(text: str) -> str:
    try:
        return str(parse_network(text))
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def _origin(text: str) -> str:
    try:
        return parse_origin(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
