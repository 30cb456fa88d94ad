"""Two processes with one PostgreSQL database are one keeper behind the load balancer."""

import asyncio
import ssl
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.deploy.balancers import NAME, Balancer
from tools.harness.certificates import self_signed
from tools.harness.introducer import IntroducerProcess
from tools.harness.keeper_client import KeeperClient
from tools.harness.ports import free_ports
from tools.harness.postgresql import Postgresql
from wraft.transport.keeper.frames import Peers

ROOMS = range(16)


@pytest.fixture
def processes() -> Iterator[list[IntroducerProcess]]:
    made = [IntroducerProcess(), IntroducerProcess()]
    yield made
    for process in made:
        process.kill()


async def test_rooms_continue_at_the_other_process_when_one_is_killed(
    postgresql: Postgresql, processes: list[IntroducerProcess], tmp_path: Path
) -> None:
    def client(room: int, member: str) -> KeeperClient:
        made = KeeperClient(balancer.port, room, member, ssl=context, host="127.0.0.1")
        made.url = made.url.replace("ws://127.0.0.1", f"wss://{NAME}")
        return made

    async def write(room: int, item: bytes) -> list[bytes]:
        async with client(room, "ann") as ann, client(room, "bob") as bob:
            await ann.enter()
            await ann.read()
            await ann.append(item)
            await bob.enter()
            assert "ann" in (await bob.expect(Peers)).members
            return await bob.read()

    location, certificate = postgresql.new_database(), self_signed(tmp_path, NAME)
    context = ssl.create_default_context(cafile=str(certificate.certificate))
    for process in processes:
        (process.port,) = free_ports(1)
    ports = [process.port for process in processes]
    (port,) = free_ports(1)
    for process in processes:
        process.start("--keep", location, "--keep-host", f"{NAME}:{port}")
    balancer = Balancer(tmp_path, certificate, port)
    try:
        balancer.start(ports)
        await asyncio.gather(*(write(room, b"before") for room in ROOMS))
        processes[0].kill()
        logs = await asyncio.gather(*(write(room, b"after") for room in ROOMS))
    finally:
        balancer.kill()
    assert logs == [[b"before", b"after"]] * len(ROOMS)
