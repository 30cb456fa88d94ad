"""Three servers are updated while old and new clients write."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.headless.processes import TIMEOUT, Cluster, MemberProcess
from tests.waiting import wait_until
from wraft.node._errors import ExitCode

SHOP = """
from msgspec import Struct
from wraft.core import Context, command, query

class Shop(Struct):
    sold: int = 0

    @command
    def sell(self, context: Context, {count}: int = 1) -> None:
        self.sold += {count}

    @query
    def total(self) -> int:
        return self.sold
"""
HOOK = """
    @staticmethod
    def migrate_command(command, version):
        if "count" in command:
            command["amount"] = command.pop("count")
        return command
"""
SELLER = """
import os, sys, time
from shop import Shop
from wraft.node import Client

count, servers, token = sys.argv[1:]
with Client(Shop, servers, token, timeout=90) as client:
    while not os.path.exists("stop"):
        client.blocking().propose(Shop.sell(int(count)))
        print(count, flush=True)
        assert client.blocking().read(Shop.total)
        time.sleep(0.005)
"""


def release(program: Path, source: str) -> None:
    (program / "shop.py").write_text(source)
    subprocess.run([sys.executable, "-m", "wraft", "release", "shop:Shop"], cwd=program, check=True)


def sales_of(program: Path) -> int:
    return sum(map(int, (program / "sales").read_text().split()))


def wait_for_sale(program: Path) -> None:
    before = sales_of(program)
    wait_until(lambda: sales_of(program) > before)


@contextmanager
def selling(cluster: Cluster, program: Path, count: int) -> Iterator[None]:
    """Run a client, none of whose calls may fail."""
    command = [sys.executable, "-c", SELLER, str(count), ",".join(cluster.addresses), cluster.token]
    with (
        (program / "sales").open("w") as sales,
        subprocess.Popen(command, cwd=program, stdout=sales) as seller,
    ):
        try:
            wait_for_sale(program)
            yield
            wait_for_sale(program)
            (program / "stop").touch()
            assert seller.wait(TIMEOUT) == 0
        finally:
            seller.kill()


def restart(member: MemberProcess, program: Path) -> None:
    member.stop()
    member.program = program
    member.start()
    member.run("wait")
    wait_for_sale(program)


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path, "")
    yield cluster
    cluster.kill()


@pytest.mark.parametrize(
    "ending", ["completed", pytest.param("abandoned", marks=pytest.mark.nightly)]
)
def test_no_write_fails_while_all_servers_are_updated(
    servers: Cluster, tmp_path: Path, ending: str
) -> None:
    (old := tmp_path / "old").mkdir()
    release(old, SHOP.format(count="count"))
    shutil.copytree(old, new := tmp_path / "new")
    release(new, SHOP.format(count="amount") + HOOK)
    a, b, c = members = [servers.member(name, state="shop:Shop") for name in "abc"]
    for member in members:
        member.program = old
        member.start()
    a.init()
    for member in members:
        member.run("wait")
    with selling(servers, old, 2), selling(servers, new, 1):
        restart(a, new)
        restart(b, new)
        refused = a.call("propose", '{"type": "sell", "amount": 5}', "--timeout", "2")
        assert refused.code == ExitCode.NO_LEADER
        assert "needs release 2, and the cluster still uses release 1" in refused.error
        if ending == "completed":
            restart(c, new)
        else:
            restart(a, old)
            restart(b, old)
        number = 2 if ending == "completed" else 1
        wait_until(lambda: all(member.status["state"]["release"] == number for member in members))
    for member in members:
        assert json.loads(member.run("state")) == {"sold": sales_of(old) + sales_of(new)}
