"""Checks that a member's state can be stored, and that its mirror is unchanged."""

from functools import partial
from math import inf
from typing import Final

from wraft.core._consensus.state import RaftState
from wraft.core._driver.health import StateHealth
from wraft.core._driver.state.background import Background, Job
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import StateMachine

_LARGE_BYTES: Final = 1_000_000
"""Checking a state with a smaller digest delays nothing noticeably."""


class LocalChecks(Timed):
    """Runs both checks after each digest.

    All members compute a digest at the same time. With a large state, they take turns for these
    checks afterwards, and handle requests between them.
    """

    def __init__(
        self, raft: RaftState, machine: StateMachine, health: StateHealth, background: Background
    ) -> None:
        self._background = background
        self._raft = raft
        self._machine = machine
        self._health = health
        self._is_mirror_next = False
        self._is_checking_mirror = False
        if mirror := machine.programs.own.mirror:
            mirror.check_elsewhere = self._request_mirror_check

    def on_digest(self, size: int, now: float) -> None:
        raft = self._raft
        if size < _LARGE_BYTES:
            self._machine.check_storable()
            self._check_mirror(now)
        else:
            turn = sum(voter < raft.node_id for voter in raft.configuration.all_voters)
            self.wake_by(now + (1 + 2 * turn) * raft.config.compare_interval)

    def due(self, now: float) -> None:
        self.deadline = inf
        if self._health.blocked is not None:
            return
        if self._is_mirror_next:
            self._check_mirror(now)
        else:
            if self._background.is_suitable:
                self._request_storable_check()
            else:
                self._machine.check_storable()
            self.wake_at(max(now, self._raft.now) + self._raft.config.compare_interval)
        self._is_mirror_next = not self._is_mirror_next

    def _check_mirror(self, now: float) -> None:
        # The program may hold the mirror, and never use `Node.state`.
        if mirror := self._machine.programs.own.mirror:
            mirror.check_if_due(now)

    def _request_storable_check(self) -> None:
        self._background.when_idle(self._start_storable_check)

    def _start_storable_check(self) -> None:
        def work() -> bytes:
            self._machine.check_storable()
            return b"checked"

        def done(result: bytes) -> None:
            if not result and self._health.blocked is None:
                self._machine.check_storable()

        if self._background.is_suitable and self._health.blocked is None:
            self._background.start(Job(work, done, self._request_storable_check))
        else:
            done(b"")

    def _request_mirror_check(self) -> bool:
        programs = self._machine.programs
        if not self._is_checking_mirror:
            if not self._background.is_suitable or programs.active is not programs.own:
                return False
            self._is_checking_mirror = True
            self._background.when_idle(self._start_mirror_check)
        return True

    def _start_mirror_check(self) -> None:
        mirror = self._machine.programs.own.mirror

        def done(result: bytes) -> None:
            self._is_checking_mirror = False
            if mirror is not None and self._health.blocked is None:
                mirror.on_image_checked(result, self._raft.now)

        if mirror is not None and self._background.is_suitable and self._health.blocked is None:
            retry = partial(self._background.when_idle, self._start_mirror_check)
            self._background.start(Job(mirror.check_image, done, retry))
        else:
            done(b"")
