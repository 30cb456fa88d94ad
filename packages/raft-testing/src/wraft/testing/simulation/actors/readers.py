"""Clients that read, at any member, and most of all at deposed leaders."""

from functools import partial
from random import Random

from wraft.core.errors import RaftError
from wraft.core.types import NodeId
from wraft.testing.client_invariants.history import ClientHistory
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.random_events import random_delay

_RETRY = 0.1
"""Seconds until a read that must succeed is repeated."""


class Readers:
    """Read at random times and right after a write was acknowledged."""

    def __init__(self, cluster: SimulatedCluster, rng: Random) -> None:
        self.open: dict[int, NodeId] = {}
        """Reads without a reply, and the members that have them."""
        self._cluster = cluster
        self._rng = rng
        self._last_number = 0
        self._active = False

    def start(self) -> None:
        """Read at random times from now on."""
        self._active = True
        self._cluster.schedule.after(self._pause(), self._read_again)

    def stop(self) -> None:
        """Start no new reads, and give up the open ones."""
        self._active = False
        self.open.clear()

    def read_after_write(self) -> None:
        """A write was acknowledged: every later read must see it.

        If two members believe to be the leader, read at both, since one of them must not reply.
        """
        if not self._active:
            return
        leaders = self._cluster.leaders
        if len(leaders) > 1:
            for name in leaders:
                self._cluster.schedule.after(0.0, self.read, name)
        elif self._rng.random() < 0.2:
            self._cluster.schedule.after(0.0, self._read_somewhere)

    def read(self, member_name: NodeId) -> None:
        """Read once at this member, if it is running."""
        cluster, member = self._cluster, self._cluster.members[member_name]
        if not member.running:
            return
        self._last_number += 1
        number = self._last_number
        if self._active and not cluster.events.occurs(f"read.{number}"):
            return
        history = cluster.history_of(member_name)
        self.open[number] = member_name
        history.linearizability.called(("read", number), member_name, 0)
        cluster.record("read", number, "at", member_name)
        expected = history.reads.called()
        member.read(partial(self._done, member_name, number, history, expected))

    def read_everywhere(self) -> None:
        """Read once at each member. A read stays open until it succeeds."""
        for name in self._cluster.members:
            self.read(name)

    def _done(
        self,
        member_name: NodeId,
        number: int,
        history: ClientHistory,
        expected: int,
        error: RaftError | None,
    ) -> None:
        cluster, call = self._cluster, ("read", number)
        if self._active or error is None:
            self.open.pop(number, None)
        elif number in self.open:
            cluster.schedule.after(_RETRY, self._retry, number)
        if error is not None:
            cluster.record("read failed", number)
            history.linearizability.refused(call)
            return
        names = cluster.members[member_name].ledger.names
        cluster.record("seen", number, len(names))
        if history is cluster.history_of(member_name):  # Otherwise the member has changed clusters.
            cluster.check(history.linearizability.returned, call, len(names))
            cluster.check(history.reads.replied, member_name, expected, names)

    def _retry(self, number: int) -> None:
        if number in self.open:
            self.read(self.open.pop(number))

    def _read_again(self) -> None:
        if self._active:
            self._read_somewhere()
            self._cluster.schedule.after(self._pause(), self._read_again)

    def _read_somewhere(self) -> None:
        names, leaders = self._cluster.running, self._cluster.leaders
        if leaders and self._rng.random() < 0.5:
            names = leaders
        if names:
            name = self._rng.choice(names)
            for _ in range(1 if self._rng.random() < 0.8 else self._rng.randint(2, 12)):
                self.read(name)

    def _pause(self) -> float:
        return random_delay(self._rng, self._cluster.profile.read_every)
