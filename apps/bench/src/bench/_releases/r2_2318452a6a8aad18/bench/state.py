# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from __future__ import annotations
from typing import Any
from typing import Final
from msgspec import Struct
from ..bench.member_reports import Report
from ..bench.member_reports import store_report
from wraft.core import Context
from wraft.core import Refused
from wraft.core import command
KEYS: Final = 64
MAX_VALUE: Final = 16 * 1024
LEASE: Final = 12.0

class Register(Struct, frozen=True, array_like=True):
    value: str
    write: int

class Score(Struct, frozen=True):
    writes_per_second: float
    median_ms: float
    run: str = ''
    disturbances: tuple[str, ...] = ()

class Run(Struct, frozen=True):
    id: str
    member: str
    description: str
    is_standard: bool

class StandardRun(Struct):
    id: str
    member: str
    started: float
    failure: str = 'its window was closed or disconnected'

class BenchState(Struct):
    registers: dict[int, Register] = {}
    writes: int = 0
    reports: dict[str, Report] = {}
    scores: dict[int, Score] = {}
    run: Run | None = None
    lease_timer: int = 0
    standard: StandardRun | None = None

    @staticmethod
    def migrate_command(command: dict[str, Any], version: int) -> dict[str, Any] | None:
        return None if version < 2 and command['type'] == 'set_scores' else command

    @command
    def put(self, context: Context, key: int, value: str) -> int:
        if not 0 <= key < KEYS:
            raise Refused(f'there is no register {key}: keys are 0 to {KEYS - 1}')
        if len(value) > MAX_VALUE:
            raise Refused(f'a value has {MAX_VALUE} characters at most')
        self.writes += 1
        self.registers[key] = Register(value, self.writes)
        return self.writes

    @command
    def report(self, context: Context, report: Report) -> None:
        store_report(self.reports, report)

    @command
    def begin_run(self, context: Context, run: Run) -> None:
        if self.run is not None and self.run.member != run.member:
            raise Refused('a run is in progress in another window')
        self._lease(context, run)
        if run.is_standard:
            self.standard = StandardRun(run.id, run.member, context.now)

    @command
    def renew_run(self, context: Context, run: Run, scores: dict[int, Score]) -> None:
        if self.standard is not None and self.standard.id == run.id:
            self.scores.update(scores)
        if self.run is None or self.run.id == run.id:
            self._lease(context, run)

    @command
    def end_run(self, context: Context, run: str, scores: dict[int, Score], failure: str) -> None:
        if self.standard is not None and self.standard.id == run:
            self.scores.update(scores)
            self.standard.failure = failure
        self._release(context, run)

    @command
    def expire_run(self, context: Context, run: str) -> None:
        self._release(context, run)

    def _lease(self, context: Context, run: Run) -> None:
        if self.run is not None:
            context.cancel(self.lease_timer)
        self.run = run
        self.lease_timer = context.call_later(LEASE, BenchState.expire_run, run.id)

    def _release(self, context: Context, run: str) -> None:
        if self.run is not None and self.run.id == run:
            context.cancel(self.lease_timer)
            self.run = None
            self.lease_timer = 0

    def read(self, key: int) -> Register | None:
        return self.registers.get(key)
