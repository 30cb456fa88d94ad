"""Runs across windows, and what each window and the export say about them."""

from collections.abc import Callable
from typing import Any

import msgspec
import pytest

from bench.coordinator import Coordinator
from bench.load.runner import Runner
from bench.measurement.result import Result
from bench.plan import Plan
from bench.run import RunModel
from bench.state import LEASE, BenchState, Run, Score
from bench.view.members import Members
from bench.view.scores import headline, scores_panel
from tests.unit.bench.reports import make_report, show
from tests.unit.bench.simulated import Loop
from tests.unit.statuses import make_status
from wraft.core import Config, NoLeader, RaftError, Refused
from wraft.core.events import ConnectionsChanged, Event, LeaderChanged, MembersChanged
from wraft.testing import Replica

PUT = type(BenchState.put(0, ""))
HALF = 6.5
"""Seconds after which a half has ended."""


class Window:
    """A member whose commands take half a second, with the coordinator of its page."""

    config = Config()

    def __init__(self, cluster: "Cluster", name: str) -> None:
        self.cluster = cluster
        self.status = make_status(node_id=name, connected=tuple(sorted({*"abc"} - {name})))
        self.is_offline = False
        self.write_error: RaftError | None = None
        self.observers: list[Callable[[Event], None]] = []
        self.runner = Runner(self, cluster.loop)
        self.coordinator = Coordinator(self, self.runner, cluster.loop)
        self.outcomes: list[Any] = []

    @property
    def state(self) -> BenchState:
        return self.cluster.replica.state

    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None = None
    ) -> None:
        def answer() -> None:
            if self.is_offline:
                self.cluster.loop.call_later(timeout or 0, lambda: done(NoLeader("no leader")))
            elif isinstance(command, PUT) and self.write_error:
                done(self.write_error)
            else:
                try:
                    done(self.cluster.replica.propose(command))
                except Refused as error:
                    done(error)

        self.cluster.loop.call_later(0.5 if isinstance(command, PUT) else 0.01, answer)

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None = None) -> None:
        raise NotImplementedError

    def observe_events(self, callback: Callable[[Event], None]) -> Callable[[], None]:
        self.observers.append(callback)
        return lambda: self.observers.remove(callback)

    def emit(self, event: Event) -> None:
        for observer in self.observers:
            observer(event)

    def start_standard(self) -> None:
        self.coordinator.start_standard(self.outcomes.append)

    def start(self, seconds: float) -> None:
        self.coordinator.start(Plan(seconds=seconds, warm_up=0), self.outcomes.append)


class Cluster:
    """Two windows with one state."""

    def __init__(self) -> None:
        self.loop = Loop()
        self.replica = Replica(BenchState(), check_seconds=None)
        self.a, self.b = Window(self, "a"), Window(self, "b")

    def wait(self, seconds: float) -> None:
        for _ in range(round(seconds * 4)):
            self.loop.run(0.25)
            self.replica.advance(0.25)
            for window in self.a, self.b:
                if not window.is_offline:
                    window.coordinator.update()

    def complete_a_run(self) -> None:
        self.a.start_standard()
        self.wait(3 * HALF)

    @property
    def text(self) -> str:
        """The scores as a window without a run shows them."""
        members = Members(self.b.status, {}, {})
        return show(lambda: scores_panel(self.b.state, members, print, can_start=True)).text


@pytest.fixture
def cluster() -> Cluster:
    return Cluster()


def test_a_clean_standard_run_has_two_unmarked_scores(cluster: Cluster) -> None:
    cluster.complete_a_run()
    single, pipelined = cluster.b.state.scores.values()
    assert single.writes_per_second == pytest.approx(1000 / single.median_ms, rel=0.15)
    assert pipelined.writes_per_second > 100 * single.writes_per_second
    assert not any(word in cluster.text for word in ("Disturbed", "abandoned", "earlier"))
    assert cluster.b.state.run is None


def elect(window: Window) -> None:
    window.status = make_status(term=3)
    window.emit(LeaderChanged("b", 3))


def fail_briefly(window: Window) -> None:
    window.write_error = NoLeader("no leader")
    window.cluster.wait(1)
    window.write_error = None


def hide_briefly(window: Window) -> None:
    window.runner.set_hidden(hidden=True)
    window.runner.set_hidden(hidden=False)


def hide_another_briefly(window: Window) -> None:
    for hidden in True, False:
        window.cluster.replica.propose(BenchState.report(make_report("b", hidden=hidden)))
        window.cluster.wait(0.5)


