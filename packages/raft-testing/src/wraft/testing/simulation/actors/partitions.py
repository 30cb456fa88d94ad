"""Partitions of the network: some links lose all messages for a while."""

from collections.abc import Collection
from random import Random

from wraft.core.types import NodeId
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.network import Link
from wraft.testing.simulation.random_events import random_delay


class Partitions:
    """Cause partitions at random times, as the profile says. A new one replaces the one before.

    So a leader can be isolated just when the leader before it is connected again, which brings old
    logs into elections.
    """

    def __init__(self, cluster: SimulatedCluster) -> None:
        self.blocked: list[Link] = []
        """The links of the current partition."""
        self._cluster = cluster

    def start(self) -> None:
        """Cause partitions from now on, until the random events of the cluster stop."""
        events, profile = self._cluster.events, self._cluster.profile
        events.repeat("partition", profile.partition_every, self._partition)
        events.repeat("isolate-leader", profile.isolate_leader_every, self.isolate_leader)

    def replace(self, links: list[Link]) -> None:
        """Block these links instead of the current ones."""
        self._cluster.network.unblock(self.blocked)
        self.blocked = links
        self._cluster.record("partition", *(f"{one}>{other}" for one, other in links))
        self._cluster.network.block(links)

    def end_later(self, rng: Random) -> None:
        """End the current partition after a random time, unless another one replaces it."""
        seconds = random_delay(rng, self._cluster.profile.partition_length)
        self._cluster.schedule.after(seconds, self._end, self.blocked)

    def _end(self, links: list[Link]) -> None:
        if self._cluster.events.active and links is self.blocked:
            self._cluster.record("partition ends")
            self._cluster.network.unblock(links)
            self.blocked = []

    def _partition(self, rng: Random) -> None:
        self.replace(self.random_links(rng, list(self._cluster.members)))
        self.end_later(rng)

    def random_links(self, rng: Random, names: list[NodeId]) -> list[Link]:
        """Choose links: between two sides, some single ones, or those between two members."""
        kind = rng.random()
        if kind < 0.5:
            one = self._cluster.pick(rng)
            if one is not None and rng.random() < 0.6:
                side = {one}
            else:
                side = set(rng.sample(names, rng.randint(1, len(names) - 1)))
            links = links_between(side, names)
            if rng.random() < 0.3:  # one direction only
                return [link for link in links if link[0] in side]
            return links
        if kind < 0.75:
            links = [(one, other) for one in names for other in names if one != other]
            return rng.sample(links, rng.randint(1, max(1, len(links) // 2)))
        one, other = rng.sample(names, 2)
        return [(one, other), (other, one)]

    def isolate_leader(self, rng: Random) -> None:
        """Disconnect a leader from its peers, one by one. Its clock is slow, so it notices late.

        Some of the peers crash when they are disconnected, and restart at once.
        """
        cluster = self._cluster
        leaders = cluster.leaders
        if not leaders or self.blocked:
            return
        name = rng.choice(leaders)
        raft = cluster.members[name].raft
        assert raft is not None
        cluster.record("isolated leader", name)
        cluster.slow_clock(raft, random_delay(rng, cluster.profile.slow_clock_length))
        peers = [other for other in cluster.members if other != name]
        rng.shuffle(peers)
        self._disconnect(name, peers, rng, self.blocked)

    def _disconnect(
        self, name: NodeId, peers: list[NodeId], rng: Random, links: list[Link]
    ) -> None:
        cluster = self._cluster
        if not cluster.events.active or self.blocked is not links:
            return  # Another partition has replaced this one.
        if not peers:
            self.end_later(rng)
            return
        peer, *rest = peers
        self.replace([*links, (name, peer), (peer, name)])
        if rng.random() < 0.3 and cluster.members[peer].raft is not None:
            cluster.record("crash", peer)
            cluster.crash(peer)
            cluster.restart_later(peer, random_delay(rng, 0.01))
        pause = rng.random() * cluster.config.election_timeout
        if rng.random() < 0.5:
            pause = 0.0
        cluster.schedule.after(pause, self._disconnect, name, rest, rng, self.blocked)


def links_between(side: Collection[NodeId], names: Collection[NodeId]) -> list[Link]:
    """Return the links between these members and all others, in both directions."""
    return [(one, other) for one in names for other in names if (one in side) != (other in side)]
