"""A leader refuses what would exceed the keepers' size limit, so that deleting always works."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial

import msgspec
import pytest
from msgspec import Struct
from msgspec.structs import replace

from tests.unit.keeper.running import ignore_limits
from tests.unit.transport.keeper.keepers import LIMITS, Room, id_of, look_at
from tests.waiting import eventually
from wraft.core import Config, Context, Node, command
from wraft.core._state_machine import SessionCommands, StateMachine, encode_session_commands
from wraft.core.errors import QuotaExceeded
from wraft.core.memory import MemoryStorage
from wraft.keeper import Limits
from wraft.keeper._stored_copy import StoredCopy
from wraft.transport.keeper import frames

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
    def slip(self, context: Context, kind: str) -> None:
        values = {"none": None, "huge": 2**70, "range": range(3), "surrogate": "\ud800"}
        self.texts["wrong"] = values[kind]

    @command
    def remove(self, context: Context, name: str, seen: str) -> None:
        """Like a careful app's deletion, this is as large as what it deletes."""
        if self.texts.get(name) == seen:
            del self.texts[name]


def limit(size: int) -> Limits:
    return replace(LIMITS, copy_bytes=size)


@pytest.fixture(autouse=True)
def _measure_soon(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.core._driver.state.keeper_limit._MIN_INTERVAL", 0.01)
    monkeypatch.setattr("wraft.keeper._server._SPACE_SECONDS", 0)
    monkeypatch.setattr("wraft.keeper._server._IDLE_SPACE_SECONDS", 0)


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


@pytest.mark.parametrize("kind", ["none", "huge", "range", "surrogate"])
async def test_the_limit_holds_while_the_state_has_an_unstorable_value(
    room: Room, kind: str
) -> None:
    await room.add_keeper(limits=limit(1_000_000))
    async with visit(room, "ann") as ann:
        await ann.propose(Notes.slip(kind))
        for number in range(4):
            await ann.propose(Notes.put(str(number), LARGE))
        with pytest.raises(QuotaExceeded):
            await ann.propose(Notes.put("more", LARGE))
        await ann.propose(Notes.remove("0", LARGE))
        await ann.propose(Notes.put("more", LARGE))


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


# --- a command that is sent twice -----------------------------------------------------------------


@pytest.mark.parametrize("is_dropped_first", [False, True])
def test_the_first_of_a_dropped_and_an_intact_copy_decides(*, is_dropped_first: bool) -> None:
    put, remove = map(msgspec.msgpack.encode, (Notes.put("a", "x"), Notes.remove("b", "y")))
    copies = [(put, remove), (b"", remove)]
    first, second = (
        encode_session_commands(SessionCommands("ann", 1, 1, commands))
        for commands in (reversed(copies) if is_dropped_first else copies)
    )
    notes = Notes({"b": "y"})
    machine = StateMachine(notes)
    _, _, outcomes = machine.apply(first)
    digest = machine.digest()
    assert [outcome.has_failed for outcome in outcomes] == [is_dropped_first, False]
    for member in machine.copy(), machine:
        assert member.apply(second)[2] == outcomes
        assert member.digest() == digest
    assert notes.texts == ({} if is_dropped_first else {"a": "x"})


@pytest.mark.parametrize("limits", [(100_000, 900_000), (900_000, 100_000)])
async def test_the_next_leader_with_another_limit_does_not_change_an_outcome(
    room: Room, limits: tuple[int, int]
) -> None:
    keeper = await room.add_keeper(limits=limit(limits[0]))
    queue: dict[int, bytes] = {}
    async with visit(room, "ann", queue) as ann:
        keeper.tamper = lambda frame: [] if isinstance(frame, frames.Raft) else [frame]
        before = ann.status().log.last_index
        ann.host.enqueue(Notes.put("a", LARGE), None)
        await eventually(lambda: ann.status().log.last_index > before)
    assert queue, "ann has not learned the outcome"
    keeper.tamper = lambda frame: [frame]
    await keeper.restart(limits=limit(limits[1]))
    async with visit(room, "bob") as bob:
        is_applied = await bob.read(lambda notes: "a" in notes.texts)
        assert is_applied == (limits[0] > len(LARGE))
        await bob.propose(Notes.remove("a", LARGE))
        async with visit(room, "ann", queue) as ann:
            await eventually(lambda: all(change.error for change in ann.host.queued))
            errors = [type(change.error) for change in ann.host.queued]
            assert errors == ([] if is_applied else [QuotaExceeded])
            assert await ann.read(lambda notes: notes.texts) == {}


# --- a keeper that runs out of space --------------------------------------------------------------


@pytest.mark.parametrize("total, percent", [(3_000_000, 100), (60_000_000, 5), (14_000_000, 100)])
async def test_deleting_works_when_the_total_or_a_share_is_used_up(
    room: Room, total: int, percent: int
) -> None:
    limits = replace(LIMITS, total_bytes=total, address_percent=percent)
    server = (await room.add_keeper(limits=limits)).server
    if percent < 100:
        connect = partial(server.connect, address="192.0.2.1")
        server.connect = lambda socket, _address: connect(socket)
    async with visit(room, "ann") as ann, visit(room, "bob") as bob:
        count = await fill(bob)
        await eventually(lambda: ann.status().quota.alarm and bob.status().quota.alarm)
        for number in range(count):
            await bob.propose(Notes.remove(str(number), LARGE))
        assert await fill(bob) == count > 2
    assert server.statistics().stored_bytes <= total * percent / 100


async def test_concurrent_deletions_do_not_block_the_snapshot_that_makes_room_for_them(
    room: Room,
) -> None:
    await room.add_keeper(limits=replace(LIMITS, total_bytes=14_000_000, address_percent=100))
    async with visit(room, "ann") as ann:
        removals = [Notes.remove(str(number), LARGE) for number in range(await fill(ann))]
        await asyncio.gather(*map(ann.propose, removals))
        assert not ann.state.texts


async def test_deleting_does_not_lower_the_limit_that_a_share_allows(
    room: Room, monkeypatch: pytest.MonkeyPatch
) -> None:
    limits = replace(LIMITS, total_bytes=60_000_000, address_percent=5)
    server = (await room.add_keeper(limits=limits)).server
    connect = partial(server.connect, address="192.0.2.1")
    server.connect = lambda socket, _address: connect(socket)
    reported, compute = [], StoredCopy.available_bytes
    monkeypatch.setattr(
        StoredCopy, "available_bytes", lambda copy: reported.append(compute(copy)) or reported[-1]
    )
    async with visit(room, "ann") as ann:
        count = await fill(ann)
        limit, full = ann.status().quota.quota_bytes, server.statistics().stored_bytes
        reported.clear()
        for number in range(count):
            await ann.propose(Notes.remove(str(number), LARGE))
        ann.admin.take_snapshot()
        await eventually(lambda: server.statistics().stored_bytes < full / 2)
    assert set(reported) == {limit}


async def test_small_deletions_work_without_any_free_space(room: Room) -> None:
    keeper = await room.add_keeper()
    async with visit(room, "ann") as ann:
        await ann.propose_many([Notes.put(str(number), "x" * 1000) for number in range(40)])
    await keeper.restart(limits=replace(LIMITS, total_bytes=1))
    async with visit(room, "bob") as bob:
        with pytest.raises(QuotaExceeded):
            await bob.propose(Notes.put("more", LARGE))
        for number in range(40):
            await bob.propose(Notes.remove(str(number), "x" * 1000))
        await keeper.restart(limits=LIMITS)
        await eventually(lambda: bob.status().quota.quota_bytes == LIMITS.copy_bytes)
        await bob.propose(Notes.put("more", LARGE))
        assert list(bob.state.texts) == ["more"]


async def test_one_full_keeper_among_three_refuses_nothing(room: Room) -> None:
    for total in 500_000, LIMITS.total_bytes, LIMITS.total_bytes:
        await room.add_keeper(limits=replace(LIMITS, total_bytes=total))
    async with visit(room, "ann") as ann:
        for number in range(3):
            await ann.propose(Notes.put(str(number), LARGE))
        assert len(ann.state.texts) == 3
