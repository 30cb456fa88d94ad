"""A transport has two cluster keys while the key is changed."""

import ssl
from typing import Any
from unittest.mock import Mock

import pytest

from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import KEY, Member, check_messages, connected
from tests.waiting import eventually
from wraft.transport.common import AddressFailed
from wraft.transport.tcp.client import TcpClient

pytestmark = pytest.mark.real_clock

NEW = "7" * 32
BOTH = (KEY, NEW)


def failures(member: Member) -> str:
    return " ".join(event.reason for event in member.events if isinstance(event, AddressFailed))


@pytest.mark.slow
@pytest.mark.parametrize("key", [KEY, NEW, (NEW, KEY), (NEW, "6" * 32)])
@pytest.mark.parametrize("dials", [True, False])
async def test_a_member_with_both_keys_connects_to_one_with_either(
    start: StartMember, key: Any, dials: bool
) -> None:
    first, second = (key, BOTH) if dials else (BOTH, key)
    one = await start(1, key=first)
    two = await start(2, key=second, join=one.address)
    await connected(one, two)
    await check_messages(one, two)


@pytest.mark.parametrize("thief_dials", [True, False])
async def test_a_peer_with_the_old_key_is_not_sent_the_new_one(
    start: StartMember, monkeypatch: pytest.MonkeyPatch, thief_dials: bool
) -> None:
    plaintext, write = bytearray(), ssl.SSLObject.write

    def record(self: ssl.SSLObject, data: bytes) -> int:
        plaintext.extend(data)
        return write(self, data)

    monkeypatch.setattr(ssl.SSLObject, "write", record)
    one = await start(1, key=BOTH if thief_dials else KEY)
    two = await start(2, key=KEY if thief_dials else BOTH, join=one.address)
    await connected(one, two)
    await check_messages(one, two)
    assert one.address.encode() in plaintext, "so a search can find something"
    assert NEW.encode() not in plaintext
    assert bytes.fromhex(NEW) not in plaintext


async def test_two_keys_admit_no_third(start: StartMember) -> None:
    one = await start(1, key=BOTH)
    stranger = await start(2, key="5" * 32, join=one.address)
    await eventually(lambda: failures(stranger), "the refusal")
    assert not one.changes


async def test_the_old_key_opens_nothing_for_one_who_names_the_new_key(start: StartMember) -> None:
    """The names of the keys in the handshake are no secret."""
    one = await start(1, key=NEW)
    thief = Member(2, join=one.address)
    thief.transport._keyring.tls.client.set_alpn_protocols(list(one.transport._keyring._provers))
    await thief.start()
    try:
        await eventually(lambda: failures(thief), "the refusal")
        assert not one.changes
    finally:
        await thief.transport.stop()


@pytest.mark.slow
@pytest.mark.parametrize(
    "of_member, of_client", [(BOTH, KEY), (BOTH, NEW), (KEY, BOTH), (NEW, BOTH)]
)
async def test_a_command_needs_one_key_in_common(
    start: StartMember, of_member: Any, of_client: Any
) -> None:
    member = await start(1, key=of_member)
    member.transport.serve_clients(Mock())
    link = await TcpClient(of_client, member.address).connect(print, print)
    link.close("the test ends")
