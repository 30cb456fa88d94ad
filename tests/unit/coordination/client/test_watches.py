"""Each change arrives once and in order, or the watch raises an error that says how to continue."""

from __future__ import annotations

import asyncio
from typing import Any, TypeVar

import pytest

from tests.unit.coordination.client.members import alone, member
from tests.waiting import eventually
from wraft.coordination import BlockingCluster, Cluster, Compacted, Entry, Put
from wraft.coordination._client.connection import NodeConnection
from wraft.coordination._state import store
from wraft.coordination._state.queries import GetChanges, Query
from wraft.core import Node, NoLeader

T = TypeVar("T")


async def test_a_member_that_is_behind_repeats_no_change(monkeypatch: pytest.MonkeyPatch) -> None:
    """The watch comes from another member. This one catches up change by change."""
    async with member() as node:
        cluster, caught_up = Cluster(node), asyncio.Event()

        async def read(query: Any) -> Any:
            await caught_up.wait()
            return query(node.state)

        monkeypatch.setattr(node, "read", read)
        following = asyncio.ensure_future(anext(cluster.watch("n", after=20)))
        for _ in range(20):
            await asyncio.sleep(0)
            await cluster.add("n")
        caught_up.set()
        await cluster.add("n")
        assert await following == Entry("n", "21", 21)


async def test_a_revision_that_the_cluster_never_had_is_an_error() -> None:
    """It is of another cluster, or of this one before a backup was started."""
    async with alone() as cluster:
        await cluster.put("a", "1")
        with pytest.raises(Compacted, match=r"has not reached revision 20.*read the entries again"):
            await asyncio.wait_for(anext(cluster.watch("a", after=20)), 10)


async def test_two_tasks_of_one_watch_share_its_changes() -> None:
    async with alone() as cluster:
        watch = cluster.watch("n", after=0)
        tasks = [asyncio.ensure_future(anext(watch)) for _ in range(2)]
        for _ in range(2):
            await asyncio.sleep(0)
            await cluster.add("n")
        assert sorted(event.revision for event in await asyncio.gather(*tasks)) == [1, 2]


class Breaking(NodeConnection):
    """Asks the latest question again after `reconnect`, as a client does at another member."""

    def __init__(self, node: Node[Any]) -> None:
        super().__init__(node)
        self.asked: list[Any] = []
        self._answer: asyncio.Future[Any] | None = None

    async def wait(self, query: Query[T | None], /) -> T:
        self.asked.append(query)
        while True:
            self._answer = asyncio.ensure_future(super().wait(query))
            await asyncio.wait([self._answer])
            if not self._answer.cancelled():
                answer: T = self._answer.result()
                return answer

    @property
    def is_waiting(self) -> bool:
        return self._answer is not None and not self._answer.done()

    def reconnect(self) -> None:
        assert self._answer is not None
        self._answer.cancel()


async def test_an_idle_watch_survives_changes_of_its_neighbours_and_a_reconnection(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(store, "MAX_EVENTS", 40)
    monkeypatch.setattr(store, "MAX_DROPPED", 1)
    monkeypatch.setattr("wraft.coordination._client.connection.PROGRESS_INTERVAL", 2)
    async with member() as node:
        cluster, breaking = Cluster(node), Breaking(node)
        following = asyncio.ensure_future(anext(Cluster(breaking).watch("users/7/", after=0)))
        for number in range(10, 200):
            await cluster.put(f"users/{number}/name", "")
            await asyncio.sleep(0)
        await eventually(lambda: breaking.is_waiting)
        breaking.reconnect()
        await cluster.put("users/7/name", "Ann")
        assert (await following).value == "Ann"
        revisions = [query.after for query in breaking.asked if isinstance(query, GetChanges)]
        assert revisions == sorted(revisions)


async def test_a_watch_that_was_away_survives_changes_of_other_keys() -> None:
    async with alone() as cluster:
        revision = await cluster.put("config/colour", "red")
        for first in range(0, 10_500, 3_500):
            await cluster.transaction(*(Put(f"jobs/{first + n}", "") for n in range(3_500)))
        await cluster.put("config/colour", "blue")
        assert (await anext(cluster.watch("config/", after=revision))).value == "blue"
        with pytest.raises(Compacted):
            await anext(cluster.watch("jobs/", after=revision))


class WithoutLeaderOnce(NodeConnection):
    queries = 0

    async def query(self, query: Query[T], /) -> T:
        self.queries += 1
        if self.queries == 1:
            raise NoLeader("no leader was found in time")
        answer = await super().query(query)
        self.queries += 1
        return answer


@pytest.mark.real_clock
async def test_the_watch_of_a_thread_continues_after_an_error() -> None:
    """A generator would end, and a loop over it as well, without an error."""
    async with member() as node:
        flaky = WithoutLeaderOnce(node)
        watch = BlockingCluster(flaky).watch("a")
        with pytest.raises(NoLeader):
            await asyncio.to_thread(next, watch)
        following = asyncio.create_task(asyncio.to_thread(next, watch, None))
        await eventually(lambda: following.done() or flaky.queries == 3)
        await Cluster(node).put("a", "1")
        assert await following == Entry("a", "1", 1)
