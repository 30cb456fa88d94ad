"""When a member starts an election, because it has heard no leader for too long."""

from math import inf
from random import Random

from wraft.core.config import Config
from wraft.core.configuration.configuration import Configuration
from wraft.core.types import LEADER, NodeId, Role


class ElectionTimer:
    """The election timer of a member. ``RaftState`` inherits from this class."""

    config: Config
    rng: Random
    now: float
    node_id: NodeId
    role: Role
    leader: NodeId | None
    configuration: Configuration

    leader_heard: float
    """When this member last heard a leader."""
    election_deadline: float
    """When it starts an election, unless it hears a leader before."""
    idle: bool = False
    """The leader is idle, as far as this member knows (``consensus.idle_heartbeats``)."""

    def start_election_timer(self) -> None:
        """Start the timer when the member starts."""
        # The cluster's only voter need not wait: there can be no other leader.
        alone = self.configuration.all_voters == {self.node_id}
        # Before the restart this member may have promised a read lease to a leader.
        self.leader_heard = self.now if self.config.read_lease and not alone else -inf
        self.election_deadline = self.now if alone else self._draw_election_deadline()

    def reset_election_timer(self) -> None:
        """Wait for a new random election timeout."""
        self.election_deadline = self._draw_election_deadline()

    def _draw_election_deadline(self) -> float:
        config = self.config
        drawn = self.rng.uniform(config.election_timeout, config.election_timeout_max)
        return self.now + drawn + self.idle_extension()

    def idle_extension(self) -> float:
        """Return how much longer an idle leader and its followers wait for each other."""
        return 2 * self.config.election_timeout if self.idle and self.leader is not None else 0.0

    def hears_leader(self) -> bool:
        """Whether there is a leader, as far as this member can know.

        A leader answers yes for itself, until check-quorum makes it step down. With read leases a
        leader counts even if this member has moved to a newer term since: the leader may not know
        of that term yet (``consensus.state.read_lease``).
        """
        if self.role is LEADER:
            return True
        heard = self.leader is not None or self.config.read_lease > 0
        timeout = self.config.election_timeout + self.idle_extension()
        return heard and self.now - self.leader_heard < timeout
