"""Connects to addresses only to see who answers there, for a person who looks for a fault."""

import asyncio
import os
import secrets
import time
from collections.abc import Collection, Iterable, Mapping
from typing import Final

from msgspec.structs import replace

from wraft.transport.common.events import AddressReport
from wraft.transport.common.link.framing import FrameError
from wraft.transport.tcp.addresses import Address, parse_address
from wraft.transport.tcp.certificates import Certificates
from wraft.transport.tcp.connection import Connection
from wraft.transport.tcp.control_frames import (
    CLIENT,
    Addresses,
    Identity,
    NotAccepted,
    Prover,
    decode_info,
)
from wraft.transport.tcp.settings import ConnectSettings

_TIMEOUT: Final = 3.0
"""Seconds that an address has to answer."""


async def probe(
    cluster_key: str,
    certificates: Certificates,
    addresses: Iterable[Address],
    book: Mapping[str, Addresses],
    members: Collection[str] = (),
) -> list[AddressReport]:
    """Connect to all these addresses, and to those that the members who answer know.

    :param addresses: given by a person
    :param book: the addresses that members have told
    :param members: whose addresses matter: books also have those of removed members. Empty: all
    """
    prover = Prover(cluster_key)
    owners = dict.fromkeys(map(str, addresses), "")
    reports: dict[str, AddressReport] = {}
    _add(owners, book, members)
    while waiting := owners.keys() - reports.keys():
        attempts = [_Attempt(address, owners[address], prover) for address in sorted(waiting)]
        for report in await asyncio.gather(*(each.report(certificates) for each in attempts)):
            reports[report.address] = report
        for attempt in attempts:
            _add(owners, attempt.book, members)
    return [reports[address] for address in owners]


def _add(owners: dict[str, str], book: Mapping[str, Addresses], members: Collection[str]) -> None:
    for member, entry in book.items():
        if members and member not in members:
            continue
        for address in entry.addresses:
            owners[address] = owners.get(address) or member


class _Attempt:
    """One connection. A `ConnectionOwner`."""

    def __init__(self, address: str, owner: str, prover: Prover) -> None:
        self.book: Mapping[str, Addresses] = {}
        self._report = AddressReport(address=address, owner=owner)
        self._prover = prover
        self._sent_at = 0.0

    async def report(self, certificates: Certificates) -> AddressReport:
        """Connect, and return who answers."""
        try:
            async with asyncio.timeout(_TIMEOUT):
                await self._connect(certificates)
        except TimeoutError:
            self._fail("no answer")
        except OSError as error:
            number = error.errno or 0  # below 0 for a name that cannot be resolved
            self._fail(os.strerror(number) if number > 0 else error.strerror or str(error))
        except ValueError as error:
            self._fail(str(error))
        return self._report

    async def _connect(self, certificates: Certificates) -> None:
        connection: Connection
        _, connection = await asyncio.get_running_loop().create_connection(
            lambda: Connection(
                self,
                certificates.current(),
                server=False,
                max_unproved=ConnectSettings().max_unproved,
            ),
            *parse_address(self._report.address),
        )
        try:
            await connection.settled
        finally:
            connection.abort()
        if not self._report.member:
            self._fail(connection.problem)

    def _fail(self, problem: str) -> None:
        if not self._report.member:
            self._report = replace(self._report, problem=problem)

    def on_accepted(self, connection: Connection) -> None:
        """See `ConnectionOwner`. It accepts none."""

    def on_encrypted(self, connection: Connection) -> None:
        """See `ConnectionOwner`."""
        name = secrets.token_hex(8)
        identity = Identity(role=CLIENT, member=name, process=name, connection=name)
        self._sent_at = time.time()
        connection.send_control(self._prover.encode(identity, *connection.ends))

    def on_control(self, connection: Connection, frame: bytes) -> None:
        """See `ConnectionOwner`."""
        if connection.is_proved:
            self.book = decode_info(frame).book
            connection.settle()
            return
        try:
            identity = self._prover.decode(frame, *connection.ends)
        except NotAccepted as error:
            raise FrameError(str(error)) from error
        connection.is_proved = True
        between = (self._sent_at + time.time()) / 2
        self._report = replace(
            self._report,
            member=identity.member,
            clock_ahead=identity.clock - between if identity.clock else 0.0,
            certificate_expires=connection.certificate_expires(),
        )

    def on_lost(self, connection: Connection, detail: str) -> None:
        """See `ConnectionOwner`."""

    def on_released(self, connection: Connection) -> None:
        """See `ConnectionOwner`."""
