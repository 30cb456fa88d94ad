"""Carries out a plan: starts and ends the faults of one step after the other."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Iterator
from contextlib import suppress

import msgspec

from tests.chaos import faults
from tests.chaos.cluster import Cluster
from tests.chaos.members.member import START_SECONDS, Unavailable
from tests.chaos.plan import Fault, FaultKind, Step

HEALTHY_TIMEOUT = 40.0
"""How long a step that requires a healthy cluster waits for it, before it is skipped."""


class Occurrence(msgspec.Struct):
    """A fault as it happened. Times are in seconds since the start of the run."""

    step: int
    fault: Fault
    started: float
    ended: float | None = None
    recovered: float | None = None
    """When the member answered again."""
    skipped: bool = False
    """The fault was not started, as the cluster was not healthy enough for it."""
    note: str = ""
    """Why it was skipped, or what went wrong."""


class Injector:
    """Injects the faults of a plan into a cluster.

    :param now: returns the seconds since the start of the run
    :param log: receives a line for each fault
    """

    def __init__(
        self, cluster: Cluster, now: Callable[[], float], log: Callable[[str], None]
    ) -> None:
        self.occurrences: list[Occurrence] = []
        self.stop = asyncio.Event()
        """Set this to end all faults now, and to start no more."""
        self._cluster = cluster
        self._now = now
        self._log = log
        self._running: dict[int, asyncio.Task[None]] = {}
        """The fault of each member; -1 is the introducer."""

    async def run(self, steps: Iterator[Step]) -> None:
        """Carry out all steps, or those until `stop` is set. All faults have ended then."""
        for step in steps:
            await self._sleep(step.pause)
            if self.stop.is_set():
                break
            await self._start(step)
        await self._wait_for(set(self._running))

    async def cancel(self) -> None:
        """Cancel running faults, without ending them."""
        for task in self._running.values():
            task.cancel()
        await asyncio.gather(*self._running.values(), return_exceptions=True)

    async def _start(self, step: Step) -> None:
        await self._wait_for(
            set(self._running) if step.alone else {fault.member for fault in step.faults}
        )
        if step.may_lose_data or step.healthy_seconds:
            try:
                await self._cluster.wait_until(
                    lambda: self.stop.is_set() or self._cluster.is_healthy(),
                    HEALTHY_TIMEOUT,
                    "a healthy cluster",
                )
            except Unavailable as error:
                now = self._now()
                self.occurrences += [
                    Occurrence(step.number, fault, now, now, now, True, str(error))
                    for fault in step.faults
                ]
                return
            await self._sleep(step.healthy_seconds)
        if self.stop.is_set():
            return
        for fault in step.faults:
            occurrence = Occurrence(step.number, fault, self._now())
            self.occurrences.append(occurrence)
            self._log(self._describe(occurrence))
            self._running[fault.member] = asyncio.create_task(self._inject(occurrence))

    async def _inject(self, occurrence: Occurrence) -> None:
        fault = occurrence.fault
        try:
            await faults.start(self._cluster, fault)
            await self._sleep(fault.seconds)
        except faults.NotPossible as error:
            occurrence.note = f"not possible: {error}"
        try:
            await faults.end(self._cluster, fault)
            occurrence.ended = self._now()
            if fault.kind is not FaultKind.INTRODUCER:
                await self._wait_for_answer(fault.member)
        except Exception as error:  # noqa: BLE001 - the report shows it, and the run continues
            occurrence.note = f"{occurrence.note} {type(error).__name__}: {error}".strip()
        occurrence.ended = occurrence.ended or self._now()
        occurrence.recovered = self._now()

    async def _wait_for_answer(self, number: int) -> None:
        member = self._cluster.members[number]
        end = time.monotonic() + START_SECONDS
        while time.monotonic() < end:
            with suppress(Unavailable):
                await member.status()
                return
            await member.start()  # its browser may have crashed
            await asyncio.sleep(0.2)
        raise Unavailable(f"{member.name} does not answer: {await member.shown_error()}")

    async def _wait_for(self, members: set[int]) -> None:
        tasks = [self._running[member] for member in members if member in self._running]
        if tasks:
            await asyncio.wait(tasks)
        self._running = {member: task for member, task in self._running.items() if not task.done()}

    async def _sleep(self, seconds: float) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self.stop.wait()

    def _describe(self, occurrence: Occurrence) -> str:
        fault = occurrence.fault
        names = [member.name for member in self._cluster.members]
        member = f" {names[fault.member]}" if fault.member >= 0 else ""
        peer = f" to {names[fault.peer]}" if fault.peer >= 0 else ""
        duration = f", {fault.seconds:.1f} s" if fault.seconds else ""
        return f"{occurrence.started:7.1f} s  {fault.kind}{member}{peer}{duration}"
