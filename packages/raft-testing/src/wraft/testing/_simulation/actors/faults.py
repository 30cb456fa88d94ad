"""Member, storage and network faults."""

from collections.abc import Collection
from functools import partial
from random import Random

from wraft.core import NodeId
from wraft.core._driver import control, stopping
from wraft.testing._simulation.actors.base import Actor
from wraft.testing._simulation.actors.clients import Writers
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.network import Link
from wraft.testing._simulation.schedule import random_delay

_CLOCK_JUMP = 0.5
"""Mean seconds by which a clock jumps."""


class MemberFaults(Actor):
    """Injects crashes, pauses, shutdowns and clock errors into members."""

    def __init__(self, cluster: SimulatedCluster, writers: Writers) -> None:
        super().__init__(cluster)
        self._writers = writers

    def start(self) -> None:
        profile = self._profile
        self._repeat_at_member("crash", profile.crash_every, self.crash)
        self._repeat_at_member("reload", profile.reload_every, self._reload_while_writing)
        self._repeat_at_member("pause", profile.pause_every, self._pause)
        self._repeat_at_member("slow-clock", profile.slow_clock_every, self._slow_clock)
        self._repeat_at_member("clock-jump", profile.clock_jump_every, self._jump_clock)
        self._repeat_at_member("shutdown", profile.shutdown_every, self._shut_down)
        self._repeat_at_member("snapshot", profile.snapshot_every, self._take_snapshot)

    def crash(self, victim: NodeId, rng: Random) -> None:
        """Crash one member, or all of them."""
        cluster = self._cluster
        profile = self._profile
        everyone = rng.random() < profile.crash_all
        for name in cluster.started if everyone else [victim]:
            cluster.record("crash", name)
            cluster.crash(name)
            # Sometimes it restarts before any other member has noticed.
            quick = rng.random() < 0.3
            cluster.restart_later(name, random_delay(rng, 0.01 if quick else profile.down_time))

    def _reload_while_writing(self, name: NodeId, rng: Random) -> None:
        """Write, crash before the write completes, restart immediately and write again."""
        self._cluster.record("reload while writing", name)
        self._writers.call(name)
        delay = random_delay(rng, 0.004)
        self._cluster.schedule.after(delay, self._writers.restart_and_write, name)

    def _pause(self, name: NodeId, rng: Random) -> None:
        self._cluster.record("pause", name)
        self._cluster.pause(name, random_delay(rng, self._profile.pause_length))

    def _slow_clock(self, name: NodeId, rng: Random) -> None:
        self._cluster.record("slow clock", name)
        self._cluster.slow_clock(name, random_delay(rng, self._profile.slow_clock_length))

    def _jump_clock(self, name: NodeId, rng: Random) -> None:
        """The computer was asleep, or a user has set the clock."""
        seconds = random_delay(rng, _CLOCK_JUMP)
        self._cluster.record("clock jump", name, f"{seconds:.3f}")
        self._cluster.jump_clock(name, seconds)

    def _take_snapshot(self, name: NodeId, _rng: Random) -> None:
        """Ask a member for a snapshot. This is not a fault, but it can happen at any time."""
        self._cluster.record("snapshot", name)
        self._cluster.members[name].take_snapshot()

    def _shut_down(self, name: NodeId, rng: Random) -> None:
        """Stop a member cleanly, either immediately (like a closed page) or after a transfer."""
        cluster = self._cluster
        member = self._cluster.members[name]
        if member.driver is None or not member.running or member.paused:
            return
        down = random_delay(rng, cluster.profile.down_time)
        if rng.random() < 0.5:
            has_successor = stopping.step_down(member.driver)
            cluster.record("leader stops immediately" if has_successor else "shutdown")
            self._stop(name, member.incarnation, down)
            return
        cluster.record("shutdown")
        limit = cluster.config.election_timeout
        incarnation = member.incarnation
        control.transfer_leadership(member.driver, None, limit, lambda _: None)
        cluster.schedule.after(rng.random() * limit, self._stop, name, incarnation, down)

    def _stop(self, name: NodeId, incarnation: int, down: float) -> None:
        cluster = self._cluster
        member = self._cluster.members[name]
        if (
            cluster.events.active
            and member.incarnation == incarnation
            and member.driver is not None
        ):
            stopping.step_down(member.driver)
            cluster.crash(name, clean=True)
            cluster.restart_later(name, down)


