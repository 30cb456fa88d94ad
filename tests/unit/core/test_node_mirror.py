"""Only commands change the data, and a wrong value locks nobody out."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from threading import Lock
from typing import Any, ClassVar

import msgspec
import pytest
from msgspec import Struct

from tests.unit.core.careless import DEFAULTS, WRONG_VALUES, Careless, Item, texts
from tests.unit.core.kept_cluster import Devices, enter
from tests.unit.core.releases import Code, builds_in, data_of
from tests.unit.core.replay import RECORDED, Site
from tests.waiting import eventually
from wraft.core import Context, Node, Refused, Viewer, command
from wraft.core.errors import InvalidState, ResultLost, StateFailed
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.unstable import copy_of

Route = Callable[[Node[Careless], Careless], Awaitable[object]]


def alone(state: Any) -> Node[Any]:
    transport = MemoryNetwork().transport()
    return Node(state, node_id="a", storage=MemoryStorage(), transport=transport, bootstrap=True)


async def through_the_property(node: Node[Careless], _: Careless) -> None:
    node.state.items.pop()


async def through_the_instance(_: Node[Careless], state: Careless) -> None:
    state.items[0].text = "wrong"


async def inside_a_query(node: Node[Careless], _: Careless) -> None:
    await node.read(lambda state: state.items.reverse())


async def inside_a_callback(node: Node[Careless], _: Careless) -> None:
    def clear(state: Any) -> None:
        state.items.clear()

    node.host.submit_read(clear)
    await node.admin.confirm_leader()


async def through_a_result(node: Node[Careless], _: Careless) -> None:
    (await node.read(lambda state: state.items))[0].tags.append("wrong")


async def through_an_export(node: Node[Careless], _: Careless) -> None:
    node.host.contents.state.items.clear()
    node.host.salvage()[0].state.items.clear()


async def through_an_observer(node: Node[Careless], _: Careless) -> None:
    def meddle(call: Any, item: Item) -> None:
        call.tags.append("wrong")
        item.tags.append("wrong")

    stop = node.observe_applied(meddle)
    await node.propose(Careless.add("tea", ["green"]))
    stop()
    assert node.state.items[-1].tags == ["green"]
    await node.propose(Careless.remove_last())


REPORTED = [through_the_property, through_the_instance, inside_a_query, inside_a_callback]
HARMLESS = [through_a_result, through_an_export, through_an_observer]


@pytest.mark.parametrize("route", [*REPORTED, *HARMLESS])
async def test_a_change_outside_a_command_reaches_nobody(route: Route) -> None:
    site, state, right = Site(), Careless(), [Item("milk"), Item("eggs")]
    async with site.run(state) as ann:
        await site.keep(ann, 1)
        await ann.propose_many([Careless.add("milk"), Careless.add("eggs")])
        await route(ann, state)
        assert ann.host.contents.state.items == right
        assert len(json.loads(ann.admin.export_json())["items"]) == 2
        ann.admin.take_snapshot()
        await asyncio.sleep(RECORDED)
        assert state.items == right
        assert ("Careless.items" in str(ann.status().state.undone_change)) == (route in REPORTED)
    for name in "ann", "newcomer":
        async with site.run(Careless(), name) as node:
            assert await node.read(lambda state: state.items) == right


async def test_observers_learn_that_a_change_was_undone() -> None:
    async with alone(Careless()) as node:
        await node.propose(Careless.add("milk"))
        await asyncio.sleep(100)
        seen: list[list[str]] = []
        node.observe_state(lambda: seen.append(texts(node.state)))
        node.state.items.clear()
        assert await eventually(lambda: seen) == [["milk"]]


async def test_a_command_that_fails_only_on_the_modified_state_is_applied() -> None:
    async with alone(state := Careless()) as node:
        await node.propose(Careless.add("milk"))
        state.items.clear()
        await node.propose(Careless.tag("fresh"))
        assert state.items == [Item("milk", ["fresh"])]


@pytest.mark.parametrize(
    "query",
    [
        lambda state: state.items,
        lambda state: tuple(state.items),
        lambda state: reversed(state.items),
        lambda state: (item for item in state.items),
        lambda state: dict(enumerate(state.items)).values(),
    ],
)
async def test_later_commands_do_not_change_what_was_read(query: Callable[[Any], Any]) -> None:
    async with alone(Careless()) as node:
        await node.propose(Careless.add("milk"))
        result = await node.read(query)
        await node.propose_many([Careless.tag("fresh"), Careless.add("eggs")])
        assert list(result) == [Item("milk")]


async def test_a_queued_command_keeps_its_arguments() -> None:
    async with alone(Careless()) as node:
        item = node.host.enqueue(Careless.add("milk", tags := ["fresh"]))
        tags.clear()
        assert item.command.tags == ["fresh"]


@pytest.mark.parametrize("source", ["global", "class", "cache"])
async def test_a_state_gets_its_own_copy_of_a_global(source: str) -> None:
    async with alone(Careless()) as node:
        await node.propose_many([Careless.share(source), Careless.tag("sea"), Careless.add("")])
        assert node.state.items == node.host.contents.state.items == [Item(source, ["salt", "sea"])]
        assert DEFAULTS == Careless.STAPLES["kitchen"] == ["salt"]


@dataclass(slots=True)
class Note:
    at: datetime
    words: set[str]


@dataclass
class Notes:
    rollback: ClassVar[bool] = False
    notes: list[Note] = field(default_factory=list)
    ratio: float = float("nan")

    @command
    def note(self, context: Context, words: set[str]) -> None:
        self.notes.append(Note(datetime.fromtimestamp(context.now, UTC), words))
        self.ratio += 1
        if "no" in words:
            raise Refused("No.")


async def test_sets_nans_and_refusals_without_rollback_raise_no_alarm() -> None:
    async with alone(Notes()) as node:
        for words in set(map(str, range(100))), {"no"}:
            with suppress(Refused):
                await node.propose(Notes.note(words))
        node.host.contents.state.notes[0].words.clear()
        assert [len(note.words) for note in node.state.notes] == [100, 1]
        assert node.status().state.undone_change is None


async def test_a_state_that_holds_data_is_refused() -> None:
    async with alone(state := Careless()) as node:
        await node.propose(Careless.add("milk"))
    with pytest.raises(InvalidState, match=r"Careless.items differs from that of a new Careless"):
        alone(state)


def test_a_state_that_cannot_be_copied_is_led_to_an_observer() -> None:
    class Locked:
        def __init__(self) -> None:
            self.lock = Lock()

        @command
        def nothing(self, context: Context) -> None: ...
        def snapshot(self) -> bytes:
            return b""

        def restore(self, data: bytes) -> None: ...

    with pytest.raises(InvalidState, match="observe_applied") as raised:
        alone(Locked())
    assert "mirror" not in str(raised.value)
    alone(type("Unmirrored", (Locked,), {"mirror": False})())


class Chain(Struct):
    next: "Chain | None" = None

    @command
    def grow(self, context: Context, links: int) -> None:
        for _ in range(links):
            self.next = Chain(self.next)


async def test_a_deeply_nested_state_can_be_copied() -> None:
    async with alone(Chain()) as node:
        await node.propose(Chain.grow(450))
        assert (await node.read(lambda chain: chain)).next is not node.state.next


def test_a_viewer_undoes_a_change() -> None:
    viewer = Viewer(Careless())
    viewer.state.items.append(Item("wrong"))
    assert viewer.copy_state() == viewer.state == Careless()


# --- values that cannot be stored -----------------------------------------------------------------


@pytest.mark.parametrize("kind", WRONG_VALUES)
async def test_a_wrong_value_is_reported_until_a_command_removes_it(kind: str) -> None:
    site = Site()
    async with site.run(Careless()) as ann, site.run(Careless(), "ben") as ben:
        await ann.propose_many([Careless.add("milk"), Careless.slip(kind), Careless.add("")])
        assert "cannot be stored" in await eventually(lambda: ben.status().state.unstorable)
        assert texts(ben.host.contents.state)[0] == (await ben.read(texts))[0] == "milk"
        assert b"milk" in ben.admin.export_json()
        assert (await ann.admin.fetch_state("ben", Careless()))[0] == 0
        with pytest.raises(StateFailed, match="replace it with a command"):
            ben.admin.take_snapshot()
        await ben.propose(Careless.remove_last())
        await eventually(lambda: not ben.status().state.unstorable)
        ben.admin.take_snapshot()


class Folder(Struct):
    name: str = ""
    parent: "Folder | None" = None
    children: "dict[str, Folder]" = {}
    notes: Any = None


class Folders(Struct):
    root: Folder = msgspec.field(default_factory=Folder)

    @command
    def add(self, context: Context, name: str, cycle: str = "") -> Folder:
        if not name:
            raise Refused(self.root)
        folder = self.root.children[name] = Folder(name)
        if cycle == "parent":
            folder.parent = self.root
        elif cycle == "dict":
            folder.notes = {}
            folder.notes["all"] = folder.notes
        elif cycle == "list":
            folder.notes = []
            folder.notes += [1, folder.notes]
        return folder

    @command
    def put(self, context: Context, folder: Folder) -> None:
        self.root = folder


class FoldersWithoutRollback(Folders):
    rollback: ClassVar[bool] = False


@pytest.mark.usefixtures("no_collection")
@pytest.mark.parametrize("cycle", ["parent", "dict", "list"])
async def test_a_value_that_contains_itself_is_refused(cycle: str) -> None:
    site = Site()
    async with site.run(Folders()) as ann, site.run(Folders(), "ben") as ben:
        with pytest.raises(Refused, match="500 levels"):
            await ann.propose(Folders.add("a", cycle))
        assert await ben.read(lambda state: state.root) == Folders().root
        ben.admin.take_snapshot()


@pytest.mark.usefixtures("no_collection")
@pytest.mark.parametrize("cycle", ["parent", "dict", "list"])
async def test_a_value_that_contains_itself_stops_no_member(cycle: str) -> None:
    """Under Pyodide, encoding it would overflow JavaScript's stack."""
    site, kind = Site(), FoldersWithoutRollback
    async with site.run(kind()) as ann, site.run(kind(), "ben") as ben:
        with pytest.raises(ResultLost, match="RecursionError"):
            await ann.propose(Folders.add("a", cycle))
        with pytest.raises(Refused):
            await ann.propose(Folders.add(""))
        assert "cannot be stored" in await eventually(lambda: ben.status().state.unstorable)
        root = await ben.read(lambda state: state.root)
        assert list(root.children) == ["a"]
        with pytest.raises(TypeError, match="wrong type"):
            await ben.propose(Folders.put(root))
        with pytest.raises(StateFailed):
            ben.admin.export_json()
        await ben.propose(Folders.add("a"))
        await eventually(lambda: not ben.status().state.unstorable)
        ben.admin.take_snapshot()


