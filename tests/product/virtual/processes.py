"""Tabs and servers as processes in one event loop, which can freeze or die between any callbacks.

`install` changes the clocks and the randomness of the whole interpreter permanently, so each plan
runs in a process of its own.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import os
import random
import time
from collections.abc import Callable
from contextvars import Context, ContextVar, copy_context
from functools import cached_property
from typing import Any

import pytest

from tests.product.world import Connectivity

_EPOCH = 1_800_000_000.0


class Machine:
    """What the processes of a device share."""

    def __init__(self) -> None:
        self.connectivity: Connectivity = "online"
        self.line: tuple[float, float] | None = None
        """The shortest and the longest round trip to the server, if a test has chosen them."""
        self.clock_error = 0.0
        self.errors: list[str] = []


class Process:
    """Owns every task and callback that descends from one that it has run."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.is_frozen = self.is_dead = False
        self.on_death: list[Callable[[], object]] = []
        self.on_crash: list[Callable[[], object]] = []
        self.postponed: list[tuple[Context, Callable[..., object], tuple[object, ...]]] = []

    @cached_property
    def context(self) -> Context:
        context = Context()
        context.run(CURRENT.set, self)
        return context

    def activate(self) -> None:
        """Called before any of its code runs."""

    def call_soon(self, callback: Callable[..., object], *arguments: object) -> None:
        asyncio.get_running_loop().call_soon(callback, *arguments, context=self.context)

    def call(self, callback: Callable[..., Any], *arguments: object) -> Any:
        self.activate()
        return self.context.copy().run(callback, *arguments)

    def thaw(self) -> None:
        self.is_frozen = False
        postponed, self.postponed = self.postponed, []
        for context, callback, arguments in postponed:
            asyncio.get_running_loop().call_soon(callback, *arguments, context=context)

    def kill(self, *, crash: bool) -> None:
        """Run nothing more, not even a `finally` block."""
        self.is_dead = True
        self.disconnect(crash=crash)

    def disconnect(self, *, crash: bool) -> None:
        """Close its sockets. A crash can also lose the frames that it has sent last."""
        while crash and self.on_crash:
            self.on_crash.pop()()
        while self.on_death:
            self.on_death.pop()()


_OUTSIDE = Process(Machine())
CURRENT = ContextVar("process", default=_OUTSIDE)


class Loop(asyncio.BaseEventLoop):
    """Jumps to the next timer, and holds back the callbacks of frozen and dead processes."""

    def __init__(self) -> None:
        super().__init__()
        self._selector = self
        self._now = 1000.0
        self._tasks: list[object] = []  # The garbage collector would run their `finally` blocks.

    def time(self) -> float:
        return self._now

    def select(self, timeout: float) -> list[Any]:
        self._now += timeout + 1e-4
        return []

    def _process_events(self, events: list[Any]) -> None: ...
    def _write_to_self(self) -> None: ...

    def create_task(self, *arguments: Any, **options: Any) -> Any:
        self._tasks.append(super().create_task(*arguments, **options))
        return self._tasks[-1]

    def call_soon(self, callback: Any, *arguments: Any, context: Any = None) -> asyncio.Handle:  # type: ignore[override]
        return self._schedule(super().call_soon, (), callback, arguments, context)

    def call_at(self, when: float, callback: Any, *arguments: Any, context: Any = None) -> Any:  # type: ignore[override]
        return self._schedule(super().call_at, (when,), callback, arguments, context)

    def _schedule(
        self, schedule: Any, when: tuple[float, ...], callback: Any, arguments: Any, context: Any
    ) -> asyncio.Handle:
        def run() -> None:
            process = CURRENT.get()
            if process.is_frozen:
                process.postponed.append((copy_context(), run, ()))
            elif not (process.is_dead or handle.cancelled()):
                process.activate()
                callback(*arguments)

        handle: asyncio.Handle = schedule(*when, run, context=context)
        return handle


class _InlineExecutor(concurrent.futures.Executor):
    """Replaces the keeper's database thread."""

    def __init__(self, *_: object) -> None: ...

    def submit(self, work: Any, /, *arguments: Any, **options: Any) -> Any:
        future = concurrent.futures.Future[Any]()
        future.set_result(work(*arguments, **options))
        return future


RANDOM = random.Random(0)
"""The source of all randomness, including that of keys and ids."""


def install() -> Loop:
    """Make time virtual and randomness repeatable. Call this before importing the product."""
    loop, patch, seed = Loop(), pytest.MonkeyPatch().setattr, random.Random.seed
    real_clock = time.monotonic  # for the parent of those processes
    patch(time, "monotonic", lambda: loop.time() if loop.is_running() else real_clock())
    patch(time, "time", lambda: _EPOCH + loop.time() + CURRENT.get().machine.clock_error)
    patch(os, "urandom", RANDOM.randbytes)
    patch(random, "_urandom", RANDOM.randbytes)
    patch(random.Random, "seed", lambda rng, a=None: seed(rng, RANDOM.random() if a is None else a))
    patch(concurrent.futures, "ThreadPoolExecutor", _InlineExecutor)
    return loop
