"""Viewers get the state from members, and neither can mislead the other."""

import asyncio
import secrets
import zlib
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any

import msgspec
import pytest

from tests.unit.core.test_keepers import Items
from tests.waiting import eventually
from wraft.core import CLOSED, Config, Node, SourceStatus, Viewer
from wraft.core.journal.forcing import force_new_cluster
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.viewer_port import Position
from wraft.transport.common.cluster_key import room_id
from wraft.transport.keeper import feed, view_key_of
from wraft.transport.keeper.feed import Answer, Feed, Question, follow_members
from wraft.transport.keeper.keys import signer_of
from wraft.transport.keeper.native import NativePlatform

PLATFORM = NativePlatform()
CONFIG = Config(heartbeat_interval=0.02, retry_interval=0.1)


class Seat:
    """A transport in a room in memory. Is a `RoomTransport`."""

    max_payload = 2**20
    problem = None

    def __init__(self, world: "World", key: str, on_event: Callable[[Any], None]) -> None:
        self.world, self.key, self.on_event = world, key, on_event
        self.links: dict[str, Seat] = {}

    async def start(self, node_id: str, deliver: Any, peers_changed: Any) -> None:
        self.id, self.deliver, self.peers_changed = node_id, deliver, peers_changed
        self.world.room[node_id] = self
        self._tell_room()

    def stats(self) -> dict[str, "Seat"]:
        return {name: one for name, one in self.world.room.items() if one is not self} | self.links

    def choose_peers(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        [other] = [self.world.room[name] for name in needed or ()]
        for one, two in (other, self), (self, other):
            one.links[two.id] = two
            one.peers_changed(frozenset(one.links))

    def send(self, peer: str, payload: bytes) -> bool:
        def arrive() -> None:
            if peer in self.links:
                self.links[peer].deliver(self.id, payload)

        self.world.traffic.append(payload)
        asyncio.get_running_loop().call_soon(arrive)
        return peer in self.links

    def drop(self, peer: str) -> bool:
        if other := self.links.get(peer):
            for one, two in (other, self), (self, other):
                del one.links[two.id]
                one.peers_changed(frozenset(one.links))
        return other is not None

    def leave_room(self) -> None:
        if self.world.room.pop(self.id, None):
            self._tell_room()

    def leave(self) -> None:
        self.leave_room()
        for peer in list(self.links):
            self.drop(peer)

    async def stop(self) -> None:
        self.leave()

    def _tell_room(self) -> None:
        for one in self.world.room.values():
            one.on_event(None)


class CountedItems(Items):
    snapshots = 0

    def snapshot(self) -> bytes:
        self.snapshots += 1
        return super().snapshot()


class Guest:
    def __init__(self) -> None:
        self.viewer = Viewer(CountedItems())
        self.status = SourceStatus()
        self.shown: list[list[str]] = []
        self.viewer.observe(lambda: self.shown.append(list(self.viewer.state.items)))

    async def sees(self, *items: str) -> None:
        await eventually(lambda: self.viewer.state.items == list(items) and self.status.is_live)


class World:
    def __init__(self) -> None:
        self.key = secrets.token_hex(16)
        self.room: dict[str, Seat] = {}
        self.traffic: list[bytes] = []
        self.network = MemoryNetwork()
        self.storages: dict[str, MemoryStorage] = {}
        self.stack = AsyncExitStack()

    def connect(self, key: str, /, *, on_event: Callable[[Any], None]) -> Seat:
        return Seat(self, key, on_event)

    @asynccontextmanager
    async def run(self, name: str, *, bootstrap: bool = False) -> AsyncIterator[tuple[Any, Feed]]:
        async with (
            Node(
                CountedItems(),
                node_id=name,
                storage=self.storages.setdefault(name, MemoryStorage()),
                transport=self.network.transport(),
                config=CONFIG,
                bootstrap=bootstrap,
            ) as node,
            Feed(node, self.key, self.connect, PLATFORM) as served,
        ):
            yield node, served

    async def begin(self, *items: str) -> tuple[Any, Feed]:
        node, served = await self.stack.enter_async_context(self.run("ann", bootstrap=True))
        for item in items:
            await node.propose(item)
        served.invite()
        await eventually(lambda: bool(self.room) and feed.INVITED in node.admin.metadata)
        return node, served

    async def view(self) -> Guest:
        guest, key = Guest(), await view_key_of(self.key, PLATFORM)

        def report(status: SourceStatus) -> None:
            guest.status = status

        task = asyncio.create_task(
            follow_members(key, guest.viewer, report, self.connect, PLATFORM)
        )

        @self.stack.push_async_callback
        async def end() -> None:
            task.cancel()
            await asyncio.wait([task])
            assert task.cancelled() or task.exception() is None

        return guest

    async def sit(self, name: str) -> tuple[Seat, asyncio.Queue[tuple[str, bytes]]]:
        """Enter the room with a changed program."""
        seat, inbox = Seat(self, "", lambda _: None), asyncio.Queue[tuple[str, bytes]]()
        await seat.start(name, lambda *message: inbox.put_nowait(message), lambda _: None)
        return seat, inbox

    async def intrude(self) -> tuple[Seat, str, asyncio.Queue[tuple[str, bytes]]]:
        """Connect to the only member with a changed program."""
        [member] = (name for name in self.room if name.startswith("member"))
        seat, inbox = await self.sit(f"guest-{secrets.token_hex(4)}")
        seat.choose_peers(frozenset({member}), accept_others=False)
        return seat, member, inbox


@pytest.fixture
async def world(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[World]:
    for name, value in {"HEARTBEAT": 0.05, "ROUND_PAUSE": 0.002, "_RETRY_SECONDS": 0.05}.items():
        monkeypatch.setattr(feed, name, value)
    monkeypatch.setattr(feed, "retry_delay", lambda *_: 0.01)
    world = World()
    async with world.stack:
        yield world


def question(position: Position | None = None, nonce: bytes = bytes(12)) -> bytes:
    return msgspec.msgpack.encode(Question(position or Position(), nonce))


def answer_in(message: bytes) -> Answer:
    answer: Answer = feed._decode_answer(message[64:])
    return answer


async def test_a_viewer_follows_the_changes_and_gives_up_its_place_in_the_room(
    world: World,
) -> None:
    ann, _ = await world.begin("tea")
    guest = await world.view()
    await guest.sees("tea")
    snapshots = ann.state.snapshots
    await ann.propose("jam")
    await guest.sees("tea", "jam")
    assert ann.state.snapshots == snapshots
    [seat] = world.room.values()
    assert room_id(seat.key) != room_id(world.key)
    assert (ann.status().connected, ann.status().learners) == ((), ())


async def test_members_enter_the_room_only_once_there_is_a_link_to_view(world: World) -> None:
    async with world.run("ann", bootstrap=True) as (ann, served), world.run("bob") as (bob, _):
        await bob.propose("tea")
        assert world.room == {}
        served.invite()
        await eventually(lambda: len(world.room) == 2)
    async with world.run("ann") as (ann, _):
        await eventually(lambda: len(world.room) == 1)
        assert feed.INVITED in ann.admin.metadata


async def test_a_viewer_moves_on_when_its_member_leaves(world: World) -> None:
    ann, of_ann = await world.begin("tea")
    guest = await world.view()
    await guest.sees("tea")
    async with world.run("bob") as (_, of_bob):
        await of_ann.__aexit__()
        await ann.propose("jam")
        await guest.sees("tea", "jam")
        assert len(of_bob.viewers) == 1


async def test_a_viewer_says_that_nobody_is_there_only_if_no_member_is(world: World) -> None:
    slow, inbox = await world.sit("member-00000000")
    guest = await world.view()
    await inbox.get()
    assert "not answered yet" in guest.status.problem
    slow.leave()
    await eventually(lambda: guest.status == SourceStatus())


async def test_a_viewer_gets_nothing_that_is_not_committed(world: World) -> None:
    ann, _ = await world.begin("tea")
    guest = await world.view()
    await guest.sees("tea")
    async with world.run("bob") as (_, of_bob):
        await of_bob.__aexit__()
        await ann.admin.change_members(add=["bob"])
        world.network.disconnect("ann", "bob")
        ann.submit("jam", lambda _: None)
        await eventually(lambda: ann.status().last_log_index > ann.status().commit_index)
        messages = len(world.traffic)
        await eventually(lambda: len(world.traffic) > messages + 6)
        assert guest.viewer.state.items == ["tea"]
        await guest.sees("tea")
        await (await world.view()).sees("tea")


async def test_a_viewer_gets_neither_metadata_nor_the_members(world: World) -> None:
    ann, _ = await world.begin("tea")
    early = await world.view()
    await early.sees("tea")
    await ann.admin.set_metadata({"token/ab12": b"very secret"})
    async with world.run("somebody") as (_, served):
        await served.__aexit__()
        await eventually(lambda: "somebody" in ann.status().connected)
        await ann.admin.change_members(learn=["somebody"])
        await ann.propose("jam")
        for guest in early, await world.view():
            await guest.sees("tea", "jam")
    answers = [answer_in(message) for message in world.traffic if len(message) > 64]
    sent = b"".join(zlib.decompress(answer.data) for answer in answers if answer.data)
    assert b"jam" in sent
    assert [word for word in (b"secret", b"token", b"somebody") if word in sent] == []


@pytest.mark.parametrize(
    "messages",
    [
        [b""],
        [b"\x91" * 200],
        [question() + b"\0"],
        [question(nonce=bytes(10_000))],
        [msgspec.msgpack.encode([["", 0, -1, 2**64 - 1], bytes(12)])],
        [question(), question()],
    ],
    ids=["empty", "nested", "trailing", "large", "numbers", "twice"],
)
async def test_a_member_ends_the_link_at_anything_but_one_question(
    world: World, messages: list[bytes]
) -> None:
    ann, _ = await world.begin("tea")
    seat, member, _ = await world.intrude()
    for message in messages:
        seat.send(member, message)
    await asyncio.sleep(0)  # They arrive in the next turn of the event loop.
    assert not seat.links
    assert await ann.propose("jam") == ["tea", "jam"]
    await (await world.view()).sees("tea", "jam")


async def test_no_question_makes_a_member_encode_an_unchanged_state_again(world: World) -> None:
    ann, _ = await world.begin("tea")
    seat, member, inbox = await world.intrude()
    before, most = ann.state.snapshots, 2**63 - 1
    cluster = ann.status().cluster
    for position in (
        Position(),
        Position("another", most, most, most),
        Position(cluster, 0, 0, 0),
        Position(cluster, 0, 7, 1),
        Position(cluster, 1, 1, 1),
        Position(cluster, 0, most, most),
    ):
        seat.send(member, question(position))
        await inbox.get()
    assert ann.state.snapshots == before + 1


async def test_a_slow_viewer_gets_a_snapshot_in_place_of_a_long_backlog(world: World) -> None:
    ann, _ = await world.begin("tea")
    seat, member, inbox = await world.intrude()
    seat.send(member, question())
    position = answer_in((await inbox.get())[1]).position
    for _ in range(3):
        await ann.propose_many(["x" * 1000] * 8)
    assert inbox.empty()
    seat.send(member, question(position))
    answer = answer_in((await inbox.get())[1])
    assert (answer.after, answer.position.index) == (None, ann.status().applied_index)


@pytest.mark.parametrize("trick", ["forge", "change", "repeat", "go back", "shift", "replace"])
async def test_a_viewer_leaves_another_viewer_that_poses_as_a_member(
    world: World, trick: str
) -> None:
    async with world.run("ann", bootstrap=True) as (ann, served):
        await ann.propose("tea")
        served.invite()
        await eventually(lambda: bool(world.room) and feed.INVITED in ann.admin.metadata)
        seat, member, inbox = await world.intrude()
        seat.send(member, question())
        _, recorded = await inbox.get()
        old = answer_in(recorded)
        await ann.propose("jam")
        guest = await world.view()
        await guest.sees("tea", "jam")
    impostor, inbox = await world.sit("member-00000000")
    victim, asked = await inbox.get()
    nonces = (feed._decode_question(asked).nonce,)
    position = feed._decode_question(asked).position
    later = msgspec.structs.replace(position, index=position.index + 1)
    members_key = await signer_of(world.key, PLATFORM)
    own_key = await PLATFORM.signer((await view_key_of(world.key, PLATFORM)).secret, b"")
    false = Answer(nonces, later, old.data, has_leader=True)
    # A member signs answers like these if the impostor asks it, with the viewer's nonce or before.
    message = {
        "forge": await feed._sign(own_key, false),
        "change": recorded[:64] + msgspec.msgpack.encode(false),
        "repeat": await feed._sign(members_key, Answer((bytes(12),), position, has_leader=True)),
        "go back": await feed._sign(members_key, msgspec.structs.replace(old, nonces=nonces)),
        "shift": await feed._sign(members_key, Answer(nonces, later, b"?", old.position)),
        "replace": await feed._sign(own_key, Answer(is_replaced=True)),
    }[trick]
    shown = len(guest.shown)
    impostor.send(victim, message)
    next_asker, _ = await inbox.get()
    assert next_asker != victim
    assert victim not in impostor.links
    assert guest.shown[shown:] == []
    assert (guest.status.is_live, guest.status.is_replaced) == (False, False)


async def test_a_viewer_leaves_a_silent_source_for_another(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(feed, "PATIENCE", 0.1)
    _, inbox = await world.sit("member-00000000")
    guest = await world.view()
    await inbox.get()
    await world.begin("tea")
    await guest.sees("tea")


async def test_a_viewer_follows_a_forced_cluster_that_has_lost_entries(world: World) -> None:
    async with world.run("ann", bootstrap=True) as (ann, served):
        await ann.propose("tea")
        served.invite()
        await eventually(lambda: feed.INVITED in ann.admin.metadata)
        backup = list(world.storages["ann"].records)
        for _ in range(5):
            await ann.propose("lost")
        guest = await world.view()
        await guest.sees("tea", *["lost"] * 5)
    world.storages["ann"].records[:] = backup
    await force_new_cluster(world.storages["ann"], "ann", others_are_gone_for_ever=True)
    async with world.run("ann"):
        await guest.sees("tea")


async def test_viewers_that_wait_for_a_member_do_not_fill_the_room(world: World) -> None:
    for _ in range(130):
        await world.view()
    await asyncio.sleep(0)
    assert 0 < len(world.room) <= 32


async def test_viewers_learn_of_a_new_link_although_the_member_stops_at_once(world: World) -> None:
    async with world.run("ann", bootstrap=True) as (ann, served):
        await ann.propose("tea")
        served.invite()
        guest = await world.view()
        await guest.sees("tea")
        await eventually(lambda: feed.INVITED in ann.admin.metadata)
        await ann.admin.set_metadata({CLOSED: b"sealed"})
    await eventually(lambda: guest.status.is_replaced)
    assert (guest.viewer.state.items, guest.status.is_live) == (["tea"], False)
