"""Three servers are updated while a client writes, as `docs/how_to/updates.md` says."""

from __future__ import annotations

import json
import re
import threading
from pathlib import Path

import pytest

from tests.headless.processes import Cluster, MemberProcess
from tests.waiting import wait_until
from wraft.node._client.command_connection import call_member
from wraft.node._errors import ExitCode
from wraft.node._member.requests import Propose
from wraft.node._service.control_socket import LocalConnector

TUTORIAL = Path(__file__).parents[2] / "docs/how_to/updates.md"
SELL = b'{"type": "sell", "item": "Tea"}'


class Client(threading.Thread):
    """Sells tea without a pause, at any member that is not being restarted."""

    def __init__(self, members: list[MemberProcess]) -> None:
        super().__init__()
        self.members = members
        self.sold: list[int] = []
        self.errors: list[Exception] = []
        self._stopped = threading.Event()

    def run(self) -> None:
        while not self._stopped.is_set():
            member = self.members[len(self.sold) % len(self.members)]
            try:
                result = call_member(LocalConnector(member.directory), Propose(SELL, 30.0))
                self.sold.append(int(result))
            except Exception as error:  # noqa: BLE001 - the test fails for any of them
                self.errors.append(error)
                return

    def wait_for_sales(self) -> None:
        """Wait until two more writes have ended: the first may have started before."""
        count = len(self.sold) + 1
        wait_until(lambda: bool(self.errors) or len(self.sold) > count)

    def stop(self) -> None:
        self._stopped.set()
        self.join()


@pytest.fixture
def programs(tmp_path: Path) -> list[Path]:
    """Directories with the two programs of the tutorial."""
    steps = TUTORIAL.read_text().partition("\n## Update processes\n")[2]
    sources = re.findall(r"^```python\n(.*?)^```", steps, re.MULTILINE | re.DOTALL)[:2]
    directories = [tmp_path / f"version-{number}" for number, _ in enumerate(sources, 1)]
    for directory, source in zip(directories, sources, strict=True):
        directory.mkdir()
        (directory / "shop.py").write_text(source)
    return directories


@pytest.mark.slow
def test_no_write_fails_while_all_servers_are_updated(
    new_cluster: Cluster, programs: list[Path]
) -> None:
    old, new = programs
    members = [new_cluster.member(name, state="shop:Shop") for name in "abc"]
    for member in members:
        member.program = old
        member.start()
    members[0].init()
    for member in members:
        member.run("wait")
    take_back = '{"type": "take_back", "item": "TEA"}'
    client = Client(members)
    client.start()
    try:
        for member in members:
            client.members = [other for other in members if other is not member]
            client.wait_for_sales()
            member.stop()
            member.program = new
            member.start()
            member.run("wait")
            if member is not members[-1]:
                refused = member.call("propose", take_back)
                assert refused.code == ExitCode.OUTCOME_UNKNOWN
                assert (
                    "needs version 2 of the state, but the cluster uses version 1" in refused.error
                )
                assert members[-1].node_id in refused.error
        wait_until(lambda: all(member.status["state"]["version"] == 2 for member in members))
        client.wait_for_sales()
    finally:
        client.stop()
    assert client.errors == []
    assert int(members[0].run("propose", take_back)) >= 0
    sold = json.loads(members[1].run("state"))["sold"]
    assert sold == {"tea": len(client.sold) - 1}
