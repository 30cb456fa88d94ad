"""Members write through the real keeper, unless their key is devices-only."""

import asyncio
import shutil
import sqlite3
from contextlib import closing

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import LIMITS, SETTINGS, Endpoint, Room, id_of, look_at
from tests.waiting import eventually
from wraft.core import NoLeader, OperationRefused, OutcomeUnknown, Stopped
from wraft.core._wire.codec import encode_message
from wraft.core._wire.messages import FetchLog
from wraft.keeper._sqlite import FILE_NAME
from wraft.transport.common import new_key
from wraft.transport.keeper import KeeperChanged, KeeperInfo, OtherCopy, frames
from wraft.transport.keeper.native import NativeKeeperTransport

pytestmark = pytest.mark.real_clock


@pytest.mark.parametrize("keepers", [1, 3])
async def test_members_that_never_meet_share_a_list(room: Room, keepers: int) -> None:
    for _ in range(keepers):
        await room.add_keeper()
    await room.begin("milk")
    assert await room.add("bob", "eggs") == ["milk", "eggs"]
    assert await room.add("ann", "tea") == ["milk", "eggs", "tea"]


async def test_no_item_is_in_the_files_or_the_traffic_of_a_keeper(room: Room) -> None:
    room.config = replace(room.config, snapshot_entries=8, trailing_entries=0)
    await room.begin("a secret")
    async with room.visit("ann") as ann, room.visit("bob") as bob:
        for number in range(12):
            await (ann, bob)[number % 2].node.propose(f"a secret {number}")
    [keeper] = room.keepers
    assert b"secret" not in b"".join(keeper.traffic)  # Plaintext would make the next visit hang.
    assert len(await room.add("eve", "a secret at last")) == 14
    stored = b"".join(file.read_bytes() for file in keeper.folder.iterdir())
    assert any(frame[1] == frames.Relay.__struct_config__.tag for frame in keeper.traffic)
    assert id_of("eve").encode() in b"".join(keeper.traffic)  # So a search can find something.
    for data in stored, b"".join(keeper.traffic):
        for secret in b"secret", room.key.encode(), bytes.fromhex(room.key):
            assert secret not in data


async def test_a_keeper_is_a_peer_only_while_it_has_a_copy(room: Room) -> None:
    keeper = await room.add_keeper()
    async with room.visit("ann", bootstrap=True) as ann:
        await eventually(lambda: ann.transport.keepers[0].connected)
        assert ann.node.status().connected == ()
        await ann.keep()
        [info] = ann.transport.keepers
        assert ann.node.status().keepers == ann.node.status().connected == (info.keeper_id,)
        assert (info.url, info.days) == (keeper.url, LIMITS.days)
        assert info in [event.keeper for event in room.events if isinstance(event, KeeperChanged)]
        await ann.keep()
        assert ann.node.status().keepers == (info.keeper_id,)


@pytest.mark.parametrize("claims_closure", [False, True])
async def test_nothing_uploads_a_devices_only_cluster(room: Room, claims_closure: bool) -> None:
    room.key, room.config = new_key(), replace(room.config, catch_up_timeout=0.2)
    keeper, keeper_id = await room.add_keeper(), frames.keeper_id_of(b"secret")
    claim = frames.Copy(keeper_id, 1, 9, 9, claims_closure, b"secret")
    keeper.tamper = lambda frame: [claim if isinstance(frame, frames.Copy) else frame]
    async with room.visit("ann", bootstrap=True) as ann:
        await eventually(lambda: ann.transport.keepers[0].connected)
        assert ann.transport.keepers == (KeeperInfo(keeper.url, connected=True, only_relays=True),)
        for request in ann.keep, ann.transport.close_room:
            with pytest.raises(OperationRefused, match="devices-only"):
                await request(timeout=5)
        with pytest.raises(OperationRefused, match="did not catch up"):
            await ann.node.admin.set_keepers([keeper_id], timeout=60)
        assert await ann.node.propose("milk") == ["milk"]
    uploads = {kind.__struct_config__.tag for kind in (frames.Create, frames.Close, frames.Raft)}
    assert uploads.isdisjoint(frame[1] for frame in keeper.traffic)


