"""A follower with another version of a library shows nothing that its leader never had."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.headless.mailing_list import Deployment, propose
from tests.headless.processes import TIMEOUT, Cluster

PROGRAM = """
import asyncio, json, sys
from contextlib import suppress
from itertools import count
from mailing import Mailing
from wraft.core import RaftError
from wraft.node import Client

async def main(leader, follower, address, token, timeout, differs):
    # While differing commands arrive, the follower has nothing to show, and only a token can move.
    patience = 3.0 if differs else timeout
    writer = Client(Mailing, data_directory=leader, timeout=timeout)
    local = Client(Mailing, data_directory=follower, timeout=patience)
    remote = Client(Mailing, address, token, timeout=timeout)
    seen = []

    async def write():
        for number in count():
            await writer.propose(Mailing.add(f"n{number}+shop@example.org"))
            is_writing.set()

    async def use(client):
        for number in range(3):
            await client.propose(Mailing.add(f"own{number}+shop@example.org"))
            seen.append(await client.read(Mailing.last))
            seen.append(await client.read(Mailing.last_by_library))
        watch = client.watch(Mailing.last)
        seen.extend([await anext(watch), await anext(watch)])
        await watch.aclose()

    async def use_locally():
        async with local:
            await use(local)

    async def run(*command):
        process = await asyncio.create_subprocess_exec(
            sys.executable, "-m", "wraft", *command, "--data", follower, f"--timeout={patience}",
            stdout=asyncio.subprocess.PIPE,
        )
        output, _ = await process.communicate()
        if process.returncode:
            raise RaftError(command)
        answer = json.loads(output)
        seen.append(answer["members"] if command == ("state",) else answer)

    async with writer, remote:
        is_writing = asyncio.Event()
        writing = asyncio.create_task(write())
        await is_writing.wait()
        others = (use_locally(), run("state"), run("query", "last"))
        tasks = [asyncio.create_task(other) for other in others]
        await use(remote)
        for task in tasks:
            with suppress(*[RaftError] * differs):
                await task
        assert not writing.done()
        writing.cancel()
    print(json.dumps(seen))

asyncio.run(main(*sys.argv[1:5], float(sys.argv[5]), sys.argv[6] != "harmless"))
"""


@pytest.mark.parametrize("library", ["harmless", "untagging"])
def test_reads_at_a_follower_with_other_libraries_are_right_under_load(
    servers: Cluster, tmp_path: Path, library: str
) -> None:
    deployment = Deployment(tmp_path)
    leader, _, follower = deployment.start_three(servers, f"lenient lenient {library}")
    assert propose(leader, "fill", size=1_000_000).code == 0
    places = (leader.directory, follower.directory, servers.address_of(follower), servers.token)
    output = subprocess.check_output(
        [sys.executable, "-c", PROGRAM, *places, str(TIMEOUT), library],
        cwd=deployment.program,
        env=os.environ | deployment.environment("lenient"),
    )
    for addresses in json.loads(output):
        assert addresses
        assert all("+shop" in address for address in addresses)
