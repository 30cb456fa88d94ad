"""Connects a program that is not a member to one member of a cluster at a time."""

from __future__ import annotations

import asyncio
import secrets
from collections import deque
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from wraft.transport.common import ConnectionSettings
from wraft.transport.common.client_token import ClientToken, Verdict, Verifier
from wraft.transport.common.framing import FrameError
from wraft.transport.tcp._addresses import Address, AddressBook, Addresses, parse_addresses
from wraft.transport.tcp._client_connection import ClientConnection
from wraft.transport.tcp._connection import CONNECT_TIMEOUT, TlsConnection, explain
from wraft.transport.tcp._control_frames import (
    CLIENT,
    NotAccepted,
    PeerIdentity,
    decode_answer,
    decode_info,
    encode_hello,
)
from wraft.transport.tcp._dialer import Resolver
from wraft.transport.tcp._tls import Tls, anonymous_tls

if TYPE_CHECKING:
    from wraft.transport.tcp._certificates import Keyring

_HEAD_START: Final = 1.0
"""Seconds that an address has to answer before the next one is tried, too."""
_HEAD_START_AFTER_LOSS: Final = 0.25
"""The same after a member was lost: several of the addresses may be its own (RFC 8305, 5)."""


class NoMemberFound(ConnectionError):
    """No member could be reached. The message gives the reason for each address."""

    def __init__(
        self, errors: Mapping[Address, str], *, is_final: bool, token_ended: str = ""
    ) -> None:
        details = "; ".join(f"{address}: {why}" for address, why in errors.items())
        super().__init__(token_ended or details)
        self.has_token_ended = bool(token_ended)
        """An authenticated member reported that the token is revoked or has expired."""
        self.is_final = is_final or self.has_token_ended
        """The token has ended, or every address rejected the client (which is not
        authenticated)."""


