"""Several hosts on this machine, and a network between them that can fail.

A host is a network namespace without a name. It ends with the last process in it, so a test cannot
leave anything behind.
"""

from __future__ import annotations

import asyncio
import json
import os
import shutil
import subprocess
import sys
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import cache
from pathlib import Path
from typing import TypeVar

from tests.headless.hosts.program import Program

T = TypeVar("T")
Direction = tuple[str, str]
"""From the first host to the second."""

ROUTER = Path(__file__).with_name("router.py")
INTRODUCER_PORT = 8765
TIMEOUT = 120.0
"""Seconds after which a test fails. Long enough for a busy machine."""


@cache
def reason_to_skip() -> str | None:
    """Return what is missing here for tests with several hosts, or None."""
    if sys.platform != "linux" or os.geteuid() != 0:
        return "hosts are network namespaces: they need Linux and root"
    needed = ("ip", "nsenter", "setpriv", "unshare")
    programs = [name for name in needed if shutil.which(name) is None]
    if programs:
        return f"no {', '.join(programs)}: apt-get install iproute2 util-linux"
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        return "there is no /dev/net/tun: start the container with --device /dev/net/tun"
    if subprocess.run(["unshare", "--net", "true"], check=False, capture_output=True).returncode:
        return "network namespaces are not allowed: start the container with --privileged"
    return None


