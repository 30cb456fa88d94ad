import pytest

from tests.unit.testing.simulation.support import run, running
from wraft.testing.simulation.cluster import SimulatedCluster


def test_reads_go_to_both_members_that_believe_to_be_the_leader(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    world = running()
    names: list[str] = []
    world.readers.start()
    monkeypatch.setattr(SimulatedCluster, "leaders", ["a", "b"])
    monkeypatch.setattr(world.readers, "read", names.append)
    world.readers.read_after_write()
    run(world.cluster, 0.001)
    assert names[:2] == ["a", "b"]
