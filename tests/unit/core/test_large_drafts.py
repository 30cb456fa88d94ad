"""A large draft stops saving its State after each command, on all members at the same one."""

from contextlib import AsyncExitStack
from typing import Any

import pytest
from msgspec import Struct

from tests.waiting import eventually
from wraft.core import CommandFailed, Node, OperationRefused, RaftError, Refused, Stopped, command
from wraft.core._state_machine import (
    SessionCommands,
    StateMachine,
    encode_session_commands,
    encode_timer_entry,
)
from wraft.core._wire.messages import APPLIED, FAILED
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import restore_backup


class Notes(Struct):
    numbers: list[int] = []
    title: str = ""
    tree: list[Any] = []

    @command
    def fill(self, count: int) -> None:
        self.numbers = [0] * count

    @command
    def rename(self, title: str | None) -> None:
        self.title = title  # type: ignore[assignment]

    @command
    def nest(self, levels: int) -> None:
        for _ in range(levels):
            self.tree = [self.tree]


class EditedNotes(Notes):
    author: str = "unknown"


class CorrectedNotes(Notes):
    @command
    def rename(self, title: str | None) -> None:
        if title is None:
            raise Refused("A title is required.")
        self.title = title


for kind in EditedNotes, CorrectedNotes:
    kind.__name__ = kind.__qualname__ = "Notes"


async def grow(node: Node[Notes]) -> None:
    await node.propose(Notes.fill(10_000))
    await eventually(lambda: node._machine.sessions.is_large_draft)


def status_of(machine: StateMachine, call: object) -> int:
    number = machine.sessions.command_count + 1
    batch = SessionCommands("a", number, number, (machine.codec.encode_command(call),))
    return machine.apply(encode_session_commands(batch))[2][0].status


def test_only_the_log_ends_the_check(monkeypatch: pytest.MonkeyPatch) -> None:
    """A replay must fail the same commands, even in a log from before there was such an entry."""
    machine = StateMachine(Notes(), is_draft=True)
    assert status_of(machine, Notes.fill(300_000)) == APPLIED
    assert status_of(machine, Notes.rename(None)) == FAILED
    machine.apply(encode_timer_entry(is_large_draft=True))
    restored = StateMachine(Notes(), is_draft=True)
    restored.restore(machine.snapshot())
    for member in machine, restored, machine.copy():
        saves: list[None] = []
        monkeypatch.setattr(member.programs.own.serializer, "save", lambda: saves.append(None))  # noqa: B023
        assert (status_of(member, Notes.rename(None)), saves) == (APPLIED, [])


def test_a_snapshot_from_before_that_entry_resumes_the_check() -> None:
    machine = StateMachine(Notes(), is_draft=True)
    earlier = machine.snapshot()
    machine.apply(encode_timer_entry(is_large_draft=True))
    machine.restore(earlier)
    assert status_of(machine, Notes.rename(None)) == FAILED


async def test_a_small_draft_keeps_the_check_however_long_its_log() -> None:
    async with Node(Notes()) as node:
        await node.propose_many([Notes.fill(4000)] * 100)
        with pytest.raises(CommandFailed, match="was rolled back"):
            await node.propose(Notes.rename(None))


async def test_a_few_large_values_end_the_check_too() -> None:
    async with Node(Notes()) as node:
        await node.propose_many([Notes.rename("x" * 260_000), Notes.fill(4000)])
        await eventually(lambda: node._machine.sessions.is_large_draft)


async def test_members_agree_after_a_kill_a_restart_and_joining_late() -> None:
    network, storages = MemoryNetwork(), {name: MemoryStorage() for name in "abcd"}

    def member(name: str) -> Node[Notes]:
        transport, storage = network.transport(), storages[name]
        return Node(
            Notes(),
            node_id=name,
            storage=storage,
            transport=transport,
            bootstrap=name == "a",
            draft=True,
        )

    async with AsyncExitStack() as stack:
        a = await stack.enter_async_context(member("a"))
        async with member("b") as killed, member("c") as stopped:
            await eventually(lambda: len(a.status().voters) == 3)
            await grow(stopped)
            await killed.propose(Notes.fill(1))  # Shrinking does not bring the check back.
            await stopped.read(lambda _: None)
            killed.host.halt(Stopped("killed"))
        others = [await stack.enter_async_context(member(name)) for name in "bcd"]
        await others[-1].propose(Notes.rename(None))
        for node in a, *others:
            assert await node.read(lambda notes: (notes.numbers, str(notes.title))) == ([0], "None")


