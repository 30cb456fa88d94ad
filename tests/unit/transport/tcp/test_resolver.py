"""A server of names that does not answer delays nothing else."""

import asyncio
import socket
import threading

import pytest

from wraft.transport.tcp._addresses import Address
from wraft.transport.tcp._dialer import Resolver

pytestmark = pytest.mark.real_clock

NAME = Address("db1.example", 7400)


async def test_a_name_is_looked_up_once_at_a_time(monkeypatch: pytest.MonkeyPatch) -> None:
    lookups: list[str] = []
    answer = threading.Event()

    def getaddrinfo(host: str, port: int, **_: int) -> list[object]:
        lookups.append(host)
        answer.wait()
        return [(socket.AF_INET, 0, 0, "", (f"192.0.2.{number}", port)) for number in (1, 2)]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    resolver = Resolver()
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(resolver.resolve(NAME), 0.01)
    others = [asyncio.create_task(resolver.resolve(NAME)) for _ in range(3)]
    await asyncio.sleep(0)
    answer.set()
    expected = [(socket.AF_INET, f"192.0.2.{number}", 7400) for number in (1, 2)]
    assert await asyncio.gather(*others) == [expected] * 3
    assert lookups == ["db1.example"]
    await resolver.resolve(NAME)
    assert len(lookups) == 2


async def test_a_link_local_address_keeps_its_interface() -> None:
    """Without it, the system cannot connect."""
    (endpoint,) = await Resolver().resolve(Address("fe80::1%1", 7400))
    assert endpoint[1].startswith("fe80::1%")
