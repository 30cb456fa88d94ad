"""Measures how many clients the introducer can serve: `python -m benchmarks.introducer`.

Beside it, the PeerJS server and a bare relay do the same, in the same run and one after the other,
so that other work of the machine affects all. It needs Linux, whose /proc has the memory.
"""

import argparse
import os
import platform
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from benchmarks.introducer.clients import Clients
from benchmarks.introducer.report import Report, Round, table
from benchmarks.introducer.servers import SERVERS, Server, install_peerjs, running
from tools.harness.options import number, whole_number
from tools.harness.repository import revision
from wraft.cli.unstable.open_files import raise_file_limit

_OTHER_FILES: Final = 100
"""Open files of a process that are no connections."""
_WARM_UP: Final = 300
"""Clients that join before anything is measured."""
_AT_A_TIME: Final = 64
_IDLE_SECONDS: Final = 20.0
"""Two pings of the introducer, one of the bare relay."""


def measure(server: Server, connections: int, seconds: float) -> Round:
    """Make all measurements with a new process of a server."""
    with (
        running(server, connections + _OTHER_FILES) as process,
        Clients(process.port, server.dialect) as clients,
    ):
        clients.join(_WARM_UP, _AT_A_TIME)
        clients.relay(0.2, 1)
        new = connections - _WARM_UP
        memory, processor = process.memory(), process.processor_time()
        busy = time.process_time()
        joining = clients.join(new, _AT_A_TIME)
        busy = time.process_time() - busy
        joined = process.processor_time()
        clients.hold(_IDLE_SECONDS)
        idle = process.processor_time()
        memory = process.memory() - memory
        single = sorted(clients.relay(seconds, 1))
        before = process.processor_time()
        started = time.perf_counter()
        many = clients.relay(seconds, _AT_A_TIME)
        return Round(
            connections=connections,
            memory=memory / new,
            joins=new / joining,
            join_processor=(joined - processor) / new,
            idle_processor=(idle - joined) / connections / _IDLE_SECONDS,
            p50=single[len(single) // 2],
            p99=single[len(single) * 99 // 100],
            relays=len(many) / (time.perf_counter() - started),
            relay_processor=(process.processor_time() - before) / len(many),
            busy=busy / joining,
        )


def run(connections: int, rounds: int, seconds: float) -> Report:
    """Measure all servers in turn, several times."""
    results: dict[str, list[Round]] = {server.name: [] for server in SERVERS}
    for number_ in range(rounds):
        for server in SERVERS:
            print(f"== Round {number_ + 1} of {rounds}: {server.name}", file=sys.stderr)
            results[server.name].append(measure(server, connections, seconds))
    machine = (
        f"Python {platform.python_version()}, {os.cpu_count()} cores, load"
        f" {os.getloadavg()[1]:.1f}; medians of {rounds} rounds"
    )
    return Report(machine, revision(), results)


def allowed(connections: int) -> int:
    """Return how many connections a process may have here, at most so many. Say so if it is less.

    The server's process and this one need an open file for each.
    """
    limit = raise_file_limit(connections + _OTHER_FILES)
    if limit is None:
        return connections
    print(f"A process may have only {limit:,} open files here, so it holds no {connections:,}.")
    return limit - _OTHER_FILES


def main(arguments: Sequence[str]) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="benchmarks.introducer", description=__doc__)
    add = parser.add_argument
    add("--connections", type=whole_number(1000), default=50_000, help="held at the same time")
    add("--rounds", type=whole_number(1), default=3, help="rounds of all measurements")
    add("--seconds", type=number(0.01), default=3.0, help="length of each measurement of signals")
    add("--json", type=Path, metavar="FILE", help="write the report to this file")
    options = parser.parse_args(arguments)
    install_peerjs()
    report = run(allowed(options.connections), options.rounds, options.seconds)
    print(table(report))
    if options.json is not None:
        options.json.write_bytes(msgspec.json.format(msgspec.json.encode(report)))


if __name__ == "__main__":
    main(sys.argv[1:])
