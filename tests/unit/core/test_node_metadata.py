"""Replicated metadata, and the log of who has changed what."""

import logging
from collections.abc import Callable, Mapping
from typing import Any

import anyio
import pytest
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.changes import settled
from tests.unit.core.cluster import QUICK, A, B, C, Member, member, three
from tests.waiting import eventually
from wraft.core._consensus.effects import OperationRequested
from wraft.core._driver.logs.audit import Audit
from wraft.core._types import MAX_METADATA_BYTES
from wraft.core._wire.messages import ForwardedChange, MembersChange
from wraft.core.errors import InvalidConfig, OperationRefused
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster

CONFIG = replace(QUICK, trailing_entries=1)

Lines = Callable[[], list[str]]


@pytest.fixture
def lines(caplog: pytest.LogCaptureFixture) -> Lines:
    """Return the lines that all members have logged since the last call."""
    caplog.set_level(logging.INFO, "wraft.audit")

    def take() -> list[str]:
        found = [record.getMessage() for record in caplog.records if record.name == "wraft.audit"]
        caplog.clear()
        return found

    return take


async def all_know(members: list[Member], index: int) -> None:
    await eventually(lambda: all(node.admin.metadata_index >= index for node in members))


# --- metadata -------------------------------------------------------------------------------------


async def test_all_members_get_the_metadata_and_tell_their_observers() -> None:
    async with three(config=CONFIG) as (a, b, c):
        seen: list[Mapping[str, bytes]] = []
        c.observe_status(lambda _: seen.append(c.admin.metadata))
        await b.admin.set_metadata({"x": b"1", "y": b""})
        assert b.admin.metadata == {"x": b"1", "y": b""}
        await a.admin.set_metadata({"x": None, "z": b"3", "unknown": None})
        await eventually(lambda: {"y": b"", "z": b"3"} in seen)


def test_metadata_counts_only_when_it_is_committed() -> None:
    leader = settled()
    audit = Audit(leader.raft)
    request = ForwardedChange("me.1", 1, MembersChange(metadata=(("x", b"1"),)), "")
    leader.step(OperationRequested(request))
    audit.update()
    assert leader.raft.configuration.metadata == (("x", b"1"),)
    assert audit.configuration.metadata == Audit(leader.raft).configuration.metadata == ()
    leader.settle()
    audit.update()
    assert audit.configuration.metadata_by_name == {"x": b"1"}


async def test_concurrent_changes_are_all_made_but_only_one_that_expects_an_index() -> None:
    async with three(config=CONFIG) as members:
        made = []

        async def change(one: Member, expected: int | None) -> None:
            try:
                name = f"{one.node_id}/{expected}"
                made.append(await one.admin.set_metadata({name: b""}, expected_index=expected))
            except OperationRefused:
                assert expected is not None

        async with anyio.create_task_group() as tasks:
            for node in members:
                tasks.start_soon(change, node, None)
        await all_know(members, max(made))
        async with anyio.create_task_group() as tasks:
            for node in members:
                tasks.start_soon(change, node, node.admin.metadata_index)
        await all_know(members, max(made))
        assert len(made) == len(members[0].admin.metadata) == 4


async def test_a_member_that_knows_no_metadata_cannot_expect_an_index() -> None:
    async with member() as new:
        with pytest.raises(OperationRefused, match="had not received"):
            await new.admin.set_metadata({"x": b""}, expected_index=new.admin.metadata_index)