async def test_two_addresses_of_one_keeper_have_one_vote(room: Room) -> None:
    keeper = await room.add_keeper(is_own_host=lambda _: True)
    await room.begin()
    urls = [keeper.url, keeper.url.replace("127.0.0.1", "localhost")]
    async with Endpoint("bob", NativeKeeperTransport(room.key, urls, settings=SETTINGS)) as bob:
        await eventually(
            lambda: any("reconnected" in str(keeper.error) for keeper in bob.transport.keepers)
        )
        await eventually(lambda: sum(keeper.connected for keeper in bob.transport.keepers) == 1)
        [keeper_id] = bob.peers
        assert bob.transport.send(keeper_id, encode_message(FetchLog(0)))
        await eventually(lambda: bob.received)


async def test_writes_continue_when_the_keeper_is_back(room: Room) -> None:
    await room.begin("milk")
    async with room.visit("bob") as bob:
        await bob.node.propose("eggs")
        await room.keepers[0].stop()
        await eventually(lambda: not bob.transport.keepers[0].connected)
        waiting = asyncio.create_task(bob.node.propose("tea"))
        await room.keepers[0].start()
        assert await waiting == ["milk", "eggs", "tea"]


async def test_a_silent_connection_is_replaced_and_its_replies_are_lost(room: Room) -> None:
    await room.begin()
    [keeper] = room.keepers
    transport = room.transport(settings=replace(SETTINGS, dead_after=0.3))
    async with Endpoint("bob", transport) as bob:
        await eventually(lambda: bob.peers)
        [keeper_id] = bob.peers
        keeper.tamper = lambda _: []
        assert transport.send(keeper_id, encode_message(FetchLog(0)))
        await eventually(lambda: not bob.peers)
        assert not transport.send(keeper_id, encode_message(FetchLog(0)))
        keeper.tamper = lambda frame: [frame]
        await eventually(lambda: bob.peers)
        assert bob.received == []


async def test_the_queue_to_a_keeper_has_a_limit(room: Room) -> None:
    await room.begin()
    async with Endpoint("bob", room.transport(settings=replace(SETTINGS, send_limit=99))) as bob:
        await eventually(lambda: bob.peers)
        [keeper_id] = bob.peers
        taken = sum(bob.transport.send(keeper_id, encode_message(FetchLog(0))) for _ in range(99))
        assert 0 < taken < 20
        await eventually(lambda: len(bob.received) == taken)


async def test_keep_replaces_one_of_three_that_has_lost_its_copy(room: Room) -> None:
    first, second, _ = [await room.add_keeper() for _ in range(3)]
    await room.begin("milk")
    await first.stop()
    shutil.rmtree(first.folder)
    await first.start()
    async with room.visit("bob") as bob:
        await bob.node.propose("eggs")
        await bob.keep()
    await second.stop()
    assert await room.add("eve", "tea") == ["milk", "eggs", "tea"]


async def test_the_copy_of_another_cluster_is_deleted_only_on_request(room: Room) -> None:
    await room.begin("milk")
    async with room.visit("bob", bootstrap=True) as bob:
        await bob.node.propose("other")
        with pytest.raises(OtherCopy, match="changes that are missing"):
            await bob.keep()
    assert await room.add("eve", "eggs") == ["milk", "eggs"]
    async with room.visit("bob") as bob:
        await bob.keep(replace=True)
    assert await room.add("zoe", "last") == ["other", "last"]


async def test_a_cluster_without_a_leader_replaces_no_copy(room: Room) -> None:
    await room.begin("milk")
    async with room.visit("bob", bootstrap=True) as bob:
        await bob.keep(replace=True)
        await bob.node.propose("other")
    async with room.visit("ann") as ann:
        await eventually(lambda: ann.transport.keepers[0].connected)
        with pytest.raises(NoLeader, match="no copy was deleted"):
            await ann.keep(replace=True, timeout=1)
    assert await room.add("eve", "last") == ["other", "last"]


async def test_a_failure_after_deleting_a_copy_says_so(room: Room) -> None:
    await room.begin("milk")

    def refuse_new_copy(frame: frames.KeeperFrame) -> list[frames.KeeperFrame]:
        is_new = isinstance(frame, frames.Copy) and frame.keeper_id and not frame.used_bytes
        return [frames.Rejection("full", "It is full.") if is_new else frame]

    room.keepers[0].tamper = refuse_new_copy
    async with room.visit("bob", bootstrap=True) as bob:
        with pytest.raises(OutcomeUnknown, match=r"may already be deleted.*It is full"):
            await bob.keep(replace=True)


