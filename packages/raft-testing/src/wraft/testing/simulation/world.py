"""A simulated cluster together with its clients, its operators and its faults: one history."""

from collections import Counter
from collections.abc import Callable, Collection
from random import Random

from wraft.core.interfaces import TimedState
from wraft.testing.client_invariants.linearizability import Linearizability
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.actors.clones import Clones
from wraft.testing.simulation.actors.lost_storages import LostStorages
from wraft.testing.simulation.actors.member_faults import MemberFaults
from wraft.testing.simulation.actors.operators import Operators
from wraft.testing.simulation.actors.partitions import Partitions
from wraft.testing.simulation.actors.queue_writers import QueueWriters
from wraft.testing.simulation.actors.readers import Readers
from wraft.testing.simulation.actors.recoveries import Recoveries
from wraft.testing.simulation.actors.storage_faults import StorageFaults
from wraft.testing.simulation.actors.updates import Updates
from wraft.testing.simulation.actors.writers import Writers
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.convergence import check_states, has_converged
from wraft.testing.simulation.profile import Profile

_MAX_STEPS = 5000
"""Steps within which a cluster without faults must reach a goal."""

_MAX_SECONDS = 60.0
"""Likewise in virtual seconds."""


class ClusterStuck(Exception):
    """No leader can be elected, since too many members are recovering. This is no failure."""


class SimulatedWorld:
    """One history; see ``SimulatedCluster`` for the parameters. ``run`` it once."""

    def __init__(
        self,
        seed: int,
        profile: Profile,
        *,
        trace: Callable[[str], None] | None = None,
        only: Collection[str] | None = None,
    ) -> None:
        self.cluster = cluster = SimulatedCluster(seed, profile, trace=trace, only=only)
        self.readers = Readers(cluster, Random(f"{seed} readers"))
        self.writers = Writers(cluster, Random(f"{seed} callers"), self.readers.read_after_write)
        self.queue_writers = QueueWriters(cluster, self.writers.new_name)
        self.operators = Operators(cluster)
        self.recoveries = Recoveries(cluster)
        self.member_faults = MemberFaults(cluster, self.writers)
        self.storage_faults = StorageFaults(cluster, self.writers)
        self.lost_storages = LostStorages(cluster)
        self.partitions = Partitions(cluster)
        self.clones = Clones(cluster, self.partitions)
        self.updates = Updates(cluster)

    def run(self, steps: int) -> None:
        """Take this many steps with faults. Then end all faults, and require progress.

        :raises InvariantViolated: the history broke an invariant
        """
        for actor in (
            self.writers,
            self.queue_writers,
            self.readers,
            self.operators,
            self.recoveries,
            self.member_faults,
            self.storage_faults,
            self.lost_storages,
            self.partitions,
            self.clones,
            self.updates,
        ):
            actor.start()
        while self.cluster.steps < steps:
            self.cluster.run_next()
        self._heal()
        try:
            if self.cluster.profile.update_every:
                self._require_service()
                self.updates.finish()
                self.readers.stop()  # Members that stopped do not answer.
                self._start_all()
            self._require_progress()
        except ClusterStuck:
            self.cluster.counts["stuck"] += 1

    def _heal(self) -> None:
        """End all faults, and restart the members that are not running."""
        cluster = self.cluster
        cluster.trace("heal")
        cluster.events.stop()
        cluster.network.heal()
        cluster.clone_detection.detect_all()
        self.storage_faults.heal()
        self.writers.stop()
        self.readers.stop()
        self._start_all()

    def _start_all(self) -> None:
        cluster = self.cluster
        for name, member in cluster.members.items():
            if not member.running and name not in cluster.retired:
                cluster.crash(name)
                cluster.start(name)
            cluster.resume(name, member.incarnation)

    def _require_service(self) -> None:
        """During an update, one voter that can apply the log is enough."""
        name = self.updates.able_member()
        if name is not None:
            self.writers.write(name)
            goal = f"a write at {name} is acknowledged during an update"
            self._run_until(lambda: not self.writers.open, goal)

    def _require_progress(self) -> None:
        """Without faults the members must agree, and must serve their clients."""
        self._run_until(self._has_converged, "all members have applied the same log")
        self._run_until(lambda: not self.queue_writers.waiting, "all queued commands have ended")
        self.writers.write_everywhere()
        self._run_until(lambda: not self.writers.open, "a write at every member is acknowledged")
        self.readers.read_everywhere()
        self._run_until(lambda: not self.readers.open, "a read at every member succeeds")
        if self.cluster.profile.state_timers:
            self._run_until(self._have_timers_ended, "all timers of the state have ended")
        self._run_until(self._has_converged, "all members have applied the last writes")
        check_states(self.cluster)
        self.queue_writers.check()

    def _has_converged(self) -> bool:
        return has_converged(self.cluster)

    def _have_timers_ended(self) -> bool:
        ledgers = [member.ledger for member in self.cluster.members.values()]
        return not any(ledger.timers() for ledger in ledgers if isinstance(ledger, TimedState))

    def _run_until(self, reached: Callable[[], bool], goal: str) -> None:
        cluster = self.cluster
        deadline = cluster.now + _MAX_SECONDS
        last_step = cluster.steps + _MAX_STEPS
        while not reached():
            if cluster.schedule.next_time > deadline or cluster.steps > last_step:
                if cluster.intact_quorum.is_lost:
                    raise ClusterStuck
                raise InvariantViolated(
                    "progress", f"not reached within {_MAX_SECONDS:g} s without faults: {goal}"
                )
            cluster.run_next()

    @property
    def counts(self) -> Counter[str]:
        """How often each event has occurred."""
        cluster = self.cluster
        counts = cluster.counts + cluster.network.counts
        members = cluster.members.values()
        counts["checkpoints"] = sum(member.storage.checkpoints for member in members)
        counts["torn records"] = sum(member.storage.torn for member in members)
        counts["replaced members"] = len(self.lost_storages.replaced)
        counts["lost writes"] = sum(member.storage.lost_writes for member in members)
        counts["members with expired sessions"] = sum(member.expired_sessions for member in members)
        return counts

    @property
    def linearizability(self) -> Linearizability:
        """Of the first generation that is not linearizable, or else of the newest."""
        histories = [history.linearizability for history in self.cluster.histories]
        return next((each for each in histories if each.violated), histories[-1])