@pytest.mark.parametrize("is_killed", [False, True])
async def test_a_bad_value_loses_nothing_through_an_edit(is_killed: bool) -> None:
    storage = MemoryStorage()
    async with Node(Notes(), storage=storage, draft=True) as node:
        await grow(node)
    async with Node(Notes(), storage=storage, draft=True) as node:
        await node.propose_many([Notes.rename(None), Notes.fill(20_000)])
        if is_killed:
            node.host.halt(Stopped("killed"))
    async with Node(EditedNotes(), storage=storage, draft=True) as edited:
        found = await edited.read(lambda notes: (len(notes.numbers), str(notes.title)))
        assert found == (20_000, "None")
        await edited.propose(EditedNotes.rename("repaired"))
        edited.admin.take_snapshot()
    async with Node(EditedNotes(), storage=storage, draft=True) as edited:
        assert edited.state == EditedNotes([0] * 20_000, "repaired")


async def test_an_edit_cannot_undo_the_write_that_stored_a_bad_value(
    caplog: pytest.LogCaptureFixture,
) -> None:
    storage = MemoryStorage()
    async with Node(Notes(), storage=storage, draft=True) as node:
        await grow(node)
        await node.propose(Notes.rename(None))
    assert "First replace it with a command" in caplog.text
    for _ in range(2):
        async with Node(CorrectedNotes(), storage=storage, draft=True) as edited:
            with pytest.raises(RaftError, match="undo the edit, replace that value"):
                await edited.read(lambda notes: notes.title)

    async with Node(Notes(), storage=storage, draft=True) as node:
        assert await node.read(lambda notes: str(notes.title)) == "None"
        await node.propose(Notes.rename("repaired"))
    async with Node(CorrectedNotes(), storage=storage, draft=True) as edited:
        assert await edited.read(lambda notes: notes.title) == "repaired"


async def test_a_large_draft_limits_nesting_as_a_real_cluster_does() -> None:
    async with Node(Notes()) as node:
        await grow(node)
        with pytest.raises(Refused, match="levels deep"):
            await node.propose(Notes.nest(510))
        assert node.state.tree == []


async def restored_with_bad_value() -> tuple[bytes, MemoryStorage]:
    storage = MemoryStorage()
    async with Node(Notes()) as draft:
        await grow(draft)
        await draft.propose(Notes.rename(None))
        backup = await draft.admin.backup()
    await restore_backup(backup, lambda: storage, "local")
    return backup, storage


async def test_a_backup_with_a_bad_value_is_promoted_only_after_that_is_replaced() -> None:
    backup, storage = await restored_with_bad_value()
    promoted = MemoryStorage()
    with pytest.raises(OperationRefused, match="restore this backup without promoting"):
        await restore_backup(backup, lambda: promoted, "local", promote=Notes())
    async with Node(Notes(), storage=storage, draft=True) as draft:
        await draft.propose(Notes.rename("repaired"))
        backup = await draft.admin.backup()
    await restore_backup(backup, lambda: promoted, "local", promote=Notes())
    async with Node(Notes(), storage=promoted) as real:
        assert await real.read(lambda notes: notes) == Notes([0] * 10_000, "repaired")


async def test_an_edit_cannot_undo_a_write_in_a_restored_backup() -> None:
    _, storage = await restored_with_bad_value()
    async with Node(CorrectedNotes(), storage=storage, draft=True) as edited:
        with pytest.raises(RaftError, match=r"entries 1 to .* undo the edit, replace that value"):
            await edited.read(lambda notes: notes.title)
    async with Node(Notes(), storage=storage, draft=True) as node:
        assert await node.read(lambda notes: str(notes.title)) == "None"
        await node.propose(Notes.rename("repaired"))
    async with Node(CorrectedNotes(), storage=storage, draft=True) as edited:
        assert await edited.read(lambda notes: notes.title) == "repaired"


async def test_a_promoted_draft_is_no_longer_marked_as_large() -> None:
    storage = MemoryStorage()
    async with Node(Notes()) as draft:
        await grow(draft)
        backup = await draft.admin.backup()
    await restore_backup(backup, lambda: storage, "local", promote=Notes())
    async with Node(Notes(), storage=storage) as real:
        assert await real.read(lambda notes: len(notes.numbers)) == 10_000
        assert not real._machine.sessions.is_large_draft
