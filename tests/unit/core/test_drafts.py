"""A draft can be edited freely, checks each command, and never mixes with real data."""

import inspect
import logging
import sys
from collections.abc import Callable
from contextlib import AsyncExitStack
from itertools import count
from pathlib import Path
from random import Random
from types import ModuleType
from typing import Any, TypeAlias

import pytest
from msgspec import Struct

from tests.waiting import eventually
from wraft.core import (
    CommandFailed,
    Config,
    Environment,
    InvalidConfig,
    Node,
    OperationRefused,
    Stopped,
    command,
)
from wraft.core.errors import StateFailed, UnsupportedVersion, WrongApp
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import restore_backup

SOURCE = """
from msgspec import Struct
from wraft.core import Context, command

class Counter(Struct):
    total: int = 0
    # more

    @command
    def add(self, amount: int) -> int:
        self.total += amount * 1
        return self.total

    @command
    def later(self, context: Context) -> None:
        context.call_at(context.now + 3600, Counter.add, 1000)
"""
HUNDREDFOLD = {"* 1": "* 100"}
MIGRATE = """
    @staticmethod
    def migrate(data, version):
        data["sum"] = data.pop("total")
        return data
"""

Edit: TypeAlias = Callable[..., Any]


@pytest.fixture
def edit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Edit:
    """Return the class as a new process would import it, with these texts replaced."""
    numbers = count()

    def load(*edits: dict[str, str]) -> Any:
        source = SOURCE
        for old, new in (pair for changes in edits for pair in changes.items()):
            assert old in source
            source = source.replace(old, new)
        module = ModuleType(f"counter_{next(numbers)}")
        module.__file__ = str(tmp_path / f"{module.__name__}.py")
        Path(module.__file__).write_text(source)
        monkeypatch.setitem(sys.modules, module.__name__, module)
        exec(compile(source, module.__file__, "exec"), vars(module))
        return module.Counter

    return load


async def add(kind: Any, storage: MemoryStorage, amount: int, *, draft: bool = True) -> Any:
    """Start a sole member, propose one command, and stop."""
    async with Node(kind(), storage=storage, draft=draft, snapshot_on_exit=True) as node:
        return await node.propose(kind.add(amount))


def stored(storage: MemoryStorage) -> object:
    return storage.stored_checkpoint, list(storage.records)


# --- one line -------------------------------------------------------------------------------------


async def test_a_node_without_arguments_is_a_draft_of_one(edit: Edit) -> None:
    counter = edit()
    async with Node(counter()) as node, Node(counter(), draft=False) as real:
        assert await node.propose(counter.add(2)) == await real.propose(counter.add(2)) == 2
        assert (node.status().state.is_draft, real.status().state.is_draft) == (True, False)


def test_a_transport_needs_a_storage_and_an_id(edit: Edit) -> None:
    given: dict[str, Any]
    for given in {"node_id": "a"}, {"storage": MemoryStorage()}, {"node_id": "a", "draft": True}:
        with pytest.raises(InvalidConfig, match="also needs a storage and a node_id"):
            Node(edit()(), transport=MemoryNetwork().transport(), **given)


async def test_a_seeded_node_applies_new_commands_after_a_restart(edit: Edit) -> None:
    counter, storage, results = edit(), MemoryStorage(), []
    for amount in 1, 100:
        async with Node(counter(), storage=storage, environment=Environment(rng=Random(1))) as node:
            results.append(await node.propose(counter.add(amount)))
    assert results == [1, 101]


# --- edits ----------------------------------------------------------------------------------------


async def test_an_edit_changes_only_later_commands(edit: Edit) -> None:
    storage, larger = MemoryStorage(), edit({"# more": "note: str = 'new'"})
    for kind, total in (edit(), 1), (edit(HUNDREDFOLD), 101), (larger, 102):
        async with Node(kind(), storage=storage, draft=True) as node:
            assert await node.propose(kind.add(1)) == total
    async with Node(larger(), storage=storage, draft=True) as node:
        assert node.state == larger(102, "new")


@pytest.mark.parametrize(
    "change, error",
    [
        ({"total": "sum"}, "no field `total`.* Undo the edit, or convert .*Counter.migrate"),
        ({"total: int = 0": "total: str = ''"}, "Expected `str`.* Undo the edit"),
        ({"def add": "def plus"}, "a timer no longer fits .*'add'.* Undo the edit"),
    ],
)
async def test_data_that_no_longer_fits_stays_until_the_edit_is_undone(
    edit: Edit, change: dict[str, str], error: str
) -> None:
    counter, storage = edit(), MemoryStorage()
    async with Node(counter(), storage=storage, draft=True) as node:
        await node.propose_many([counter.add(1), counter.later()])
    before = stored(storage)
    with pytest.raises(UnsupportedVersion, match=error):
        await add(edit(change), storage, 1)
    assert stored(storage) == before
    assert await add(edit(), storage, 1) == 2


