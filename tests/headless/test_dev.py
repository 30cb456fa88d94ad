"""`wraft dev` keeps a draft's data through edits, and the tools do not start an author's script."""

import asyncio
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from runpy import run_path

import pytest

from tests.keyvalue import KeyValue
from tests.waiting import wait_until
from tools.harness.ports import free_tens
from wraft.node import Client, Member
from wraft.transport.common import new_key

WRAFT = str(Path(sys.executable).with_name("wraft"))
TICKETS = """\
from msgspec import Struct
from wraft.core import Refused, command, query


class Tickets(Struct):
    sold: int = 0

    @command
    def buy(self, count: int) -> int:
        if count > 5:
            raise Refused("Too many.")
        self.sold += count * 1
        return self.sold

    @query
    def total(self) -> int:
        return self.sold
"""


def wraft(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [WRAFT, *arguments], cwd=folder, capture_output=True, text=True, check=False
    )


class Dev:
    """`wraft dev` in a terminal of its own."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.file = folder / "tickets.py"
        self.file.write_text(TICKETS)
        self.port = free_tens() * 10
        self._output = folder / "output.txt"
        self.start()

    def start(self) -> None:
        self._seen = 0
        with self._output.open("w") as output:
            self.process = subprocess.Popen(
                [WRAFT, "dev", "tickets:Tickets", "--port", str(self.port)],
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )

    def expect(self, pattern: str) -> re.Match[str]:
        """Wait for this output, and return it with what came since the last call."""
        search = re.compile(rf"(?s).*?{pattern}").match
        found = wait_until(
            lambda: search(self._output.read_text(), self._seen), self._output.read_text
        )
        self._seen = found.end()
        return found

    def edit(self, old: str, new: str, expected: str = "is running again") -> None:
        assert old in self.file.read_text()
        self.file.write_text(self.file.read_text().replace(old, new))
        self.expect(expected)

    def run(self, *arguments: str, member: int = 0) -> str:
        done = wraft(self.folder, *arguments, "--data", f".wraft-dev/tickets.Tickets/{member}")
        return (done.stdout + done.stderr).strip()

    def buy(self, count: int) -> str:
        return self.run("propose", f'{{"type": "buy", "count": {count}}}')


@pytest.fixture
def dev(tmp_path: Path) -> Iterator[Dev]:
    dev = Dev(tmp_path)
    yield dev
    with suppress(ProcessLookupError):
        os.killpg(dev.process.pid, signal.SIGKILL)
    dev.process.wait()


def test_the_line_that_costs_a_query_its_fast_path_is_named(dev: Dev) -> None:
    dev.expect("Press Ctrl-C")
    named = r"tickets\.py:17: the query Tickets\.total is not evidently read-only: `return getattr"
    dev.edit(
        "-> int:\n        return self.sold", "-> int:\n        return getattr(self, 'sold')", named
    )


def test_the_data_survives_edits_mistakes_and_ctrl_c(dev: Dev) -> None:
    dev.expect("Press Ctrl-C")
    assert dev.buy(2) == "2"
    dev.buy(9)
    dev.expect(r"buy\(count=2\) -> 2\nbuy\(count=9\) was refused: Too many.")
    assert "this cluster is a draft" in dev.run("status")
    assert "This cluster is a draft" in dev.run("doctor")

    dev.edit("* 1", "* 3")
    assert dev.buy(1) == "5"
    dev.edit("* 3", "* (", r"SyntaxError.*tickets.py, line \d+.*when you save")
    dev.edit("* (", "* 1 / 0")
    dev.buy(1)
    dev.expect(r'has failed:\n  File "[^"]*tickets.py", line 12.*ZeroDivisionError')
    dev.edit("1 / 0", "1")
    dev.edit("sold", "gone", "no field `sold`.*Undo the edit.*when you save")
    dev.edit("gone", "sold")
    dev.edit("        return self.sold\n\n", "        print('debug')\n        return self.sold\n\n")
    assert dev.buy(1) == "6"

    os.killpg(dev.process.pid, signal.SIGINT)
    assert dev.process.wait() == 0
    rest = dev.expect(r"\Z")[0]
    assert (rest.count("debug"), "Traceback" in rest) == (3, False), rest
    dev.start()
    dev.expect("Press Ctrl-C")
    assert [dev.run("query", "total", member=number) for number in range(3)] == ["6"] * 3


def test_no_acknowledged_write_changes_when_the_code_is_edited_under_load(dev: Dev) -> None:
    """A member that replayed a command would get another total than the client has seen."""
    printed = dev.expect(r'Client\(Tickets, "(.*?)", "(.*?)"\)')
    tickets = run_path(str(dev.file))["Tickets"]
    with Client(tickets, printed[1], printed[2], timeout=120) as connected:
        client, total = connected.blocking(), 0
        for old, new in (1, 10), (10, 100), (100, 1000):
            dev.file.write_text(dev.file.read_text().replace(f"* {old}\n", f"* {new}\n"))
            step = old
            while step == old:
                result = client.propose(tickets.buy(1))
                step, total = result - total, result
            assert step == new
    assert [dev.run("query", "total", member=number) for number in range(3)] == [str(total)] * 3


def test_only_released_code_can_be_promoted(dev: Dev) -> None:
    dev.expect("Press Ctrl-C")
    dev.run("backup", "draft.backup")
    promote = ("restore", "draft.backup", "--promote", "--state", "tickets:Tickets", "--data", "db")
    assert "run `wraft release tickets:Tickets` first" in wraft(dev.folder, *promote).stderr
    wraft(dev.folder, "release", "tickets:Tickets")
    assert wraft(dev.folder, *promote).returncode == 0


def test_deleting_the_data_starts_again_with_none(dev: Dev) -> None:
    dev.expect("Press Ctrl-C")
    assert dev.buy(2) == "2"
    (dev.folder / ".wraft-dev").rename(dev.folder / "trash")
    assert "Traceback" not in dev.expect("was deleted.*when you save")[0]
    dev.edit("Too many", "No", "Press Ctrl-C")
    assert dev.buy(1) == "1"


def test_the_members_end_if_wraft_dev_is_killed(dev: Dev) -> None:
    dev.expect("Press Ctrl-C")
    dev.process.kill()
    wait_until(lambda: "is not running" in dev.run("status"))


def test_an_unknown_module_is_an_error(tmp_path: Path) -> None:
    done = wraft(tmp_path, "dev", "nowhere:Tickets")
    assert (done.returncode, "there is no module nowhere" in done.stderr) == (1, True)


# --- other commands -------------------------------------------------------------------------------

SCRIPT = """
import asyncio
from wraft.core import Node
from wraft.node import Client, Member
from wraft.transport.common import new_key

