"""A mirror is a copy of keys in a program."""

from __future__ import annotations

import asyncio
from typing import TypeVar

import pytest

from tests.unit.coordination.client.members import alone, member, three
from tests.waiting import eventually
from wraft.coordination import BlockingCluster, Cluster, Delete, Mirror, MirrorStopped, Put
from wraft.coordination._client import watches
from wraft.coordination._client.connection import NodeConnection
from wraft.coordination._state import store
from wraft.coordination._state.queries import Query
from wraft.core.errors import StateFailed

T = TypeVar("T")


async def test_it_follows_the_keys_with_its_prefix() -> None:
    async with three() as members:
        here, there = members.program(0), members.program(1)
        await there.transaction(Put("a/1", "x"), Put("a/2", "x"), Put("b/1", "x"))
        async with here.mirror("a/") as copy:
            assert copy == {"a/1": "x", "a/2": "x"}
            await there.transaction(Delete("a/1"), Put("a/3", "y"))
            await eventually(lambda: copy == {"a/2": "x", "a/3": "y"})
            assert len(copy) == 2
            assert copy.get("a/1") is None
        await there.put("a/2", "z")
        assert copy["a/2"] == "x", "it has ended"


async def test_it_continues_when_there_is_a_majority_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """Also if the changes meanwhile are compacted, so that it reads all keys again."""
    monkeypatch.setattr(store, "MAX_EVENTS", 4)
    monkeypatch.setattr(watches, "_RETRY_DELAY", 0.01)
    async with three() as members:
        here, there = members.program(0), members.program(1)
        await there.put("a", "0")
        async with here.mirror() as copy:
            members.isolate(0)
            await eventually(lambda: members.nodes[1].status().leader not in {None, "a"})
            for _ in range(20):
                await there.add("a")
            assert copy["a"] == "0"
            members.heal()
            await eventually(lambda: copy["a"] == "20")


def problem_of(copy: Mirror) -> Exception | None:
    try:
        copy.get("a")
    except MirrorStopped as error:
        return error
    return None


async def test_when_its_member_has_stopped_reads_say_so() -> None:
    async with alone() as cluster:
        copy = cluster.mirror()
        await copy.acquire()
    await eventually(lambda: "has stopped" in str(problem_of(copy)))
    await copy.__aexit__(None, None, None)


async def test_in_a_forked_process_reads_say_that_it_does_not_run(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with alone() as cluster, cluster.mirror() as copy:
        with monkeypatch.context() as forked:
            forked.setattr("os.getpid", lambda: -1)
            assert "forked" in str(problem_of(copy))


class Failing(NodeConnection):
    error: Exception | None = None

    async def query(self, query: Query[T], /) -> T:
        return self._unless_failing(await super().query(query))

    async def wait(self, query: Query[T | None], /) -> T:
        return self._unless_failing(await super().wait(query))

    def _unless_failing(self, answer: T) -> T:
        if self.error is not None:
            raise self.error
        return answer


@pytest.mark.parametrize("error", [StateFailed("out of date"), ValueError("out of date")])
async def test_reads_fail_as_long_as_it_cannot_follow(
    error: Exception, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watches, "_RETRY_DELAY", 0.01)
    async with member() as node:
        connection = Failing(node)
        async with Cluster(connection).mirror() as copy:
            connection.error = error
            await Cluster(node).put("a", "1")
            await eventually(lambda: "out of date" in str(problem_of(copy)))
            connection.error = None
            await eventually(lambda: problem_of(copy) is None)
            assert copy == {"a": "1"}


async def test_a_loop_over_it_sees_one_revision() -> None:
    async with alone() as cluster:
        await cluster.transaction(Put("a", "1"), Put("b", "1"))
        async with cluster.mirror() as copy:
            items = iter(copy.items())
            assert next(items) == ("a", "1")
            await cluster.delete("b")
            await eventually(lambda: "b" not in copy)
            assert next(items) == ("b", "1")


@pytest.mark.real_clock
async def test_threads_can_read_it() -> None:
    def program(cluster: BlockingCluster) -> None:
        cluster.put("a", "1")
        with cluster.mirror() as copy:
            assert dict(copy) == {"a": "1"}

    async with member() as node:
        await asyncio.to_thread(program, BlockingCluster(node))
