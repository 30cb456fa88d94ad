"""What a keeper forges, moves or repeats is dropped, and reported."""

import asyncio
from collections.abc import Callable
from functools import partial

import pytest
from msgspec import ValidationError
from msgspec.structs import replace
from websockets.asyncio.client import connect

from tests.unit.transport.keeper.keepers import Endpoint, Room, id_of, look_at
from tests.waiting import eventually
from wraft.core._types import COMMAND, NOOP, SKIPPED, Entry
from wraft.core._wire.codec import decode_header, decode_message, encode_header, encode_message
from wraft.core._wire.messages import (
    AppendEntries,
    FetchLog,
    FetchReply,
    Header,
    InstallSnapshot,
    Message,
    Removal,
    SnapshotReply,
)
from wraft.transport.keeper import frames, view_key_of
from wraft.transport.keeper._sealing import Forged, LogKey, open_reply, seal_request, signer_of
from wraft.transport.keeper.native import NativePlatform

KEY = "1" * 32
OURS = Header("ours")
LOG = (Entry(5, 2, NOOP, b""), Entry(6, 2, COMMAND, b"milk"), Entry(7, 2, COMMAND, b"eggs", 9))
CHUNK = InstallSnapshot(2, 4, 1, 100, b"name", 10, b"state")

Change = Callable[[FetchReply], FetchReply]


async def log_key(signing: str = KEY) -> LogKey:
    platform = NativePlatform()
    return LogKey(platform, await view_key_of(KEY, platform), await signer_of(signing, platform))


async def honest_reply() -> FetchReply:
    append = await seal_request(await log_key(), OURS, AppendEntries(2, 4, 1, 0, LOG))
    chunk = await seal_request(await log_key(), OURS, CHUNK)
    assert isinstance(append, AppendEntries)
    assert isinstance(chunk, InstallSnapshot)
    return FetchReply(2, 7, 2, 7, FetchLog(4), 1, 2, append.entries, chunk)


def with_entry(reply: FetchReply, **changes: object) -> FetchReply:
    return replace(reply, entries=(*reply.entries[:-1], replace(reply.entries[-1], **changes)))


def with_chunk(reply: FetchReply, **changes: object) -> FetchReply:
    assert reply.chunk is not None
    return replace(reply, chunk=replace(reply.chunk, **changes))


async def test_what_was_sealed_opens() -> None:
    opened = await open_reply(await log_key(), OURS, await honest_reply())
    named = replace(CHUNK, digest=await (await log_key()).name_snapshot(CHUNK.digest))
    assert opened == FetchReply(2, 7, 2, 7, FetchLog(4), 1, 2, LOG, named)


async def test_a_keeper_can_neither_see_nor_guess_the_digest_of_a_snapshot() -> None:
    key, guess = await log_key(), SnapshotReply(2, CHUNK.digest, 0, 1)
    probe = await seal_request(key, OURS, replace(CHUNK, data=b""))
    assert isinstance(probe, InstallSnapshot)
    assert await open_reply(key, OURS, replace(guess, digest=probe.digest)) == guess
    assert await open_reply(key, OURS, guess) != guess


async def test_a_keeper_does_not_learn_who_lags() -> None:
    heartbeat = AppendEntries(2, 4, 1, 0, ())
    told = replace(heartbeat, lagging=("bob",))
    assert await seal_request(await log_key(), OURS, told) == heartbeat


async def test_a_keeper_neither_sees_nor_changes_the_time_of_an_entry() -> None:
    reply = await honest_reply()
    assert reply.entries[-1].time == 0
    opened = await open_reply(await log_key(), OURS, with_entry(reply, time=5))
    assert isinstance(opened, FetchReply)
    assert opened.entries == LOG


CHANGES: dict[str, Change] = {
    "invented": partial(with_entry, data=bytes(50)),
    "emptied": partial(with_entry, data=b""),
    "swapped": lambda reply: with_entry(reply, data=reply.entries[1].data),
    "moved": partial(with_entry, index=8),
    "another term": partial(with_entry, term=3),
    "another kind": partial(with_entry, kind=SKIPPED),
    "after another entry": lambda reply: replace(reply, after_term=2),
    "another generation": lambda reply: replace(reply, term=2**52),
    "chunk emptied": partial(with_chunk, data=b""),
    "chunk moved": partial(with_chunk, offset=0),
    "chunk of another snapshot": partial(with_chunk, digest=b"other"),
    "snapshot cut": partial(with_chunk, size=15),
    "snapshot moved": partial(with_chunk, last_index=5),
    "snapshot of another term": partial(with_chunk, last_term=2),
}


@pytest.mark.parametrize("change", CHANGES)
async def test_what_was_changed_does_not_open(change: str) -> None:
    with pytest.raises(Forged):
        await open_reply(await log_key(), OURS, CHANGES[change](await honest_reply()))


