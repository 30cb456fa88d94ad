"""Keeps a query that modifies the State from giving anybody a false answer.

A query that evidently only reads needs no guard (`_release.read_only`). The others wait here, and
run in *batches*. Nothing else runs between a batch and the comparison of the mirror with the
private State, so no command, view or other query can see a change, and no answer leaves before it.

A batch ends when it has taken as long as the last comparison. So each query of a small State is
compared on its own, and a large State spends at most as long on comparisons as it must.
"""

import asyncio
import time
from collections import defaultdict, deque
from collections.abc import Callable, Hashable
from enum import Enum, auto
from typing import Any, Final

from wraft.core._concurrency.pace import Pace
from wraft.core._driver.health import StateHealth
from wraft.core._release.read_only.search import doubt_about
from wraft.core._state_machine import StateMachine
from wraft.core.errors import Overloaded, QueryFailed, StateFailed

_SHARE: Final = 0.25
"""The fraction of a member's time for all guarded queries and their comparisons."""
_ROUND: Final = 0.002
"""Seconds after which a round starts no further batch."""


class _Verdict(Enum):
    UNCHANGED = auto()
    CHANGED = auto()
    UNKNOWN = auto()
    """The mirror was replaced, but its data may have been equal: a custom snapshot can have any
    order, and an attribute that is not a field may be a cache."""


class _Job:
    """One call of a query."""

    def __init__(
        self, name: str, work: Callable[[], Any], done: Callable[[Any], None], caller: Hashable
    ) -> None:
        self.name, self.done, self.caller = name, done, caller
        self.is_cancelled = False
        self.outcome: object = None
        self._work = work

    def run(self) -> None:
        try:
            self.outcome = self._work()
        except Exception as error:  # noqa: BLE001 - the user's code; its caller raises it
            self.outcome = error


class QueryGuard:
    """Runs the doubtful queries of one member. Use it only in the node's thread."""

    def __init__(self, machine: StateMachine, health: StateHealth) -> None:
        self._programs = machine.programs
        self._health = health
        self._waiting: dict[Hashable, deque[_Job]] = {}
        """By caller, in the order of their next turns."""
        self._pace = Pace(_SHARE)
        self._is_scheduled = False
        self._comparison_seconds = 0.0
        self._passed: set[str] = set()
        """The queries that may run twice in a batch. A second call could undo the first."""
        self._modifying: set[str] = set()
        """The queries that are refused from now on, because each repair stalls the member."""

    def is_needed_for(self, name: str) -> bool:
        """Whether the query with this name must go through `submit` or `run`."""
        programs = self._programs
        if programs.own.mirror is None:
            return False  # There is nothing to compare with.
        for program in programs.own, programs.active:
            if name in program.codec.queries and doubt_about(type(program.state), name):
                return True
        return False

    def submit(
        self, name: str, work: Callable[[], Any], done: Callable[[Any], None], caller: Hashable
    ) -> Callable[[], None]:
        """Run a query later, and return a function that cancels it.

        :param work: runs the query and copies or encodes its result. It may be called twice
        :param done: gets the result or an exception, before the state changes again
        :param caller: callers take turns
        """
        job = _Job(name, work, done, caller)
        self._waiting.setdefault(caller, deque()).append(job)
        self._schedule()
        return lambda: setattr(job, "is_cancelled", True)

    async def run[T](
        self, name: str, work: Callable[[], T], caller: Hashable = "", seconds: float | None = None
    ) -> T:
        """Like `submit`, but return the result. Exceptions of `work` propagate.

        :raises QueryFailed: the query modifies the State
        :raises Overloaded: its turn has not come within `seconds`
        """
        future: asyncio.Future[Any] = asyncio.get_running_loop().create_future()

        def done(outcome: object) -> None:
            if not future.done():
                future.set_result(outcome)

        cancel = self.submit(name, lambda: (work(),), done, caller)
        try:
            async with asyncio.timeout(seconds):
                outcome = await future
        except TimeoutError:
            raise Overloaded(
                f"{name} has waited too long for a comparison of the State: make it evidently "
                "read-only, as `wraft dev` advises, or try again later"
            ) from None
        finally:
            cancel()
        if isinstance(outcome, Exception):
            raise outcome
        result: T = outcome[0]
        return result

    def _schedule(self) -> None:
        if self._waiting and not self._is_scheduled:
            self._is_scheduled = True
            loop, pause = asyncio.get_running_loop(), self._pace.ready_at - time.monotonic()
            if pause > 0:
                loop.call_later(pause, self._run_round)
            else:
                loop.call_soon(self._run_round)

    def _run_round(self) -> None:
        started = time.monotonic()
        try:
            while self._waiting and time.monotonic() - started < _ROUND:
                self._run_batch()
        finally:
            self._pace.charge(started, time.monotonic() - started)
            self._is_scheduled = False
            self._schedule()

    def _run_batch(self) -> None:
        before = self._repairs()
        batch: defaultdict[str, list[_Job]] = defaultdict(list)
        deadline = time.monotonic() + self._comparison_seconds
        while self._waiting and not (batch and time.monotonic() >= deadline):
            job = self._take()
            if job.is_cancelled:
                continue
            if refusal := self._refusal(job.name):
                job.done(refusal)
            elif job.name in batch and job.name not in self._passed:
                self._put_back([job])
                break
            else:
                batch[job.name].append(job)
                job.run()
        if batch and self._compare(before) is _Verdict.UNCHANGED:
            for name, jobs in batch.items():
                self._deliver(name, jobs, _Verdict.UNCHANGED)
            return
        # Any of them, or something before them, has made the change. The mirror is repaired now.
        for name, jobs in batch.items():
            before = self._repairs()
            for job in jobs:
                job.run()
            self._deliver(name, jobs, self._compare(before))

    def _deliver(self, name: str, jobs: list[_Job], verdict: _Verdict) -> None:
        if verdict is _Verdict.UNCHANGED:
            self._passed.add(name)
        elif verdict is _Verdict.CHANGED:
            self._modifying.add(name)
        else:  # Only the first one is sure to have seen the true state.
            self._passed.discard(name)
            self._put_back(jobs[1:])
            jobs = jobs[:1]
        for job in jobs:
            job.done(self._refusal(name) or job.outcome)

    def _take(self) -> _Job:
        caller = next(iter(self._waiting))
        jobs = self._waiting.pop(caller)
        job = jobs.popleft()
        if jobs:
            self._waiting[caller] = jobs
        return job

    def _put_back(self, jobs: list[_Job]) -> None:
        for job in reversed(jobs):
            job.outcome = None
            self._waiting.setdefault(job.caller, deque()).appendleft(job)

    def _refusal(self, name: str) -> Exception | None:
        if (blocked := self._health.blocked) is not None:
            return StateFailed(blocked.message)
        if name in self._modifying:
            return QueryFailed(
                f"{name} modifies the State, so this member refuses it until it restarts: copy a "
                "value before you change it"
            )
        return None

    def _repairs(self) -> tuple[int, int]:
        """Count them, because a periodic check within the batch may find the change first."""
        mirrors = self._programs.mirrors
        return sum(each.undone_count for each in mirrors), sum(each.reloads for each in mirrors)

    def _compare(self, before: tuple[int, int]) -> _Verdict:
        started = time.monotonic()
        for mirror in self._programs.mirrors:
            if not mirror.check():
                mirror.drop_caches()
        if (after := self._repairs()) == before:
            self._comparison_seconds = time.monotonic() - started
            return _Verdict.UNCHANGED
        return _Verdict.CHANGED if after[0] > before[0] else _Verdict.UNKNOWN
