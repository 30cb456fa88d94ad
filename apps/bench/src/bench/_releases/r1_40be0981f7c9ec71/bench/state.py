# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from __future__ import annotations
from typing import Final
from msgspec import Struct
from ..bench.member_reports import Report, store_report
from wraft.core import Context, Refused, command
KEYS: Final = 64
MAX_VALUE: Final = 16 * 1024
_OVERHEAD: Final = 21

class Register(Struct, frozen=True, array_like=True):
    value: str
    write: int

class BenchState(Struct):
    registers: dict[int, Register] = {}
    writes: int = 0
    reports: dict[str, Report] = {}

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

    def read(self, key: int) -> Register | None:
        return self.registers.get(key)

def value_length(command_bytes: int) -> int:
    length = command_bytes - _OVERHEAD - 1
    while _OVERHEAD + _header(length) + length > command_bytes:
        length -= 1
    if _OVERHEAD + _header(length) + length < command_bytes:
        length += 1
    return length

def _header(length: int) -> int:
    if length < 32:
        return 1
    return 2 if length < 256 else 3
