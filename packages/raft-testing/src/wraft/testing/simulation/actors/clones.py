"""Members that restart from an older image of their storage.

``wraft.core.consensus.clone_recovery`` has the rules for them.

An image can be used more than once, and can be taken from a clone. A member becomes no clone while
a candidate may still count the vote of the original, nor if too few others have lost nothing.
"""

from random import Random

from wraft.core.consensus.raft import Raft
from wraft.core.types import NodeId, Role
from wraft.testing.simulation.actors.partitions import Partitions, links_between
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.members.storage import StorageImage
from wraft.testing.simulation.network import Link
from wraft.testing.simulation.random_events import random_delay

_MOST = 4
"""Stored images of a member."""


class Clones:
    """Take images, and restart members from them, at random times, as the profile says."""

    def __init__(self, cluster: SimulatedCluster, partitions: Partitions) -> None:
        self._cluster = cluster
        self._partitions = partitions
        self._images: dict[NodeId, list[StorageImage]] = {}

    def start(self) -> None:
        """Do so from now on, until the random events of the cluster stop."""
        events, profile = self._cluster.events, self._cluster.profile
        events.repeat("image", profile.image_every, self._take_random_image)
        events.repeat("clone", profile.clone_every, self._restart_from_image)
        events.repeat(
            "clone-beside-old-leader",
            profile.clone_beside_old_leader_every,
            self._isolate_leader,
        )

    # --- images -----------------------------------------------------------------------------------

    def _take_random_image(self, rng: Random) -> None:
        name = self._cluster.pick(rng)
        if name is not None:
            self.take_image(name, rng)

    def take_image(self, name: NodeId, rng: Random) -> None:
        """Copy the storage of a member."""
        images = self._images.setdefault(name, [])
        if len(images) == _MOST:
            del images[rng.randrange(_MOST)]
        images.append(self._cluster.members[name].storage.image())
        self._cluster.record("image", name)

    # --- clones -----------------------------------------------------------------------------------

    def _restart_from_image(self, rng: Random) -> None:
        name = self.clone_random(rng)
        if name is not None:
            down = 0.01 if rng.random() < 0.5 else self._cluster.profile.down_time
            self._cluster.restart_later(name, random_delay(rng, down))

    def clone_random(self, rng: Random) -> NodeId | None:
        """Stop a member and replace its storage by one of its images. Returns the member."""
        names = [name for name in self._images if self._may_clone(name)]
        leaders = [name for name in names if name in self._cluster.leaders]
        if not names:
            return None
        name = rng.choice(leaders if leaders and rng.random() < 0.4 else names)
        self._clone(name, rng.choice(self._images[name]), rng)
        return name

    def clone_follower_of_successor(self, leader: Raft, rng: Random) -> NodeId | None:
        """Do so with a member that knows a newer leader, and an image that does not."""
        members, leaders = self._cluster.members, self._cluster.leaders
        candidates = [
            (name, image)
            for name in self._images
            if leader.role is Role.LEADER
            and any(members[other].storage.durable.term > leader.term for other in leaders)
            and members[name].storage.durable.term > leader.term
            and self._may_clone(name)
            for image in self._images[name]
            if image.durable.term <= leader.term
        ]
        if not candidates:
            return None
        name, image = rng.choice(candidates)
        self._clone(name, image, rng)
        return name

    def _clone(self, name: NodeId, image: StorageImage, rng: Random) -> None:
        cluster, storage = self._cluster, self._cluster.members[name].storage
        cluster.record("clone", name)
        cluster.counts["clone of a leader"] += name in cluster.leaders
        cluster.counts["clone of a clone"] += storage.durable.incarnation.cloned
        cluster.crash(name, clean=True)
        at_start = rng.random() < 0.25
        cluster.clone_detection.cloned(name, storage.durable.term, at_start=at_start)
        storage.restore(image)
        cluster.invariants.cloned(storage.durable)
        cluster.network.clone(name)

    def _may_clone(self, name: NodeId) -> bool:
        members = self._cluster.members
        voted_for = members[name].storage.durable.voted_for
        return self._cluster.intact_quorum.remains_without(name) and not any(
            member.raft is not None
            and member.raft.role is Role.CANDIDATE
            and member.node_id == voted_for
            for member in members.values()
            if member.node_id != name
        )

    # --- a clone beside an old leader -------------------------------------------------------------

    def _isolate_leader(self, rng: Random) -> None:
        """Isolate a leader that notices it late, wait for its successor, and connect a clone to it.

        The clone's image is older than the successor.
        """
        cluster = self._cluster
        leaders = cluster.leaders
        raft = cluster.members[rng.choice(leaders)].raft if leaders else None
        if raft is None or self._partitions.blocked:
            return
        cluster.record("old leader isolated", raft.node_id)
        cluster.slow_clock(raft, random_delay(rng, cluster.profile.slow_clock_length))
        self._isolate(raft.node_id)
        self._clone_when_succeeded(raft, rng, self._partitions.blocked, 40)

    def _clone_when_succeeded(
        self, leader: Raft, rng: Random, links: list[Link], attempts: int
    ) -> None:
        cluster = self._cluster
        if not cluster.events.active or self._partitions.blocked is not links:
            return
        name = self.clone_follower_of_successor(leader, rng)
        if name is None and attempts:
            cluster.schedule.after(
                0.05, self._clone_when_succeeded, leader, rng, links, attempts - 1
            )
            return
        if name is not None:
            cluster.record("clone beside an old leader", name)
            self._isolate(leader.node_id, name)
            cluster.restart_later(name, random_delay(rng, 0.01))
        self._partitions.end_later(rng)

    def _isolate(self, *names: NodeId) -> None:
        self._partitions.replace(links_between(names, self._cluster.members))
