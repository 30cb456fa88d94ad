"""The addresses of all members. Members tell each other, so any known address is enough.

A member alone decides about its own addresses. Of two entries, all members take the one with the
higher version. If a member finds an old entry about itself, for example after its disk was
lost, it issues a newer one.
"""

import ipaddress
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from typing import Final, Protocol

import msgspec

from wraft.transport.common.decoding import MAX_COUNT, JsonDecoder
from wraft.transport.common.member_id import MemberId
from wraft.transport.tcp.addresses import Address, parse_address
from wraft.transport.tcp.control_frames import Addresses

_MAX_ENTRIES: Final = 512
"""Members that are gone for ever are forgotten when newer ones need their place."""

_decode = JsonDecoder(dict[MemberId, Addresses]).decode


class AddressStore(Protocol):
    """Keeps the addresses while the program does not run, for example in a file."""

    def load(self) -> bytes | None:
        """Return what was saved last, or None. It may be damaged: then it is ignored."""
        ...

    def save(self, data: bytes) -> None:
        """Replace what was saved. Must not raise."""
        ...


class AddressBook:
    """The addresses of all members, of which `member` is this one.

    :param store: keeps them; None: they are forgotten when the program ends
    :param on_news: called with each change of the book that peers should learn
    """

    def __init__(
        self,
        member: str,
        store: AddressStore | None,
        on_news: Callable[[dict[str, Addresses]], None],
    ) -> None:
        self.entries: dict[str, Addresses] = {}
        self._member = member
        self._store = store
        self._on_news = on_news
        data = None if store is None else store.load()
        if data is not None:
            # If it is damaged, the peers still know the addresses.
            with suppress(msgspec.DecodeError):
                self.entries = _decode(data)

    def addresses_of(self, peer: str) -> Iterator[Address]:
        """Return the addresses of a peer, as far as they are valid."""
        entry = self.entries.get(peer)
        for text in () if entry is None else entry.addresses:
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
        """Take the newer ones of these entries, which a peer has sent."""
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
            if self._store is not None:
                self._store.save(msgspec.json.encode(self.entries))
            self._on_news(news)


def _after(entry: Addresses, addresses: tuple[str, ...]) -> Addresses:
    # Peers would refuse a higher version, and with it each connection of this member.
    return Addresses(min(entry.version + 1, MAX_COUNT), addresses)


def _order(entry: Addresses) -> tuple[int, tuple[str, ...]]:
    # Two clones of a member can issue the same version. All members must take the same of the two.
    return entry.version, entry.addresses


# --------------------------------------------------------------------- the addresses of this member


_MAX_HOSTS: Final = 8


class OwnAddresses:
    """Learns them from connections: the address of this machine that a peer is connected to.

    :param given: the addresses that the program names; then nothing is learned
    :param port: the port that this member listens on; 0: it does not listen
    """

    def __init__(self, given: tuple[str, ...], port: int) -> None:
        self.known = given
        self._learns = bool(port) and not given
        self._port = port
        self._hosts: dict[str, None] = {}

    def on_connected(self, host: str) -> None:
        """Take the IP address at this end of a connection."""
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
        outside = [each for each in self._hosts if not ipaddress.ip_address(each).is_loopback]
        self.known = tuple(str(Address(each, self._port)) for each in outside or self._hosts)


def _plain(host: str) -> str:
    """Return the address without its interface, and an IPv4 address as such."""
    address = ipaddress.ip_address(host.partition("%")[0])
    mapped = address.ipv4_mapped if isinstance(address, ipaddress.IPv6Address) else None
    return str(mapped or address)
