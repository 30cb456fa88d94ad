"""A leader that is alone at its keeper withholds idle heartbeats, and nothing else."""

import time
from collections.abc import AsyncIterator
from math import inf

import pytest
from msgspec.structs import replace

from tests.unit.transport.keeper.keepers import SETTINGS, Endpoint, Room
from tests.waiting import eventually
from wraft.core._wire.codec import decode_message, encode_header, encode_message
from wraft.core._wire.messages import AppendEntries, AppendReply, Header
from wraft.transport.keeper import _quiet

pytestmark = pytest.mark.real_clock

HEARTBEAT = AppendEntries(1, 0, 0, 0, (), idle=True)
ACCEPTED = AppendReply(1, True, 0)


@pytest.fixture
async def ann(room: Room, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Endpoint]:
    """A quiet leader."""
    monkeypatch.setattr(_quiet, "QUIET_SECONDS", inf)
    await room.add_keeper()
    settings = replace(SETTINGS, ping_interval=600, dead_after=6000)
    async with Endpoint("ann", room.transport(settings=settings)) as ann:
        await ann.transport._mesh.keepers[0].create_copy()
        assert await reaches_keeper(room, ann, HEARTBEAT)
        yield ann


async def reaches_keeper(room: Room, leader: Endpoint, request: AppendEntries) -> bool:
    """Send a request, and wait for a reply."""
    statistics = room.keepers[0].server.statistics
    before = statistics().requests
    leader.received.clear()
    payload = encode_message(request, encode_header(Header("cluster")))
    assert leader.transport.send(leader.transport.keepers[0].keeper_id, payload)
    assert not leader.received
    await eventually(lambda: leader.received)
    return statistics().requests > before


async def test_a_repeated_heartbeat_gets_the_previous_reply(room: Room, ann: Endpoint) -> None:
    assert not await reaches_keeper(room, ann, HEARTBEAT)
    assert [decode_message(payload) for _, payload in ann.received] == [ACCEPTED]


async def test_only_the_keeper_confirms_a_read(room: Room, ann: Endpoint) -> None:
    assert await reaches_keeper(room, ann, replace(HEARTBEAT, read_round=1))


@pytest.mark.parametrize(
    "heartbeat",
    [replace(HEARTBEAT, idle=False), replace(HEARTBEAT, prev_log_index=1, prev_log_term=1)],
)
async def test_a_busy_or_rejected_leader_is_not_quiet(
    room: Room, ann: Endpoint, heartbeat: AppendEntries
) -> None:
    for _ in range(2):
        assert await reaches_keeper(room, ann, heartbeat)


async def test_a_newcomer_causes_an_immediate_heartbeat(room: Room, ann: Endpoint) -> None:
    ann.received.clear()
    ann.transport.pause_relay(is_paused=True)
    silent = room.transport()
    silent.exclude_peers(frozenset({ann.id}))
    async with Endpoint("bob", silent):
        await eventually(lambda: ann.received)
        for _ in range(2):
            assert await reaches_keeper(room, ann, HEARTBEAT)


async def test_no_reply_is_repeated_on_a_later_connection(room: Room, ann: Endpoint) -> None:
    keeper = room.keepers[0]
    await keeper.stop()
    await eventually(lambda: not ann.peers)
    await keeper.start()
    await eventually(lambda: ann.peers)
    assert await reaches_keeper(room, ann, HEARTBEAT)


@pytest.mark.parametrize("jump", [-3600, 3600])
def test_sleep_or_a_changed_clock_ends_the_quiet_period(
    jump: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    now, heartbeat = time.time(), _quiet.IdleHeartbeat(Header(), HEARTBEAT)
    monkeypatch.setattr(time, "time", lambda: now)
    heartbeat.on_reply(ACCEPTED, b"reply")
    assert heartbeat.recent_reply() == b"reply"
    now += jump
    assert heartbeat.recent_reply() is None
