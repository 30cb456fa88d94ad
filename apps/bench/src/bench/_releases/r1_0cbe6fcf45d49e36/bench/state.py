# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from __future__ import annotations
from typing import Final, TypeAlias
import msgspec
from msgspec import Struct
from ..bench.member_reports import Report, store_report
KEYS: Final = 64
MAX_VALUE: Final = 16 * 1024
_TAG_AND_KEY: Final = 3

class Put(Struct, frozen=True, array_like=True, tag=0):
    key: int
    value: str
Command: TypeAlias = Put | Report

class Register(Struct, frozen=True, array_like=True):
    value: str
    write: int

class BenchState(Struct):
    registers: dict[int, Register] = {}
    writes: int = 0
    reports: dict[str, Report] = {}

    def apply(self, command: Command) -> int:
        if not isinstance(command, Put):
            store_report(self.reports, command)
            return self.writes
        key = command.key
        if not 0 <= key < KEYS:
            raise ValueError(f'there is no register {key}: keys are 0 to {KEYS - 1}')
        if len(command.value) > MAX_VALUE:
            raise ValueError(f'a value has {MAX_VALUE} characters at most')
        self.writes += 1
        self.registers[key] = Register(command.value, self.writes)
        return self.writes

    def read(self, key: int) -> Register | None:
        return self.registers.get(key)

def value_length(command_bytes: int) -> int:
    length = command_bytes - _TAG_AND_KEY - 1
    while _TAG_AND_KEY + _header(length) + length > command_bytes:
        length -= 1
    if _TAG_AND_KEY + _header(length) + length < command_bytes:
        length += 1
    return length

def encoded_size(command: Put) -> int:
    return len(msgspec.msgpack.encode(command))

def _header(length: int) -> int:
    if length < 32:
        return 1
    return 2 if length < 256 else 3
