"""The runs of one member, one at a time: for the page's buttons and for programs."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Callable
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any, Protocol

import msgspec
from msgspec import Struct

from bench.load.disturbances import Disturbances
from bench.load.generator import Load, Scheduler, Target
from bench.load.recorder import Phase
from bench.measurement.linearizability import check
from bench.measurement.result import Environment, MemberState, Result, latency, summarize
from bench.measurement.timeline import ELECTION, ERROR, HIDDEN, LEADER, VISIBLE
from bench.plan import Plan
from wraft.core import Role
from wraft.core.events import Event, Halted, LeaderChanged, RoleChanged

if TYPE_CHECKING:
    from wraft.core import Config, Status


class Subject(Target, Protocol):
    """The member that is measured, such as a `wraft.web.app.FullRoom`."""

    @property
    def state(self) -> Any: ...
    @property
    def status(self) -> Status: ...
    @property
    def config(self) -> Config: ...
    def observe_events(self, callback: Callable[[Event], None]) -> Callable[[], None]: ...


class AlreadyRunning(RuntimeError):
    """A member can have one run at a time."""


class RunStatus(Struct, frozen=True, kw_only=True):
    """The progress of a run."""

    running: bool = False
    phase: str = Phase.OVER
    """"warming up", "measuring", "draining" or "over"."""
    seconds: float = 0.0
    """The time measured so far."""
    acknowledged: int = 0
    """Operations acknowledged during the measurement, up to the last point of the timeline."""
    outstanding: int = 0
    errors: int = 0


class Runner:
    """Starts and stops runs on `subject`.

    :param scheduler: by default the running event loop
    :param utc_now: returns the date and time
    """

    def __init__(
        self,
        subject: Subject,
        scheduler: Scheduler | None = None,
        environment: Environment | None = None,
        utc_now: Callable[[], datetime] = lambda: datetime.now(UTC),
    ) -> None:
        self._subject = subject
        self._scheduler = scheduler or asyncio.get_running_loop()
        self._environment = environment or Environment()
        self._utc_now = utc_now
        self._run: _Run | None = None
        self._hidden = False
        self.last_load: Load | None = None
        """The load of the run that started last, even if that has ended."""
        self.result: Result | None = None
        """The result of the last run that ended."""

    @property
    def load(self) -> Load | None:
        """The load of the current run; None without a run."""
        return None if self._run is None else self._run.load

    def start(self, plan: Plan, done: Callable[[Result], None]) -> Load:
        """Start a run and return its load; call `done` with its result later.

        :raises AlreadyRunning: the previous run has not ended
        :raises Stopped: the member has never been started
        """
        if self._run is not None:
            raise AlreadyRunning("a run is in progress: stop it first")

        def ended() -> None:
            self._run = None
            self.result = run.result()
            done(self.result)

        load = Load(self._subject, plan, self._scheduler, ended, tag=secrets.token_hex(4))
        run = self._run = _Run(
            load,
            self._subject,
            self._environment,
            self._utc_now().isoformat(timespec="milliseconds"),
            self._scheduler.time,
            hidden=self._hidden,
        )
        self.last_load = load
        self.update()
        load.start()
        return load

    def stop(self, reason: str = "stopped") -> None:
        """End the current run early, if there is one. Its `done` gets the result so far."""
        if self._run is not None:
            self._run.load.stop(reason)

    def update(self) -> None:
        """Look for disturbances in the other members' reports, which cause no event."""
        if self._run is not None:
            self._run.disturbances.on_reports(self._subject.state.reports)

    def status(self) -> RunStatus:
        """Return the progress of the current run."""
        load = self.load
        if load is None:
            return RunStatus()
        return RunStatus(
            running=True,
            phase=load.recorder.phase,
            seconds=load.seconds,
            acknowledged=load.recorder.measured.acknowledged,
            outstanding=load.outstanding,
            errors=load.recorder.measured.failed,
        )

    def set_hidden(self, *, hidden: bool) -> None:
        """Note whether the window is hidden, as browsers slow down hidden windows."""
        self._hidden = hidden
        if self._run is not None:
            self._run.set_hidden(hidden=hidden)


class _Run:
    """One run, with the events that happened during it."""

    def __init__(
        self,
        load: Load,
        subject: Subject,
        environment: Environment,
        started: str,
        clock: Callable[[], float],
        *,
        hidden: bool,
    ) -> None:
        self.load = load
        self._subject = subject
        self._environment = environment
        self._started = started
        self._clock = clock
        self._hidden_at_start = hidden
        self._visibility_changes = 0
        self._elections = 0
        self.disturbances = Disturbances(subject.status)
        self._before = _member_state(subject)
        self._stop_observing = subject.observe_events(self._on_event)

    def set_hidden(self, *, hidden: bool) -> None:
        self._visibility_changes += 1
        self._mark(HIDDEN if hidden else VISIBLE, "")

    def _on_event(self, event: Event) -> None:
        self.disturbances.on_event(event)
        if isinstance(event, LeaderChanged):
            if event.leader is None:
                self._mark(ELECTION, f"no leader is known in term {event.term}")
            else:
                self._elections += 1
                self._mark(LEADER, f"{event.leader} leads in term {event.term}")
        elif isinstance(event, RoleChanged):
            if event.role in {Role.PRE_CANDIDATE, Role.CANDIDATE}:
                self._mark(ELECTION, f"this member requests votes in term {event.term}")
        elif isinstance(event, Halted):
            self._mark(ERROR, event.error)

    def _mark(self, kind: str, text: str) -> None:
        self.load.recorder.timeline.mark(self._clock(), kind, text)

    def result(self) -> Result:
        """Return the result. Call this once, when the run is over."""
        self._stop_observing()
        load = self.load
        recorder = self.load.recorder
        timeline = recorder.timeline
        seconds = load.seconds
        result = Result(
            plan=load.plan,
            started=self._started,
            ended=recorder.reason,
            seconds=seconds,
            writes=summarize(recorder.measured.writes, seconds),
            reads=summarize(recorder.measured.reads, seconds),
            errors=recorder.measured.errors,
            outside_writes=recorder.outside.writes.count,
            outside_reads=recorder.outside.reads.count,
            outside_errors=recorder.outside.errors,
            unknown=load.outstanding,
            not_started=load.not_started,
            lateness=latency(load.lateness),
            elections=self._elections,
            hidden_at_start=self._hidden_at_start,
            visibility_changes=self._visibility_changes,
            interval=timeline.interval,
            points=timeline.points,
            marks=timeline.marks,
            marks_left_out=timeline.marks_left_out,
            verdict=check(load.history.operations, load.started),
            environment=self._environment,
            settings=msgspec.to_builtins(self._subject.config),
            before=self._before,
            after=_member_state(self._subject),
        )
        result.disturbances = self.disturbances.conclude(result)
        return result


def _member_state(subject: Subject) -> MemberState:
    status = subject.status
    return MemberState(
        node_id=status.node_id,
        role=status.role,
        term=status.term,
        leader=status.leader,
        voters=status.voters,
        connected=status.connected,
        last_log_index=status.log.last_index,
        commit_index=status.commit_index,
        snapshot_index=status.log.snapshot_index,
        writes=subject.state.writes,
        error=status.error,
    )
