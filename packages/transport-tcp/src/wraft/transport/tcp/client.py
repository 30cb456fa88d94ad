"""The connection of a program that is not a member to one member of a cluster at a time."""

from __future__ import annotations

import asyncio
import secrets
import time
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from wraft.transport.common import AddressReport, LinkSettings
from wraft.transport.common.client_token import ClientToken, Verdict
from wraft.transport.common.framing import FrameError
from wraft.transport.tcp.addresses import (
    Address,
    AddressBook,
    Addresses,
    parse_address,
    parse_addresses,
)
from wraft.transport.tcp.certificates import Certificates, Keyring, NoCertificate
from wraft.transport.tcp.client_link import ClientLink
from wraft.transport.tcp.connection import CONNECT_TIMEOUT, TlsConnection, explain
from wraft.transport.tcp.control_frames import (
    CLIENT,
    Identity,
    NotAccepted,
    decode_answer,
    decode_info,
    encode_hello,
)

_HEAD_START: Final = 1.0
"""Seconds that an address has to answer before the next one is tried, too."""
_HEAD_START_AFTER_LOSS: Final = 0.25
"""The same after a member was lost: several of the addresses may be its own (RFC 8305, 5)."""


class NoMemberFound(ConnectionError):
    """No member was reached at any address. The message says why, for each of them."""

    def __init__(
        self, problems: Mapping[Address, str], *, is_final: bool, token_ended: str = ""
    ) -> None:
        each = "; ".join(f"{address}: {why}" for address, why in problems.items())
        super().__init__(token_ended or each)
        self.has_token_ended = bool(token_ended)
        """A member has proved that it is one, and says that the token is revoked or has expired."""
        self.is_final = is_final or self.has_token_ended
        """That, or all addresses have refused the client, which needs no proof."""


class TcpClient:
    """Connects to a member at one of the addresses. Members tell it the addresses of the others.

    Use it in one event loop. Parameters that are not described here are those of `TcpTransport`.

    :param credential: a token, or the cluster keys of an operator
    :param addresses: of members. They are tried in this order, the next one after each failure
    :raises ValueError: an address or the key is malformed
    """

    def __init__(
        self,
        credential: ClientToken | str | Sequence[str],
        addresses: str | Sequence[str],
        *,
        certificates: Certificates | None = None,
        settings: LinkSettings | None = None,
    ) -> None:
        self._given = parse_addresses(addresses)
        if not self._given:
            raise ValueError("no address: give that of a member, like db1.example:7400")
        self._prover: ClientToken | Keyring
        if isinstance(credential, ClientToken):
            self._prover = credential
            self._certificates = certificates or NoCertificate()
        else:
            self._prover = self._certificates = Keyring(credential, certificates)
        self._settings = settings or LinkSettings()
        self._id = secrets.token_hex(8)
        self._book = AddressBook(self._id)
        self._last: Address | None = None

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None]
    ) -> ClientLink:
        """Connect to the next member that answers.

        An address without an answer has a head start of one second before the next one is tried,
        or less if a member was connected before.

        :param on_message: takes each message, perhaps before this returns
        :param on_ended: called with the reason when the link ends, unless you close it
        :raises NoMemberFound: none of all known addresses led to a member
        """
        addresses = self._next_addresses()
        waiting = iter(addresses)
        attempts: dict[asyncio.Task[ClientLink], _Attempt] = {}
        problems: dict[Address, str] = {}
        is_refused, token_ended = True, ""
        head_start = _HEAD_START if self._last is None else _HEAD_START_AFTER_LOSS
        try:
            while len(problems) < len(addresses):
                if (address := next(waiting, None)) is not None:
                    attempt = _Attempt(
                        address,
                        self._id,
                        self._prover,
                        self._settings,
                        learn=self._book.merge,
                        on_message=on_message,
                        on_ended=on_ended,
                    )
                    attempts[asyncio.create_task(attempt.connect(self._certificates))] = attempt
                done, _ = await asyncio.wait(
                    attempts,
                    timeout=None if address is None and not token_ended else head_start,
                    return_when=asyncio.FIRST_COMPLETED,
                )
                if address is None and not done:
                    break  # The others had their chance: the clock of one member may be wrong.
                for task in done:
                    attempt = attempts.pop(task)
                    try:
                        link = task.result()
                    except OSError as error:  # also a TimeoutError
                        problems[attempt.address] = explain(error)
                        is_refused = is_refused and attempt.is_refused
                        token_ended = token_ended or attempt.token_ended
                    else:
                        self._last = attempt.address
                        return link
        finally:
            await _end(attempts)
        in_order = {address: problems[address] for address in addresses if address in problems}
        raise NoMemberFound(in_order, is_final=is_refused, token_ended=token_ended)

    def _next_addresses(self) -> list[Address]:
        """Return all known addresses, beginning after the one that was reached last."""
        book = self._book
        learned = [address for peer in book.entries for address in book.addresses_of(peer)]
        known = list(dict.fromkeys([*self._given, *learned]))
        start = known.index(self._last) + 1 if self._last in known else 0
        return known[start:] + known[:start]