class TcpClient:
    """Connects to a member at one of the given addresses, and learns the other members' addresses.

    Use it in a single event loop. See `TcpTransport` for the remaining parameters.

    :param credential: a token, or the cluster keys of an operator
    :param addresses: member addresses, tried in order until one works. All IP addresses of a host
        name are tried
    :raises ValueError: an address or the key is malformed
    """

    def __init__(
        self,
        credential: ClientToken | str | Sequence[str],
        addresses: str | Sequence[str],
        *,
        settings: ConnectionSettings | None = None,
    ) -> None:
        self._given = parse_addresses(addresses)
        if not self._given:
            raise ValueError("no address: pass the address of a member, such as db1.example:7400")
        self._prover: ClientToken | Keyring
        if isinstance(credential, ClientToken):
            self._prover = credential
            self._tls = anonymous_tls()
        else:
            from wraft.transport.tcp import _certificates  # noqa: PLC0415  slow to import

            self._prover = _certificates.Keyring(credential)
            self._tls = self._prover.tls
        self._settings = settings or ConnectionSettings()
        self._id = secrets.token_hex(8)
        self._book = AddressBook(self._id)
        self._last: Address | None = None
        self._last_endpoints: dict[Address, Address] = {}
        """The IP address at which each address was last reached."""

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None]
    ) -> ClientConnection:
        """Connect to the next member that answers.

        If an address does not answer within a second (less after a lost connection), the next one
        is tried concurrently.

        :param on_message: called with each message, possibly before this returns
        :param on_ended: called with the reason when the connection ends, unless you close it
        :raises NoMemberFound: no member was reached at any known address
        """
        return await self._connect(self._next_addresses(), on_message, on_ended)

    async def connect_to(
        self, member: str, on_message: Callable[[bytes], None], on_ended: Callable[[str], None]
    ) -> ClientConnection:
        """Connect to this member and no other. Otherwise like `connect`.

        The given addresses come before those that the member advertises, because they may be the
        intended route to it, such as a proxy. No address is tried that `connect` would not try.

        :raises NoMemberFound: the member is not known to listen, or no address leads to it
        """
        own = list(self._book.addresses_of(member))
        if not own:
            raise NoMemberFound({}, is_final=False)
        others = set(self._learned()).difference(own)
        given = [address for address in self._given if address not in others]
        given.sort(key=lambda address: address not in own)
        return await self._connect(list(dict.fromkeys(given + own)), on_message, on_ended, member)

    async def _connect(
        self,
        addresses: list[Address],
        on_message: Callable[[bytes], None],
        on_ended: Callable[[str], None],
        wanted: str | None = None,
    ) -> ClientConnection:
        waiting: deque[tuple[Address, Address | None]] = deque(
            (address, None) for address in addresses
        )
        attempts: dict[asyncio.Task[ClientConnection], _Attempt] = {}
        errors: dict[Address, str] = {}
        refused: set[Address] = set()
        token_ended = ""
        head_start = _HEAD_START if self._last is None else _HEAD_START_AFTER_LOSS

        async def reach(attempt: _Attempt) -> ClientConnection:
            address = attempt.address
            if attempt.endpoint is None:
                endpoints = _rotate(await _resolve(address), self._last_endpoints.get(address))
                attempt.endpoint, *others = endpoints
                waiting.extendleft((address, other) for other in reversed(others))
            return await attempt.connect(self._tls)

        try:
            while waiting or attempts:
                if is_starting := bool(waiting):
                    attempt = _Attempt(
                        *waiting.popleft(),
                        self._id,
                        self._prover,
                        self._settings,
                        learn=self._book.merge,
                        on_message=on_message,
                        on_ended=on_ended,
                        wanted=wanted,
                    )
                    attempts[asyncio.create_task(reach(attempt))] = attempt
                done, _ = await asyncio.wait(
                    attempts, timeout=head_start, return_when=asyncio.FIRST_COMPLETED
                )
                if token_ended and not (is_starting or done):
                    break  # The others had their chance: the clock of one member may be wrong.
                for task in done:
                    attempt = attempts.pop(task)
                    address = attempt.address
                    try:
                        client_connection = task.result()
                    except OSError as error:  # also a TimeoutError
                        if address not in refused:  # A refusal says more than a closed port.
                            errors[address] = explain(error)
                        if attempt.is_refused:
                            refused.add(address)
                        token_ended = token_ended or attempt.token_ended
                    else:
                        self._last = address
                        self._last_endpoints[address] = attempt.endpoint or address
                        return client_connection
        finally:
            await _end(attempts)
        in_order = {address: errors[address] for address in addresses if address in errors}
        raise NoMemberFound(in_order, is_final=refused == set(addresses), token_ended=token_ended)

    def _next_addresses(self) -> list[Address]:
        """Return all known addresses, beginning after the one that was reached last."""
        return _rotate(list(dict.fromkeys([*self._given, *self._learned()])), self._last)

    def _learned(self) -> list[Address]:
        book = self._book
        return [address for peer in book.entries for address in book.addresses_of(peer)]


def _rotate(addresses: list[Address], last: Address | None) -> list[Address]:
    """Return the addresses, beginning after `last`."""
    start = addresses.index(last) + 1 if last in addresses else 0
    return addresses[start:] + addresses[:start]


async def _resolve(address: Address) -> list[Address]:
    """Return all IP addresses of a name. asyncio would stay with the first that accepts TCP."""
    async with asyncio.timeout(CONNECT_TIMEOUT):
        return [Address(host, port) for _, host, port in await Resolver().resolve(address)]


