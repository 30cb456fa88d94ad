"""A closed loop: each answer starts the next request, until the time is up.

It costs less than a microsecond per request.
"""

import asyncio
from collections.abc import Awaitable, Callable
from itertools import count, cycle, islice
from time import perf_counter
from typing import Final, TypeAlias

from benchmarks.servers.wire import Failed, Load, LoadResult, summarize

Done: TypeAlias = Callable[[Exception | None], None]
Request: TypeAlias = Callable[[int], Awaitable[object]]

PREFIX: Final = "old 000050"


def item(number: int) -> tuple[str, str]:
    """Return one of 1000 keys, and a value of 100 bytes."""
    return f"key {number % 1000:04}", f"{number:0100}"


def stored_items(numbers: range) -> list[tuple[str, str]]:
    """Return keys that make a state large, with values of 100 bytes. Ten have `PREFIX`."""
    return [(f"old {number:07}", f"{number:0100}") for number in numbers]


async def run_tasks(load: Load, *clients: Request) -> LoadResult | Failed:
    """Make one measurement with a task for each outstanding request, as an application would."""
    numbers, started = count(), perf_counter()
    latencies: list[float] = []

    async def repeat(request: Request) -> None:
        now = perf_counter()
        while True:
            await request(next(numbers))
            before, now = now, perf_counter()
            latencies.append(now - before)
            if now >= started + load.seconds:
                return

    await asyncio.gather(*map(repeat, islice(cycle(clients), load.outstanding)))
    return summarize(latencies, perf_counter() - started)


class ClosedLoop:
    """Makes one measurement of a system that answers with callbacks.

    :param request: starts the request with a number; it must call `Done` once, now or later
    :param ended: called once, after the last answer and in its thread
    """

    def __init__(
        self,
        load: Load,
        request: Callable[[int, Done], None],
        ended: Callable[[LoadResult | Failed], None],
    ) -> None:
        self._load = load
        self._request = request
        self._ended = ended
        self._count = 0
        self._latencies: list[float] = []
        self._started = self._until = self._last_answer = 0.0
        self._error: Exception | None = None

    def start(self) -> None:
        """Start the first requests."""
        self._started = perf_counter()
        self._until = self._started + self._load.seconds
        for _ in range(self._load.outstanding):
            self._start_request()

    def _start_request(self) -> None:
        self._count += 1
        started = perf_counter()

        def done(error: Exception | None) -> None:
            now = perf_counter()
            self._latencies.append(now - started)
            self._last_answer = now
            if error is not None:
                self._error = error
            if now < self._until and self._error is None:
                self._start_request()
            elif len(self._latencies) == self._count >= self._load.outstanding:
                self._ended(self.result())

        self._request(self._count, done)

    def result(self) -> LoadResult | Failed:
        """Return the result so far, for a system that leaves some requests without an answer."""
        if self._error is not None:
            return Failed(f"a request failed: {self._error!r}")
        wall = self._last_answer - self._started
        return summarize(self._latencies, wall, self._count - len(self._latencies))
