"""The requests of commands, carried out on a running member."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any, ClassVar

import msgspec
import pytest

from tests.keyvalue import KeyValue
from tests.unit.node.member.members import failure, result
from wraft.core import Config, Context, State
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.node import Member
from wraft.node._errors import ExitCode
from wraft.node._member.requests import (
    ChangeMembers,
    GetState,
    GetStatus,
    Propose,
    TakeSnapshot,
    Transfer,
)
from wraft.testing.conformance._waiting import until

KEY = "0123456789abcdef0123456789abcdef"
FAST = Config(heartbeat_interval=0.01, election_timeout=0.1)


@asynccontextmanager
async def make_member(
    state: State,
    network: MemoryNetwork | None = None,
    *,
    bootstrap: bool = True,
    storage: MemoryStorage | None = None,
) -> AsyncIterator[Member[Any]]:
    transport = (network or MemoryNetwork()).transport()
    async with Member(state, KEY, transport=transport, storage=storage, config=FAST) as member:
        if bootstrap:
            await member.init(alone=True)
        yield member


@pytest.fixture
async def member() -> AsyncIterator[Member[Any]]:
    """The only member of a key/value store."""
    async with make_member(KeyValue()) as member:
        yield member


def propose(command: Any, seconds: float = 10) -> Propose:
    return Propose(msgspec.json.encode(command), seconds)


PUT = {"type": "put", "key": "k", "value": "v"}


async def test_a_json_command_returns_the_result_of_apply(member: Member[Any]) -> None:
    assert await result(member, propose(PUT)) is None
    assert await result(member, propose(PUT)) == "v"
    assert await result(member, GetState(10)) == {"items": {"k": "v"}}
    assert await result(member, GetState(10, local=True)) == {"items": {"k": "v"}}
    failed = await failure(member, propose({"type": "unknown"}))
    assert failed.code == ExitCode.FAILED
    assert "not a valid command of tests.keyvalue:KeyValue: " in str(failed)


async def test_the_report_describes_the_member_and_its_process(tmp_path: Path) -> None:
    (tmp_path / "journal.sqlite").write_bytes(b"x" * 100)
    (tmp_path / "journal.sqlite-wal").write_bytes(b"x" * 20)
    (tmp_path / "member.json").write_bytes(b"x" * 3)
    async with make_member(KeyValue()) as member:
        member.data_directory = tmp_path
        report = await result(member, GetStatus())
    assert report.status.node_id == member.node_id
    assert report.storage_bytes == 120
    assert report.introducers == ()
    assert report.connections == {}


class Ledger(msgspec.Struct):
    total: int = 0

    def apply(self, add: int, context: Context) -> int:
        if add < 0:
            raise ValueError("must not be negative")
        self.total += add
        return self.total


async def test_an_error_in_apply_is_the_answer() -> None:
    async with make_member(Ledger()) as member:
        assert await result(member, propose(5)) == 5
        assert await result(member, GetState(10)) == {"total": 5}
        failed = await failure(member, propose(-1))
        assert (failed.code, failed.error) == (ExitCode.FAILED, "CommandFailed")
        assert str(failed) == "ValueError: must not be negative"


class Line(msgspec.Struct):
    fee: int = 0


class Invoice(msgspec.Struct):
    def apply(self, line: Line, context: Context) -> None: ...


async def test_a_misspelt_field_is_an_error() -> None:
    async with make_member(Invoice()) as member:
        assert str(await failure(member, propose({"fees": 1}))).endswith("Line has no field `fees`")


class NotJson:
    """Returns something that JSON cannot represent, and cannot be stored in a snapshot."""

    def __init__(self) -> None:
        self.applied = 0

    rollback: ClassVar[bool] = False

    def apply(self, command: int, context: Context) -> dict[tuple[int, int], int]:
        self.applied += command
        return {(command, command): command}

    def snapshot(self) -> bytes:
        raise ValueError("this state has no snapshot")

    def restore(self, data: bytes) -> None:
        pass


async def test_a_result_that_json_cannot_represent_does_not_look_like_a_failed_command() -> None:
    state = NotJson()
    async with make_member(state) as member:
        failed = await failure(member, propose(5))
        assert state.applied == 5
        assert failed.code == ExitCode.RESULT_LOST
        assert "the command was applied, but its result cannot be converted" in str(failed)
        failed = await failure(member, GetState(10))
        assert "a state of NotJson cannot be converted to JSON" in str(failed)


async def test_without_a_leader_only_local_reads_work() -> None:
    async with make_member(KeyValue(), bootstrap=False) as member:
        for request in GetState(0.01), propose(PUT, 0.01):
            assert (await failure(member, request)).code == ExitCode.NO_LEADER
        assert await result(member, GetState(0.01, local=True)) == {"items": {}}


async def test_the_outcome_is_unknown_if_the_member_stops_during_a_command() -> None:
    put = propose(PUT, 60)
    async with make_member(KeyValue(), bootstrap=False) as member:
        response = asyncio.create_task(failure(member, put))
        await asyncio.sleep(0)
    failed = await response
    assert failed.code == ExitCode.OUTCOME_UNKNOWN
    late = await failure(member, put)
    assert (late.code, late.error) == (ExitCode.FAILED, "Stopped")


async def test_members_and_the_leader_can_be_changed() -> None:
    network = MemoryNetwork()
    async with (
        make_member(KeyValue(), network) as a,
        make_member(KeyValue(), network, bootstrap=False) as b,
        make_member(KeyValue(), network, bootstrap=False) as c,
    ):
        await until(
            lambda: len(b.node.status().voters) == 3 and b.node.status().configuration.settled,
            "voters",
            60,
        )
        assert await result(b, Transfer(10, c.node_id)) == c.node_id
        assert await result(b, ChangeMembers(30, demote=(a.node_id,))) > 0
        assert a.node_id in c.node.status().learners
        for _ in range(2):  # removing a member again is not an error
            await result(b, ChangeMembers(30, remove=(a.node_id,)))
            assert c.node.status().configuration.tombstones == (a.node_id,)
        failed = await failure(b, ChangeMembers(30, remove=("0" * 16,)))
        assert failed.error == "OperationRefused"
        assert "there is no member 0000000000000000" in str(failed)


async def test_a_snapshot_is_stored_before_the_response() -> None:
    storage = MemoryStorage()
    async with make_member(KeyValue(), storage=storage) as member:
        await result(member, propose(PUT))
        index = await result(member, TakeSnapshot(10))
        assert index == member.node.status().applied_index
        assert storage.stored_checkpoint is not None
        assert await result(member, TakeSnapshot(10)) == index


async def test_a_snapshot_that_fails_is_reported() -> None:
    async with make_member(NotJson()) as member:
        await failure(member, propose(1))
        assert "this state has no snapshot" in str(await failure(member, TakeSnapshot(60)))
    assert (await failure(member, TakeSnapshot(10))).error == "Stopped"
