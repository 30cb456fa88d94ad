"""Lets one run at a time use the cluster, and tells all windows how a standard run went.

A run holds a lease in the replicated state. If its window disappears, the lease expires.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Callable, Sequence
from typing import Any, Final

from msgspec import Struct

from bench import standard
from bench.formatting import describe
from bench.load.generator import FATAL, Load, Scheduler
from bench.load.runner import AlreadyRunning, Runner, Subject
from bench.measurement.result import Result
from bench.plan import Plan
from bench.state import LEASE, BenchState, Run, Score
from wraft.core import RaftError, Refused

RENEW_INTERVAL: Final = LEASE / 3

START_TIMEOUT: Final = 10.0
"""The least number of seconds that a run waits for its lease."""

END_TIMEOUT: Final = 2.0
"""Seconds that a result waits for the release of the lease."""

Done = Callable[[Result | RaftError], None]


class _Job(Struct):
    """A run of this window, from the request for its lease to its last result."""

    run: Run
    plans: Sequence[Plan]
    done: Done
    results: list[Result] = []
    scores: dict[int, Score] = {}
    stop_reason: str = ""


class Coordinator:
    """Starts the runs of `runner` once the cluster allows them. Call `update` regularly.

    :param scheduler: by default the running event loop
    """

    def __init__(
        self, subject: Subject, runner: Runner, scheduler: Scheduler | None = None
    ) -> None:
        self._subject = subject
        self._runner = runner
        self._scheduler = scheduler or asyncio.get_running_loop()
        self._job: _Job | None = None
        self._known_runs: set[str] = set()
        self.result: Result | None = None
        """The result of the last run that ended, with both halves if it was a standard one."""
        self.halves: dict[str, tuple[Load, Result]] = {}
        """The ended halves of the latest run by name; empty unless that is a standard one."""

    @property
    def is_busy(self) -> bool:
        """Whether this window has a run, or is waiting to start one."""
        return self._job is not None

    def start(self, plan: Plan, done: Done) -> None:
        """Run `plan`. Call `done` with the result, or with the reason why it could not start.

        :raises AlreadyRunning: this window's previous run has not ended
        """
        self._request([plan], describe(plan), done, is_standard=False)

    def start_standard(self, done: Done) -> None:
        """Like `start`, for the standard benchmark."""
        plans = list(standard.PLANS.values())
        self._request(plans, "the standard benchmark", done, is_standard=True)

    def stop(self, reason: str = "stopped") -> None:
        """End this window's run early, if there is one."""
        if self._job is not None:
            self._job.stop_reason = reason
            self._runner.stop(reason)

    def update(self) -> None:
        """Yield to a run that has taken over, and release a lease from before a reload."""
        self._runner.update()
        holder: Run | None = self._subject.state.run
        if holder is None or holder.id in self._known_runs:
            return
        if holder.member == self._subject.status.node_id:
            self._known_runs.add(holder.id)
            self._deliver(BenchState.expire_run(holder.id))
        elif self._runner.load is not None:
            self.stop("another window started a run while this one was not answering")

    def _request(
        self, plans: Sequence[Plan], description: str, done: Done, *, is_standard: bool
    ) -> None:
        if self._job is not None:
            raise AlreadyRunning("a run is in progress: stop it first")
        run = Run(secrets.token_hex(8), self._subject.status.node_id, description, is_standard)
        job = self._job = _Job(run, plans, done)
        self._known_runs.add(run.id)

        def on_answer(answer: object) -> None:
            if isinstance(answer, RaftError):
                self._job = None
                if not isinstance(answer, Refused):  # The request may have been applied.
                    self._deliver(BenchState.end_run(run.id, {}, "it could not start"))
                done(answer)
                return
            self.halves = {}
            self._scheduler.call_later(RENEW_INTERVAL, lambda: self._keep_lease(job))
            self._start_next(job)

        self._submit(BenchState.begin_run(run), on_answer, max(START_TIMEOUT, plans[0].timeout))

    def _keep_lease(self, job: _Job) -> None:
        if job is self._job:
            self._scheduler.call_later(RENEW_INTERVAL, lambda: self._keep_lease(job))
            self._renew(job)

    def _renew(self, job: _Job) -> None:
        self._submit(BenchState.renew_run(job.run, dict(job.scores)), _ignore, RENEW_INTERVAL)

    def _start_next(self, job: _Job) -> None:
        plan = job.plans[len(job.results)]
        load = self._runner.start(plan, lambda result: self._on_result(job, load, result))
        if job.stop_reason:
            self._runner.stop(job.stop_reason)

    def _on_result(self, job: _Job, load: Load, result: Result) -> None:
        if not job.run.is_standard:
            self._end(job, result, "")
            return
        self.halves[list(standard.PLANS)[len(job.results)]] = load, result
        job.results.append(result)
        failure = standard.failure(result)
        if not failure:
            job.scores[result.plan.outstanding] = standard.score(result, job.run.id)
        if failure or len(job.results) == len(job.plans):
            self._end(job, standard.combine(job.results), failure)
        else:
            self._renew(job)
            self._start_next(job)

    def _end(self, job: _Job, result: Result, failure: str) -> None:
        self._job = None
        self.result = result
        # The caller may start the next run in another window as soon as it has the result.
        self._deliver(BenchState.end_run(job.run.id, job.scores, failure), lambda: job.done(result))

    def _deliver(self, command: Any, tried: Callable[[], None] = lambda: None) -> None:
        """Repeat `command` until it is applied. Call `tried` after the first attempt."""

        def on_answer(answer: object) -> None:
            if isinstance(answer, RaftError) and not isinstance(answer, FATAL):
                self._scheduler.call_later(END_TIMEOUT, lambda: self._deliver(command))
            tried()

        self._submit(command, on_answer, END_TIMEOUT)

    def _submit(self, command: Any, done: Callable[[object], None], timeout: float) -> None:
        def later(answer: object) -> None:
            self._scheduler.call_soon(lambda: done(answer))

        # An answer arrives while the member applies entries, which is no time to start a run.
        try:
            self._subject.submit(command, later, timeout=timeout)
        except RaftError as error:
            later(error)


def _ignore(_answer: object) -> None:
    """A lost renewal does not matter: another one follows."""
