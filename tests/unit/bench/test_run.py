from collections.abc import Callable
from typing import Any

import pytest

from bench.load.runner import Runner
from bench.plan import Plan
from bench.run import RunModel
from tests.unit.bench.simulated import Cluster, Loop
from tests.unit.statuses import make_status
from wraft.core import Config
from wraft.core.events import Event
from wraft.core.status import Status


class Subject(Cluster):
    """A simulated cluster with the other attributes of a member."""

    config = Config()

    @property
    def status(self) -> Status:
        return make_status()

    def observe_events(self, _callback: Callable[[Event], None]) -> Callable[[], None]:
        return lambda: None


class Window:
    """A runner and its model."""

    def __init__(self) -> None:
        self.loop = Loop()
        self.subject = Subject(self.loop)
        self.runner = Runner(self.subject, self.loop)
        self.model = RunModel(self.runner)

    def start(self, **plan: Any) -> None:
        self.runner.start(Plan(**{"warm_up": 0.0, "seconds": 10.0, **plan}), lambda _: None)
        self.model.update()

    def finish(self) -> None:
        while self.runner.load is not None:
            assert self.loop.step()


@pytest.fixture
def window() -> Window:
    return Window()


def test_during_a_run_the_rate_is_that_of_the_last_second(window: Window) -> None:
    window.start(outstanding=2)
    assert window.model.description == "2 at a time, 60 bytes, 10 s"
    window.loop.run(5)
    assert window.model.rate == pytest.approx(400, rel=0.05)
    window.subject.delay = 0.05
    window.loop.run(2)
    assert window.model.rate == pytest.approx(40, rel=0.05)
    assert len(window.model.series()[0]) >= 27
    figures = window.model.figures()
    assert figures["p50"].startswith(("4.9", "5.0"))
    assert (figures["max"], figures["errors"]) == ("50.0 ms", "0")
    assert sum(number for _, number in window.model.distribution()) > 2000


def test_an_ended_run_is_shown_until_the_next_one(window: Window) -> None:
    window.start(outstanding=1, iterations=500)
    window.finish()
    model = window.model
    model.update()
    assert (model.running, model.description) == (False, "")
    assert model.figures()["rate"] == "200"
    assert model.summary() == "500 iterations in 2.5 seconds (200 per second)"
    assert model.verdict() == "Linearizable (500 of 500 operations checked)."
    window.start(outstanding=7)
    assert model.description.startswith("7 at a time")
    assert model.verdict() == ""


@pytest.mark.parametrize("seconds", [2.0, 2.02, 2.03])
def test_a_short_interval_is_no_spike_in_the_chart(window: Window, seconds: float) -> None:
    window.subject.delay = 0.0208
    window.start(seconds=seconds, warm_up=0.252)
    window.finish()
    rates = [row[1] for row in window.model.series()[0]]
    assert rates == pytest.approx([48] * max(9, len(rates)), abs=5)


def test_a_run_that_ends_between_two_updates_replaces_the_last_one(window: Window) -> None:
    window.start(iterations=500)
    window.finish()
    window.runner.start(Plan(warm_up=0, iterations=2), lambda _: None)
    window.finish()
    window.model.update()
    assert window.model.summary().startswith("2 iterations")