class _Attempt:
    """One attempt to connect, and the connection that it leads to: a `ConnectionOwner`."""

    def __init__(
        self,
        address: Address,
        own: str,
        prover: ClientToken | Keyring,
        settings: LinkSettings,
        *,
        learn: Callable[[Mapping[str, Addresses]], None],
        on_message: Callable[[bytes], None],
        on_ended: Callable[[str], None],
    ) -> None:
        self.address = address
        self.is_refused = False
        """Who answered has another cluster key, or does not know the token."""
        self.token_ended = ""
        """Why the token is not valid any more, if a member has said so with its proof."""
        self.report = AddressReport(address=str(address))
        """Who has proved the cluster key at this address, if anybody."""
        self._sent_at = 0.0
        self._own = own
        self._prover = prover
        self._settings = settings
        self._learn = learn
        self._on_message = on_message
        self._on_ended = on_ended
        self._loop = asyncio.get_running_loop()
        self._link: ClientLink | None = None
        self._is_ready = False
        self._check_certificate: Callable[[], None] = lambda: None
        self._timer: asyncio.TimerHandle | None = None

    async def connect(self, certificates: Certificates) -> ClientLink:
        """Connect, and wait until the link is ready.

        :raises OSError: this failed
        """
        async with asyncio.timeout(CONNECT_TIMEOUT):
            return await self._connect(certificates)

    async def _connect(self, certificates: Certificates) -> ClientLink:
        _, connection = await self._loop.create_connection(
            lambda: TlsConnection(self, certificates.current(), server=False), *self.address
        )
        try:
            await connection.settled
        except asyncio.CancelledError:
            connection.abort()
            raise
        self.is_refused = self.is_refused or connection.is_refused
        if self._link is None or not self._is_ready:
            raise ConnectionError(connection.problem)
        self._check_certificate = lambda: connection.check_certificate(certificates.current())
        return self._link

    def on_accepted(self, connection: TlsConnection) -> None:
        """See `ConnectionOwner`. A client accepts none."""

    def on_encrypted(self, connection: TlsConnection) -> None:
        """See `ConnectionOwner`."""
        if isinstance(self._prover, ClientToken):
            connection.send_control(encode_hello(self._prover, self._own, *connection.ends))
            return
        self._sent_at = time.time()
        identity = Identity(
            role=CLIENT, member=self._own, process=self._own, connection=secrets.token_hex(8)
        )
        connection.send_control(
            self._prover.prover_of(connection.protocol).encode(identity, *connection.ends)
        )

    def on_control(self, connection: TlsConnection, frame: bytes) -> None:
        """See `ConnectionOwner`."""
        if connection.is_proved:
            self._learn(decode_info(frame).book)
            return
        member = self._recognize(connection, frame)
        connection.is_proved = True
        self._link = ClientLink(
            connection,
            own=self._own,
            peer=member,
            settings=self._settings,
            clock=self._loop.time,
            on_connected=self._connected,
            on_ended=self._ended,
        )
        self._link.on_message = self._on_message
        self._tick()

    def _recognize(self, connection: TlsConnection, frame: bytes) -> str:
        """Return the member that has sent this first frame.

        :raises FrameError: it is no member, or refuses this client
        """
        if not isinstance(self._prover, ClientToken):
            try:
                prover = self._prover.prover_of(connection.protocol)
                identity = prover.decode(frame, *connection.ends)
            except NotAccepted as error:
                self.is_refused = True
                raise FrameError(str(error)) from error
            between = (self._sent_at + time.time()) / 2
            self.report = replace(
                self.report,
                member=identity.member,
                clock_ahead=identity.clock - between if identity.clock else 0.0,
                certificate_expires=connection.chain.expires,
            )
            return identity.member
        answer = decode_answer(frame, self._prover, self._own, *connection.ends)
        if answer.member is not None:
            return answer.member
        self._learn(answer.book)
        problem = answer.verdict.explain(self._prover.id)
        self.is_refused = answer.verdict is not Verdict.UNAVAILABLE
        if answer.verdict in {Verdict.REVOKED, Verdict.EXPIRED}:
            self.token_ended = problem
        raise FrameError(problem)

    def on_lost(self, _connection: TlsConnection, detail: str) -> None:
        """See `ConnectionOwner`."""
        if self._link is not None:
            self._link.lose(detail)

    def on_released(self, _connection: TlsConnection) -> None:
        """See `ConnectionOwner`."""
        if self._timer is not None:
            self._timer.cancel()

    def _connected(self, _link: ClientLink) -> None:
        self._is_ready = True

    def _ended(self, reason: str) -> None:
        if self._is_ready:
            self._on_ended(reason)

    def _tick(self) -> None:
        self._check_certificate()
        if self._link is not None:
            self._link.tick(self._loop.time())
        self._timer = self._loop.call_later(self._settings.ping_interval, self._tick)