@pytest.mark.parametrize("part", [{"entries": ()}, {"chunk": None}], ids=["chunk", "entries"])
@pytest.mark.parametrize("other", [Header("theirs"), Header("ours", 1), Header("ours", 0, "bob")])
async def test_the_log_of_another_cluster_or_recovery_does_not_open(
    other: Header, part: dict[str, object]
) -> None:
    reply = replace(await honest_reply(), term=other.generation * 2**52 + 2, **part)
    with pytest.raises(Forged):
        await open_reply(await log_key(), other, reply)


async def test_what_a_viewer_has_sealed_for_a_keeper_does_not_open() -> None:
    viewer = await log_key(signing="2" * 32)  # It encrypts as a member does.
    append = await seal_request(viewer, OURS, AppendEntries(2, 4, 1, 0, LOG))
    assert isinstance(append, AppendEntries)
    chunk, reply = await seal_request(viewer, OURS, CHUNK), await honest_reply()
    for forged in with_entry(reply, data=append.entries[-1].data), replace(reply, chunk=chunk):
        with pytest.raises(Forged):
            await open_reply(await log_key(), OURS, forged)


def swap_entries(message: Message) -> Message:
    if isinstance(message, FetchReply) and len(message.entries) > 1:
        return with_entry(message, data=message.entries[-2].data)
    return message


