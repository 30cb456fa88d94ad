"""Member addresses. Members share all addresses with each other, so knowing one is enough.

Only a member itself changes its addresses, and of two entries the one with the higher version wins.
A member that finds a stale entry about itself, for example after losing its disk, issues a newer
one.
"""

import ipaddress
import logging
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Final, NamedTuple

import msgspec

from wraft.transport.common import JsonDecoder
from wraft.transport.common.decoding import MAX_SAFE_INTEGER
from wraft.transport.common.node_id import CheckedNodeId
from wraft.transport.common.redaction import safe_repr

_MAX_LENGTH: Final = 300
"""Characters of an address. A host name has at most 253."""


class Address(NamedTuple):
    """Where a member listens. The host is "" for all interfaces of the machine."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_address(text: str, *, listen: bool = False) -> Address:
    """Parse `host:port`, `192.0.2.1:port` or `[2001:db8::1]:port`.

    :param listen: also accept `:port` (all interfaces) and port 0 (any free port)
    :raises ValueError: it is malformed
    """
    host, colon, port = str(text).rpartition(":")
    is_bracketed = host.startswith("[") and host.endswith("]")
    if is_bracketed:
        host = host[1:-1]
    is_number = port.isascii() and port.isdigit() and len(port) <= 5
    if (
        not colon
        or not is_number
        or not (0 if listen else 1) <= int(port) <= 65535
        or (":" in host) != is_bracketed
        or not (host or listen)
        or len(text) > _MAX_LENGTH
        or any(character.isspace() or character in "/@[]" for character in host)
        or not _is_name(host)
    ):
        raise ValueError(
            f"{safe_repr(text)} is not an address like db1.example:7400 or [2001:db8::1]:7400"
        )
    return Address(host, int(port))


def _is_name(host: str) -> bool:
    """Whether `getaddrinfo` accepts this name. It rejects others without an `OSError`."""
    try:
        host.encode("idna")
    except UnicodeError:
        return False
    return True


def parse_addresses(texts: str | Sequence[str]) -> tuple[Address, ...]:
    """Parse a sequence of addresses, or a text with commas between them.

    :raises ValueError: one is malformed
    """
    if isinstance(texts, str):
        texts = texts.split(",") if texts else ()
    return tuple(parse_address(text.strip()) for text in texts)


# --- the addresses of all members -----------------------------------------------------------------


class Addresses(msgspec.Struct, frozen=True):
    """Where a member can be reached. It increases the version with each change."""

    version: Annotated[int, msgspec.Meta(ge=1, le=MAX_SAFE_INTEGER)]
    addresses: Annotated[
        tuple[Annotated[str, msgspec.Meta(max_length=_MAX_LENGTH)], ...],
        msgspec.Meta(max_length=16),
    ]


_MAX_ENTRIES: Final = 512
"""Beyond this number, the oldest entries are forgotten."""

_decode = JsonDecoder(dict[CheckedNodeId, Addresses]).decode
_log = logging.getLogger("wraft.transport.tcp")


class AddressBook:
    """The addresses of all members, of which `member` is this one.

    :param file: where to persist them, or None to keep them only in memory
    :param on_news: called with each change of the book that peers should learn
    """

    def __init__(
        self,
        member: str,
        file: Path | None = None,
        on_news: Callable[[dict[str, Addresses]], None] = lambda _: None,
    ) -> None:
        self.entries: dict[str, Addresses] = {}
        self._member = member
        self._file = file
        self._on_news = on_news
        if file is not None:
            # If it is missing or damaged, the peers still know the addresses.
            with suppress(OSError, msgspec.DecodeError):
                self.entries = _decode(file.read_bytes())

    def addresses_of(self, peer: str) -> Iterator[Address]:
        """Return the addresses of a peer, as far as they are valid."""
        entry = self.entries.get(peer)
        if entry is None:
            return
        for text in entry.addresses:
            try:
                yield parse_address(text)
            except ValueError:
                continue

    def set_own(self, addresses: tuple[str, ...]) -> None:
        """Set the addresses of this member. Without any, the others need not know of it."""
        old = self.entries.get(self._member)
        if addresses if old is None else old.addresses != addresses:
            self._take({self._member: _after(old, addresses) if old else Addresses(1, addresses)})

    def merge(self, entries: Mapping[str, Addresses]) -> None:
        """Merge the entries that a peer has sent, keeping the newer of each."""
        news = {}
        for peer, entry in entries.items():
            known = self.entries.get(peer)
            if known is not None and _order(entry) <= _order(known):
                continue
            if peer == self._member:
                own = known.addresses if known is not None else ()
                news[peer] = _after(entry, own)
            else:
                news[peer] = entry
        self._take(news)

    def _take(self, news: dict[str, Addresses]) -> None:
        if news:
            for peer in news:  # The latest ones come last.
                self.entries.pop(peer, None)
            self.entries |= news
            for peer in list(self.entries)[:-_MAX_ENTRIES]:
                del self.entries[peer]
            if self._file is not None:
                self._save(self._file)
            self._on_news(news)

    def _save(self, file: Path) -> None:
        new = file.with_suffix(".new")
        try:
            new.write_bytes(msgspec.json.encode(self.entries))
            new.replace(file)
        except OSError as error:  # The peers know the addresses, too.
            _log.warning("%s cannot be written: %s", file, error.strerror)


def _after(entry: Addresses, addresses: tuple[str, ...]) -> Addresses:
    # Peers would refuse a higher version, and with it each connection of this member.
    return Addresses(min(entry.version + 1, MAX_SAFE_INTEGER), addresses)


def _order(entry: Addresses) -> tuple[int, tuple[str, ...]]:
    # Two clones of a member can issue the same version. All members must take the same of the two.
    return entry.version, entry.addresses


# --- the addresses of this member -----------------------------------------------------------------


_MAX_HOSTS: Final = 8


class OwnAddresses:
    """This member's addresses, learned from the local ends of its connections.

    :param given: explicitly configured addresses, which disable learning
    :param port: the port that this member listens on; 0: it does not listen
    """

    def __init__(self, given: tuple[str, ...], port: int) -> None:
        self.known = given
        self._learns = bool(port) and not given
        self._port = port
        self._hosts: dict[str, None] = {}

    def on_connected(self, host: str) -> None:
        """Record the local IP address of a connection."""
        host = _plain(host)
        if not self._learns or ipaddress.ip_address(host).is_link_local:
            return
        is_known = host in self._hosts
        self._hosts.pop(host, None)
        self._hosts[host] = None  # The latest one comes last.
        if is_known:
            return
        if len(self._hosts) > _MAX_HOSTS:
            del self._hosts[next(iter(self._hosts))]
        # Another machine cannot use the loopback address.
        outside = [host for host in self._hosts if not ipaddress.ip_address(host).is_loopback]
        self.known = tuple(str(Address(host, self._port)) for host in outside or self._hosts)


def _plain(host: str) -> str:
    """Return the address without its interface, and an IPv4 address as such."""
    address = ipaddress.ip_address(host.partition("%")[0])
    mapped = address.ipv4_mapped if isinstance(address, ipaddress.IPv6Address) else None
    return str(mapped or address)
