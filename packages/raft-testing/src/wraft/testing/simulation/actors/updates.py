"""Members restart with other programs, while clients write."""

from random import Random

from wraft.core.types import NodeId
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.members.programs import PROGRAMS, is_deep

_MISTAKES = 0.2
"""How often a member restarts with an older program."""


class Updates:
    """Update the members at random times, as the profile says."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        self._cluster = cluster

    def start(self) -> None:
        """Update members from now on, until the random events of the cluster stop."""
        events, profile = self._cluster.events, self._cluster.profile
        events.repeat("update", profile.update_every, self._update)

    def _update(self, rng: Random) -> None:
        cluster = self._cluster
        name = cluster.pick(rng)
        if name is None:
            return
        member = cluster.members[name]
        now = PROGRAMS.index(member.program)
        new = max(now - 1, 0) if rng.random() < _MISTAKES else min(now + 1, len(PROGRAMS) - 1)
        member.program = PROGRAMS[new]
        cluster.record("update" if new > now else "older program", name, new + 1)
        cluster.crash(name, clean=True)
        cluster.restart_later(name, rng.random() * cluster.profile.down_time)

    def finish(self) -> None:
        """Stop all members that do not have the newest program. They start with it."""
        for name, member in self._cluster.members.items():
            if member.program is not PROGRAMS[-1]:
                member.program = PROGRAMS[-1]
                self._cluster.crash(name, clean=True)

    def able_member(self) -> NodeId | None:
        """Return a voter that can apply the whole log; None if there is none.

        With it, the cluster must serve its clients, whatever the others run.
        """
        rafts = [member.raft for member in self._cluster.members.values() if member.raft]
        newest = max(rafts, key=lambda raft: (raft.log.last_term, raft.log.last_index))
        version = max(raft.configuration.state_version for raft in rafts)
        if any(map(is_deep, range(2 * self._cluster.counts["write"]))):
            version = PROGRAMS[-1].state_version  # Only the newest program can apply these writes.
        voters = [raft for raft in rafts if raft.node_id in newest.configuration.voters]
        return next((raft.node_id for raft in voters if raft.state_version >= version), None)
