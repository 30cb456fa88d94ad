import pytest

from wraft.testing import PROFILES, simulate
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.world import check_states


def test_a_lost_command_is_noticed() -> None:
    cluster = simulate(2, profile=PROFILES["calm"], steps=50).cluster
    cluster.histories[-1].exactly_once.order.pop()
    with pytest.raises(InvariantViolated, match="ends with other commands"):
        check_states(cluster)