CLEAN = """for one in data["list_0"].values():
            one["text"] = one["text"] if type(one["text"]) is str else "?"
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    "slip",
    [
        "None",
        "[1]",
        "2**70",
        "complex(1)",
        "object()",
        "{}.keys()",
        "(a := [], a.append(a))[0]",
    ],
)
@pytest.mark.parametrize("unrelated", [0, 2])
async def test_a_correcting_release_heals_a_wrong_value(
    tmp_path: Path, slip: str, unrelated: int
) -> None:
    history = [
        Code(case=f"strip() if text else {slip}  # ", fields=n) for n in range(unrelated + 1)
    ]
    devices, ended = Devices(), []
    with builds_in(tmp_path) as builds:
        for count in range(1, len(history) + 1):
            app = builds.build(*history[:count])
            async with devices.open("ann", app) as ann:
                for text, year in ("Tea", 2026), ("", 2026), ("Refused", -1):
                    ended.append(await enter(ann, app.save(text, year)))
                await eventually(lambda: ann.status().state.unstorable)
        app = builds.build(*history, Code(fields=unrelated, fault=CLEAN))
        async with devices.open("ann", app) as ann:
            await enter(ann, app.save("Tea"))
            ann.admin.take_snapshot()
            assert [item[1] for item in data_of(ann.state)[0]] == ["Tea", "?"] * len(history) + [
                "Tea"
            ]
    assert all(isinstance(outcome, Refused) for outcome in ended[2::3])


async def test_a_value_that_no_release_can_convert_names_the_way_out(tmp_path: Path) -> None:
    lookup = "eval('__imp' + 'ort__')('sys')._getframe(1).f_locals['self']"
    deleting = Code(case=f"strip() if text else delattr({lookup}.list_0[1], 'year') or ''  # ")
    devices = Devices()
    with builds_in(tmp_path) as builds:
        app = builds.build(deleting)
        async with devices.open("ann", app) as ann:
            for text in "Tea", "":
                await enter(ann, app.save(text))
        async with devices.open("ann", builds.build(deleting, Code(fault=CLEAN))) as ann:
            assert "wraft release --amend" in str(ann.status().state.error)


class Bin(Struct):
    names: list[str] = []

    @command
    def restore(self, context: Context, name: str) -> None:
        self.names.append(name)

    def __deepcopy__(self, memo: object) -> "Bin":
        raise AssertionError("deepcopy is ten times as slow")


def test_a_command_named_restore_does_not_slow_down_copies() -> None:
    state = Bin(["a"])
    assert copy_of(state) == state
    assert copy_of(state).names is not state.names
