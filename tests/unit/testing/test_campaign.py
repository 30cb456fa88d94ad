from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.simulation.known_bugs import inserted
from tests.simulation.replication_bugs import REPLICATION_BUGS
from wraft.testing import SimulationFailed, campaign, profile_of, simulate
from wraft.testing.__main__ import main
from wraft.testing.campaign import Order, Result, explain, run, run_seeds, summary
from wraft.testing.simulation import world
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.world import check_states

BUG = next(bug for bug in REPLICATION_BUGS if "figure 8" in bug.name)


@pytest.mark.slow
def test_it_runs_all_seeds_on_several_processes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "REPORT_INTERVAL", 0.0)
    lines: list[str] = []
    order = Order(first=5, seeds=30, steps=40, jobs=2)
    total = run(order, lines.append)
    alone = run_seeds(order, range(5, 35))
    assert (total.seeds, total.failed) == (30, [])
    assert (total.steps, total.counts) == (alone.steps, alone.counts)
    assert set(total.by_profile) == {profile_of(seed).name for seed in range(5, 35)}
    assert lines[0] == "30 histories of all profiles, 2 processes"
    assert lines[2].startswith("30 of 30: ")
    assert "30 histories, " in lines[3]


def test_the_summary_adds_all_results() -> None:
    total = Result()
    total.add(Result(2, 100, Counter(crash=1), Counter(calm=2), [7]))
    total.add(Result(1, 50, Counter(crash=2), Counter(calm=1), [3]))
    assert (total.seeds, total.steps, total.failed) == (3, 150, [7, 3])
    assert Result().counts == {}, "results share no counter"
    lines = list(summary(total, 3.0))
    assert lines[0] == "3 histories, 150 steps, 50 per second, 2 failed"
    assert lines[1] == "profiles: 3 calm"
    assert lines[-1].split() == ["crash", "3"]


def test_a_failure_is_reduced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "shrink", lambda failure: f"reduced {failure.invariant}")
    order = Order(profile="partitions")
    with inserted(BUG):
        seed = next(seed for seed in range(200) if run_seeds(order, [seed]).failed)
        text = explain(seed, order)
    assert f"seed {seed}, profile partitions" in text
    assert "\nreduced " in text


def test_a_failure_that_cannot_be_repeated_is_a_bug_of_the_simulator() -> None:
    assert "report this bug" in explain(0, Order(steps=20, profile="calm"))


def results(*failed: int) -> Iterator[Result]:
    """Results without a failure, then one with these seeds, and then an interrupt."""
    yield Result(25, 10, failed=[])
    if failed:
        yield Result(25, 10, failed=list(failed))
    raise KeyboardInterrupt


def test_it_stops_after_the_first_failure_or_an_interrupt(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "explain", lambda seed, order: f"explained {seed}")
    lines: list[str] = []
    monkeypatch.setattr(campaign, "_results", lambda order, jobs: results(33, 31))
    assert run(Order(seeds=75), lines.append).seeds == 50
    assert lines[-1] == "explained 31"
    monkeypatch.setattr(campaign, "_results", lambda order, jobs: results())
    assert run(Order(seeds=75), lines.append).seeds == 25
    assert "stopped" in lines


# --- command line ---------------------------------------------------------------------------------


@pytest.mark.parametrize("option", ["--seeds", "--jobs"])
@pytest.mark.parametrize("value", ["0", "-5", "many"])
def test_a_campaign_needs_positive_numbers(
    option: str, value: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as caught:
        main(["campaign", option, value])
    assert caught.value.code == 2
    assert f"argument {option}: {value} is not a positive integer" in capsys.readouterr().err


def test_a_history_that_is_not_linearizable_can_be_drawn(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def add_stale_read(cluster: SimulatedCluster) -> None:
        linearizability = cluster.histories[-1].linearizability
        linearizability.called("stale read", "a", 0)
        linearizability.returned("stale read", 1)
        check_states(cluster)

    monkeypatch.setattr(world, "check_states", add_stale_read)
    with pytest.raises(SimulationFailed, match="linearizability"):
        simulate(1, steps=60)
    picture = tmp_path / "picture.html"
    assert main(["1", "--steps", "60", "--picture", str(picture)]) == 1
    assert "Seed 1" in picture.read_text()
    assert "<svg" in picture.read_text()
