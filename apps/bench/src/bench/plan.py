"""The validated settings of a run."""

from __future__ import annotations

from typing import Final, Literal

import msgspec
from msgspec import Struct

from bench.state import MAX_VALUE
from wraft.transport.common import JsonDecoder

MAX_OUTSTANDING: Final = 4096
"""The most operations that a run has outstanding, in either loop."""

MIN_COMMAND: Final = 42
"""The smallest command in bytes: each value must be unique."""


class InvalidPlan(ValueError):
    """A setting is wrong. The message names it, its value and what is allowed."""


class Plan(Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The settings of one run.

    :raises InvalidPlan: a setting has a wrong type or is out of bounds
    """

    loop: Literal["closed", "open"] = "closed"
    """"closed": a constant number of operations is outstanding, and each answer starts the next
    one. "open": operations start at a constant rate, whether or not earlier ones were answered."""
    outstanding: int = 1
    """Outstanding operations of the closed loop, 1 to 4096. The open loop has at most 4096."""
    rate: float = 1000.0
    """Operations that the open loop starts per second."""
    payload: int = 60
    """The size of a command in bytes, encoded."""
    seconds: float = 10.0
    """How long the run measures, after the warm-up."""
    warm_up: float = 2.0
    """Seconds of the same load before the measurement. They are not part of the results."""
    reads: float = 0.0
    """The share of operations that are linearizable reads, 0 to 1."""
    iterations: int = 0
    """Closed loop: stop after this many operations, or after `seconds`. 0 means no limit."""
    timeout: float = 10.0
    """Seconds after which an operation without an answer fails."""

    def __post_init__(self) -> None:
        if self.loop not in {"closed", "open"}:
            raise InvalidPlan(f'loop must be "closed" or "open", not {self.loop!r}')
        _check_int("outstanding", self.outstanding, 1, MAX_OUTSTANDING)
        _check("rate", self.rate, 0.1, 1_000_000)
        _check_int("payload", self.payload, MIN_COMMAND, MAX_VALUE)
        _check("seconds", self.seconds, 0.1, 86_400)
        _check("warm_up", self.warm_up, 0, 3600)
        _check("reads", self.reads, 0, 1)
        _check_int("iterations", self.iterations, 0, 1_000_000_000)
        _check("timeout", self.timeout, 0.1, 600)
        if self.iterations and self.loop == "open":
            raise InvalidPlan(
                f"iterations must be 0 in the open loop, not {self.iterations}: "
                "only the closed loop can count them"
            )


def parse_plan(text: str | bytes) -> Plan:
    """Read a plan from JSON. Settings that are missing have their defaults.

    :raises InvalidPlan: the text is not JSON, or not a valid plan
    """
    try:
        return JsonDecoder(Plan).decode(text)
    except msgspec.DecodeError as error:  # also for an InvalidPlan from `__post_init__`
        raise InvalidPlan(str(error)) from error


def _check(name: str, value: float, least: float, most: float) -> None:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise InvalidPlan(f"{name} must be a number, not {value!r}")
    if not least <= value <= most:  # also if it is not a number (NaN)
        raise InvalidPlan(f"{name} must be {least:,g} to {most:,.10g}, not {value:,.10g}")


def _check_int(name: str, value: int, least: int, most: int) -> None:
    if isinstance(value, float):
        raise InvalidPlan(f"{name} must be a whole number, not {value!r}")
    _check(name, value, least, most)