async def test_keep_changes_nothing_while_a_keeper_is_away(room: Room) -> None:
    await room.add_keeper()
    await (await room.add_keeper()).stop()
    async with room.visit("ann", bootstrap=True) as ann:
        with pytest.raises(OperationRefused, match="does not answer"):
            await ann.keep(timeout=0.2)
        assert ann.transport.keepers[0].keeper_id is None
    with pytest.raises(Stopped):
        await ann.keep()


async def test_a_copy_that_is_left_over_is_deleted_later(room: Room) -> None:
    first, *_ = [await room.add_keeper() for _ in range(3)]
    await room.begin()
    await first.stop()
    room.keepers.remove(first)
    await room.add_keeper()
    async with room.visit("ann") as ann:
        await ann.node.propose("milk")
        await ann.keep()
    room.keepers.insert(0, first)
    await first.start()
    assert (await look_at(room.transport()))[0].keeper_id is not None
    async with room.visit("ann") as ann:
        await eventually(lambda: (one := ann.transport.keepers[0]).connected and not one.keeper_id)
        with closing(sqlite3.connect(first.folder / FILE_NAME)) as database:
            assert database.execute("SELECT * FROM keeper_entries").fetchall() == []
        await ann.keep()
    assert await room.add("bob", "eggs") == ["milk", "eggs"]


async def test_a_full_copy_is_a_problem_until_a_write_fits_again(room: Room) -> None:
    await room.begin()
    [keeper] = room.keepers
    async with room.visit("ann") as ann:
        await ann.node.propose("milk")
        keeper.links[-1].send(frames.encode_frame(frames.Rejection("quota", "It is \x1bfull.")))
        await eventually(lambda: ann.error)
        assert ann.error.endswith("rejected the request: It is full.")
        await ann.node.propose("eggs")
        assert not ann.error


async def test_each_connection_gets_a_new_token(room: Room) -> None:
    await room.add_keeper(check_token=lambda token: None if token == "new" else "It has expired.")
    tokens = ["new", "old"]

    async def get_token() -> str:
        return tokens.pop()

    async with room.visit("ann", bootstrap=True, token=get_token) as ann:
        await eventually(lambda: ann.transport.keepers[0].connected)
        assert not ann.error
    assert "It has expired." in str(room.events[0])


async def test_a_member_is_told_what_is_wrong_with_each_keeper(room: Room) -> None:
    _, away, other = [await room.add_keeper() for _ in range(3)]
    await away.stop()
    other.tamper = lambda frame: [frames.Peers({}) if type(frame) is frames.Challenge else frame]

    def is_reported(url: str, text: str) -> bool:
        return any(url in str(event) and text in str(event) for event in room.events)

    async with room.visit("ann", bootstrap=True) as ann:
        await eventually(lambda: is_reported(away.url, "AddressFailed"))
        await eventually(lambda: is_reported(other.url, "does not speak the keeper protocol"))
        await eventually(lambda: ann.transport.keepers[0].connected)
        assert [keeper.connected for keeper in ann.transport.keepers] == [True, False, False]


@pytest.mark.parametrize("urls", ["https://a.example", "wss://", "wss://a:b", [], ["ws://a"] * 2])
def test_wrong_addresses_are_refused(urls: str | list[str]) -> None:
    with pytest.raises(ValueError, match="urls"):
        NativeKeeperTransport("0" * 32, urls)


async def test_a_ping_needs_a_majority_of_the_keepers(room: Room) -> None:
    keepers = [await room.add_keeper() for _ in range(3)]
    async with room.visit("ann", bootstrap=True) as ann:
        await ann.keep()
        keepers[0].tamper = lambda _: []
        await ann.transport.ping()
        for keeper in keepers[:2]:
            await keeper.stop()
        await eventually(lambda: sum(keeper.connected for keeper in ann.transport.keepers) == 1)
        with pytest.raises(OperationRefused, match="too few"):
            await ann.transport.ping()
