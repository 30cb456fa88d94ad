"""Operations of simulated runs: when they start, and how their answers count."""

from itertools import pairwise

import pytest

from bench.load.generator import SLICE
from bench.measurement.history import Outcome
from bench.measurement.timeline import ERROR
from bench.plan import MAX_OUTSTANDING
from tests.unit.bench.simulated import SimulatedRun
from wraft.core.errors import NoLeader, OutcomeUnknown, Overloaded, Stopped, StorageFailed

# --- the closed loop -----------------------------------------------------------------------------


@pytest.mark.parametrize("outstanding", [1, 7, 4096])
def test_a_closed_loop_keeps_the_number_of_outstanding_operations(outstanding: int) -> None:
    run = SimulatedRun(outstanding=outstanding)
    run.start()
    run.loop.run(0.012)
    assert run.cluster.most_outstanding == run.load.outstanding == outstanding


def test_throughput_and_latency_are_those_of_the_cluster() -> None:
    run = SimulatedRun(outstanding=10, seconds=2.0)
    load = run.run()
    writes = load.recorder.measured.writes
    assert load.recorder.reason == "time"
    assert load.seconds == pytest.approx(2.0)
    assert writes.count == pytest.approx(4000, rel=0.01)
    assert writes.percentile(0.5) == pytest.approx(0.005, rel=0.02)
    assert writes.max == pytest.approx(0.005)
    assert load.not_started == load.outstanding == 0
    assert load.recorder.outside.writes.count + writes.count == run.cluster.state.writes


@pytest.mark.parametrize("share,least,most", [(0.0, 0, 0), (0.3, 0.27, 0.33), (1.0, 1, 1)])
def test_reads_have_their_share_of_the_operations(share: float, least: float, most: float) -> None:
    measured = SimulatedRun(outstanding=50, reads=share).run().recorder.measured
    assert least <= measured.reads.count / measured.acknowledged <= most
    assert measured.acknowledged == pytest.approx(10_000, rel=0.01)


# --- iterations ----------------------------------------------------------------------------------


@pytest.mark.parametrize("outstanding", [1, 64])
def test_a_run_ends_after_the_requested_iterations(outstanding: int) -> None:
    run = SimulatedRun(iterations=1000, outstanding=outstanding, seconds=60.0)
    load = run.run()
    assert load.recorder.reason == "iterations"
    assert load.started == load.recorder.measured.acknowledged == run.cluster.state.writes == 1000
    assert load.seconds == pytest.approx(5.0 / outstanding, rel=0.1)


# --- the open loop -------------------------------------------------------------------------------


def test_an_open_loop_keeps_its_rate_whatever_the_latency() -> None:
    run = SimulatedRun(loop="open", rate=500.0, seconds=2.0)
    run.cluster.delay = 0.5
    assert run.run().started == pytest.approx(1000, abs=2)
    gaps = [after - before for before, after in pairwise(run.cluster.started)]
    assert max(gaps) == pytest.approx(0.002)


def test_only_an_open_loop_counts_the_time_in_which_the_page_stood_still() -> None:
    loads = {}
    for loop in ("open", "closed"):
        run = SimulatedRun(loop=loop, rate=1000.0, seconds=2.0)
        run.start()
        run.loop.run(0.5)
        run.loop.spend(0.4)
        loads[loop] = run.finish()
    opened, closed = loads["open"], loads["closed"]
    assert opened.started == pytest.approx(2000, abs=2)
    assert opened.recorder.measured.writes.max == pytest.approx(0.405, abs=0.01)
    assert opened.recorder.measured.writes.percentile(0.9) == pytest.approx(0.205, abs=0.02)
    assert opened.lateness.max == pytest.approx(0.4, abs=0.01)
    assert closed.recorder.measured.writes.percentile(0.99) == pytest.approx(0.005, rel=0.02)
    assert closed.lateness.count == 0


def test_operations_that_were_due_but_never_started_are_counted() -> None:
    run = SimulatedRun(loop="open", rate=10_000.0, seconds=1.0)
    run.cluster.delay = None
    load = run.run()
    assert load.started == load.outstanding == MAX_OUTSTANDING
    assert load.not_started == pytest.approx(10_000 - MAX_OUTSTANDING, abs=2)


# --- failures and the history --------------------------------------------------------------------


def test_failures_are_counted_by_their_error_and_recorded_by_what_they_mean() -> None:
    run = SimulatedRun(outstanding=4)
    errors = {3: NoLeader("no leader"), 5: OutcomeUnknown("no answer"), 7: OutcomeUnknown("none")}
    run.cluster.error_for = errors.get
    run.start()
    run.loop.run(0.5)
    run.cluster.delay = None  # the last four operations are never answered
    load = run.finish()
    assert load.recorder.measured.errors == {"NoLeader": 1, "OutcomeUnknown": 2}
    marks = [mark.text for mark in load.recorder.timeline.marks if mark.kind == ERROR]
    assert marks == ["1 NoLeader", "2 OutcomeUnknown"]
    outcomes = {operation.number: operation.outcome for operation in load.history.operations}
    unknown = {5, 7, *sorted(outcomes)[-4:]}
    assert outcomes.pop(3) is Outcome.REFUSED
    assert {number for number, outcome in outcomes.items() if outcome is Outcome.UNKNOWN} == unknown


def test_an_immediate_failure_is_retried_after_a_pause() -> None:
    run = SimulatedRun(outstanding=10, seconds=2.0)
    run.cluster.raises = Overloaded("proposals", 1)
    run.start()
    run.loop.run(1.0)
    assert 100 <= run.load.recorder.measured.errors["Overloaded"] <= 210
    run.cluster.raises = None
    load = run.finish()
    assert load.recorder.measured.writes.count > 1800
    assert run.cluster.most_outstanding == 10


def test_a_member_that_halts_ends_the_run_after_all_failures_are_counted() -> None:
    run = SimulatedRun(outstanding=20, seconds=60.0)
    run.cluster.delay = None
    run.start()
    run.loop.run(0.5)
    run.cluster.error_for = lambda _number: StorageFailed("the storage is full")
    run.cluster.raises = Stopped("the member has stopped")
    run.cluster.answer_all()
    load = run.finish()
    assert load.recorder.reason == "the storage is full"
    assert load.seconds < 1
    assert load.recorder.measured.errors["StorageFailed"] == 20
    assert load.outstanding == 0


# --- turns of the event loop ---------------------------------------------------------------------


@pytest.mark.parametrize("delay", [0.0, 0.005])
@pytest.mark.parametrize("plan", [{"outstanding": 4096}, {"loop": "open", "rate": 100_000.0}])
def test_starting_operations_blocks_the_event_loop_for_one_slice_at_most(
    plan: dict[str, object], delay: float
) -> None:
    run = SimulatedRun(seconds=0.2, **plan)
    run.cluster.delay = delay
    run.cluster.cost = 0.00002
    run.loop.call_soon(run.start)
    run.loop.step()
    run.finish()
    assert run.cluster.calls > 4096
    assert max(run.loop.turns) < SLICE + 2 * run.cluster.cost


def test_answers_that_arrive_without_end_leave_the_event_loop_a_turn_each_slice() -> None:
    """In a cluster of one member each answer starts an operation that is answered immediately."""
    run = SimulatedRun(outstanding=64)
    run.cluster.delay = None
    run.cluster.cost = 0.0001
    run.start()
    for _ in range(100):
        run.cluster.answer_all()
    assert not run.cluster.waiting, "the load waits for a turn"
    assert run.loop.now - 1000 < SLICE + 2 * 0.0001
    run.loop.step()
    assert run.cluster.waiting
