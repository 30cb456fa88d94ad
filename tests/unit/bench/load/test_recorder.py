"""Phases and counts of simulated runs."""

import pytest

from bench.load.generator import DRAIN
from bench.load.recorder import Phase
from tests.unit.bench.simulated import SimulatedRun


def test_the_warm_up_is_not_measured() -> None:
    run = SimulatedRun(warm_up=1.0, seconds=1.0)
    run.cluster.delay = 0.2
    run.start()
    run.loop.run(0.99)
    assert run.load.recorder.phase is Phase.WARMING
    run.cluster.delay = 0.001
    recorder = run.finish().recorder
    assert recorder.measured.writes.percentile(0.9) < 0.01
    assert recorder.measured.writes.count == pytest.approx(1000, rel=0.02)
    assert recorder.outside.writes.count >= 4
    measured = [point.measured for point in recorder.timeline.points]
    assert measured == [False] * 4 + [True] * 4 + [False]


@pytest.mark.parametrize("loop", ["open", "closed"])
def test_a_run_ends_without_any_answer_and_ignores_later_ones(loop: str) -> None:
    run = SimulatedRun(loop=loop, outstanding=30, rate=30.0, seconds=1.0)
    run.cluster.delay = None
    load = run.run()
    assert run.loop.now <= 1001 + DRAIN + 0.001
    run.cluster.answer_all()
    run.loop.run(10)
    assert (load.started, load.outstanding, load.recorder.measured.acknowledged) == (30, 30, 0)
    assert run.ends == 1


def test_a_stopped_run_starts_no_operation_and_has_results() -> None:
    run = SimulatedRun(outstanding=10, seconds=60.0)
    run.start()
    run.loop.run(1.0)
    run.load.stop()
    started = run.load.started
    run.load.stop()
    load = run.finish()
    assert load.recorder.reason == "stopped"
    assert load.started == started
    assert load.recorder.measured.writes.count == pytest.approx(2000, rel=0.02)
    assert load.seconds == pytest.approx(1.0)
