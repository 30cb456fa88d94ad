"""The addresses of introducers.

Rooms do not know each other, so several introducers can share them: a load balancer sends all
members of a room to the same one. For that the address has a parameter `room`. It is a hash of the
room's name, which shows who belongs together, but does not let anyone join.
"""

import hashlib
import re
from urllib.parse import quote, urlsplit

from wraft.transport.webrtc.signalling.broker_address import is_broker_address, parse_broker_address

_ADDRESS = re.compile(r"(wss?|mqtts?)://[^\s/#]+[^\s#]*")
ADDRESS_DESCRIPTION = "a URL that starts with wss:// or ws://, or mqtts:// for an MQTT broker"
_DIGITS = 16


def is_introducer_address(address: object) -> bool:
    """Whether a member can use this address."""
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
    """Return the address without a password and parameters, to show it."""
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
