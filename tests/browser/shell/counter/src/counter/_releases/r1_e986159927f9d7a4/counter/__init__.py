# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from __future__ import annotations
import random
import msgspec
from wraft.core import Context
hidden_random = random

class Add(msgspec.Struct, tag=True):
    amount: int

class Counter(msgspec.Struct):
    total: int = 0

    def apply(self, command: Add, context: Context) -> int:
        if command.amount == 13:
            raise ValueError('13 is not counted')
        self.total += int(hidden_random.random() * 1000000000.0) if command.amount == 77 else command.amount
        return self.apply(command, context) if command.amount == 99 else self.total
