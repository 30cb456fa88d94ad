"""A leader refuses what would exceed the keepers' size limit, so that deleting always works."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from msgspec import Struct
from msgspec.structs import replace

from tests.unit.keeper.running import ignore_limits
from tests.unit.transport.keeper.keepers import LIMITS, Room, id_of, look_at
from tests.waiting import eventually
from wraft.core import Config, Context, Node, command
from wraft.core.errors import QuotaExceeded
from wraft.core.memory import MemoryStorage
from wraft.keeper import Limits

pytestmark = pytest.mark.real_clock

CONFIG = Config(heartbeat_interval=0.02, election_timeout=1, propose_timeout=60, storage_timeout=60)
LARGE = "x" * 200_000


class Notes(Struct):
    texts: dict[str, str] = {}

    @command
    def put(self, context: Context, name: str, text: str) -> None:
        self.texts[name] = text

    @command
    def fill(self, context: Context, name: str, length: int) -> None:
        self.texts[name] = "x" * length

    @command
    def remove(self, context: Context, name: str, seen: str) -> None:
        """Like a careful app's deletion, this is as large as what it deletes."""
        if self.texts.get(name) == seen:
            del self.texts[name]


def limit(size: int) -> Limits:
    return replace(LIMITS, copy_bytes=size)


@pytest.fixture(autouse=True)
def _measure_soon(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.core._driver.keeper_limit._MIN_INTERVAL", 0.01)


@asynccontextmanager
async def visit(
    room: Room, name: str, queue: dict[int, bytes] | None = None
) -> AsyncIterator[Node[Notes]]:
    is_first = not room.storages
    transport = room.transport()
    async with Node(
        Notes(),
        node_id=id_of(name),
        storage=room.storages.setdefault(name, MemoryStorage()),
        transport=transport,
        config=CONFIG,
        bootstrap=is_first,
        draft=False,
        queue=queue,
    ) as node:
        if is_first:
            await transport.keep(node.admin, timeout=60)
        yield node


async def fill(node: Node[Notes]) -> int:
    """Add large notes until one is refused, and return how many there are."""
    for number in range(200):
        try:
            await node.propose(Notes.put(str(number), LARGE))
        except QuotaExceeded:
            return number
    pytest.fail("nothing was refused")


async def test_every_member_is_warned_and_can_follow_the_advice(room: Room) -> None:
    await room.add_keeper(limits=limit(1_000_000))
    async with visit(room, "ann") as ann, visit(room, "bob") as bob:
        assert await fill(bob) == 4
        await eventually(lambda: ann.status().quota.alarm and bob.status().quota.alarm)
        assert ann.status().quota.quota_bytes == 1_000_000
        with pytest.raises(QuotaExceeded, match="Delete something, then try again"):
            await ann.propose(Notes.put("more", LARGE))
        await ann.propose(Notes.remove("0", LARGE))
        await eventually(lambda: not ann.status().quota.alarm and not bob.status().quota.alarm)
        await ann.propose(Notes.put("more", LARGE))
        assert await bob.read(lambda notes: list(notes.texts)) == ["1", "2", "3", "more"]


async def test_concurrent_writers_cannot_exceed_the_smallest_limit(room: Room) -> None:
    for size in 5_000_000, 700_000, 2_000_000:
        await room.add_keeper(limits=limit(size))
    async with visit(room, "ann") as ann, visit(room, "bob") as bob:
        await bob.read(lambda _: None)
        writes = [(ann, bob)[n % 2].propose(Notes.put(str(n), LARGE)) for n in range(12)]
        results = await asyncio.gather(*writes, return_exceptions=True)
        assert sum(isinstance(result, QuotaExceeded) for result in results) == 9
        assert await bob.read(lambda notes: len(notes.texts)) == 3


async def test_only_the_commands_of_a_batch_that_do_not_fit_are_refused(room: Room) -> None:
    await room.add_keeper(limits=limit(1000))
    async with visit(room, "ann") as ann:
        await ann.propose(Notes.put("old", "o" * 800))
        large = Notes.put("large", "l" * 500)
        batch = [large, large, Notes.remove("old", "o" * 800), Notes.put("new", "n" * 900)]
        results = await ann.propose_many(batch)
        assert [type(result) for result in results[:2]] == [QuotaExceeded] * 2
        assert list(ann.state.texts) == ["new"]


async def test_small_commands_that_add_much_are_refused_too(room: Room) -> None:
    await room.add_keeper(limits=limit(1_000_000))
    async with visit(room, "ann") as ann:
        with pytest.raises(QuotaExceeded):  # noqa: PT012
            for number in range(20):
                await ann.propose(Notes.fill(str(number), 190_000))
        assert len(ann.state.texts) == 5


async def test_a_refused_offline_change_keeps_its_text_and_blocks_no_deletion(room: Room) -> None:
    keeper = await room.add_keeper(limits=limit(500_000))
    queue: dict[int, bytes] = {}
    async with visit(room, "ann", queue) as ann:
        await fill(ann)
        await keeper.stop()
        for change in Notes.put("a", LARGE), Notes.remove("0", LARGE), Notes.put("b", LARGE):
            ann.host.enqueue(change, None)
    await keeper.start()
    async with visit(room, "ann", queue) as ann:
        await eventually(lambda: len(ann.host.queued) == 1)
        (refused,) = ann.host.queued
        assert isinstance(refused.error, QuotaExceeded)
        assert refused.command == Notes.put("a", LARGE)
        assert list(ann.state.texts) == ["1", "b"]


async def test_a_log_of_many_times_the_limit_is_never_rejected(room: Room) -> None:
    keeper = await room.add_keeper(limits=limit(1_000_000))
    async with visit(room, "ann") as ann:
        await fill(ann)
        for number in range(30):
            await ann.propose(Notes.put("0", str(number % 10) * len(LARGE)))
    assert keeper.server.statistics().refusals == {}


async def test_the_operator_can_lower_and_raise_the_limit(room: Room) -> None:
    keeper = await room.add_keeper(limits=limit(6_100_000))
    async with visit(room, "ann") as ann:
        assert await fill(ann) == 30
    await keeper.restart(limits=limit(300_000))
    async with visit(room, "bob") as bob:
        with pytest.raises(QuotaExceeded):
            await bob.propose(Notes.put("more", "x"))
        for number in range(1, 30):
            await bob.propose(Notes.remove(str(number), LARGE))
        assert await fill(bob) == 1
        await keeper.restart(limits=limit(700_000))
        await eventually(lambda: bob.status().quota.quota_bytes == 700_000)
        assert await fill(bob) == 3
    assert (await look_at(room.transport()))[0].used_bytes < 4_000_000


async def test_a_cluster_that_an_older_leader_has_filled_can_be_emptied(room: Room) -> None:
    await room.add_keeper(limits=limit(1_000_000))
    queue: dict[int, bytes] = {}
    with pytest.MonkeyPatch.context() as older:
        ignore_limits(older)
        older.setattr("wraft.keeper._stored_copy._QUOTA_SECONDS", 0)
        async with visit(room, "ann", queue) as ann:
            for number in range(10):
                ann.host.enqueue(Notes.put(str(number), LARGE), None)
            for number in range(10):
                ann.host.enqueue(Notes.remove(str(number), LARGE), None)
            await eventually(
                lambda: (
                    len(ann.state.texts) == 7
                    and ann.status().log.last_index > ann.status().commit_index
                )
            )
    async with visit(room, "ann", queue) as ann:
        await eventually(lambda: all(change.error for change in ann.host.queued))
        assert ann.state.texts == {}
        assert [change.command.name for change in ann.host.queued] == ["8", "9"]
        await ann.propose(Notes.put("new", LARGE))
