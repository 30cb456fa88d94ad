"""What the fast path of SCTP gains: `python -m benchmarks.servers.sctp`.

Two clusters of three processes connect over WebRTC, and keep their data in memory. One has the fast
path of `wraft.transport.webrtc.native.sctp`. In the other one, aiortc handles every packet. Each
round runs every load on both, one after the other.
"""

import argparse
import asyncio
import os
import platform
import sys
from contextlib import AsyncExitStack
from secrets import token_hex
from typing import Final

from benchmarks.servers.members import start_members
from benchmarks.servers.report import OURS, Machine, Report, Rounds, table
from benchmarks.servers.system import measure
from benchmarks.servers.wire import Load, Setup
from tools.harness.options import number, whole_number
from wraft import introducer

MEMBER: Final = "benchmarks.servers.webrtc_member"
LOADS: Final = {
    "1 write": (1, 0),
    "256 writes": (256, 0),
    "8 writes of 32 KiB": (8, 32 * 1024),  # as a snapshot is sent: its chunks, and its window
}


async def run(count: int, seconds: float) -> Report:
    """Measure `count` rounds."""
    before = os.getloadavg()[0]
    rounds = Rounds()
    async with introducer.serve() as server, AsyncExitStack() as stack:
        clusters = []
        for name in (OURS, "aiortc"):
            key = token_hex(16)
            setups = [
                Setup(position, (server.url,), key, fast_path=name == OURS) for position in range(3)
            ]
            clusters.append(await stack.enter_async_context(start_members(name, MEMBER, setups)))
        for round_ in range(count + 1):
            for load, (outstanding, large) in LOADS.items():
                for cluster in clusters:
                    result = await measure(cluster, Load(outstanding, seconds, large=large))
                    if round_:  # the first one warms up
                        rounds.add(load, cluster.name, *result)
    python = f"{platform.python_implementation()} {platform.python_version()}, {sys.platform}"
    machine = Machine(python, os.cpu_count() or 1, (before, os.getloadavg()[0]))
    return Report(machine, count, seconds, rounds.figures())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="benchmarks.servers.sctp", description=__doc__)
    parser.add_argument("--rounds", type=whole_number(1), default=7, help="rounds of all loads")
    parser.add_argument("--seconds", type=number(0.01), default=1.0, help="length of each load")
    options = parser.parse_args()
    print(table(asyncio.run(run(options.rounds, options.seconds))))
