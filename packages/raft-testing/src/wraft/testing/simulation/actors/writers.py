"""Clients that write, at any member."""

from collections.abc import Callable
from functools import partial
from random import Random

from wraft.core.errors import ClusterVersionTooLow, NoLeader, Overloaded, RaftError
from wraft.core.state_machine.sessions import Outcome
from wraft.core.types import NodeId
from wraft.core.wire.proposals import FAILED
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.members.programs import is_deep
from wraft.testing.simulation.random_events import random_delay

_RETRY = 0.1
"""Seconds until a write that must succeed is repeated."""


class Writers:
    """Give each write its own name, and report the replies to the client invariants.

    :param on_acknowledged: called after a write was acknowledged
    """

    def __init__(
        self, cluster: SimulatedCluster, rng: Random, on_acknowledged: Callable[[], None]
    ) -> None:
        self.open: dict[int, NodeId] = {}
        """Writes without a reply, and the members that have them."""
        self._cluster = cluster
        self._rng = rng
        self._on_acknowledged = on_acknowledged
        self._last_name = 0
        self._rounds = 0
        self._active = False

    def start(self) -> None:
        """Write at random times from now on."""
        self._active = True
        self._cluster.schedule.after(0.0, self._write_again)

    def stop(self) -> None:
        """Start no new writes, and give up the open ones."""
        self._active = False
        self.open.clear()

    def new_name(self) -> int:
        """Return the name of the next write."""
        self._last_name += 1
        updates = self._cluster.profile.update_every
        if updates and is_deep(self._last_name) and not self._active:
            self._last_name += 1
        return self._last_name

    def write(self, member_name: NodeId) -> None:
        """Write once at this member, if it is running."""
        cluster, member = self._cluster, self._cluster.members[member_name]
        if not member.running:
            return
        name = self.new_name()
        if self._active and not cluster.events.occurs(f"write.{name}"):
            return
        self.open[name] = member_name
        cluster.history_of(member_name).linearizability.called(name, member_name, 1)
        cluster.record("write", name, "at", member_name)
        member.submit(name, partial(self._done, member_name, name))

    def restart_and_write(self, member_name: NodeId) -> None:
        """Restart a member and write there at once, unless all faults have ended."""
        if self._cluster.events.active:
            self._cluster.crash(member_name)
            self._cluster.start(member_name)
            self.write(member_name)

    def write_everywhere(self) -> None:
        """Write once at each member. A write stays open until it is acknowledged."""
        for name in self._cluster.members:
            self.write(name)

    def _done(self, member_name: NodeId, name: int, reply: Outcome | RaftError) -> None:
        cluster = self._cluster
        if self._active or isinstance(reply, Outcome):
            self.open.pop(name, None)
        elif name in self.open:
            cluster.schedule.after(_RETRY, self._retry, name)
        if isinstance(reply, Outcome) and reply.status == FAILED:
            if not reply.data.startswith(b"not applied"):
                raise AssertionError(f"write {name} failed: {reply.data.decode()}")
            cluster.record("skipped", name)
            cluster.check(cluster.history_of(member_name).denied, name)
        elif isinstance(reply, Outcome):
            cluster.record("acknowledged", name)
            position = cluster.members[member_name].position(reply)
            cluster.check(cluster.history_of(member_name).acknowledged, name, position)
            self._on_acknowledged()
        elif isinstance(reply, NoLeader | Overloaded):
            cluster.record("denied", name)
            cluster.check(cluster.history_of(member_name).denied, name)
        elif isinstance(reply, ClusterVersionTooLow):
            # A copy of the command may still be on its way, and be applied later.
            cluster.record("too new", name)
        else:
            cluster.record("unknown", name)

    def _retry(self, name: int) -> None:
        self.write(self.open.pop(name))

    def _write_again(self) -> None:
        if not self._active:
            return
        cluster = self._cluster
        running, leaders = cluster.running, cluster.leaders
        self._rounds += 1
        rng = cluster.events.rng(f"writes.{self._rounds}")
        if running:
            name = rng.choice(running)
            if leaders and rng.random() < 0.4:
                name = rng.choice(leaders)  # It may be deposed and not know it.
            for _ in range(1 if rng.random() < 0.8 else rng.randint(2, 12)):
                self.write(name)
        pause = random_delay(self._rng, cluster.profile.write_every)
        cluster.schedule.after(pause, self._write_again)
