"""Clients that write, read, and add commands to durable queues, at any member."""

from abc import abstractmethod
from collections.abc import Callable
from functools import partial
from itertools import combinations
from random import Random
from typing import Any

from wraft.core import NodeId
from wraft.core._commands import command_failure
from wraft.core._commands.outcomes import Outcome
from wraft.core._release.catalog import releases_of
from wraft.core._wire.messages import FAILED
from wraft.core.errors import NoLeader, OutcomeUnknown, Overloaded, QuotaExceeded, RaftError
from wraft.testing._invariants.base import InvariantViolated
from wraft.testing._invariants.clients import ClientHistory
from wraft.testing._simulation.actors.base import Actor
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.programs import is_deep
from wraft.testing._simulation.schedule import random_delay

_RETRY = 0.1
"""Seconds before retrying a write or read that must succeed."""


class _Callers(Actor):
    """Clients that wait for replies.

    After `stop` there are no faults, so every new request is retried until it succeeds.
    """

    def __init__(self, cluster: SimulatedCluster, rng: Random) -> None:
        super().__init__(cluster)
        self.open: dict[int, NodeId] = {}
        """The requests in flight, and the member to which each was sent."""
        self._rng = rng
        self._active = False

    @abstractmethod
    def call(self, member_name: NodeId) -> None:
        """Make one request at this member, if it is running."""

    def call_everywhere(self) -> None:
        for name in self._cluster.members:
            self.call(name)

    def stop(self) -> None:
        """Stop making random requests, and abandon those in flight."""
        self._active = False
        self.open.clear()

    def _call_some(self, member_name: NodeId, rng: Random) -> None:
        for _ in range(1 if rng.random() < 0.8 else rng.randint(2, 12)):
            self.call(member_name)

    def _end(self, number: int, *, succeeded: bool) -> None:
        if self._active or succeeded:
            self.open.pop(number, None)
        elif number in self.open:
            self._cluster.schedule.after(_RETRY, self._retry, number)

    def _retry(self, number: int) -> None:
        if number in self.open:
            self.call(self.open.pop(number))


class Writers(_Callers):
    """Clients that write unique names and report the replies to the client invariants.

    :param on_acknowledged: called after a write was acknowledged
    """

    def __init__(
        self, cluster: SimulatedCluster, rng: Random, on_acknowledged: Callable[[], None]
    ) -> None:
        super().__init__(cluster, rng)
        self._on_acknowledged = on_acknowledged
        self._last_name = 0
        self._rounds = 0

    def start(self) -> None:
        self._active = True
        self._cluster.schedule.after(0.0, self._write_again)

    def new_name(self) -> int:
        self._last_name += 1
        may_block = self._profile.update_every and self._active
        if self._profile.changes_programs and is_deep(self._last_name) and not may_block:
            self._last_name += 1
        return self._last_name

    def call(self, member_name: NodeId) -> None:
        cluster = self._cluster
        member = self._cluster.members[member_name]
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
        """Restart a member and immediately write to it, unless fault injection has ended."""
        if self._events.active:
            self._cluster.crash(member_name)
            self._cluster.start(member_name)
            self.call(member_name)

    def _done(self, member_name: NodeId, name: int, reply: Outcome | RaftError) -> None:
        cluster = self._cluster
        self._end(name, succeeded=isinstance(reply, Outcome))
        if isinstance(reply, Outcome) and reply.status == FAILED:
            reply = command_failure(reply.data)
            if not (self._profile.keeper_limit_every and isinstance(reply, QuotaExceeded)):
                raise AssertionError(f"write {name} failed: {reply}")
            cluster.record("no room", name)
        if isinstance(reply, Outcome):
            cluster.record("acknowledged", name)
            position = cluster.members[member_name].position(reply)
            cluster.check(cluster.history_of(member_name).acknowledged, name, position)
            self._on_acknowledged()
        elif isinstance(reply, NoLeader | Overloaded | QuotaExceeded):
            cluster.record("denied", name)
            cluster.check(cluster.history_of(member_name).denied, name)
        else:
            cluster.record("unknown", name)

    def _write_again(self) -> None:
        if not self._active:
            return
        cluster = self._cluster
        running = cluster.running
        leaders = cluster.leaders
        self._rounds += 1
        rng = cluster.events.rng(f"writes.{self._rounds}")
        if running:
            name = rng.choice(running)
            if leaders and rng.random() < 0.4:
                name = rng.choice(leaders)  # It may be deposed and not know it.
            self._call_some(name, rng)
        pause = random_delay(self._rng, cluster.profile.write_every)
        cluster.schedule.after(pause, self._write_again)


