"""`wraft force-new-cluster` warns, asks for confirmation, and changes nothing without it."""

import asyncio
import io
import json
from pathlib import Path
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from tests.waiting import eventually
from wraft.cli import main
from wraft.core import Config, NoLeader, Stopped
from wraft.core._types import generation_of
from wraft.core.memory import MemoryNetwork
from wraft.node import Member
from wraft.node._data_directory import DataDirectory, read_identity
from wraft.node._errors import ExitCode
from wraft.testing.conformance._waiting import until

KEY = "0123456789abcdef0123456789abcdef"
FAST = Config(heartbeat_interval=0.01, election_timeout=0.1)


async def run_three_members(directory: Path) -> int:
    """Leave the data directories of three voters that have applied one command, at this index."""
    network = MemoryNetwork()

    def make(name: str) -> Member[Any]:
        return Member(
            KeyValue(),
            KEY,
            transport=network.transport(),
            data_directory=directory / name,
            config=FAST,
        )

    async with make("a") as a, make("b"), make("c") as c:
        a.node.admin.bootstrap()
        await until(lambda: a.node.status().fault_tolerance == 1, "three voters", 60)
        await eventually(lambda: a.node.status().configuration.settled)
        await a.node.propose(KeyValue.put("k", "v"))
        await until(lambda: c.node.state == KeyValue({"k": "v"}), "the value", 60)
        c.node.host.halt(Stopped("without a snapshot, which would contain the command"))
        return c.node.status().applied_index


class Terminal(io.StringIO):
    """Standard input in which a user types this text."""

    def isatty(self) -> bool:
        return True


@pytest.fixture
def survivor(tmp_path: Path) -> Path:
    asyncio.run(run_three_members(tmp_path))
    return tmp_path / "c"


def node_id(directory: Path) -> str:
    identity = read_identity(directory)
    assert identity is not None
    return identity.node_id


def test_after_the_confirmation_the_survivor_is_the_only_voter(
    survivor: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.stdin", Terminal("force\n"))
    assert main(["force-new-cluster", "--data", str(survivor), "--alone"]) == ExitCode.DONE
    output = capsys.readouterr().err
    for text in (
        f"Member {node_id(survivor)} has",
        node_id(survivor.with_name("a")),
        node_id(survivor.with_name("b")),
        "must NEVER start again",
        "are LOST",
        'Type "force" to continue:',
        "is the only voter of generation 1",
        f"wraft run --data {survivor}",
    ):
        assert text in output

    async def write() -> None:
        transport = MemoryNetwork().transport()
        async with Member(KeyValue(), KEY, transport=transport, data_directory=survivor) as member:
            assert await member.node.propose(KeyValue.put("k", "w")) == "v"
            assert generation_of(member.node.status().term) == 1

    asyncio.run(write())


@pytest.mark.parametrize("skips", [False, True])
def test_a_survivor_takes_no_write_until_others_vote(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], skips: bool
) -> None:
    entry, survivor = asyncio.run(run_three_members(tmp_path)), tmp_path / "c"
    items = {} if skips else {"k": "v"}
    first = ["force-new-cluster", "--skip", str(entry)] if skips else ["force-new-cluster"]
    for command in first, ["force-new-cluster"]:  # The second time, its cluster has one voter.
        assert main([*command, "--data", str(survivor), "--yes"]) == ExitCode.DONE
    network = MemoryNetwork()

    def make(directory: Path) -> Member[Any]:
        transport = network.transport()
        return Member(KeyValue(), KEY, transport=transport, data_directory=directory, config=FAST)

    async def write() -> None:
        async with make(survivor) as member, make(survivor.with_name("second")):
            assert await member.node.read(lambda state: state.items) == items
            with pytest.raises(NoLeader):
                await member.node.propose(KeyValue.put("k", "refused"), timeout=0.1)
            async with make(survivor.with_name("third")):
                assert await member.node.propose(KeyValue.put("k", "w"), timeout=60) == items.get(
                    "k"
                )

    asyncio.run(write())
    assert "Writes wait until two more members vote" in capsys.readouterr().err


def test_without_a_confirmation_nothing_is_changed(
    survivor: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    recover = ["force-new-cluster", "--data", str(survivor)]
    for stdin in Terminal("yes\n"), Terminal(""), io.StringIO("force\n"):
        monkeypatch.setattr("sys.stdin", stdin)
        assert main(recover) == ExitCode.USAGE
        assert "nothing was changed" in capsys.readouterr().err

    directory = DataDirectory.open(survivor, create=False)
    assert main([*recover, "--yes"]) == ExitCode.FAILED
    assert "is running the member in" in capsys.readouterr().err
    directory.close()

    assert main([*recover, "--yes", "--json"]) == ExitCode.DONE
    assert json.loads(capsys.readouterr().out)["generation"] == 1


def test_a_directory_without_a_member_is_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["force-new-cluster", "--data", str(tmp_path), "--yes"]) == ExitCode.FAILED
    assert "has no member" in capsys.readouterr().err
    assert (
        main(["force-new-cluster", "--data", str(tmp_path / "missing"), "--yes"]) == ExitCode.FAILED
    )
    assert "cannot be used: No such file" in capsys.readouterr().err
