"""A `Member` as a program uses it."""

import asyncio
import shutil
import socket
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any, ClassVar, get_args

import pytest
from msgspec import Struct
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.tills import as_releases
from tests.unit.node.member.members import FAST, KEY, make_member
from wraft.core import Context, InvalidConfig, Node, name_of
from wraft.core._types import CLOSED
from wraft.core.errors import InvalidState
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.node import DataDirectoryInUse, DataDirectoryRefused, Member, Metrics
from wraft.node._data_directory import default_name
from wraft.testing.conformance._waiting import until
from wraft.transport.common import new_node_id
from wraft.transport.common.node_id import is_member_name

LINK = f"http://localhost:8000/todo/#{KEY}/"


async def test_three_members_form_a_cluster() -> None:
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        one, two, three = [
            await stack.enter_async_context(make_member(LINK, transport=network.transport()))
            for _ in range(3)
        ]
        one.node.admin.bootstrap()
        await until(lambda: one.node.status().fault_tolerance == 1, "three voters", 60)
        assert set(one.node.status().voters) == {one.node_id, two.node_id, three.node_id}
        await three.node.propose(KeyValue.put("colour", "red"))
        assert await two.node.read(lambda state: state.items) == {"colour": "red"}
    assert two.introducer_transport is None
    assert two.peer_stats() == {}
    assert type(KeyValue.delete("colour")) in get_args(two.command_type)
    assert two.state_reference == "tests.keyvalue:KeyValue"


@pytest.mark.slow
async def test_a_member_stops_and_says_why_after_a_page_has_made_a_new_link() -> None:
    async with make_member() as member:
        await member.init(alone=True)
        await member.node.admin.set_metadata({CLOSED: b""})
        await until(lambda: member.node.status().error is not None, "the stop", 60)
        assert "Ask for the new link" in str(member.node.status().error)


@pytest.mark.real_clock
async def test_a_data_directory_keeps_the_member_and_its_data(tmp_path: Path) -> None:
    async with make_member(data_directory=tmp_path) as first:
        await first.init(alone=True)
        await first.node.propose(KeyValue.put("k", "v"))
        with pytest.raises(DataDirectoryInUse):
            await make_member(data_directory=tmp_path).__aenter__()
    with pytest.raises(DataDirectoryRefused, match="another cluster"):
        await make_member(KEY[::-1], data_directory=tmp_path).__aenter__()
    async with make_member(data_directory=str(tmp_path)) as again:
        assert again.node_id == first.node_id
        assert await again.node.read(lambda state: state.items) == {"k": "v"}


class Sum(Struct):
    total: int = 0

    def apply(self, number: int, context: Context) -> None:
        self.total += number


@pytest.mark.real_clock
async def test_a_restart_after_a_clean_shutdown_replays_nothing(tmp_path: Path) -> None:
    applied = 0
    for state, total in ((Sum(), 1), (Sum(), 2), (Sum(), 3)):
        transport = MemoryNetwork().transport()
        async with Member(state, KEY, transport=transport, data_directory=tmp_path) as member:
            assert member.node.status().log.snapshot_index >= applied
            if not member.node.status().voters:
                await member.init(alone=True)
            await member.node.propose(1)
            assert state.total == total
            applied = member.node.status().applied_index


async def test_a_program_whose_version_is_not_in_use_can_be_rolled_back() -> None:
    class Renamed(Struct):
        app_name: ClassVar[str] = "Sum"
        amount: int = 0

        def apply(self, number: int, context: Context) -> None:
            self.amount += number

        @staticmethod
        def migrate(data: dict[str, int], version: int) -> dict[str, int]:
            return {"amount": data["total"]}

    as_releases(Sum, Renamed)

    network, storage = MemoryNetwork(), MemoryStorage()
    async with Member(Sum(), KEY, transport=network.transport(), config=FAST) as old:
        await old.init(alone=True)
        for state in (Renamed(), Sum()):
            async with Member(
                state, KEY, transport=network.transport(), storage=storage, node_id="b", config=FAST
            ) as member:
                await member.node.propose(1)
                await member.node.read(lambda _: None)
        assert state == Sum(2)


@pytest.mark.real_clock
async def test_an_empty_data_directory_gives_a_new_member_of_the_same_name(tmp_path: Path) -> None:
    async with make_member(data_directory=tmp_path / "a") as first:
        pass
    async with make_member(data_directory=tmp_path / "b", name="db1") as named:
        assert name_of(named.node_id) == "db1"
    shutil.rmtree(tmp_path / "a")
    async with make_member(data_directory=tmp_path / "a") as again:
        assert again.node_id != first.node_id
        assert name_of(again.node_id) == name_of(first.node_id) != ""
    with pytest.raises(InvalidConfig, match="name is 'DB1', but must be 1 to 32 of a-z"):
        make_member(name="DB1")
    with pytest.raises(InvalidConfig, match="node_id cannot be combined with name"):
        make_member(name="db1", node_id="db1-12345678")


class WithoutTypes:
    def apply(self, command, context):  # type: ignore[no-untyped-def]
        return command


