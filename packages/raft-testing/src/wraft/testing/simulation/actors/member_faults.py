"""Faults of single members: crashes, pauses, shutdowns, and clocks that are wrong."""

from random import Random

from wraft.core.driver import admin
from wraft.core.types import NodeId
from wraft.testing.simulation.actors.writers import Writers
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.random_events import random_delay


class MemberFaults:
    """Cause the faults at random times, as the profile says."""

    def __init__(self, cluster: SimulatedCluster, writers: Writers) -> None:
        self._cluster = cluster
        self._writers = writers

    def start(self) -> None:
        """Cause faults from now on, until the random events of the cluster stop."""
        events, profile = self._cluster.events, self._cluster.profile
        events.repeat("crash", profile.crash_every, self.crash)
        events.repeat("reload", profile.reload_every, self._reload_while_writing)
        events.repeat("pause", profile.pause_every, self._pause)
        events.repeat("slow-clock", profile.slow_clock_every, self._slow_clock)
        events.repeat("clock-jump", profile.clock_jump_every, self._jump_clock)
        events.repeat("shutdown", profile.shutdown_every, self._shut_down)
        events.repeat("snapshot", profile.snapshot_every, self.take_snapshot)

    def crash(self, rng: Random) -> None:
        """Crash one member, or all of them."""
        cluster, profile = self._cluster, self._cluster.profile
        one = cluster.pick(rng)
        if one is None:
            return
        everyone = rng.random() < profile.crash_all
        for name in cluster.started if everyone else [one]:
            cluster.record("crash", name)
            cluster.crash(name)
            # Sometimes it restarts before any other member has noticed.
            quick = rng.random() < 0.3
            cluster.restart_later(name, random_delay(rng, 0.01 if quick else profile.down_time))

    def _reload_while_writing(self, rng: Random) -> None:
        """Write, crash before the write is complete, restart at once and write again."""
        name = self._cluster.pick(rng)
        if name is not None:
            self._cluster.record("reload while writing", name)
            self._writers.write(name)
            delay = random_delay(rng, 0.004)
            self._cluster.schedule.after(delay, self._writers.restart_and_write, name)

    def _pause(self, rng: Random) -> None:
        name = self._cluster.pick(rng)
        if name is not None:
            self._cluster.record("pause", name)
            self._cluster.pause(name, random_delay(rng, self._cluster.profile.pause_length))

    def _slow_clock(self, rng: Random) -> None:
        name = self._cluster.pick(rng)
        raft = None if name is None else self._cluster.members[name].raft
        if raft is not None:
            self._cluster.record("slow clock", name)
            seconds = random_delay(rng, self._cluster.profile.slow_clock_length)
            self._cluster.slow_clock(raft, seconds)

    def _jump_clock(self, rng: Random) -> None:
        """The computer was asleep, or a user has set the clock."""
        name = self._cluster.pick(rng)
        if name is not None:
            seconds = random_delay(rng, self._cluster.profile.clock_jump_length)
            self._cluster.record("clock jump", name, f"{seconds:.3f}")
            self._cluster.jump_clock(name, seconds)

    def take_snapshot(self, rng: Random) -> None:
        """Ask a member for a snapshot. This is no fault, but it can come at any time."""
        name = self._cluster.pick(rng)
        if name is not None:
            self._cluster.record("snapshot", name)
            self._cluster.members[name].take_snapshot()

    def _shut_down(self, rng: Random) -> None:
        """Stop a member cleanly: at once, as a closed page does, or after a leadership transfer."""
        cluster = self._cluster
        name = cluster.pick(rng)
        member = cluster.members.get(name or "")
        if member is None or member.driver is None or not member.running or member.paused:
            return
        down = random_delay(rng, cluster.profile.down_time)
        if rng.random() < 0.5:
            has_successor = admin.step_down(member.driver)
            cluster.record("leader stops at once" if has_successor else "shutdown")
            self._stop(member.node_id, member.incarnation, down)
            return
        cluster.record("shutdown")
        limit = cluster.config.election_timeout
        incarnation = member.incarnation
        admin.transfer_leadership(member.driver, None, limit, lambda _: None)
        cluster.schedule.after(rng.random() * limit, self._stop, name, incarnation, down)

    def _stop(self, name: NodeId, incarnation: int, down: float) -> None:
        cluster, member = self._cluster, self._cluster.members[name]
        if (
            cluster.events.active
            and member.incarnation == incarnation
            and member.driver is not None
        ):
            admin.step_down(member.driver)
            cluster.crash(name, clean=True)
            cluster.restart_later(name, down)