async def test_migrate_converts_data_that_no_longer_fits_once(edit: Edit) -> None:
    storage, renamed = MemoryStorage(), {"total": "sum"}
    await add(edit(), storage, 5)
    for expected in 6, 7:
        assert await add(edit(renamed, {"    # more": MIGRATE}), storage, 1) == expected
    assert await add(edit(renamed), storage, 1) == 8


async def test_a_command_that_cannot_be_replayed_after_a_crash_is_not_dropped(edit: Edit) -> None:
    counter, storage = edit(), MemoryStorage()
    async with Node(counter(), storage=storage, draft=True) as node:
        await node.propose(counter.add(5))
        node.host.halt(Stopped("crashed"))
    with pytest.raises(UnsupportedVersion, match="must be replayed no longer fits"):
        await add(edit({"amount": "step"}), storage, 1)
    assert await add(edit(), storage, 1) == 6


# --- drafts and real data -------------------------------------------------------------------------


async def test_a_sole_member_converts_its_data_as_the_error_advises(edit: Edit) -> None:
    storage = MemoryStorage()
    await add(edit(), storage, 1, draft=False)
    with pytest.raises(StateFailed, match="#if-you-edited-first"):
        await add(edit(HUNDREDFOLD), storage, 1, draft=False)
    assert await add(edit(HUNDREDFOLD), storage, 1) == 101
    with pytest.raises(WrongApp, match="is a draft, but this member expects real data"):
        await add(edit(HUNDREDFOLD), storage, 1, draft=False)
    assert await add(edit(), storage, 1) == 102


async def test_real_data_stays_real_if_the_draft_cannot_read_it(edit: Edit) -> None:
    storage = MemoryStorage()
    await add(edit(), storage, 1, draft=False)
    with pytest.raises(UnsupportedVersion):
        await add(edit({"total": "sum"}), storage, 1)
    assert await add(edit(), storage, 1, draft=False) == 2


async def test_edited_code_never_replays_real_commands(edit: Edit) -> None:
    counter, storage = edit(), MemoryStorage()
    async with Node(counter(), storage=storage) as node:
        await node.propose(counter.add(1))
        node.host.halt(Stopped("crashed"))
    with pytest.raises(WrongApp, match=r"with the earlier code .* and stop it cleanly"):
        await add(edit(HUNDREDFOLD), storage, 1)
    assert await add(edit(), storage, 1, draft=False) == 2
    assert await add(edit(HUNDREDFOLD), storage, 1) == 102


class Members:
    def __init__(self) -> None:
        self.network = MemoryNetwork()
        self.storages: dict[str, MemoryStorage] = {}

    def node(self, name: str, kind: Any, *, draft: bool) -> Node[Any]:
        return Node(
            kind(),
            node_id=name,
            storage=self.storages.setdefault(name, MemoryStorage()),
            transport=self.network.transport(),
            bootstrap=name == "a",
            draft=draft,
        )


@pytest.mark.parametrize("draft", [False, True])
async def test_a_new_member_of_the_other_kind_stops_and_is_never_added(
    edit: Edit, draft: bool
) -> None:
    members, counter = Members(), edit()
    async with members.node("a", counter, draft=draft) as a:
        async with members.node("b", counter, draft=not draft) as b:
            await eventually(lambda: b.status().stopped_by(WrongApp))
            assert "draft" in str(b.status().error)
            assert await a.propose(counter.add(1)) == 1
            assert (a.status().voters, a.status().learners) == (("a",), ())
        async with members.node("b", counter, draft=draft) as b:
            assert await b.propose(counter.add(1)) == 2


async def test_a_cluster_that_expects_more_voters_does_not_become_a_draft(edit: Edit) -> None:
    members, counter = Members(), edit()
    async with members.node("b", counter, draft=False) as b:
        b.admin.bootstrap(await_voters=True)
    with pytest.raises(WrongApp, match="cannot become a draft"):
        async with members.node("b", counter, draft=True):
            pass
    alone = Config(target_size=1)
    async with Node(
        counter(), node_id="b", storage=members.storages["b"], draft=True, config=alone
    ) as b:
        assert await b.propose(counter.add(1)) == 1


