"""Scenarios for blocking clients, which need a process of their own. They also run with gevent."""

import atexit
import os
import signal
import socket
import sys
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from tests.headless.counter import Counter
from tests.headless.processes import open_files
from tests.waiting import wait_until
from wraft.core.unstable import active_gevent
from wraft.node import Client, NotConnected

warnings.filterwarnings("ignore", "This process .* is multi-threaded")


def counter_client() -> Client[Counter]:
    return Client(Counter, *os.environ["COUNTER"].split(), timeout=60)


def in_child(work: Callable[[], object]) -> None:
    if (child := os.fork()) == 0:
        try:
            work()
        except BaseException as error:  # noqa: BLE001 - the parent reports it
            print(repr(error), file=sys.stderr, flush=True)
            os._exit(1)
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0


def is_waiting(client: Client[Any]) -> bool:
    return any(not query.needs_leader for query in [*client._queries._pending.values()])


def fork_during_a_watch() -> None:
    with counter_client() as client, ThreadPoolExecutor() as threads:
        counter = client.blocking()
        watch = counter.watch(Counter.value)
        first = next(watch)
        waiting = threads.submit(next, watch)
        wait_until(lambda: is_waiting(client))

        def continue_watch() -> None:
            counter.propose(Counter.add())
            assert next(watch) == first + 1

        in_child(continue_watch)
        assert waiting.result() == first + 1
        assert counter.propose(Counter.add()) == next(watch) == first + 2


def fork_during_proposals() -> None:
    """Nothing is applied twice, even though greenlets continue in the child."""
    counter, parent = counter_client().blocking(), os.getpid()
    results: list[int] = []
    is_done = False

    def propose() -> None:
        while not is_done and os.getpid() == parent:
            results.append(counter.propose(Counter.add()))

    first = counter.read(Counter.value)
    with ThreadPoolExecutor(8) as threads:
        proposing = [threads.submit(propose) for _ in range(8)]
        try:
            wait_until(lambda: results)
            for _ in range(5):
                in_child(lambda: counter.propose(Counter.add()))
        finally:
            is_done = True
        for future in proposing:
            future.result()
    assert counter.read(Counter.value) == first + len(set(results)) + 5


def exit_without_closing() -> None:
    """A thread that runs greenlets must end before Python does, which could otherwise crash."""
    client = counter_client()

    @atexit.register
    def check() -> None:
        assert client._own_thread is not None
        assert client._own_thread.is_alive == (active_gevent() is None)

    client.blocking().read(Counter.value)


class Interrupted(BaseException):
    pass


def interrupt(client: Client[Any], watch: Iterator[object]) -> None:
    """Interrupt a watch that waits, and check that the member no longer has to serve it."""

    def on_signal(*_: object) -> None:
        if is_waiting(client):
            signal.setitimer(signal.ITIMER_REAL, 0)
            if gevent := sys.modules.get("gevent"):
                gevent.kill(gevent.get_hub().parent, Interrupted)
            else:
                raise Interrupted

    signal.signal(signal.SIGALRM, on_signal)
    signal.setitimer(signal.ITIMER_REAL, 0.05, 0.05)
    with pytest.raises(Interrupted):
        next(watch)
    wait_until(lambda: not is_waiting(client))


def abandoned_watches() -> None:
    with counter_client() as client:
        counter = client.blocking()
        watch = counter.watch(Counter.value)
        next(watch)
        interrupt(client, watch)
        assert counter.propose(Counter.add()) == next(watch)


def failed_first_connection() -> None:
    """Callers share an attempt. Otherwise the last one would wait for the timeouts of all."""
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(10) as threads:
        address, token = f"127.0.0.1:{silent.getsockname()[1]}", os.environ["COUNTER"].split()[1]
        counter = Client(Counter, address, token, timeout=1).blocking()
        calls = [threads.submit(counter.read, Counter.value) for _ in range(10)]
        errors = {call.exception() for call in calls}
    assert {type(error) for error in errors} == {NotConnected}
    assert len(errors) < len(calls)

    with TemporaryDirectory() as directory:
        link = Path(directory, "member")
        client = Client(Counter, data_directory=link, timeout=60)
        watch = client.blocking().watch(Counter.value)
        with pytest.raises(NotConnected):
            next(watch)
        before = len(open_files())
        for _ in range(20):
            with pytest.raises(NotConnected):
                next(watch)
        wait_until(lambda: len(open_files()) <= before)
        link.symlink_to(os.environ["COUNTER_DATA"])
        in_child(lambda: next(watch))
        first = next(watch)
        loop = client._thread.loop
        with client:
            assert client.blocking().read(Counter.value) == first
        assert loop.is_closed()
