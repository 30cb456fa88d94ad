"""The addresses of introducers.

Rooms are independent, so they can be sharded across introducers by a load balancer that sends all
members of a room to the same one. For this purpose the address has a `room` parameter: a hash of
the room's name, which shows who belongs together but does not let anyone join.
"""

from __future__ import annotations

import hashlib
import re
from urllib.parse import parse_qs, quote, unquote, urlsplit

import msgspec

from wraft.transport.common.redaction import safe_repr
from wraft.transport.common.settings import IceServer

_ADDRESS = re.compile(r"(wss?|mqtts?)://[^\s/#]+[^\s#]*")
ADDRESS_DESCRIPTION = "a URL that starts with wss:// or ws://, or mqtts:// for an MQTT broker"
_DIGITS = 16


def is_introducer_address(address: object) -> bool:
    """Whether `address` is a valid introducer or MQTT broker address."""
    if not isinstance(address, str) or not _ADDRESS.fullmatch(address):
        return False
    try:
        if is_broker_address(address):
            parse_broker_address(address)
        parts = urlsplit(address)
        return parts.port != 0 and bool(parts.hostname)
    except ValueError:
        return False


def public_address(address: str) -> str:
    """Return the address without its password and query parameters, for display."""
    parts = urlsplit(address)
    return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{parts.path}"


def address_for_room(address: str, room: str) -> str:
    """Add the parameter `room` to the address of an introducer."""
    return _with_parameter(address, "room", room_hash(room))


def address_with_token(address: str, token: str) -> str:
    """Add the parameter `token`, which an introducer may need to admit a client; "" adds none."""
    return _with_parameter(address, "token", quote(token, safe="")) if token else address


def room_hash(room: str) -> str:
    """Return the parameter `room`: 16 hexadecimal digits."""
    return hashlib.sha256(room.encode()).hexdigest()[:_DIGITS]


def _with_parameter(address: str, name: str, value: str) -> str:
    return f"{address}{'&' if '?' in address else '?'}{name}={value}"


# ------------------------------------------------------------------------------------- MQTT brokers
# The address of an MQTT broker: that of its WebSocket, with mqtts:// instead of wss://.
#
# `mqtts://broker.example:8084/mqtt` stands for `wss://broker.example:8084/mqtt`, and `mqtt://` for
# `ws://`. Pages cannot open other connections, and processes use the same one, so that an address
# means the same everywhere. The path is `/mqtt` if there is none, as with most brokers.
#
# The address can also have a user, `mqtts://user:password@broker.example/mqtt`, and parameters:
#
# - `stun`, `turn`, `turns`: a server that helps members to connect, like `stun=host:port` and
#   `turn=user:password@host:port`. Can be repeated. An introducer names them, a broker does not.
# - `prefix`: begins all topics, for a broker that allows a user only some of them.


_SCHEMES = {"mqtts": ("wss", 443), "mqtt": ("ws", 80)}
_DEFAULT_PATH = "/mqtt"


class BrokerAddress(msgspec.Struct, frozen=True):
    """A broker's address, and what a member needs to know with it."""

    host: str
    port: int
    uses_tls: bool
    path: str
    user: str | None
    password: str | None
    ice_servers: tuple[IceServer, ...]
    """The STUN and TURN servers."""
    prefix: str
    """Begins all topics."""

    @property
    def url(self) -> str:
        """The URL of the broker's WebSocket, without the user."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{'wss' if self.uses_tls else 'ws'}://{host}:{self.port}{self.path}"


def is_broker_address(address: str) -> bool:
    """Whether the address has an MQTT scheme (`mqtt://` or `mqtts://`)."""
    return address.partition("://")[0] in _SCHEMES


def parse_broker_address(address: str) -> BrokerAddress:
    """Read the address of a broker.

    :raises ValueError: it is malformed, or a TURN server has no user
    """
    parts = urlsplit(address)
    if parts.scheme not in _SCHEMES or not parts.hostname:
        raise ValueError(f"{safe_repr(address)} is not an address like mqtts://broker.example/mqtt")
    scheme, port = _SCHEMES[parts.scheme]
    parameters = parse_qs(parts.query)
    prefix = parameters.get("prefix", [""])[0]
    if {"+", "#"} & set(prefix):
        raise ValueError(f"the prefix {safe_repr(prefix)} must not contain a wildcard")
    return BrokerAddress(
        host=parts.hostname,
        port=parts.port or port,
        uses_tls=scheme == "wss",
        path=parts.path or _DEFAULT_PATH,
        user=None if parts.username is None else unquote(parts.username),
        password=None if parts.password is None else unquote(parts.password),
        ice_servers=tuple(
            _ice_server(scheme, server)
            for scheme in ("stun", "turn", "turns")
            for server in parameters.get(scheme, ())
        ),
        prefix=prefix,
    )


def _ice_server(scheme: str, server: str) -> IceServer:
    server = server.removeprefix(f"{scheme}:")  # the parameter has the whole URL of the server
    if scheme == "stun":
        return IceServer(f"stun:{server}")
    user, _, host = server.rpartition("@")
    username, _, password = user.partition(":")
    if not password:
        raise ValueError(f"{scheme}={server} has no user: write {scheme}=USER:PASSWORD@HOST:PORT")
    return IceServer(f"{scheme}:{host}", username, password)
