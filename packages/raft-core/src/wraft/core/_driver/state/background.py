"""Runs whole-state work on a frozen image of a large state, while the member continues.

The image is thrown away, and with it whatever the work has logged, noted or repaired. So work that
finds anything unusual has no result, and the caller repeats it on the real state.
"""

from collections.abc import Callable
from math import inf
from typing import Protocol

from msgspec import Struct

from wraft.core._consensus.state import RaftState
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import StateMachine
from wraft.core.interfaces import SnapshotState


class BackgroundRunner(Protocol):
    """Runs functions on an image of this process, such as a forked child."""

    min_bytes: int
    """A state with a smaller snapshot is not worth an image."""

    def start(self, work: Callable[[], bytes], done: Callable[[bytes], None]) -> Callable[[], None]:
        """Run `work` on the memory as it is now, and return a function that cancels it.

        Unless it is cancelled, `done` is called in a later turn of the event loop, with the result
        or with b"" after any failure. Never raises.
        """
        ...


class Job(Struct, frozen=True):
    """Work on an image. Exactly one of the two callbacks follows, between two steps."""

    work: Callable[[], bytes]
    done: Callable[[bytes], None]
    """Receives the result, or b"" if the work must be repeated on the real state."""
    dropped: Callable[[], None]
    """Called if another job has displaced it, or if the state was replaced meanwhile."""


class Background(Timed):
    """Runs one job at a time, because each image may grow to a large part of the state's memory.

    :param tick: runs the timers that are due
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        runner: BackgroundRunner | None,
        tick: Callable[[], None],
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._runner = runner
        self._tick = tick
        self._job: Job | None = None
        self._cancel: Callable[[], None] = lambda: None
        self._ready: list[Callable[[], None]] = []
        self._waiting: dict[Callable[[], None], None] = {}

    @property
    def is_suitable(self) -> bool:
        """Whether work on the state should use an image."""
        snapshot, machine = self._raft.snapshot, self._machine
        if self._runner is None or snapshot is None or len(snapshot.data) < self._runner.min_bytes:
            return False
        # A State with its own `snapshot` may use files or threads, which an image does not have.
        return not (machine.unstorable or isinstance(machine.programs.active.state, SnapshotState))

    def when_idle(self, callback: Callable[[], None]) -> None:
        """Call it once, between two steps and when no job is running. It may `start` one."""
        self._waiting[callback] = None
        self.wake_by(self._raft.now)

    def call_soon(self, callback: Callable[[], None]) -> None:
        """Call it between two steps, without delay. Use this from outside a step."""
        self._ready.append(callback)
        self.wake_by(self._raft.now)
        self._tick()

    def watch_state(self) -> Callable[[], bool]:
        """Return a test of whether only commands have changed the state since this call."""
        machine = self._machine
        restores, program = machine.restores, machine.programs.active
        return lambda: machine.restores == restores and machine.programs.active is program

    def start(self, job: Job) -> None:
        """Start a job on the current state, instead of any running one. Requires `is_suitable`."""
        is_current = self.watch_state()

        def finish(result: bytes) -> None:
            if self._job is job:
                self._job = None
                if is_current():
                    job.done(result)
                else:
                    job.dropped()

        displaced, self._job = self._job, job
        if displaced is not None:
            self._cancel()
            displaced.dropped()
        if self._runner is not None:
            self._cancel = self._runner.start(
                lambda: self._run_in_image(job),
                lambda result: self.call_soon(lambda: finish(result)),
            )

    def stop(self) -> None:
        """Cancel all work, because the member has stopped."""
        self._cancel()
        self._job = self._runner = None
        self._ready.clear()
        self._waiting.clear()

    def due(self, _now: float) -> None:
        """Report results, and start the next job."""
        while self._ready:
            self._ready.pop(0)()
        while self._waiting and self._job is None:
            callback = next(iter(self._waiting))
            del self._waiting[callback]
            callback()
        self.deadline = inf

    def _run_in_image(self, job: Job) -> bytes:
        machine = self._machine
        guard = machine.programs.active.alias_guard
        repairs = guard.repairs
        with machine.observers.replaced(on_progress=None):  # It would send heartbeats.
            result = job.work()
        return b"" if machine.unstorable or guard.error or guard.repairs != repairs else result