class Readers(_Callers):
    """Clients that read at random times and right after acknowledged writes, favouring leaders."""

    _last_number = 0

    def start(self) -> None:
        self._active = True
        self._cluster.schedule.after(self._pause(), self._read_again)

    def read_after_write(self) -> None:
        """Check that reads see the write that was just acknowledged.

        If two members believe they are the leader, read at both, since one of them must not reply.
        """
        if not self._active:
            return
        leaders = self._cluster.leaders
        if len(leaders) > 1:
            for name in leaders:
                self._cluster.schedule.after(0.0, self.call, name)
        elif self._rng.random() < 0.2:
            self._cluster.schedule.after(0.0, self._read_somewhere)

    def call(self, member_name: NodeId) -> None:
        cluster = self._cluster
        member = self._cluster.members[member_name]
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

    def _done(
        self,
        member_name: NodeId,
        number: int,
        history: ClientHistory,
        expected: int,
        error: RaftError | None,
    ) -> None:
        cluster = self._cluster
        call = ("read", number)
        self._end(number, succeeded=error is None)
        if error is not None:
            cluster.record("read failed", number)
            history.linearizability.refused(call)
            return
        names = cluster.members[member_name].ledger.names
        cluster.record("seen", number, len(names))
        if history is cluster.history_of(member_name):  # Otherwise the member has changed clusters.
            cluster.check(history.linearizability.returned, call, len(names))
            cluster.check(history.reads.replied, member_name, expected, names)

    def _read_again(self) -> None:
        if self._active:
            self._read_somewhere()
            self._cluster.schedule.after(self._pause(), self._read_again)

    def _read_somewhere(self) -> None:
        names = self._cluster.running
        leaders = self._cluster.leaders
        if leaders and self._rng.random() < 0.5:
            names = leaders
        if names:
            self._call_some(self._rng.choice(names), self._rng)

    def _pause(self) -> float:
        return random_delay(self._rng, self._profile.read_every)


class QueueWriters(Actor):
    """Clients that add commands to the durable queues of their members.

    The commands in a queue must be applied exactly once and in order, whatever happens to the
    member.

    :param new_name: returns the name of the next write
    """

    def __init__(self, cluster: SimulatedCluster, new_name: Callable[[], int]) -> None:
        super().__init__(cluster)
        self._new_name = new_name
        self._added: dict[NodeId, list[int]] = {name: [] for name in cluster.members}
        self._releases: dict[int, int] = {}
        """The release number of the program that added each command."""
        self._unknown: set[int] = set()
        """Commands that ended with `OutcomeUnknown`."""

    def start(self) -> None:
        for name, member in self._cluster.members.items():
            member.on_queue_result = partial(self._on_result, name)
        self._events.repeat("enqueue", self._profile.enqueue_every, self._enqueue)

    def _enqueue(self, rng: Random) -> None:
        cluster = self._cluster
        member_name = rng.choice(list(self._added))
        for _ in range(rng.randint(1, 4)):
            if cluster.members[member_name].running:
                name = self._new_name()
                self._added[member_name].append(name)
                program = type(cluster.members[member_name].own_ledger)
                self._releases[name] = releases_of(program).number
                cluster.history_of(member_name).linearizability.called(name, member_name, 1)
                cluster.record("enqueue", name, "at", member_name)
                cluster.members[member_name].enqueue(name)

    def _on_result(self, member_name: NodeId, name: int, result: Any) -> None:
        cluster = self._cluster
        if isinstance(result, int):
            cluster.record("queued command applied", name)
            cluster.check(cluster.history_of(member_name).acknowledged, name, result)
        elif isinstance(result, OutcomeUnknown):
            cluster.record("queued command expired", name)
            self._unknown.add(name)

    @property
    def waiting(self) -> bool:
        """Whether a running member has a queued command that was neither applied nor refused."""
        return any(
            item.error is None
            for member in self._cluster.members.values()
            if member.running and member.queue is not None
            for item in member.queue.commands.values()
        )

    def check(self) -> None:
        """Check the queues after the last result.

        :raises InvariantViolated: a command is lost, or was applied before an earlier one
        """
        order = self._cluster.histories[-1].exactly_once.order
        positions = {name: position for position, name in enumerate(order)}
        for member_name, names in self._added.items():
            unstored = self._cluster.members[member_name].lost_commands
            if lost := set(names) - positions.keys() - self._unknown - unstored:
                raise InvariantViolated("queue order", f"{member_name} lost {sorted(lost)}")
            applied = [name for name in names if name in positions]
            for earlier, later in combinations(applied, 2):
                if self._releases[later] < self._releases[earlier]:
                    continue  # After a rollback, newer commands stay stored until the next update.
                # The next start cannot wait for a command that it does not know, and that may
                # still be in the network.
                if positions[later] < positions[earlier] and earlier not in unstored:
                    raise InvariantViolated("queue order", f"{later} overtook {earlier}")