@pytest.mark.parametrize("seed", range(12))
async def test_no_order_of_starts_changes_the_kind_of_a_cluster(edit: Edit, seed: int) -> None:
    """Members restart at random, sometimes with the wrong option, while writes continue."""
    rng, members, counter, draft = Random(seed), Members(), edit(), bool(seed % 2)
    running: dict[str, tuple[Node[Any], AsyncExitStack]] = {}

    async def restart(name: str, *, as_draft: bool) -> None:
        if name in running:
            node, stack = running.pop(name)
            if rng.random() < 0.5:
                node.host.halt(Stopped("crashed"))
            await stack.aclose()
        stack = AsyncExitStack()
        node = members.node(name, counter, draft=as_draft)
        running[name] = await stack.enter_async_context(node), stack

    try:
        for name in "abc":
            await restart(name, as_draft=draft)
        await eventually(
            lambda: all(len(member.status().voters) == 3 for member, _ in running.values())
        )
        for total in range(1, 9):
            name = rng.choice("abc")
            if rng.random() < 0.5:
                with pytest.raises(WrongApp):
                    await restart(name, as_draft=not draft)
            await restart(name, as_draft=draft)
            node = running[rng.choice("abc")][0]
            assert await node.propose(counter.add(1)) == total
            assert node.status().state.is_draft == draft
    finally:
        for _, stack in running.values():
            await stack.aclose()


async def test_others_can_join_a_converted_member(edit: Edit) -> None:
    members, edited = Members(), edit(HUNDREDFOLD)
    async with members.node("a", edit(), draft=False) as a:
        await a.read(lambda _: None)
    async with members.node("a", edited, draft=True), members.node("b", edited, draft=True) as b:
        assert await b.propose(edited.add(1)) == 100


async def test_a_promoted_backup_is_real_and_has_the_data_and_timers(edit: Edit) -> None:
    counter, storage = edit(), MemoryStorage()
    async with Node(counter()) as draft:
        await draft.propose_many([counter.add(5), counter.later()])
        await draft.admin.set_metadata({"token": b"printed in a terminal"})
        backup = await draft.admin.backup()
        later = draft.now() + 3600
    await restore_backup(backup, lambda: storage, "local", promote=edit(HUNDREDFOLD)())
    edited = edit(HUNDREDFOLD)
    async with Node(
        edited(), storage=storage, environment=Environment(wall_clock=lambda: later)
    ) as real:
        assert await real.propose(edited.add(1)) == 100_105
        assert (real.status().state.release, dict(real.admin.metadata)) == (1, {})
        backup = await real.admin.backup()
    with pytest.raises(StateFailed, match="the State was edited"):
        await add(edit(), storage, 1, draft=False)
    with pytest.raises(OperationRefused, match="not a draft's"):
        await restore_backup(backup, MemoryStorage, "local", promote=edited())


async def test_a_backup_that_is_not_promoted_stays_a_draft(edit: Edit) -> None:
    storage = MemoryStorage()
    async with Node(edit()()) as draft:
        assert (await restore_backup(await draft.admin.backup(), lambda: storage, "local")).is_draft
    with pytest.raises(WrongApp):
        await add(edit(), storage, 1, draft=False)


# --- checks ---------------------------------------------------------------------------------------


class Card(Struct):
    title: str


class Board(Struct):
    columns: dict[str, list[Card]] = {}
    index: dict[str, Card] = {}

    @command
    def add(self, title: str | None) -> None:
        self.columns.setdefault("todo", []).append(Card(title))  # type: ignore[arg-type]

    @command
    def share(self) -> None:
        self.index["first"] = self.columns["todo"][0]

    @command
    def roll(self) -> None:
        self.index["die"] = Card(str(Random(None).random()))


async def test_a_bad_value_fails_the_command_that_stored_it() -> None:
    async with Node(Board()) as node:
        await node.propose_many([Board.add("fine")] * 200)
        with pytest.raises(
            CommandFailed, match=r"add \(.*\) was rolled back.* Expected `str`.*title"
        ):
            await node.propose(Board.add(None))
        with pytest.raises(CommandFailed, match=r"rolled back.* two places") as raised:
            await node.propose(Board.share())
        line = inspect.getsourcelines(vars(Board)["share"].function)[1]
        for part in f"share (test_drafts.py, line {line})", "Board.index", "Board.columns":
            assert part in str(raised.value)
        assert node.state == Board({"todo": [Card("fine")] * 200})
        node.admin.take_snapshot()


async def test_nondeterminism_is_logged_with_its_line(caplog: pytest.LogCaptureFixture) -> None:
    async with Node(Board()) as node:
        await node.propose(Board.roll())
    (error,) = [record.getMessage() for record in caplog.records if record.levelno >= logging.ERROR]
    assert error.startswith(f"{__file__}:")
    assert "Use context.random" in error


async def test_a_large_draft_says_once_that_it_checks_less(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with Node(Board()) as node:
        for _ in range(4):
            await node.propose(Board.add("x" * 100_000))
    assert caplog.text.count("too large for a draft") == 1