def test_an_invalid_state_is_refused_before_anything_is_written(tmp_path: Path) -> None:
    with pytest.raises(InvalidState):
        Member(WithoutTypes(), KEY, transport=MemoryNetwork().transport(), data_directory=tmp_path)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    "options, message",
    [
        ({"transport": None}, "pass listen, join, introducer, keeper or transport"),
        ({"introducer": "ws://h/v1"}, "transport cannot be combined with other network"),
        ({"listen": ":7400"}, "transport cannot be combined with other network"),
        ({"data_directory": "x", "storage": MemoryStorage()}, "data_directory cannot be combined"),
        ({"data_directory": "x", "node_id": "a"}, "data_directory cannot be combined"),
        ({"key": None}, "cluster_key is None, but must be a cluster key"),
        ({"data_directory": ""}, "data_directory is '', but must name a directory"),
        ({"storage": "x"}, "storage is 'x', but must be an object with load, append"),
        ({"transport": "x"}, "transport is 'x', but must be an object with start, send, stop"),
        ({"on_event": print}, "transport cannot be combined with other network"),
        ({"metrics": True}, "metrics is True, but must be an object with measure"),
        ({"storage": MemoryStorage(), "node_id": ""}, "node_id is '', but must be"),
    ],
)
def test_invalid_arguments_are_refused(options: dict[str, Any], message: str) -> None:
    with pytest.raises(InvalidConfig, match=message):
        make_member(**options)


@pytest.mark.parametrize("stores", [False, True])
async def test_only_a_member_that_stores_takes_the_vote_of_a_window(*, stores: bool) -> None:
    """Otherwise a bot that ends would take the cluster with it."""
    network = MemoryNetwork()
    config = replace(FAST, voter_priority=1, replacement_timeout=0.01)
    window: Node[Any] = Node(
        KeyValue(),
        node_id="a" * 16,
        storage=MemoryStorage(),
        transport=network.transport(),
        config=config,
        bootstrap=True,
    )
    storage = MemoryStorage()
    storage.is_volatile = not stores
    async with window, make_member(transport=network.transport(), storage=storage) as bot:
        await bot.node.propose(KeyValue.put("bid", "6"))
        if stores:
            await until(lambda: set(window.status().voters) == {bot.node_id}, "its vote", 60)
        else:
            await asyncio.sleep(20 * config.replacement_timeout)
            assert set(window.status().voters) == {window.node_id}


@pytest.mark.parametrize("priority", [0, 1, 2])
@pytest.mark.parametrize("kind", ["node", "member", "measured member"])
async def test_a_member_that_stores_continues_after_two_that_do_not(
    kind: str, priority: int
) -> None:
    network = MemoryNetwork()
    config = replace(FAST, replacement_timeout=0.01)

    async def visit(stack: AsyncExitStack) -> Node[KeyValue]:
        options: dict[str, Any] = {"transport": network.transport(), "config": config}
        if kind != "member":
            options.update(storage=MemoryStorage(), node_id=new_node_id())
        if kind == "node":
            return await stack.enter_async_context(Node(KeyValue(), **options))
        metrics = None if kind == "member" else Metrics()
        member = Member(KeyValue(), KEY, metrics=metrics, **options)
        return (await stack.enter_async_context(member)).node

    async with Node(
        KeyValue(),
        node_id="a",
        storage=MemoryStorage(),
        transport=network.transport(),
        config=replace(config, voter_priority=priority, is_volatile=False),
        bootstrap=True,
    ) as stored:
        async with AsyncExitStack() as stack:
            for visitor in await visit(stack), await visit(stack):
                await visitor.propose(KeyValue.put("bid", "6"))
            await asyncio.sleep(100 * config.replacement_timeout)
            assert set(stored.status().voters) == {"a"}
        await stored.propose(KeyValue.put("bid", "7"))


@pytest.mark.slow
async def test_members_that_store_nothing_found_a_cluster_of_three() -> None:
    network = MemoryNetwork()
    one, two, three = (make_member(transport=network.transport()) for _ in range(3))
    async with one, two, three:
        await until(lambda: len(one.node.status().peers.voter_priorities) == 3, "their headers", 60)
        await one.init(timeout=20)
        assert len(one.node.status().voters) == 3


# --- The default names of members ----------------------------------------------------------------


def test_the_same_directory_on_the_same_host_gives_the_same_name(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(socket, "gethostname", lambda: "DB_1.example.org")
    monkeypatch.chdir(tmp_path)
    name = default_name(Path("a"))
    assert name.startswith("db-1-")
    assert name == default_name(tmp_path / "b" / ".." / "a")
    assert name != default_name(tmp_path / "b")


@pytest.mark.parametrize("host", ["", "-", "ä", "x" * 63])
def test_every_host_name_gives_a_valid_name(monkeypatch: pytest.MonkeyPatch, host: str) -> None:
    monkeypatch.setattr(socket, "gethostname", lambda: host)
    assert is_member_name(default_name(Path("a")))
