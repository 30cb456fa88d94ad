"""A viewer follows the keepers of a cluster, and shows only what is committed."""

import shutil

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import Room, Tamper, watch
from tests.waiting import eventually
from wraft.core._wire.codec import decode_header, decode_message, encode_header, encode_message
from wraft.core._wire.messages import FetchReply
from wraft.core.recovery import force_new_cluster
from wraft.transport.keeper import SourceStatus, frames

pytestmark = pytest.mark.real_clock


def saying(*, commit_index: int, later_term: bool = False) -> Tamper:
    """A keeper that has missed the notice of a commit, and has perhaps voted since."""

    def tamper(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        if isinstance(frame, frames.Raft):
            reply, header = decode_message(frame.payload), decode_header(frame.payload)
            assert isinstance(reply, FetchReply)
            reply = replace(reply, commit_index=commit_index, term=reply.term + later_term)
            frame = replace(frame, payload=encode_message(reply, encode_header(header)))
        return [frame]

    return tamper


async def test_it_gets_a_snapshot_in_chunks_and_then_each_write(room: Room) -> None:
    room.config = replace(room.config, snapshot_entries=4, trailing_entries=0)
    items = [f"secret {number}" for number in range(6)]
    await room.begin(*items)
    async with watch(room) as watcher, room.visit("ann") as ann:
        await watcher.sees(*items)
        await ann.node.propose("tea")
        await watcher.sees(*items, "tea")
        status = ann.node.status()
        assert [*status.connected] == [*status.keepers]
    assert b"secret" not in b"".join(room.keepers[0].traffic)


@pytest.mark.parametrize(
    "keepers, there, voted, is_shown",
    [(1, 1, 0, True), (1, 1, 1, False), (3, 2, 0, True), (3, 2, 1, False), (3, 1, 0, False)],
)
async def test_without_a_notice_it_shows_what_a_quorum_took_in_its_term(
    room: Room, keepers: int, there: int, voted: int, *, is_shown: bool
) -> None:
    room.config = replace(room.config, election_timeout=60)  # One term.
    for _ in range(keepers):
        await room.add_keeper()
    async with room.visit("ann", bootstrap=True) as ann:
        await ann.keep()
        await ann.node.propose("milk")
        notified = ann.node.status().commit_index
        await ann.node.propose("last words")
        await eventually(
            lambda: all(
                peer.match_index > notified for peer in ann.node.status().peers.progress.values()
            )
        )
    for keeper in room.keepers[there:]:
        await keeper.stop()
    for number, keeper in enumerate(room.keepers):
        keeper.tamper = saying(commit_index=notified, later_term=number < voted)
    async with watch(room) as watcher:
        await eventually(
            lambda: watcher.status.has_data and watcher.status.is_live == (2 * there > keepers)
        )
        assert watcher.viewer.state.items == ["milk", *["last words"] * is_shown]


async def test_it_is_live_with_two_of_three_keepers_and_connects_again(room: Room) -> None:
    one, two, _ = [await room.add_keeper() for _ in range(3)]
    await room.begin("milk")
    async with watch(room) as watcher:
        await watcher.sees("milk")
        await one.stop()
        await room.add("ann", "eggs")
        await watcher.sees("milk", "eggs")
        await two.stop()
        await eventually(lambda: "does not answer" in watcher.status.error)
        assert (watcher.status.has_data, watcher.status.is_live) == (True, False)
        await one.start()
        await room.add("ann", "tea")
        await watcher.sees("milk", "eggs", "tea")


async def test_it_waits_for_a_copy_and_notices_its_loss(room: Room) -> None:
    keeper = await room.add_keeper()
    async with watch(room) as watcher, room.visit("ann", bootstrap=True) as ann:
        await ann.node.propose("milk")
        await ann.keep()
        await watcher.sees("milk")
        await keeper.stop()
        shutil.rmtree(keeper.folder)
        await keeper.start()
        await eventually(lambda: watcher.status == SourceStatus(has_data=True, has_no_copy=True))


@pytest.mark.parametrize("change", ["forcing", "another cluster", "rollback"])
async def test_it_begins_anew_with_another_history(room: Room, change: str) -> None:
    await room.begin("milk")
    [keeper] = room.keepers
    await keeper.stop()
    backup = shutil.copytree(keeper.folder, keeper.folder.with_name("backup"))
    await keeper.start()
    async with watch(room) as watcher:
        await room.add("bob", "lost")
        await watcher.sees("milk", "lost")
        if change == "rollback":
            await keeper.stop()
            keeper.folder = backup
            await keeper.start()
        elif change == "forcing":
            await force_new_cluster(room.storages["ann"], "ann-00000000", others_are_lost=True)
        is_new = change == "another cluster"
        async with room.visit("cy" if is_new else "ann", bootstrap=is_new) as member:
            if change != "rollback":
                await member.keep(replace=True)
            for item in "one", "two", "three":
                await member.node.propose(item)
        assert "lost" not in member.items
        await watcher.sees(*member.items)


async def test_it_takes_nothing_forged_and_says_so(room: Room) -> None:
    await room.begin("milk")
    room.keepers[0].tamper = lambda frame: [
        replace(frame, payload=flip(frame.payload)) if isinstance(frame, frames.Raft) else frame
    ]
    async with watch(room) as watcher:
        await eventually(lambda: "forged" in watcher.status.error)
        assert (watcher.viewer.index, watcher.status.has_data) == (0, False)


def flip(payload: bytes) -> bytes:
    reply = decode_message(payload)
    assert isinstance(reply, FetchReply)
    data = reply.entries[-1].data
    return payload.replace(data, data[::-1])