async def _end(attempts: Collection[asyncio.Task[ClientLink]]) -> None:
    """End the attempts that another one has overtaken."""
    for task in attempts:
        task.cancel()
    for result in await asyncio.gather(*attempts, return_exceptions=True):
        if isinstance(result, ClientLink):
            result.close("another member was faster")


# ------------------------------------------------------------------------------------------- probes


_PROBE_TIMEOUT: Final = 3.0
"""Seconds that an address has to answer."""


async def probe(
    keyring: Keyring,
    addresses: Iterable[Address],
    book: Mapping[str, Addresses],
    members: Collection[str] = (),
) -> list[AddressReport]:
    """Connect to all these addresses, and to those that the members who answer know.

    :param addresses: given by a person
    :param book: the addresses that members have told
    :param members: whose addresses matter: books also have those of removed members. Empty: all
    """
    owners = dict.fromkeys(map(str, addresses), "")
    reports: dict[str, AddressReport] = {}
    _add(owners, book, members)
    while waiting := owners.keys() - reports.keys():
        books: list[Mapping[str, Addresses]] = []
        found = await asyncio.gather(*(_probe(one, keyring, books.append) for one in waiting))
        for address, report in zip(waiting, found, strict=True):
            reports[address] = replace(report, address=address, owner=owners[address])
        for told in books:
            _add(owners, told, members)
    return [reports[address] for address in owners]


async def _probe(
    address: str, keyring: Keyring, learn: Callable[[Mapping[str, Addresses]], None]
) -> AddressReport:
    try:
        attempt = _Attempt(
            parse_address(address),
            secrets.token_hex(8),
            keyring,
            LinkSettings(),
            learn=learn,
            on_message=lambda _: None,
            on_ended=lambda _: None,
        )
    except ValueError as error:
        return AddressReport(address=address, problem=str(error))
    try:
        async with asyncio.timeout(_PROBE_TIMEOUT):
            link = await attempt.connect(keyring)
        link.close("the probe has ended")
    except OSError as error:
        if not attempt.report.member:  # Otherwise it is a member that takes no more clients.
            return replace(attempt.report, problem=explain(error))
    return attempt.report


def _add(owners: dict[str, str], book: Mapping[str, Addresses], members: Collection[str]) -> None:
    for member, entry in book.items():
        if members and member not in members:
            continue
        for address in entry.addresses:
            owners[address] = owners.get(address) or member
