# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from __future__ import annotations
from typing import Final
from msgspec import Struct
from ..bench.member_reports import Report
from ..bench.member_reports import store_report
from wraft.core import Context
from wraft.core import Refused
from wraft.core import command
KEYS: Final = 64
MAX_VALUE: Final = 16 * 1024

class Register(Struct, frozen=True, array_like=True):
    value: str
    write: int

class Score(Struct, frozen=True):
    writes_per_second: float
    median_ms: float

class BenchState(Struct):
    registers: dict[int, Register] = {}
    writes: int = 0
    reports: dict[str, Report] = {}
    scores: dict[int, Score] = {}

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
    def set_scores(self, context: Context, scores: dict[int, Score]) -> None:
        self.scores = scores

    def read(self, key: int) -> Register | None:
        return self.registers.get(key)