@pytest.mark.parametrize("lie", [swap_entries, lambda _: Removal(99, 99)], ids=["swap", "remove"])
@pytest.mark.real_clock
async def test_a_member_reports_a_lie_and_takes_nothing_from_it(
    room: Room, lie: Callable[[Message], Message]
) -> None:
    room.config = replace(room.config, max_append_bytes=10_000)
    await room.begin("milk", "eggs")

    def tamper(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        if not isinstance(frame, frames.Raft):
            return [frame]
        header = encode_header(decode_header(frame.payload))
        return [replace(frame, payload=encode_message(lie(decode_message(frame.payload)), header))]

    room.keepers[0].tamper = tamper
    async with room.visit("bob") as bob:
        await eventually(lambda: "forged" in bob.error)
        assert (bob.node.status().log.last_index, bob.node.status().error) == (0, None)
        room.keepers[0].tamper = lambda frame: [frame]
        assert await bob.node.propose("tea") == ["milk", "eggs", "tea"]


@pytest.mark.real_clock
async def test_a_server_without_the_key_cannot_commit_a_write(room: Room) -> None:
    """It makes up a copy, and relays. Then the leader loses both other voters, and proposes."""
    room.config = replace(room.config, election_timeout=1.0)
    impostor = await room.add_keeper()
    async with room.visit("ann", bootstrap=True) as ann:
        await ann.transport._running().keepers[0].create_copy()
        async with room.visit("bob"), room.visit("eve"):
            await eventually(lambda: len(ann.node.status().voters) == 3)
            await ann.node.admin.transfer_leadership(id_of("ann"))
            await ann.node.propose("milk")
            impostor.tamper = lambda frame: [] if isinstance(frame, frames.Relay) else [frame]
            write = asyncio.create_task(ann.node.propose("lost"))
        await eventually(lambda: ann.node.status().leader is None)
        status, polls = ann.node.status(), list[FetchLog]()
        assert status.log.last_index > status.commit_index

        def tamper(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
            if not isinstance(frame, frames.Raft):
                return [frame]
            reply, last = decode_message(frame.payload), status.log.last_index
            assert isinstance(reply, FetchReply)
            polls.append(reply.request)
            lie = FetchReply(status.term, last, status.log.last_term, last, reply.request, None)
            return [replace(frame, payload=encode_message(lie))]

        impostor.tamper = tamper
        await eventually(lambda: len(polls) > 1 or write.done())
        assert (write.done(), ann.items) == (False, ["milk"])
        write.cancel()


@pytest.mark.real_clock
async def test_a_server_cannot_claim_the_copy_of_another_keeper(
    room: Room, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It learns the public key from a member, and repeats what the keeper tells a viewer."""
    monkeypatch.setattr(frames, "VIEWER_HEARTBEAT", 0)
    await room.begin("milk")
    [honest], impostor = room.keepers[:], await room.add_keeper()
    await look_at(room.transport())
    hello = frames.decode_member_frame(impostor.traffic[1])
    assert isinstance(hello, frames.Hello)
    async with connect(honest.url, proxy=None) as viewer:
        await viewer.recv()
        await viewer.send(frames.encode_frame(frames.Watch(hello.public_key)))
        await viewer.send(frames.encode_frame(frames.Fetch(0)))
        await viewer.recv()
        await viewer.send(frames.encode_frame(frames.Fetch(0, waits=True)))
        stolen = frames.decode_keeper_frame(await viewer.recv(decode=False))
    assert isinstance(stolen, frames.Copy)
    assert stolen.keeper_id
    impostor.tamper = lambda frame: [stolen if isinstance(frame, frames.Copy) else frame]
    await honest.stop()
    async with Endpoint("bob", room.transport()) as bob:
        await eventually(lambda: bob.peers or bob.transport.keepers[1].error)
        assert not bob.peers
        assert "not its own" in bob.transport.keepers[1].error
    await honest.start()
    assert await room.add("bob", "eggs") == ["milk", "eggs"]


@pytest.mark.parametrize(
    "frame", [frames.Peers({"@" + "0" * 32: 1}), frames.Relay("@" + "0" * 32, b"")]
)
def test_a_relayed_peer_cannot_have_the_id_of_a_keeper(frame: frames.KeeperFrame) -> None:
    with pytest.raises(ValidationError):
        frames.decode_keeper_frame(frames.encode_frame(frame))


def another_copy(number: int) -> frames.KeeperFrame:
    secret = number.to_bytes(32)
    return frames.Copy(frames.keeper_id_of(secret), 0, 1, 0, secret=secret)


@pytest.mark.parametrize("change", [another_copy, lambda number: frames.Rejection("", str(number))])
@pytest.mark.real_clock
async def test_a_server_that_keeps_changing_is_disconnected(
    room: Room, change: Callable[[int], frames.KeeperFrame]
) -> None:
    keeper = await room.add_keeper()
    async with Endpoint("bob", room.transport()) as bob:
        await eventually(lambda: bob.transport.keepers[0].connected)
        [link] = keeper.links
        for number in range(500):
            link.send(frames.encode_frame(change(number)))
        link.close()
        await eventually(lambda: link not in keeper.links and keeper.links)
    assert len(room.events) < 30


def is_large(frame: frames.KeeperFrame) -> bool:
    return isinstance(frame, frames.Relay) and len(frame.data) > 1000


@pytest.mark.parametrize("attack", ["repeat", "reflect", "change", "redirect"])
@pytest.mark.real_clock
async def test_a_relayed_message_arrives_once_and_only_where_it_was_sent(
    room: Room, attack: str
) -> None:
    await room.begin()
    [keeper] = room.keepers
    seen: list[frames.Relay] = []

    def record(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        if isinstance(frame, frames.Relay):
            seen.append(frame)
        # The first repetition comes before any other frame has advanced the receiver's counter.
        return [frame, frame] if attack == "repeat" and is_large(frame) else [frame]

    keeper.tamper = record
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        assert ann.transport.send(bob.id, bytes(1000))
        await eventually(lambda: bob.received)
        [real] = filter(is_large, seen)
        # The first bytes name the channel of the receiver; then comes the number of the frame.
        to_ann = next(frame for frame in reversed(seen) if frame.peer == bob.id)
        later = real.data[:17] + b"\1" + real.data[18:]
        victim, forged = {
            "repeat": (bob, real),
            "reflect": (ann, frames.Relay(bob.id, to_ann.data[:17] + real.data[17:])),
            "change": (bob, replace(real, data=later)),
            "redirect": (bob, replace(real, peer=id_of("eve"))),
        }[attack]
        for link in keeper.links:
            link.outgoing.put_nowait(frames.encode_frame(forged))
        await eventually(lambda: "forged" in str(victim.transport.keepers[0].error))
        assert (ann.received, bob.received) == ([], [(ann.id, bytes(1000))])


@pytest.mark.real_clock
async def test_a_whole_recorded_conversation_cannot_be_played_again(room: Room) -> None:
    await room.begin()
    [keeper] = room.keepers
    recorded: list[frames.KeeperFrame] = []

    def record(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        if isinstance(frame, frames.Relay) and frame.peer == id_of("ann"):
            recorded.append(frame)
        return [frame]

    keeper.tamper = record
    async with Endpoint("ann", room.transport()) as ann, Endpoint("bob", room.transport()) as bob:
        await ann.meet(bob)
        ann.transport.send(bob.id, b"once")
        await eventually(lambda: bob.received)
    await eventually(lambda: not keeper.links)

    def play(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        return [frames.Peers({ann.id: 1}), recorded[0]] if frame == frames.Peers({}) else [frame]

    keeper.tamper = play
    keeper.traffic.clear()
    async with Endpoint("bob", room.transport()) as bob:
        await eventually(lambda: any(ann.id.encode() in frame for frame in keeper.traffic))
        accept = next(frame for frame in keeper.traffic if ann.id.encode() in frame)
        channel = accept[-16:]
        for frame in recorded:
            assert isinstance(frame, frames.Relay)
            if len(frame.data) > 17:
                data = frame.data[:1] + channel + frame.data[17:]
                keeper.links[0].outgoing.put_nowait(frames.encode_frame(replace(frame, data=data)))
        await eventually(lambda: "forged" in str(bob.transport.keepers[0].error))
        assert ann.id not in bob.peers
        assert bob.received == []
