"""The network of these tests: which packets it forwards, and that it leaves nothing behind."""

from __future__ import annotations

import asyncio
import json
import signal
import subprocess
import sys
import textwrap
from collections.abc import AsyncIterator
from contextlib import suppress
from pathlib import Path

import pytest

from tests.headless.hosts.network import TIMEOUT, Network, network
from tests.waiting import eventually, wait_until

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[3]

ECHO_SERVER = """
import socket, sys
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
    server.bind((sys.argv[1], 7))
    print("ready", flush=True)
    while True:
        server.sendto(*server.recvfrom(100))
"""
ECHO_CLIENT = """
import socket, sys
with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
    client.settimeout(float(sys.argv[3]))
    for _ in range(int(sys.argv[2])):
        try:
            client.connect((sys.argv[1], 7))
            client.send(b"echo")
            print(client.recv(100).decode(), flush=True)
        except TimeoutError:
            print("timeout", flush=True)
        except OSError as error:
            print(error.strerror, flush=True)
"""


@pytest.fixture
async def hosts() -> AsyncIterator[Network]:
    """Three hosts: "a", and "b" and "c" with an echo server."""
    async with network("a", "b", "c") as hosts:
        lines: asyncio.Queue[str] = asyncio.Queue()
        for host in "b", "c":
            command = (sys.executable, "-c", ECHO_SERVER, hosts.address(host))
            await hosts.run(host, *command, on_line=lines.put_nowait)
            assert await lines.get() == "ready"
        yield hosts


async def echo(hosts: Network, host: str, times: int = 1, wait: float = TIMEOUT) -> list[str]:
    """Send packets from "a" to a host, and return the result of each.

    :param wait: seconds for each answer
    """
    results: list[str] = []
    command = (sys.executable, "-c", ECHO_CLIENT, hosts.address(host), str(times), str(wait))
    program = await hosts.run("a", *command, on_line=results.append)
    assert await program.wait() == 0
    return results


async def test_a_direction_can_be_blocked_and_healed(hosts: Network) -> None:
    assert await echo(hosts, "b") == ["echo"]
    assert await hosts.forwarded() == {("a", "b"): 1, ("b", "a"): 1}
    assert await hosts.lost() == {}
    await hosts.block(("b", "a"))
    assert await echo(hosts, "b", wait=0.2) == ["timeout"]
    assert await eventually(hosts.lost, "a lost packet") == {("b", "a"): 1}
    assert await hosts.forwarded() == {("a", "b"): 2, ("b", "a"): 1}
    assert await echo(hosts, "c") == ["echo"]
    await hosts.heal()
    assert await echo(hosts, "b") == ["echo"]


async def test_isolated_hosts_reach_only_each_other(hosts: Network) -> None:
    await hosts.isolate("a", "c")
    assert await echo(hosts, "b", wait=0.2) == ["timeout"]
    assert await echo(hosts, "c") == ["echo"]


async def test_without_a_route_sending_fails(hosts: Network) -> None:
    await hosts.remove_route("a", "b")
    assert await echo(hosts, "b") == ["No route to host"]
    assert await echo(hosts, "c") == ["echo"]


async def test_packets_can_be_delayed_and_lost(hosts: Network) -> None:
    await hosts.impair(delay=60, loss=0)
    assert await echo(hosts, "b", wait=0.2) == ["timeout"]
    assert await eventually(hosts.forwarded, "a packet") == {("a", "b"): 1}
    await hosts.impair(delay=0, loss=0.5)
    assert set(await echo(hosts, "c", times=10, wait=0.5)) == {"echo", "timeout"}
    assert sum((await hosts.lost()).values()) > 0


async def test_a_test_fails_if_its_program_ends_too_early(hosts: Network) -> None:
    program = await hosts.run("a", "sh", "-c", "exit 3", on_line=print)
    with pytest.raises(pytest.fail.Exception, match=r"sh -c exit 3 ended with exit code 3$"):
        await program.wait_for(asyncio.sleep(3600))


def test_a_killed_test_leaves_no_process() -> None:
    script = """
        import asyncio, json
        from tests.headless.hosts.network import network

        async def main():
            async with network("a", "b") as hosts:
                sleeper = await hosts.run("a", "sleep", "600", on_line=print)
                print(json.dumps([hosts.router_pid, sleeper.pid]), flush=True)
                await sleeper.wait()

        asyncio.run(main())
    """
    with subprocess.Popen(
        [sys.executable, "-c", textwrap.dedent(script)], cwd=ROOT, stdout=subprocess.PIPE
    ) as test:
        assert test.stdout is not None
        children = [Path(f"/proc/{pid}/status") for pid in json.loads(test.stdout.readline())]
        test.send_signal(signal.SIGKILL)
    for child in children:
        with suppress(FileNotFoundError, ProcessLookupError):
            wait_until(lambda: "(zombie)" in child.read_text())  # noqa: B023
