"""Injects faults into three real servers while clients use them, and checks the guarantees."""

from __future__ import annotations

import argparse
import asyncio
import random
import secrets
import shutil
import signal
import threading
import time
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from pathlib import Path

from tests.chaos.servers.clients import COUNTERS, READERS, WRITERS, Observations
from tests.chaos.servers.faults import Servers
from tests.headless.processes import TIMEOUT
from tools.harness.options import number
from tools.harness.repository import ROOT
from wraft.coordination import Cluster, Coordination
from wraft.node import Client
from wraft.testing.linearizability import Result, check
from wraft.testing.linearizability._models import CounterModel


async def run(directory: Path, seed: int, seconds: float, say: Callable[[str], None]) -> None:
    """Inject all faults in a random order, again and again for this time, and at least once.

    :raises AssertionError, ExceptionGroup: a guarantee is broken
    """
    seen = Observations()
    servers = await asyncio.to_thread(Servers, directory, seen)
    is_over = threading.Event()

    def inject() -> None:
        draw, end = random.Random(seed), time.monotonic() + seconds
        # A backup comes first, so that there is something to restore.
        faults = [servers.back_up, *draw.sample(servers.faults, len(servers.faults))]
        while faults and not is_over.is_set():
            fault, member = faults.pop(0), draw.choice(servers.members)
            say(f"{fault.__name__.replace('_', ' ')}: {member.directory.name}")
            fault(member)
            servers.wait_until_healthy()
            servers.wait_for_answers()
            if not faults and time.monotonic() < end:
                faults = draw.sample(servers.faults, len(servers.faults))

    try:
        await asyncio.to_thread(servers.found)
        token = servers.cluster.token  # before the first backup, so that each restore has it
        async with AsyncExitStack() as stack, asyncio.TaskGroup() as tasks:
            running = []
            for program in (*WRITERS, *READERS):
                client = Client(Coordination, servers.cluster.addresses, token)
                await stack.enter_async_context(client)
                running.append(tasks.create_task(program(client, seen)))
            await asyncio.to_thread(inject)
            seen.is_writing = False
            await asyncio.wait_for(asyncio.gather(*running[: len(WRITERS)]), TIMEOUT)
            await _check_end(servers, seen)
            for task in running:
                task.cancel()
    finally:
        is_over.set()
        servers.cluster.kill()
        await asyncio.get_running_loop().shutdown_default_executor()
        servers.cluster.kill()  # The last fault may have started one again.
    verdict = check(CounterModel(), seen.history.operations)
    assert verdict.result is Result.LINEARIZABLE, str(verdict)
    for member in servers.members:
        assert "Traceback" not in member.log, f"{member.directory.name} has logged an error"
    say(", ".join(f"{kind}: {done}" for kind, done in seen.progress.items()))


async def _check_end(servers: Servers, seen: Observations) -> None:
    """Each member and the watch must come to the same values. No item may be lost."""

    async def differences() -> list[str]:
        found = [
            f"item {item} is lost" for item in seen.queued - seen.taken if seen.is_current(item)
        ]
        for member in servers.members:
            async with Client(Coordination, data_directory=member.directory) as client:
                stored = await Cluster(client).entries(COUNTERS)
            if seen.watched != stored:
                found.append(f"the watch has {seen.watched}, and {member.directory.name} {stored}")
        return found

    found = ["a member does not answer"]
    with suppress(TimeoutError):
        async with asyncio.timeout(TIMEOUT):
            while found := await differences():  # noqa: ASYNC110  nothing signals it
                await asyncio.sleep(0.2)
    assert not found, "; ".join(found)


def main() -> None:
    """Run the command. A broken guarantee ends it with a traceback."""
    parser = argparse.ArgumentParser(prog="tests.chaos.servers", description=__doc__)
    parser.add_argument("--minutes", type=number(0), default=5.0, help="at least (%(default)s)")
    parser.add_argument("--seed", type=int, default=secrets.randbelow(10**6), help="(random)")
    given = parser.parse_args()
    directory = ROOT / f"build/chaos/servers-{given.seed}"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    # Also this signal must leave no process behind.
    signal.signal(signal.SIGTERM, lambda *_: signal.raise_signal(signal.SIGINT))
    print(f"-- seed {given.seed}; logs and data are in {directory}")
    asyncio.run(
        run(directory, given.seed, given.minutes * 60, lambda line: print("--", line, flush=True))
    )
    print("ok     All guarantees held.")


if __name__ == "__main__":
    main()