async def test_metadata_has_a_limit_of_its_own() -> None:
    async with member(bootstrap=True) as node:
        await node.admin.set_metadata({f"token/{n:08}": bytes(200) for n in range(400)})
        for size in (MAX_METADATA_BYTES // 4, MAX_METADATA_BYTES):
            with pytest.raises(OperationRefused, match=f"limited to {MAX_METADATA_BYTES}"):
                await node.admin.set_metadata({"more": bytes(size)})
        with pytest.raises(OperationRefused, match="did not catch up"):
            await node.admin.change_members(add=[B])
        assert node.status().learners == (B,)
        assert len(node.admin.metadata) == 400


@pytest.mark.parametrize("values", [{"x": "secret"}, {"": b""}, {"x" * 129: b""}, [b"secret"]])
async def test_wrong_metadata_is_refused_without_showing_it(values: Any) -> None:
    async with member(bootstrap=True) as node:
        with pytest.raises(InvalidConfig) as error:
            await node.admin.set_metadata(values)
        assert "secret" not in str(error.value)


async def test_metadata_outlasts_a_restart_a_snapshot_and_a_forcing(lines: Lines) -> None:
    storage, network = MemoryStorage(), MemoryNetwork()
    async with member(storage=storage, bootstrap=True, config=CONFIG) as node:
        await node.admin.set_metadata({"x": b"1"}, by="ann")
    assert lines()[0].startswith(f"audit: entry 1, by the program of {A}: bootstrapped the cluster")
    async with member(storage=storage, config=CONFIG) as node:
        assert node.admin.metadata == {"x": b"1"}
    assert not lines()
    await force_new_cluster(storage, A, others_are_lost=True, by="bob")
    async with member(storage=storage, network=network, config=CONFIG) as node:
        for _ in range(3):
            await node.propose(KeyValue.put("k", "v"))
        (forced,) = lines()
        assert forced.endswith(f"by 'bob' through {A}: forced a new cluster, generation 1")
        node.admin.take_snapshot()
        await eventually(lambda: node.status().log.first_index > 4)
        async with member(B, network=network, config=CONFIG) as new:
            await eventually(lambda: new.admin.metadata == {"x": b"1"})
            (line,) = (line for line in lines() if "in a snapshot" in line)
            assert line.endswith("created x")
            assert "bob" not in line


# --- the log --------------------------------------------------------------------------------------


async def test_each_member_logs_each_change_once_with_who_asked(lines: Lines) -> None:
    async with three(config=CONFIG) as members:
        a, b, _ = members
        await all_know(members, await b.admin.set_metadata({"old": b"", "key": b"0"}))
        lines()
        values = {"old": None, "key": b"secret", "new": b"secret"}
        index = await b.admin.set_metadata(values, by="ann")
        assert await b.admin.set_metadata(values, by="bob") == index
        await all_know(members, index)
        what = "created new; changed key; deleted old"
        assert lines() == 3 * [f"audit: entry {index}, by 'ann' through {B}: {what}"]
        await all_know(members, index := await a.admin.change_members(demote=[C], by="bob"))
        what = f"made {C} follow without a vote; set the target size to 2"
        assert lines() == 3 * [f"audit: entry {index - 1}, by 'bob' through {A}: {what}"]
        await a.admin.transfer_leadership(B, by="cem")
        assert lines() == [f"audit: by 'cem' through {A}: asked to transfer the leadership to {B}"]


async def test_an_automatic_change_is_not_put_down_to_the_last_person(lines: Lines) -> None:
    network = MemoryNetwork()
    async with member(network=network, bootstrap=True, config=CONFIG) as node:
        index = await node.admin.set_metadata({"x": b""}, by="ann")
        lines()
        async with member(B, network=network, config=CONFIG):
            await all_know([node], index + 1)
            what = f"made {B} follow without a vote"
            assert f"audit: entry {index + 1}, by the leader itself: {what}" in lines()


async def test_no_name_forges_a_line(lines: Lines) -> None:
    async with member(bootstrap=True) as node:
        await node.propose(KeyValue.put("k", "v"))
        lines()
        evil = "x' through y: nothing\n\x1b[2K\u2028\u202e"
        await node.admin.set_metadata({evil: b""}, by=evil + "\udc80" + 10_000 * "z")
        (line,) = lines()
        assert line.isprintable()
        assert len(line) < 400
        assert f'zz" through {A}: created' in line
