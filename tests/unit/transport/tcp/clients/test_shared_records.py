"""The answers to requests that arrive together share TLS records."""

from unittest.mock import patch

import pytest

from tests.unit.transport.tcp.clients.echo import Client, serve
from tests.unit.transport.tcp.conftest import StartMember
from tests.waiting import eventually

pytestmark = pytest.mark.real_clock


async def test_small_answers_are_sent_together_and_all_keep_their_order(start: StartMember) -> None:
    member = await start(1)
    served = serve(member)
    client = Client(member.address)
    messages = [b"%d" % number * (1000 if number == 50 else 1) for number in range(100)]
    async with client.connect() as link:
        await eventually(lambda: served)
        connection = served[0].link._connection
        with patch.object(connection, "_write", wraps=connection._write) as write:
            assert all(map(link.send, messages))
            await eventually(lambda: len(client.received) == len(messages))
    assert client.received == messages
    assert write.call_count < len(messages) / 2


async def test_closing_sends_what_was_held_back(start: StartMember) -> None:
    member = await start(1)
    served = serve(member)
    client = Client(member.address)
    async with client.connect():
        await eventually(lambda: served)
        link = served[0].link
        link._connection._received = 2
        assert link.send(b"last")
        link.close("the reason")
        await eventually(lambda: client.ends)
    assert (client.received, client.ends) == ([b"last"], ["the reason"])
