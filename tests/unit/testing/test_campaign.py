import pytest

from tests.unit.testing.unsafe import unsafe_elections
from wraft.testing import SimulationFailed, simulate
from wraft.testing import _campaign as campaign
from wraft.testing.__main__ import main
from wraft.testing._campaign import Order, explain, run, run_seeds
from wraft.testing._simulation import world
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.world import check_states


@pytest.mark.slow
def test_it_runs_all_seeds_on_several_processes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "REPORT_INTERVAL", 0.0)
    lines: list[str] = []
    order = Order(first=5, seeds=30, steps=40, jobs=2)
    total = run(order, lines.append)
    alone = run_seeds(order, range(5, 35))
    assert (total.seeds, total.failed) == (30, [])
    assert (total.steps, total.counts) == (alone.steps, alone.counts)
    assert lines[0] == "30 histories of all profiles, 2 processes"
    assert lines[2].startswith("30 of 30: ")
    assert "30 histories, " in lines[3]


@pytest.mark.slow
def test_a_failure_is_reduced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaign, "shrink", lambda failure: f"reduced {failure.invariant}")
    order = Order(profile="partitions")
    with unsafe_elections():
        seed = next(seed for seed in range(200) if run_seeds(order, [seed]).failed)
        text = explain(seed, order)
    assert f"seed {seed}, profile partitions" in text
    assert "\nreduced " in text


# --- command line ---------------------------------------------------------------------------------


@pytest.mark.parametrize("option", ["--seeds", "--jobs"])
@pytest.mark.parametrize("value", ["0", "-5", "many"])
def test_a_campaign_needs_positive_numbers(
    option: str, value: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as caught:
        main(["campaign", option, value])
    assert caught.value.code == 2
    assert f"Invalid value for '{option}'" in capsys.readouterr().err


def test_a_history_that_is_not_linearizable_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    def add_stale_read(cluster: SimulatedCluster) -> None:
        linearizability = cluster.histories[-1].linearizability
        linearizability.called("stale read", "a", 0)
        linearizability.returned("stale read", 1)
        check_states(cluster)

    monkeypatch.setattr(world, "check_states", add_stale_read)
    with pytest.raises(SimulationFailed, match="linearizability"):
        simulate(1, steps=60)
    with pytest.raises(SystemExit, match="1"):
        main(["1", "--steps", "60"])
