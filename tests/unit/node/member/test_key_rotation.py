"""Who gets the new key, and what stops a rotation. Members in this process, over TCP."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import msgspec
import pytest

from tests.unit.transport.keeper.keepers import TappedKeeper
from tests.unit.transport.tcp.members import KEY, TIMEOUT
from tests.waiting import eventually
from wraft.coordination import Coordination
from wraft.core import Config, OperationRefused, RaftError
from wraft.core.memory import MemoryStorage
from wraft.node import Member
from wraft.node.errors import DataDirectoryRefused
from wraft.node.member.key_rotation import ROTATION, Rotation, rotate_key
from wraft.node.member.stored_keys import Keys, adopt_key, load_keys, save_keys
from wraft.node.service.requests import RotatedKey, RotateKey
from wraft.node.testing.cluster import RunningMember
from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.transport.tcp import ConnectSettings, TcpSettings, TcpTransport

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]

NEW, NEWER = "7" * 32, "6" * 32
EAGER = TcpSettings(connect=ConnectSettings(patience=0.01))
AnyMember = Member[Any, Any]


class Members:
    """One voter, and learners."""

    def __init__(self, stack: AsyncExitStack) -> None:
        self._stack = stack
        self._join: list[str] = []
        self.running: dict[AnyMember, RunningMember[Any, Any]] = {}

    async def add(self, *, can_rotate: bool = True) -> AnyMember:
        transport = TcpTransport(KEY, listen="127.0.0.1:0", join=self._join, settings=EAGER)
        member = Member(
            Coordination(),
            KEY,
            transport=transport,
            storage=MemoryStorage(),
            config=Config(target_size=1),
        )
        if not can_rotate:
            member.keyholder.transport = None
        self.running[member] = running = RunningMember(member)
        await running.start()
        self._stack.push_async_callback(running.stop)
        if not self._join:
            member.node.admin.bootstrap()
            self._join.append(f"127.0.0.1:{transport.port}")
        await eventually(lambda: member.node.status().leader, "a leader")
        voter = next(iter(self.running)).node
        await eventually(
            lambda: member.node_id in (*voter.status().voters, *voter.status().learners), "it"
        )
        return member


@pytest.fixture
async def members() -> AsyncIterator[Members]:
    async with AsyncExitStack() as stack:
        yield Members(stack)


async def rotate(member: AnyMember, key: str = NEW, seconds: float = TIMEOUT) -> RotatedKey:
    return await rotate_key(member.node, member.keyholder, RotateKey(key, seconds, 0.0), "a test")


def rotation_of(member: AnyMember) -> Rotation | None:
    data = member.node.admin.metadata.get(ROTATION)
    return None if data is None else msgspec.msgpack.decode(data, type=Rotation)


async def test_who_joins_with_the_old_key_meanwhile_does_not_get_the_new_one(
    members: Members,
) -> None:
    voter, slow = await members.add(), await members.add(can_rotate=False)
    rotating = asyncio.create_task(rotate(voter))
    await eventually(lambda: rotation_of(voter), "the announcement")
    thief = await members.add()
    await eventually(
        lambda: f"key/member/{thief.node_id}" in voter.node.admin.metadata, "its offer"
    )
    await members.running[slow].stop()
    result = await rotating
    assert (result.members, result.left_out) == (
        [voter.node_id],
        sorted([slow.node_id, thief.node_id]),
    )
    await eventually(lambda: not thief.node.status().connected, "the end of its connection")
    assert thief.keyholder.keys.used == (KEY,)


@pytest.mark.parametrize("is_removed", [False, True])
async def test_who_takes_the_new_key_and_leaves_without_a_word_is_named(
    members: Members, monkeypatch: pytest.MonkeyPatch, is_removed: bool
) -> None:
    voter, thief = await members.add(), await members.add()
    monkeypatch.setattr(thief.transport, "peers_with_newest_key", frozenset)
    rotating = asyncio.create_task(rotate(voter))
    await eventually(lambda: NEW in thief.keyholder.keys.used, "the new key")
    if is_removed:
        await voter.node.admin.change_members(remove=[thief.node_id], timeout=TIMEOUT)
    await members.running[thief].stop()
    for result in await rotating, await rotate(voter):
        assert (result.unconfirmed, result.left_out) == ([thief.node_id], [])


async def test_a_member_that_does_not_answer_leaves_everything_as_it_was(members: Members) -> None:
    voter, mute = await members.add(), await members.add(can_rotate=False)
    with pytest.raises(OperationRefused, match=f"not changed: .*{mute.node_id}.* does not answer"):
        await rotate(voter, seconds=3.0)
    assert voter.keyholder.keys.used == (KEY,)
    assert voter.keyholder.notice(voter.node) is None


async def test_a_key_that_the_cluster_has_or_had_is_not_a_new_one(members: Members) -> None:
    voter = await members.add()
    with pytest.raises(OperationRefused, match="has or had the key"):
        await rotate(voter, KEY)
    assert not (await rotate(voter)).was_done
    assert (await rotate(voter)).was_done
    with pytest.raises(OperationRefused, match="has or had the key"):
        await rotate(voter, KEY)


async def test_another_key_takes_the_place_of_one_whose_file_was_lost(
    members: Members, monkeypatch: pytest.MonkeyPatch
) -> None:
    voter, learner = await members.add(), await members.add()
    with monkeypatch.context() as patch:
        patch.setattr(TcpTransport, "peers_with_newest_key", lambda _: frozenset())
        rotating = asyncio.create_task(rotate(voter))
        await eventually(lambda: NEW in learner.keyholder.keys.used, "the new key")
        rotating.cancel()
        await asyncio.wait([rotating])
    notice = voter.keyholder.notice(voter.node)
    assert notice is not None
    assert "not finished" in notice.text
    await rotate(voter, NEWER)
    assert voter.keyholder.keys.used == learner.keyholder.keys.used == (NEWER,)
    with pytest.raises(OperationRefused, match="has or had the key"):
        await rotate(voter, NEW)


async def test_a_learner_that_does_not_reach_all_members_names_the_voters(members: Members) -> None:
    voter, learner, away = [await members.add() for _ in range(3)]
    await members.running[away].stop()
    await eventually(lambda: away.node_id not in learner.node.status().connected, "the loss")
    with pytest.raises(OperationRefused, match=f"run this at a voter, {voter.node_id}"):
        await rotate(learner)


async def test_what_a_thief_has_left_in_the_metadata_does_not_keep_the_old_key(
    members: Members,
) -> None:
    voter, learner = await members.add(), await members.add()
    forged = Rotation(cluster_name(NEWER), old=(), retired=(cluster_name(KEY),))
    await voter.node.admin.set_metadata({ROTATION: msgspec.msgpack.encode(forged)})
    await eventually(lambda: learner.keyholder.keys.retired, "its effect")
    assert (await rotate(voter)).left_out == []
    assert voter.keyholder.keys.used == learner.keyholder.keys.used == (NEW,)


async def test_no_rotation_leaves_a_copy_at_a_keeper_that_was_away(tmp_path: Path) -> None:
    away, *others = keepers = [TappedKeeper(tmp_path / name) for name in "abc"]
    async with AsyncExitStack() as stack:
        for keeper in keepers:
            await keeper.start()
            stack.push_async_callback(keeper.stop)
        urls = [keeper.url for keeper in (*others, away)]
        member = Member(Coordination(), KEY, keeper=urls, storage=MemoryStorage())
        await stack.enter_async_context(member)
        await member.init(timeout=TIMEOUT)
        transport = member.keeper_transport
        assert transport is not None
        await away.stop()
        with pytest.raises(RaftError, match="A copy is left"):
            await transport.stop_keeping(member.node.admin, timeout=0.2)
        await eventually(
            lambda: not any(one.keeper_id for one in transport.keepers), "the deletion"
        )
        with pytest.raises(OperationRefused, match=f"keeper {away.url} may still have a copy"):
            await rotate(member)

        await away.start()  # Its copy is deleted when the leader meets it. The rotation waits.
        await rotate_key(member.node, member.keyholder, RotateKey(NEW, TIMEOUT, TIMEOUT), "a test")
        found = await NativeKeeperTransport(KEY, urls).inspect()
        assert [(one.connected, one.keeper_id) for one in found] == [(True, None)] * 3


@pytest.mark.parametrize("is_right", [True, False])
async def test_the_stored_keys_stay_until_the_log_confirms_an_adopted_one(
    tmp_path: Path, is_right: bool
) -> None:
    def member(key: str) -> AnyMember:
        config = Config(target_size=1)
        return Member(
            Coordination(), key, listen="127.0.0.1:0", data_directory=tmp_path, config=config
        )

    async with member(KEY) as first:
        await first.init(timeout=TIMEOUT)
    old, new, adopted = map(cluster_name, (KEY, NEW, NEWER))
    save_keys(tmp_path, Keys((NEW,), earlier=(KEY,), retired=(old,)))
    adopt_key(tmp_path, NEWER, old)
    # The log has the rotation that it missed, or a step of the one that it has followed.
    rotation = Rotation(adopted, (new,), (old, new)) if is_right else Rotation(new, (old,), ())
    async with member(NEWER) as second:
        holder, admin = second.keyholder, second.node.admin
        await admin.set_metadata({ROTATION: msgspec.msgpack.encode(rotation)}, timeout=TIMEOUT)
        if is_right:
            await eventually(lambda: new in holder.keys.retired, "the retirement")
        else:
            assert holder.transport is not None
            await holder._step(second.node, holder.transport)
    if is_right:
        with pytest.raises(DataDirectoryRefused, match="an old one"):
            load_keys(tmp_path, KEY)
    else:
        assert load_keys(tmp_path, KEY) == Keys((NEW,), (KEY,), (old,))
