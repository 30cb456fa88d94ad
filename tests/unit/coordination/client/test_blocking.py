"""Threads use the same calls without `async`."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Self, TypeVar

import pytest

from tests.unit.coordination.client.members import Proxy, member
from tests.waiting import eventually
from wraft.coordination import BlockingCluster, Cluster, Entry, Holder
from wraft.core import Node
from wraft.core.errors import InvalidUse

pytestmark = pytest.mark.real_clock

T = TypeVar("T")


async def in_thread[T](program: Callable[[BlockingCluster], T]) -> T:
    """Run a program in another thread than its member."""
    async with member() as node:
        return await asyncio.to_thread(program, BlockingCluster(node))


async def test_keys() -> None:
    def program(cluster: BlockingCluster) -> None:
        revision = cluster.put("a", "1")
        assert cluster.get("a") == "1"
        assert cluster.entry("a") == Entry("a", "1", revision)
        assert cluster.delete("a", revision=revision)
        assert not cluster.delete("a")
        assert cluster.entries() == []

    await in_thread(program)


async def test_locks_and_queues() -> None:
    def program(cluster: BlockingCluster) -> None:
        with cluster.lock("backup", owner="me") as lock:
            assert cluster.holder("backup") == Holder("me", lock.token)
            assert lock.is_held
        cluster.enqueue("mail", "a")
        with pytest.raises(ZeroDivisionError), cluster.take("mail"):
            1 / 0  # noqa: B018 - the point
        with cluster.take("mail") as item:
            assert item.value == "a"

    await in_thread(program)


async def test_a_thread_cannot_take_a_lock_that_it_holds() -> None:
    def program(cluster: BlockingCluster) -> None:
        with cluster.lock("backup") as lock:
            with pytest.raises(InvalidUse, match="not reentrant"), cluster.lock("backup"):
                pass
            assert lock.is_held

    await in_thread(program)


async def test_threads_can_stop_waiting() -> None:
    def program(cluster: BlockingCluster) -> None:
        with cluster.lock("backup"), ThreadPoolExecutor() as pool, pytest.raises(TimeoutError):
            pool.submit(cluster.lock("backup", timeout=0.05).__enter__).result()
        with cluster.lock("backup", timeout=0), pytest.raises(TimeoutError):
            cluster.lock("backup", timeout=0).__enter__()
        with cluster.lock("backup", timeout=30):
            assert cluster.holder("backup") is not None
        with pytest.raises(TimeoutError):
            cluster.take("mail", timeout=0.05).__enter__()
        with pytest.raises(TimeoutError, match="no item"):
            cluster.take("mail", timeout=0).__enter__()
        cluster.enqueue("mail", "a")
        with cluster.take("mail", timeout=0) as item:
            assert item.value == "a"

    await in_thread(program)


class Interrupted(Proxy):
    """The user interrupts each call, which keeps running in the thread of the member."""

    def __init__(self, node: Node[Any]) -> None:
        super().__init__(node)
        self._loop = asyncio.get_running_loop()
        self.calls: list[asyncio.Future[Any]] = []

    def blocking(self) -> Self:
        return self

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        self._loop.call_soon_threadsafe(lambda: self.calls.append(asyncio.ensure_future(start())))
        raise KeyboardInterrupt


async def test_a_lock_for_which_an_interrupted_thread_waited_is_given_back() -> None:
    async with member() as node:
        connection = Interrupted(node)

        def program() -> None:
            with (
                pytest.raises(KeyboardInterrupt),
                BlockingCluster(connection).lock("backup"),
            ):
                raise AssertionError("it has no lock")

        async with Cluster(node).lock("backup"):
            await asyncio.to_thread(program)
            await eventually(lambda: bool(connection.calls))
        await connection.calls[0]
        assert await Cluster(node).holder("backup") is None


class Alarm(Proxy):
    """The handler of a signal raises in the first call: while it waits, or just at its end."""

    def __init__(self, node: Node[Any], *, is_late: bool) -> None:
        super().__init__(node)
        self._loop = asyncio.get_running_loop()
        self._is_late = is_late

    def blocking(self) -> Self:
        return self

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        self.running = asyncio.run_coroutine_threadsafe(start(), self._loop)
        if self._is_late:
            self.running.result()
        raise TimeoutError("the task has used up its time")


@pytest.mark.parametrize("is_late", [False, True])
async def test_any_exception_of_a_signal_gives_back_what_was_waited_for(*, is_late: bool) -> None:
    async with member() as node:
        connection, queue = Alarm(node, is_late=is_late), Cluster(node).queue("mail")
        if is_late:
            await queue.put("letter")
        with pytest.raises(TimeoutError, match="used up"):
            await asyncio.to_thread(BlockingCluster(connection).take("mail").__enter__)
        if not is_late:
            await queue.put("letter")
        await asyncio.wrap_future(connection.running)
        async with asyncio.timeout(5), queue.take() as item:
            assert item.value == "letter"