@dataclass(eq=False, repr=False)
class _Attempt:
    """One attempt to connect, and the connection that it leads to: a `ConnectionOwner`."""

    address: Address
    endpoint: Address | None
    """The IP address to connect to; None until the name is resolved."""
    own: str
    prover: ClientToken | Keyring
    settings: ConnectionSettings
    learn: Callable[[Mapping[str, Addresses]], None]
    on_message: Callable[[bytes], None]
    on_ended: Callable[[str], None]
    wanted: str | None = None
    """The only member to accept, or None for any."""
    is_refused: bool = False
    """The other end has a different cluster key, or does not know the token."""
    token_ended: str = ""
    """Why the token is not valid any more, if a member has said so with its proof."""
    _loop: asyncio.AbstractEventLoop = field(default_factory=asyncio.get_running_loop)
    _client_connection: ClientConnection | None = None
    _is_ready: bool = False
    _timer: asyncio.TimerHandle | None = None

    async def connect(self, tls: Tls) -> ClientConnection:
        """Connect, and wait until the connection is ready.

        :raises OSError: this failed
        """
        async with asyncio.timeout(CONNECT_TIMEOUT):
            _, connection = await self._loop.create_connection(
                lambda: TlsConnection(self, tls, server=False), *(self.endpoint or self.address)
            )
            await connection.wait_settled()
        self.is_refused = self.is_refused or connection.is_refused
        if self._client_connection is None or not self._is_ready:
            raise ConnectionError(connection.error)
        return self._client_connection

    def on_accepted(self, connection: TlsConnection) -> None:
        """See `ConnectionOwner`. A client accepts none."""

    def on_encrypted(self, connection: TlsConnection) -> None:
        if isinstance(self.prover, ClientToken):
            connection.send_control(encode_hello(self.prover, self.own, *connection.ends))
            return
        identity = PeerIdentity(
            role=CLIENT, member=self.own, process=self.own, connection=secrets.token_hex(8)
        )
        connection.send_control(
            self.prover.prover_of(connection.protocol).encode(identity, *connection.ends)
        )

    def on_control(self, connection: TlsConnection, frame: bytes) -> None:
        if connection.is_proved:
            self.learn(decode_info(frame).book)
            return
        member = self._recognize(connection, frame)
        if self.wanted not in {None, member}:
            raise FrameError(f"it is {member}, not {self.wanted}")
        connection.is_proved = True
        self._client_connection = ClientConnection(
            connection,
            own=self.own,
            peer=member,
            settings=self.settings,
            clock=self._loop.time,
            on_connected=self._connected,
            on_ended=self._ended,
        )
        self._client_connection.on_message = self.on_message
        self._tick()

    def _recognize(self, connection: TlsConnection, frame: bytes) -> str:
        """Return the member that has sent this first frame.

        :raises FrameError: it is not a member, or rejects this client
        """
        if not isinstance(self.prover, ClientToken):
            try:
                prover = self.prover.prover_of(connection.protocol)
                identity = prover.decode(frame, *connection.ends)
            except NotAccepted:
                self.is_refused = True
                raise
            return identity.member
        answer = decode_answer(frame, self.prover, self.own, *connection.ends)
        if answer.member is not None:
            return answer.member
        self.learn(answer.book)
        reason = answer.verdict.explain(self.prover.id)
        self.is_refused = answer.verdict is not Verdict.UNAVAILABLE
        if answer.verdict in {Verdict.REVOKED, Verdict.EXPIRED}:
            self.token_ended = reason
        raise FrameError(reason)

    def on_lost(self, _connection: TlsConnection, detail: str) -> None:
        if self._client_connection is not None:
            self._client_connection.lose(detail)

    def on_released(self, _connection: TlsConnection) -> None:
        if self._timer is not None:
            self._timer.cancel()

    def _connected(self, _client_connection: ClientConnection) -> None:
        self._is_ready = True

    def _ended(self, reason: str) -> None:
        if self._is_ready:
            self.on_ended(reason)

    def _tick(self) -> None:
        if self._client_connection is not None:
            self._client_connection.tick(self._loop.time())
        self._timer = self._loop.call_later(self.settings.ping_interval, self._tick)


async def _end(attempts: Collection[asyncio.Task[ClientConnection]]) -> None:
    """End the attempts that another one has overtaken."""
    for task in attempts:
        task.cancel()
    for result in await asyncio.gather(*attempts, return_exceptions=True):
        if isinstance(result, ClientConnection):
            result.close("another member was faster")


def verifier_of(token: ClientToken) -> Verifier:
    """Return the verifier that members store for a token, which does not reveal the token."""
    public = Ed25519PrivateKey.from_private_bytes(token.client_key).public_key()
    return Verifier(public.public_bytes_raw(), token.server_key)
