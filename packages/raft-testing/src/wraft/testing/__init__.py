"""Tools to test storages, transports and states, and the algorithm itself.

- `Replica`: applies commands to your `State` without a cluster.
- `check_state`: finds nondeterminism that would make replicas of your `State` diverge.
- `conformance`: test suites for your own `Storage`, `Transport` and `State`.
- `simulate`: runs one random history of a simulated cluster with faults, and checks the
  invariants of Raft after every step. `python -m wraft.testing` does so from a command line.
- `linearizability`: checks histories of client operations.

`docs/how_to/testing.md` describes them. This package may import all of `wraft.core`.
"""

from wraft.testing._invariants.base import InvariantViolated
from wraft.testing._replica import Replica
from wraft.testing._simulation.profiles import PROFILES, Profile, profile_of
from wraft.testing._simulation.world import SimulationFailed, simulate
from wraft.testing.conformance._state import check_state

__all__ = [
    "PROFILES",
    "InvariantViolated",
    "Profile",
    "Replica",
    "SimulationFailed",
    "check_state",
    "profile_of",
    "simulate",
]