class StorageFaults(Actor):
    """Makes storages slow, stalled or full, and flips bits in them."""

    def __init__(self, cluster: SimulatedCluster, writers: Writers) -> None:
        super().__init__(cluster)
        self._writers = writers

    def start(self) -> None:
        profile = self._profile
        slow = partial(self._slow_down, "slow")
        stall = partial(self._slow_down, "stalled")
        self._repeat_at_member("slow-storage", profile.slow_storage_every, slow)
        self._repeat_at_member("stalled-storage", profile.stalled_storage_every, stall)
        self._repeat_at_member("full-storage", profile.full_storage_every, self._fill)
        self._repeat_at_member("bit-flip", profile.bit_flip_every, self._flip_bit)

    def heal(self) -> None:
        for member in self._cluster.members.values():
            storage = member.storage
            storage.slow = storage.stalled = storage.full = False
            storage.repair()

    def _slow_down(self, flag: str, name: NodeId, rng: Random) -> None:
        """Make a storage "slow" or "stalled" for a while. A stall outlasts an election timeout."""
        cluster = self._cluster
        storage = self._cluster.members[name].storage
        cluster.record(f"{flag} storage", name)
        setattr(storage, flag, True)
        seconds = random_delay(rng, self._profile.slow_storage_length)
        cluster.schedule.after(seconds, setattr, storage, flag, False)

    def _fill(self, name: NodeId, rng: Random) -> None:
        """Make a storage reject writes for a while, then free the space and restart the member."""
        self._cluster.record("full storage", name)
        self._cluster.members[name].storage.full = True
        seconds = random_delay(rng, 1.0)
        self._cluster.schedule.after(seconds, self._writers.restart_and_write, name)

    def _flip_bit(self, name: NodeId, rng: Random) -> None:
        """Flip a bit, check that the member refuses to start, and repair the bit later."""
        self._cluster.record("bit flip", name)
        self._cluster.crash(name)
        self._cluster.members[name].storage.flip_bit(rng)
        self._cluster.start(name)
        seconds = random_delay(rng, self._profile.down_time)
        self._cluster.schedule.after(seconds, self._repair, name)

    def _repair(self, name: NodeId) -> None:
        if self._events.active:
            self._cluster.members[name].storage.repair()
            self._cluster.start(name)


class Partitions(Actor):
    """Blocks some links for a while. Each new partition replaces the previous one.

    A leader can therefore be isolated just as its predecessor reconnects, which brings stale logs
    into elections.
    """

    def __init__(self, cluster: SimulatedCluster) -> None:
        super().__init__(cluster)
        self.blocked: list[Link] = []
        """The links of the current partition."""

    def start(self) -> None:
        profile = self._profile
        self._events.repeat("partition", profile.partition_every, self._partition)
        self._events.repeat("isolate-leader", profile.isolate_leader_every, self.isolate_leader)

    def replace(self, links: list[Link]) -> None:
        """Block these links instead of the current ones."""
        self._cluster.network.unblock(self.blocked)
        self.blocked = links
        self._cluster.record("partition", *(f"{link}>{other}" for link, other in links))
        self._cluster.network.block(links)

    def end_later(self, rng: Random) -> None:
        """End the current partition after a random time, unless another one replaces it."""
        seconds = random_delay(rng, self._profile.partition_length)
        self._cluster.schedule.after(seconds, self._end, self.blocked)

    def _end(self, links: list[Link]) -> None:
        if self._events.active and links is self.blocked:
            self._cluster.record("partition ends")
            self._cluster.network.unblock(links)
            self.blocked = []

    def _partition(self, rng: Random) -> None:
        self.replace(self.random_links(rng, self._cluster.names))
        self.end_later(rng)

    def random_links(self, rng: Random, names: list[NodeId]) -> list[Link]:
        """Choose the links between two groups, a random subset, or those between two members."""
        kind = rng.random()
        if kind < 0.5:
            isolated = self._cluster.pick(rng)
            if isolated is not None and rng.random() < 0.6:
                side = {isolated}
            else:
                side = set(rng.sample(names, rng.randint(1, len(names) - 1)))
            links = links_between(side, names)
            if rng.random() < 0.3:  # one direction only
                return [link for link in links if link[0] in side]
            return links
        if kind < 0.75:
            links = [(name, other) for name in names for other in names if name != other]
            return rng.sample(links, rng.randint(1, max(1, len(links) // 2)))
        first, second = rng.sample(names, 2)
        return [(first, second), (second, first)]

    def isolate_leader(self, rng: Random) -> None:
        """Disconnect a leader from its peers, one by one. Its clock is slow, so it notices late.

        Some of the peers crash when they are disconnected, and restart immediately.
        """
        cluster = self._cluster
        leaders = cluster.leaders
        if not leaders or self.blocked:
            return
        name = rng.choice(leaders)
        cluster.record("isolated leader", name)
        cluster.slow_clock(name, random_delay(rng, cluster.profile.slow_clock_length))
        peers = [other for other in cluster.names if other != name]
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
        if rng.random() < 0.3 and peer in cluster.started:
            cluster.record("crash", peer)
            cluster.crash(peer)
            cluster.restart_later(peer, random_delay(rng, 0.01))
        pause = rng.random() * cluster.config.election_timeout
        if rng.random() < 0.5:
            pause = 0.0
        cluster.schedule.after(pause, self._disconnect, name, rest, rng, self.blocked)


def links_between(side: Collection[NodeId], names: Collection[NodeId]) -> list[Link]:
    """Return the links between these members and all others, in both directions."""
    return [(name, other) for name in names for other in names if (name in side) != (other in side)]