async def main():
    async with {start}:
        open("started", "w")

asyncio.run(main())
"""


@pytest.mark.parametrize(
    "start",
    [
        "Node(Tickets())",
        "Member(Tickets(), new_key(), listen='127.0.0.1:0', data_directory='data')",
        "Client(Tickets, data_directory='data')",
    ],
    ids=["Node", "Member", "Client"],
)
def test_wraft_release_does_not_run_an_unguarded_script(tmp_path: Path, start: str) -> None:
    file = tmp_path / "tickets.py"
    file.write_text(TICKETS + SCRIPT.format(start=start))
    done = wraft(tmp_path, "release", "tickets:Tickets")
    assert re.search(r'under `if __name__ == "__main__":` \(.*tickets.py:\d+\)', done.stderr)
    assert {path.name for path in tmp_path.iterdir()} <= {"tickets.py", "__pycache__"}

    guarded = 'if __name__ == "__main__":\n    asyncio.run('
    file.write_text(file.read_text().replace("asyncio.run(", guarded))
    assert "made release 1" in wraft(tmp_path, "release", "tickets:Tickets").stdout


async def test_status_and_doctor_reach_an_embedded_member(tmp_path: Path) -> None:
    async with Member(
        KeyValue(), new_key(), listen="127.0.0.1:0", data_directory=tmp_path
    ) as member:
        await member.init(alone=True)
        for name in "status", "doctor":
            done = await asyncio.to_thread(wraft, tmp_path, name, "--data", ".")
            assert member.node_id in done.stdout, done
    assert "is not running" in wraft(tmp_path, "status", "--data", ".").stderr


def test_init_gives_up_on_a_member_that_has_crashed(tmp_path: Path) -> None:
    assert wraft(tmp_path, "run", "--state", "nowhere:Tickets", "--data", "data").returncode
    done = wraft(tmp_path, "init", "--data", "data")
    assert "If you have started it, see its log" in done.stderr