@pytest.mark.parametrize(
    "disturb, name",
    [
        (lambda window: window.emit(ConnectionsChanged(())), "isolation"),
        (lambda window: window.emit(ConnectionsChanged(("b",))), "a lost connection"),
        (lambda window: window.emit(ConnectionsChanged(("b", "c", "d"))), "a new connection"),
        (lambda window: window.emit(MembersChanged(("a",), (), ())), "a membership change"),
        (lambda window: window.emit(LeaderChanged(None, 2)), "a missing leader"),
        (elect, "an election"),
        (fail_briefly, "errors"),
        (hide_briefly, "a hidden window"),
        (hide_another_briefly, "a hidden window"),
    ],
)
def test_a_disturbed_first_half_is_marked_in_other_windows_and_in_the_export(
    cluster: Cluster, disturb: Callable[[Window], None], name: str
) -> None:
    cluster.a.start_standard()
    cluster.wait(2)
    disturb(cluster.a)
    cluster.wait(2 * HALF)
    assert cluster.text.count(f"Disturbed by {name}.") >= 1
    assert headline(cluster.b.state).endswith(f"Disturbed by {name}.")
    assert [score.disturbances for score in cluster.b.state.scores.values()] == [(name,), ()]
    (result,) = cluster.a.outcomes
    exported = msgspec.json.decode(result.to_json())["standard"]
    assert (exported["abandoned"], exported["disturbances"]) == ("", [name])
    assert [half["disturbances"] for half in exported["halves"].values()] == [[name], []]
    assert f'# single: # disturbances: ["{name}"]' in result.to_csv()


def test_a_run_without_one_of_the_voters_is_marked(cluster: Cluster) -> None:
    cluster.a.status = make_status(connected=("b",))
    cluster.complete_a_run()
    assert headline(cluster.b.state).endswith("Disturbed by an absent member.")


def test_either_half_can_be_shown(cluster: Cluster) -> None:
    model = RunModel(cluster.a.runner)
    cluster.a.start_standard()
    cluster.wait(2)
    elect(cluster.a)
    cluster.wait(2 * HALF)
    model.update()
    assert "Disturbed" not in model.verdict()
    model.show(*cluster.a.coordinator.halves["single"])
    model.update()
    assert model.verdict().endswith("Disturbed by an election.")
    assert model.rate < 3


@pytest.mark.parametrize("seconds, old", [(0, 2), (2, 2), (HALF + 2, 1)])
def test_a_stopped_run_says_so_and_keeps_the_earlier_scores_as_such(
    cluster: Cluster, seconds: float, old: int
) -> None:
    cluster.complete_a_run()
    cluster.a.start_standard()
    cluster.wait(seconds)
    cluster.a.coordinator.stop()
    cluster.wait(3)
    assert cluster.text.count("From an earlier run.") == old
    assert "The run was abandoned: it was stopped." in cluster.text
    assert "pipelined" not in headline(cluster.b.state)
    assert cluster.a.outcomes[-1].standard.abandoned == "it was stopped"


@pytest.mark.parametrize("peers, reason", [((), "was isolated"), (("b", "c"), "got no answers")])
def test_a_run_whose_window_is_cut_off_is_abandoned_and_explained_later(
    cluster: Cluster, peers: tuple[str, ...], reason: str
) -> None:
    cluster.complete_a_run()
    cluster.a.start_standard()
    cluster.wait(2)
    cluster.a.is_offline = True
    cluster.a.emit(ConnectionsChanged(peers))
    cluster.wait(LEASE)
    assert cluster.b.state.run is None
    assert "abandoned: its window was closed or disconnected." in cluster.text
    assert cluster.text.count("From an earlier run.") == 2
    cluster.a.is_offline = False
    cluster.wait(5)
    assert f"abandoned: its window {reason}." in cluster.text


def test_scores_of_the_first_release_are_from_an_earlier_run(cluster: Cluster) -> None:
    cluster.replica = Replica(BenchState(scores={1: Score(153.0, 6.0)}))
    assert "From an earlier run." in cluster.text
    assert headline(cluster.b.state) == ""


@pytest.mark.parametrize("delay", [0, 2, 3 * LEASE])
def test_no_run_starts_during_that_of_another_window(cluster: Cluster, delay: float) -> None:
    cluster.a.start(4 * LEASE)
    cluster.wait(delay)
    cluster.b.start_standard()
    cluster.wait(1)
    assert [str(error) for error in cluster.b.outcomes] == [
        "a run is in progress in another window"
    ]
    assert (cluster.b.runner.last_load, cluster.b.state.standard) == (None, None)


def test_another_window_can_start_as_soon_as_a_result_is_there(cluster: Cluster) -> None:
    cluster.a.coordinator.start(Plan(seconds=1), lambda _: cluster.b.start(1))
    cluster.wait(8)
    assert [type(outcome) for outcome in cluster.b.outcomes] == [Result]


def test_a_run_that_returns_yields_to_one_that_has_started_since(cluster: Cluster) -> None:
    cluster.a.start(600)
    cluster.wait(1)
    cluster.a.is_offline = True
    cluster.wait(LEASE + 1)
    cluster.b.start(600)
    cluster.wait(1)
    cluster.a.is_offline = False
    cluster.wait(LEASE)
    assert cluster.a.outcomes[0].ended.startswith("another window started a run")
    assert cluster.b.coordinator.is_busy


def test_a_reloaded_window_releases_its_lease(cluster: Cluster) -> None:
    cluster.replica.propose(BenchState.begin_run(Run("old", "a", "", is_standard=True)))
    cluster.wait(1)
    assert "abandoned: its window was closed" in cluster.text
