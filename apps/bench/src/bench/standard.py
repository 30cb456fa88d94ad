"""The standard benchmark: one half with single writes, and one with pipelined writes."""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from bench.measurement.result import Result, Standard
from bench.plan import Plan
from bench.state import Score

PLANS: Final = {
    "single": Plan(outstanding=1, seconds=5, warm_up=1),
    "pipelined": Plan(outstanding=256, seconds=5, warm_up=1),
}


def failure(half: Result) -> str:
    """Say why a half has no score, which ends the run; "" if it has one."""
    if half.ended != "time":
        return "it was stopped" if half.ended == "stopped" else half.ended
    if half.unknown or not half.writes.acknowledged:
        is_isolated = "isolation" in half.disturbances
        return "its window was isolated" if is_isolated else "its window got no answers"
    return ""


def score(half: Result, run: str) -> Score:
    """Return the score of a half of the run with the id `run`."""
    return Score(half.writes.per_second, half.writes.latency.p50, run, half.disturbances)


def combine(halves: Sequence[Result]) -> Result:
    """Return the result of the last half, with the whole run in its field `standard`."""
    whole = Standard(
        abandoned=failure(halves[-1]),
        disturbances=tuple(dict.fromkeys(text for half in halves for text in half.disturbances)),
        halves=dict(zip(PLANS, halves, strict=False)),
    )
    return replace(halves[-1], standard=whole)
