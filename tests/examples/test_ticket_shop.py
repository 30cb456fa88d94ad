"""The shop sells every seat exactly once, while its leader is killed and its State is updated."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http import HTTPStatus
from pathlib import Path
from random import Random
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from tests.documents import blocks
from tests.examples.services import Service, running
from tests.headless.processes import TIMEOUT
from tests.waiting import wait_until
from tools.harness.ports import free_tens
from tools.harness.repository import ROOT
from wraft.core import Role, Status
from wraft.node._client.command_connection import call_member
from wraft.node._errors import RequestFailed
from wraft.node._member.requests import GetStatus
from wraft.node._service.control_socket import LocalConnector

SERVERS = (1, 2, 3)
CHECKS = "        for seat in seats:\n"
MIGRATE = """
    @staticmethod
    def migrate(stored, version):
        return stored | {"sold": {seat: order.lower() for seat, order in stored["sold"].items()}}
"""


def edit(file: Path, old: str, new: str) -> None:
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def make_release_2(file: Path) -> None:
    """Make the ids of orders case-insensitive, which changes both a command and stored values."""
    edit(file, CHECKS, f"        order = order.lower()\n{CHECKS}")
    file.write_text(file.read_text() + MIGRATE)
    wraft = Path(sys.executable).with_name("wraft")
    subprocess.run([wraft, "release", "tickets:Tickets"], cwd=file.parent, check=True)


class Servers:
    """The servers, which the shop's script restarts whenever they stop."""

    def __init__(self, data: Path) -> None:
        self._data = data

    def status(self, number: int) -> Status:
        return call_member(LocalConnector(self._data / f"server{number}"), GetStatus()).status

    def leader(self) -> int | None:
        return next((n for n in SERVERS if self.status(n).role is Role.LEADER), None)

    def pid(self, number: int) -> str:
        return (self._data / f"server{number}.pid").read_text()

    def wait_until_restarted(self, number: int, pid: str) -> None:
        def has_rejoined() -> bool:
            try:
                status = self.status(number)
            except RequestFailed:
                return False
            return status.leader is not None and len(status.connected) == 2

        wait_until(lambda: self.pid(number) not in {pid, ""})
        wait_until(has_rejoined)


class Buyers:
    """Competes for seats, and records what the shop has confirmed."""

    def __init__(self, url: str) -> None:
        self._url = url
        self.confirmed: list[tuple[int, str]] = []

    def buy_block(self, first: int, interrupt: Callable[[], object]) -> None:
        """Order 100 seats, singly and in overlapping pairs, and call `interrupt` in the middle."""
        block = range(first, first + 100)
        wishes = [[seat] for seat in block] + [[seat, seat + 1] for seat in block[:-1]]
        tasks: list[Callable[[], object]] = [partial(self._buy, seats) for seats in wishes]
        Random(first).shuffle(tasks)
        tasks.insert(20, interrupt)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda task: task(), tasks))

    def _buy(self, seats: list[int]) -> None:
        order = f"Order-{seats[0]}-{len(seats)}"
        headers = {"Content-Type": "application/json"}
        url, body = f"{self._url}/orders/{order}", json.dumps(seats).encode()

        def is_answered() -> bool:
            try:
                urlopen(Request(url, body, headers, method="PUT"), timeout=TIMEOUT).close()
            except HTTPError as error:
                error.close()
                if error.code not in {HTTPStatus.CONFLICT, HTTPStatus.SERVICE_UNAVAILABLE}:
                    raise
                return error.code == HTTPStatus.CONFLICT
            self.confirmed.extend([(seat, order.lower()) for seat in seats])
            return True

        wait_until(is_answered)


def test_it_sells_out_through_a_crash_and_a_rolling_update(tmp_path: Path) -> None:
    (command,) = blocks(ROOT / "examples/ticket_shop/README.md", "sh")
    shop = shutil.copytree(ROOT / "examples/ticket_shop", tmp_path / "copy/ticket_shop")
    ports = free_tens()
    edit(shop / "run.sh", ":740", f":{ports}")
    url = f"http://127.0.0.1:{ports}0"
    servers, buyers = Servers(tmp_path / "build/ticket_shop"), Buyers(url)

    def restart_during_sale(number: int, how: signal.Signals, first: int) -> None:
        pid = servers.pid(number)
        buyers.buy_block(first, lambda: os.kill(int(pid), how))
        servers.wait_until_restarted(number, pid)

    with running(command.replace("examples/", "copy/"), tmp_path, UVICORN_PORT=f"{ports}0") as log:
        web = Service(10 * ports, log)
        web.wait_until_it_works("/orders")
        with urlopen(url, timeout=TIMEOUT) as page:
            assert b"EventSource" in page.read()
        with urlopen(f"{url}/remaining", timeout=TIMEOUT) as events:
            counts = (int(line[5:]) for line in events if line.startswith(b"data:"))
            seen = [next(counts)]

            restart_during_sale(wait_until(servers.leader), signal.SIGKILL, 1)
            make_release_2(shop / "tickets.py")
            for number in SERVERS:
                restart_during_sale(number, signal.SIGTERM, 100 * number + 1)
            buyers.buy_block(401, lambda: None)

            while seen[-1]:
                seen.append(next(counts))
        assert seen[0] == 500
        assert seen == sorted(set(seen), reverse=True)

        wait_until(lambda: all(servers.status(n).state.release == 2 for n in SERVERS))
        pages = [web.call(f"/orders?first={first}") for first in range(1, 501, 100)]
        stored = [(int(seat), order) for page in pages for seat, order in page.items()]
        assert [seat for seat, _ in stored] == [*range(1, 501)]
        assert sorted(buyers.confirmed) == stored
