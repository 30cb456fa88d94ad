"""An attacker who has stolen certificates, but not the cluster key, is not a member."""

import asyncio

import pytest

from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.impostor import attacker
from tests.unit.transport.tcp.members import KEY
from tests.waiting import eventually
from wraft.transport.common import AddressFailed
from wraft.transport.tcp._certificates import derive_tls
from wraft.transport.tcp.client import NoMemberFound, TcpClient

pytestmark = pytest.mark.real_clock


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Pass on everything."""
    while data := await reader.read(65_536):
        writer.write(data)
    writer.close()


async def test_nobody_can_pass_on_the_proofs_of_two_members(start: StartMember) -> None:
    one = await start(1)

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        tls = two.transport._keyring.tls.client
        there = await asyncio.open_connection("127.0.0.1", one.transport.port, ssl=tls)
        try:
            await asyncio.gather(copy(reader, there[1]), copy(there[0], writer))
        finally:
            there[1].transport.abort()

    async with attacker(one.transport._keyring.tls, relay) as address:
        two = await start(2, join=address, listen=None)
        await eventually(lambda: two.events, "it is told")
        assert isinstance(two.events[0], AddressFailed)
        assert one.changes == []
        await two.transport.stop()


async def test_a_client_does_not_accept_its_own_proof(start: StartMember) -> None:
    tls = derive_tls(KEY)
    async with attacker(tls, copy) as address:
        client = TcpClient(KEY, address)
        client._tls = tls  # With the same certificate at both ends, only the roles differ.
        with pytest.raises(NoMemberFound, match="another cluster key"):
            await client.connect(print, print)
