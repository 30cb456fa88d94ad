"""The standard benchmark: one run with single writes, and one with pipelined writes."""

from collections.abc import Callable
from typing import Final

from bench.load.runner import Runner
from bench.measurement.result import Result
from bench.plan import Plan
from bench.state import Score

PLANS: Final = {
    "single": Plan(outstanding=1, seconds=5, warm_up=1),
    "pipelined": Plan(outstanding=256, seconds=5, warm_up=1),
}


def run_standard(runner: Runner, publish: Callable[[dict[int, Score]], object]) -> None:
    """Run the plans in turn, until one ends early or leaves a write unanswered.

    :param publish: called with the scores so far, after each run that has a score
    :raises AlreadyRunning: the previous run has not ended
    """
    remaining = list(PLANS.values())
    scores: dict[int, Score] = {}

    def start_next() -> None:
        if remaining:
            runner.start(remaining.pop(0), on_result)

    def on_result(result: Result) -> None:
        writes = result.writes
        is_complete = not (result.unknown or result.errors or result.outside_errors)
        if result.ended == "time" and is_complete:
            scores[result.plan.outstanding] = Score(writes.per_second, writes.latency.p50)
            publish(dict(scores))
            start_next()

    start_next()
