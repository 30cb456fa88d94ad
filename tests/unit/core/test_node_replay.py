"""A replay that does not reproduce the acknowledged state is reported, and changes nothing.

The subclasses of `Expenses` stand for changes in a dependency, which no fingerprint covers.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from typing import Any, ClassVar

import pytest
from msgspec import Struct, field

from tests.unit.core.replay import RECORDED, Expense, Expenses, Site, write
from tests.waiting import eventually
from wraft.core import Context, Node, Refused, Stopped, command
from wraft.core._release.catalog import releases_of
from wraft.core._types import COMMAND
from wraft.core.errors import StateFailed
from wraft.core.recovery import force_new_cluster


def validate(year: int) -> None:
    if year < 2000:
        raise Refused("Check the year.")


class Validating(Expenses):
    def add(self, title: str, year: int) -> None:
        validate(year)
        super().add(title, year)


class Unprotected(Expenses):
    mirror: ClassVar[bool] = False


class Shouting(Unprotected):
    def add(self, title: str, year: int) -> None:
        super().add(title.upper(), year)


class DatedExpense(Expense):
    year: int = 0


class Extended(Expenses):
    """It keeps the old rules, and adds a command, and a field at each depth."""

    items: dict[int, DatedExpense] = field(default_factory=dict)  # type: ignore[assignment]
    years: set[int] = field(default_factory=set)

    @command
    def clear(self, context: Context) -> None:
        self.items.clear()

    def add(self, title: str, year: int) -> None:
        self.count += 1
        self.items[self.count] = DatedExpense(title, year)
        self.years.add(year)


class ExtendedAndShouting(Extended):
    """No command fails that did not before."""

    def add(self, title: str, year: int) -> None:
        super().add(title.upper(), year)


class Renamed(Struct):
    """A correct update that keeps no field."""

    app_name: ClassVar[str] = "expenses"
    titles: dict[int, str] = {}
    count: float = 0.5

    @command
    def save(self, context: Context, title: str, year: int) -> None:
        self.count += 1
        self.titles[int(self.count)] = title

    @command
    def delete(self, context: Context, number: int) -> None:
        del self.titles[number]


class RenamedAndValidating(Renamed):
    @command
    def save(self, context: Context, title: str, year: int) -> None:
        validate(year)
        super().save(context, title, year)


async def titles(node: Node[Any]) -> list[str]:
    return await node.read(lambda state: [item.title for item in state.items.values()])


async def mismatch(node: Node[Any]) -> str:
    await eventually(lambda: node.status().comparison.replay_differs)
    return str(node.status().state.error)


@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize("keepers", [0, 1])
async def test_a_replay_that_differs_leaves_the_stored_data_alone(
    keepers: int, crashes: bool
) -> None:
    site = Site()
    await site.write(keepers=keepers, crashes=crashes)
    for _ in range(2):
        async with site.run(Validating()) as node:
            error = str(node.status().state.error)
            assert f"replaying entries 1 to {len(site.log)} does not reproduce" in error
            assert "The log is intact: undo that change" in error
            with pytest.raises(StateFailed):
                await titles(node)
            with pytest.raises(StateFailed):
                node.admin.take_snapshot()
            with pytest.raises(StateFailed):
                await node.propose(Expenses.delete(1))
            with pytest.raises(StateFailed):
                await node.propose_many([Expenses.delete(1)])
            await asyncio.sleep(RECORDED)
        assert (await site.stored()).snapshot is None
    assert all(len([*keeper.storage.entries_from(1)]) >= len(site.log) for keeper in site.keepers)
    async with site.run(Expenses()) as node:
        assert await titles(node) == ["Typo", "Hotel"]


@pytest.mark.parametrize(
    "program, difference",
    [
        (Expenses, ""),
        (Extended, ""),
        (Renamed, ""),
        (Validating, "count, items"),
        (ExtendedAndShouting, "items"),
        (RenamedAndValidating, "which commands failed"),
    ],
)
async def test_a_changed_rule_is_found_whatever_else_has_changed(
    program: Callable[[], Any], difference: str
) -> None:
    site = Site()
    await site.write()
    async with site.run(program()) as node:
        if difference:
            assert f"(it differs in: {difference})" in await mismatch(node)
        else:
            await node.read(lambda _: None)


async def test_a_command_may_stop_failing_if_the_state_stays_the_same() -> None:
    class Lenient(Expenses):
        @command
        def delete(self, context: Context, number: int) -> None:
            self.items.pop(number, None)

    site = Site()
    async with site.run(Expenses()) as ann:
        await ann.propose_many([Expenses.save("Hotel", 2026), Expenses.delete(9)])
    async with site.run(Lenient()) as ann:
        assert await titles(ann) == ["Hotel"]


async def test_a_state_that_is_not_compared_is_checked_by_its_failures() -> None:
    class Own(Expenses):
        def snapshot(self) -> bytes:
            return b""

        def restore(self, data: bytes) -> None:
            """This test needs no earlier state."""

    class ValidatingOwn(Own, Validating):
        pass

    site = Site()
    async with site.run(Own()) as ann:
        await write(ann)
    async with site.run(ValidatingOwn()) as ann:
        assert "which commands failed" in await mismatch(ann)


async def test_a_replay_is_checked_after_a_crash_under_constant_load() -> None:
    site = Site()
    async with site.run(Expenses()) as ann:
        await ann.propose(Expenses.save("Tea", 2026))
        storage = site.storages["ann"]
        append, loop = storage.append, asyncio.get_running_loop()

        def slowly(record: bytes, done: Callable[[Exception | None], None], *, sync: bool) -> None:
            append(record, partial(loop.call_later, 0.25, done), sync=sync)  # type: ignore[arg-type]  # its result is ignored

        storage.append = slowly  # type: ignore[assignment]  # So some entry is always unapplied.
        for number in range(100):
            await asyncio.sleep(0.1)
            ann.host.submit(Expenses.save("Tea", 26 if number == 50 else 2026), lambda _: None)
        ann.host.halt(Stopped("killed"))
        del storage.append
    log = (await site.stored()).entries
    (typo,) = (entry.index for entry in log if b"year\x1a" in entry.data)
    async with site.run(Validating()) as ann:
        words = (await mismatch(ann)).split()
    assert int(words[2]) <= typo <= int(words[4])
    async with site.run(Expenses()) as ann:
        assert ann.status().state.error is None


@pytest.mark.parametrize("edited, healthy", [("ann", "ben"), ("ben", "ann")])
async def test_a_member_whose_replay_differs_adopts_the_state_of_a_healthy_one(
    edited: str, healthy: str
) -> None:
    site = Site()
    async with site.run(Expenses()) as ann, site.run(Expenses(), "ben"):
        await write(ann)
        await asyncio.sleep(RECORDED)
        assert ann.status().voters == ("ann",)  # Ben needs her to lead, whatever her state is.
    async with site.run(Validating(), edited) as node, site.run(Expenses(), healthy) as other:
        await mismatch(node)
        assert await titles(other) == ["Typo", "Hotel"]
        await other.propose(Expenses.save("Taxi", 2026))
        await node.wait(lambda status: status.state.error is None, timeout=10 * RECORDED)
        assert await titles(node) == ["Typo", "Hotel", "Taxi"]
        assert len(site.kept) == 1
    async with site.run(Validating(), edited) as node, site.run(Expenses(), healthy):
        assert await titles(node) == ["Typo", "Hotel", "Taxi"]


@pytest.mark.parametrize("edited, healthy", [("ann", "ben"), ("ben", "ann")])
async def test_a_member_whose_replay_differs_waits_while_the_others_continue(
    edited: str, healthy: str
) -> None:
    """Without marks, nothing shows that the other member is any better."""
    site = Site()
    async with site.run(Unprotected()) as ann, site.run(Unprotected(), "ben"):
        await write(ann)
        await asyncio.sleep(RECORDED)
    async with site.run(Shouting(), edited) as node, site.run(Unprotected(), healthy) as other:
        await mismatch(node)
        assert await titles(other) == ["Typo", "Hotel"]
        await other.propose(Expenses.save("Taxi", 26))
        await asyncio.sleep(100 * RECORDED)
        await mismatch(node)
        assert not site.kept
    async with site.run(Unprotected(), edited) as node, site.run(Unprotected(), healthy):
        assert await titles(node) == ["Typo", "Hotel", "Taxi"]


@pytest.mark.parametrize("accepts", ["ann", "ben"])
async def test_a_replay_that_one_member_accepts_holds_for_all(accepts: str) -> None:
    site = Site()
    async with site.run(Expenses()) as ann, site.run(Expenses(), "ben"):
        await write(ann)
        await asyncio.sleep(RECORDED)
    async with site.run(Validating()) as ann, site.run(Validating(), "ben") as ben:
        await asyncio.sleep(100 * RECORDED)
        assert await mismatch(ann) == await mismatch(ben)
        (ann if accepts == "ann" else ben).admin.take_snapshot(accept_replay=True)
        await asyncio.sleep(RECORDED)
        assert await titles(ann) == await titles(ben) == ["Wrong"]
    async with site.run(Validating()) as ann, site.run(Validating(), "ben") as ben:
        assert await titles(ann) == await titles(ben) == ["Wrong"]


async def test_skipping_an_entry_discards_the_digest() -> None:
    site = Site()
    await site.write()
    last = max(entry.index for entry in site.log if entry.kind == COMMAND)
    await force_new_cluster(site.storages["ann"], "ann", others_are_lost=True, skip=[last])
    async with site.run(Expenses()) as ann:
        assert await titles(ann) == ["Typo", "Wrong", "Hotel"]


async def test_a_draft_neither_checks_nor_records() -> None:
    class Draft(Validating):
        pass

    releases_of(Draft).make_draft()
    site = Site()
    await site.write()
    async with site.run(Draft()) as ann:
        assert await titles(ann) == ["Wrong"]
        await asyncio.sleep(RECORDED)
        assert (await site.stored()).digest.index == len(site.log)


async def test_a_lone_member_with_a_wrong_record_stops_nobody_else() -> None:
    site = Site()
    async with site.run(Unprotected()) as ann:
        await site.keep(ann, 1)
        await write(ann)
        ann.state.items.popitem()
        await asyncio.sleep(RECORDED)
    async with site.run(Expenses(), "newcomer") as newcomer:
        assert await titles(newcomer) == ["Typo", "Hotel"]


Start = Callable[[str, type[Expenses]], Awaitable[None]]


@asynccontextmanager
async def written_without_cem(
    original: type[Expenses],
) -> AsyncIterator[tuple[dict[str, Node[Any]], Start]]:
    """Yield three members, of which one has missed all commands, and a way to restart them."""
    site, stacks = Site(), {name: AsyncExitStack() for name in ("ann", "ben", "cem")}
    nodes: dict[str, Node[Any]] = {}

    async def start(name: str, program: type[Expenses]) -> None:
        await stacks[name].aclose()
        nodes[name] = await stacks[name].enter_async_context(site.run(program(), name))

    async with stacks["ann"], stacks["ben"], stacks["cem"]:
        for name in stacks:
            await start(name, original)
        await asyncio.sleep(RECORDED)
        await stacks["cem"].aclose()
        await write(nodes["ann"])
        await asyncio.sleep(RECORDED)
        site.log = (await site.stored()).entries
        yield nodes, start


@pytest.mark.slow
@pytest.mark.parametrize("goes_back", ["ann ben cem", "cem ann ben", "ben ann"])
@pytest.mark.parametrize(
    "original, changed",
    [(Expenses, Validating), (Unprotected, Shouting)],
    ids=["marks have digests", "only the journal has one"],
)
async def test_a_member_that_was_absent_does_not_overrule_the_recorded_state(
    goes_back: str, original: type[Expenses], changed: type[Expenses]
) -> None:
    async with written_without_cem(original) as (nodes, start):
        for node in nodes.values():
            node.host.halt(Stopped("killed"))
        for name in nodes:
            await start(name, changed)
        await asyncio.sleep(10 * RECORDED)
        for name in goes_back.split():
            await start(name, original)
            await asyncio.sleep(10 * RECORDED)
        await asyncio.sleep(100 * RECORDED)
        for node in nodes.values():
            assert await titles(node) == ["Typo", "Hotel"]
            assert node.status().log.compaction_error is None
