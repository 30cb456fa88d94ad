"""A member can listen on one address, or on all of the machine."""

import asyncio
import gc
import socket

import pytest

from wraft.transport.tcp._addresses import Address
from wraft.transport.tcp._listener import Listener, is_any

pytestmark = pytest.mark.real_clock


@pytest.mark.parametrize("host", ["", "0.0.0.0", "127.0.0.1", "::1", "localhost"])
async def test_connections_are_accepted_until_it_is_closed(host: str) -> None:
    accepted = asyncio.Event()

    class Accepted(asyncio.Protocol):
        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            transport.close()
            accepted.set()

    listener = Listener(Address(host, 0), Accepted)
    await listener.start()
    places = [host] if host and not is_any(Address(host, 0)) else ["127.0.0.1"]
    if not host and socket.has_dualstack_ipv6():
        places.append("::1")
    for place in places:
        accepted.clear()
        _, writer = await asyncio.open_connection(place, listener.port)
        await accepted.wait()
        writer.close()
    await listener.stop()
    with pytest.raises(ConnectionRefusedError):
        await asyncio.open_connection(places[0], listener.port)


async def test_an_accepted_connection_sends_small_messages_immediately() -> None:
    """With Nagle's algorithm, the second of two messages would wait 40 ms for a delayed ACK."""
    no_delay: asyncio.Future[int] = asyncio.get_running_loop().create_future()

    class Accepted(asyncio.Protocol):
        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            accepted = transport.get_extra_info("socket")
            no_delay.set_result(accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
            transport.close()

    listener = Listener(Address("127.0.0.1", 0), Accepted)
    await listener.start()
    with socket.create_connection(("127.0.0.1", listener.port)):
        await no_delay
    await listener.stop()
    assert no_delay.result()


async def test_an_address_of_another_machine_is_an_error() -> None:
    with pytest.raises(OSError, match=r"cannot listen on 192\.0\.2\.1:7400: "):
        await Listener(Address("192.0.2.1", 7400), asyncio.Protocol).start()


async def test_an_address_that_the_machine_lacks_does_not_matter_if_the_name_has_another(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """In a container without IPv6, "localhost" often stands for ::1, too."""

    def getaddrinfo(_host: str, port: int, *_: int) -> list[object]:
        return [
            (socket.AF_INET6, 0, 0, "", ("2001:db8::1", port, 0, 0)),
            (socket.AF_INET, 0, 0, "", ("127.0.0.1", port)),
        ]

    with monkeypatch.context() as patch:
        patch.setattr(socket, "getaddrinfo", getaddrinfo)
        listener = Listener(Address("localhost", 0), asyncio.Protocol)
        await listener.start()
    with socket.create_connection(("127.0.0.1", listener.port)):
        await listener.stop()


async def test_a_connection_that_arrives_at_the_end_is_no_error() -> None:
    errors: list[object] = []
    loop = asyncio.get_running_loop()
    loop.set_exception_handler(lambda _, context: errors.append(context))
    for _ in range(3):
        listener = Listener(Address("127.0.0.1", 0), asyncio.Protocol)
        await listener.start()
        await asyncio.sleep(0)  # It waits for connections now.
        with socket.create_connection(("127.0.0.1", listener.port)):
            await asyncio.sleep(0)  # The event loop has seen this one, and not accepted it yet.
            await listener.stop()
            await listener.stop()
    assert errors == []


async def test_a_connection_that_was_just_accepted_at_the_end_is_closed() -> None:
    class Accepted(asyncio.Protocol):
        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            transport.close()

    for turns in range(6):
        listener = Listener(Address("127.0.0.1", 0), Accepted)
        await listener.start()
        await asyncio.sleep(0)
        with socket.create_connection(("127.0.0.1", listener.port)):
            for _ in range(turns):
                await asyncio.sleep(0)
            await listener.stop()
    gc.collect()  # The warning about an open socket fails the test.