class Network:
    """Hosts, and the router between them. At first it forwards every packet without delay."""

    def __init__(self) -> None:
        self._responses: asyncio.Queue[str] = asyncio.Queue()
        self._hosts: dict[str, tuple[int, str]] = {}
        self._homes: dict[str, int] = {}
        """A process behind the NAT of each host that has one."""
        self._blocked: set[Direction] = set()
        self._delay = self._loss = 0.0
        self._programs: list[Program] = []

    async def start(self, hosts: tuple[str, ...]) -> None:
        """Create the hosts."""
        self._router = await Program.start(
            sys.executable, ROUTER, *hosts, on_line=self._responses.put_nowait
        )
        self._programs.append(self._router)
        self._hosts = json.loads(await self._router.wait_for(self._responses.get()))

    async def stop(self) -> None:
        """Kill all programs, which removes the hosts."""
        for program in reversed(self._programs):
            await program.kill()

    @property
    def router_pid(self) -> int:
        return self._router.pid

    def address(self, host: str) -> str:
        """Return the IPv4 address of a host."""
        return self._hosts[host][1]

    def enter(self, host: str) -> tuple[str, ...]:
        """Return the start of a command that runs on the host, behind its NAT if it has one."""
        if host in self._homes:
            return ("nsenter", f"--net=/proc/{self._homes[host]}/ns/net")
        return ("nsenter", f"--net=/proc/{self.router_pid}/fd/{self._hosts[host][0]}")

    async def run(
        self, host: str, *command: str | Path, on_line: Callable[[str], object]
    ) -> Program:
        """Start a program on a host."""
        program = await Program.start(*self.enter(host), *command, on_line=on_line)
        self._programs.append(program)
        return program

    async def run_introducer(self, host: str, *options: str) -> str:
        """Start an introducer on a host. Return its URL when it accepts connections."""
        address = ("--host", self.address(host), "--port", str(INTRODUCER_PORT))
        lines: asyncio.Queue[str] = asyncio.Queue()
        command = (
            sys.executable,
            "-um",
            "wraft",
            "introducer",
            *address,
            "--log-level",
            "error",
            *options,
        )
        program = await self.run(host, *command, on_line=lines.put_nowait)
        assert "listens" in await program.wait_for(lines.get())
        return f"ws://{self.address(host)}:{INTRODUCER_PORT}/v1"

    # ----------------------------------------------------------------------------------- faults

    async def add_nat(self, host: str, *, is_symmetric: bool = False) -> None:
        """Put the programs that a host starts from now on into a private network. Needs `nft`."""
        ready = asyncio.Event()
        wait = ("unshare", "--net", "sh", "-c", "echo; exec cat")
        home = await self.run(host, *wait, on_line=lambda _: ready.set())
        await home.wait_for(ready.wait())
        await self._shell(
            host,
            f"ip link add name lan up type veth peer name eth0 netns {home.pid}",
            "ip address add 192.168.1.1/24 dev lan",
            "echo 1 > /proc/sys/net/ipv4/ip_forward",
            "nft add table nat",
            "nft add chain nat out '{ type nat hook postrouting priority 100; }'",
            f"nft add rule nat out oif eth0 masquerade {'fully-random' * is_symmetric}",
        )
        self._homes[host] = home.pid
        await self._shell(
            host,
            "echo 1 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6",
            "ip link set lo up",
            "ip link set eth0 up",
            "ip address add 192.168.1.2/24 dev eth0",
            "ip route add default via 192.168.1.1",
        )

    async def break_connections(self, host: str) -> None:
        """Silently lose all packets of a host's open sockets, as a new public address does."""
        await self._shell(
            host,
            "ports=$(ss -Htuan | awk '{ sub(/.*:/, \"\", $5); print $5 }' | grep -vx 5353)",
            "nft add table old",
            "nft add chain old in '{ type filter hook input priority 0; }'",
            "nft add chain old out '{ type filter hook output priority 0; }'",
            "for port in $ports; do",
            "nft add rule old in iif eth0 th dport $port drop",
            "nft add rule old out oif eth0 tcp sport $port drop",
            "done",
        )

    async def _shell(self, host: str, *lines: str) -> None:
        program = await self.run(host, "sh", "-ec", "\n".join(lines), on_line=print)
        assert await program.wait() == 0

    async def remove_route(self, source: str, destination: str) -> None:
        """Let every packet from one host to another fail immediately with "No route to host"."""
        await self._shell(source, f"ip route add unreachable {self.address(destination)}")

    async def block_udp(self, host: str) -> None:
        """Lose all UDP packets of a host, as the firewalls of some offices do."""
        await self._shell(host, "ip rule add pref 1 ipproto udp blackhole")

    async def block(self, *directions: Direction) -> None:
        """Lose all packets in these directions."""
        self._blocked.update(directions)
        await self._configure()

    async def isolate(self, *hosts: str) -> None:
        """Lose all packets between these hosts and all others."""
        outgoing = [(host, other) for host in hosts for other in self._hosts.keys() - set(hosts)]
        await self.block(*outgoing, *((other, host) for host, other in outgoing))

    async def heal(self) -> None:
        """Undo `block` and `isolate`."""
        self._blocked.clear()
        await self._configure()

    async def impair(self, *, delay: float, loss: float) -> None:
        """Delay every packet by `delay` seconds, and lose a part of them.

        :param loss: the probability of a loss, 0 to 1
        """
        self._delay, self._loss = delay, loss
        await self._configure()

    async def forwarded(self) -> dict[Direction, int]:
        """Return the number of forwarded packets."""
        return (await self._configure())["forwarded"]

    async def lost(self) -> dict[Direction, int]:
        """Return the number of lost packets, with those that were blocked."""
        return (await self._configure())["lost"]

    async def _configure(self) -> dict[str, dict[Direction, int]]:
        settings = {"blocked": sorted(self._blocked), "delay": self._delay, "loss": self._loss}
        self._router.write(json.dumps(settings))
        counters = json.loads(await self._router.wait_for(self._responses.get()))
        return {
            name: {(source, destination): count for source, destination, count in counts}
            for name, counts in counters.items()
        }


@asynccontextmanager
async def network(*hosts: str) -> AsyncIterator[Network]:
    """Create hosts with these names, and remove them at the end of the block."""
    network = Network()
    try:
        await network.start(hosts)
        yield network
    finally:
        await network.stop()
