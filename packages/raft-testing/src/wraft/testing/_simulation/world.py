"""Runs one history: a simulated cluster together with its clients, operators and faults."""

from collections import Counter
from collections.abc import Callable, Collection
from functools import partial
from random import Random

from wraft.core import STABLE, Role
from wraft.core._checks import check_names, check_number, check_type
from wraft.core._consensus.membership.other_clusters import own_header
from wraft.testing._invariants.base import InvariantViolated
from wraft.testing._simulation.actors.clients import QueueWriters, Readers, Writers
from wraft.testing._simulation.actors.data_loss import (
    Clones,
    Corruptions,
    LostMajorities,
    LostStorages,
)
from wraft.testing._simulation.actors.faults import MemberFaults, Partitions, StorageFaults
from wraft.testing._simulation.actors.keepers import Keepers
from wraft.testing._simulation.actors.operators import Edits, Operators, Updates
from wraft.testing._simulation.actors.upgrades import LibraryClients, Upgrades
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.ledgers import ContextLedger, TimedLedger
from wraft.testing._simulation.profiles import Profile, profile_of
from wraft.testing._simulation.programs import FirstProgram, check_payments

_MAX_STEPS = 5000
"""The number of steps within which a fault-free cluster must reach a goal."""

_MAX_SECONDS = 60.0
"""The same limit in virtual seconds."""


class ClusterStuck(Exception):
    """Too many members are recovering to elect a leader. Only safety is then required."""


class SimulatedWorld:
    """One history, which can be run once. See `SimulatedCluster` for the parameters."""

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
        self.lost_majorities = LostMajorities(cluster)
        self.member_faults = MemberFaults(cluster, self.writers)
        self.storage_faults = StorageFaults(cluster, self.writers)
        self.lost_storages = LostStorages(cluster)
        self.partitions = Partitions(cluster)
        self.clones = Clones(cluster)
        self.corruptions = Corruptions(cluster)
        self.edits = Edits(cluster)
        self.updates = Updates(cluster)
        self.keepers = Keepers(cluster, self.partitions, self.writers)
        self.library_clients = LibraryClients(cluster)
        self.upgrades = Upgrades(cluster, self.library_clients)

    def run(self, steps: int) -> None:
        """Inject faults for this many steps, then end all faults and require progress.

        :raises InvariantViolated: the history broke an invariant
        """
        for actor in (
            self.writers,
            self.queue_writers,
            self.readers,
            self.operators,
            self.lost_majorities,
            self.member_faults,
            self.storage_faults,
            self.lost_storages,
            self.partitions,
            self.clones,
            self.updates,
            self.keepers,
            self.corruptions,
            self.edits,
            self.library_clients,
            self.upgrades,
        ):
            actor.start()
        while self.cluster.steps < steps:
            self.cluster.run_next()
        self._heal()
        try:
            if self.cluster.profile.changes_programs:
                self._require_service()
                self.updates.finish()
                self.readers.stop()  # Members that stopped do not answer.
                self._start_all()
                self._run_until(self.updates.have_switched, "the newest release is active")
            if self.cluster.profile.upgrade_every:
                self._require_confirmed_states()
            elif self.cluster.profile.has_keepers:
                self._require_service_alone()
            self._require_progress()
        except ClusterStuck:
            self.cluster.counts["stuck"] += 1
            _check_histories(self.cluster)

    def _heal(self) -> None:
        """End all faults, and restart the members that are not running."""
        cluster = self.cluster
        cluster.trace("heal")
        cluster.events.stop()
        cluster.network.heal()
        cluster.clone_detection.detect_all()
        self.storage_faults.heal()
        self.keepers.heal()
        self.writers.stop()
        self.readers.stop()
        if cluster.profile.edit_every:
            self.edits.revert()
        self._start_all()

    def _start_all(self) -> None:
        cluster = self.cluster
        for name, member in list(cluster.members.items()):  # A stopping clone adds a member.
            if not member.running and name not in cluster.retired:
                cluster.crash(name)
                cluster.start(name)
            cluster.resume(name, member.incarnation)

    def _require_service(self) -> None:
        """Require a write to succeed mid-update, if any voter can apply the log."""
        name = self.updates.able_member()
        if name is not None:
            self.writers.call(name)
            goal = f"a write at {name} is acknowledged during an update"
            self._run_until(lambda: not self.writers.open, goal)

    def _require_confirmed_states(self) -> None:
        """Require all members to serve, if necessary after the upgrade has been undone."""
        upgrades = self.upgrades

        def is_settled() -> bool:
            return has_converged(self.cluster) and upgrades.do_all_serve()

        self._run_until(lambda: upgrades.have_ended, "the last upgrade has ended")
        self._run_until(
            lambda: is_settled() or upgrades.do_all_refuse(), "all members serve, or none does"
        )
        if upgrades.do_all_refuse():
            upgrades.revert()
            self._start_all()
            self._run_until(is_settled, "all members serve with the earlier library")

    def _require_service_alone(self) -> None:
        """If keepers vote, require a lone member to commit a write, however far behind it is."""
        cluster = self.cluster
        names = [
            name
            for name in cluster.members
            if name not in cluster.retired and cluster.intact_quorum.may_lead_alone(name)
        ]
        if not names:
            return
        name = cluster.events.rng("alone").choice(names)
        for other in cluster.members:
            cluster.crash(other)
        cluster.start(name)
        cluster.record("one member alone", name)
        self.corruptions.accept_replays()
        self.writers.call(name)
        self._run_until(lambda: not self.writers.open, f"a write at {name} alone is acknowledged")
        self._start_all()

    def _require_progress(self) -> None:
        """Require the members to converge and serve their clients, now that faults have ended."""
        converged = partial(has_converged, self.cluster)
        self._run_until(converged, "all members have applied the same log")
        self._run_until(lambda: not self.queue_writers.waiting, "all queued commands have ended")
        if self.cluster.profile.corrupt_every:
            self.corruptions.accept_replays()
        self.writers.call_everywhere()
        self._run_until(lambda: not self.writers.open, "a write at every member is acknowledged")
        if self.cluster.profile.corrupt_every:
            self._require_repairs()
        self.readers.call_everywhere()
        self._run_until(lambda: not self.readers.open, "a read at every member succeeds")
        self._run_until(self._have_timers_ended, "all timers of the state have ended")
        self._run_until(converged, "all members have applied the last writes")
        if self.cluster.profile.upgrade_every:
            self._run_until(self.upgrades.have_digests_matched, "the last digest has matched")
            self.library_clients.check()
        check_states(self.cluster)
        self.queue_writers.check()

    def _require_repairs(self) -> None:
        """Wait for the comparison that the last writes triggered, allowing for repair backoff."""
        self._run_until(self.corruptions.are_repaired, "all states are repaired", limit_factor=3)
        end = self.cluster.now + self.cluster.config.storage_timeout
        self._run_until(lambda: self.cluster.now > end, "late verdicts have arrived")
        self._run_until(self.corruptions.are_repaired, "all states stay repaired", limit_factor=3)

    def _have_timers_ended(self) -> bool:
        members = self.cluster.members
        retired = self.cluster.retired
        ledgers = [member.ledger for name, member in members.items() if name not in retired]
        timed = ContextLedger, TimedLedger
        return not any(ledger.running for ledger in ledgers if isinstance(ledger, timed))

    def _run_until(self, reached: Callable[[], bool], goal: str, *, limit_factor: int = 1) -> None:
        cluster = self.cluster
        deadline = cluster.now + _MAX_SECONDS * limit_factor
        last_step = cluster.steps + _MAX_STEPS * limit_factor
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


def has_converged(cluster: SimulatedCluster) -> bool:
    """Whether there is one leader, with enough voters, and all members have applied its log.

    Removed members must know of their removal, and recovering ones must have recovered. A window
    must not vote alongside a process, unless a client chose the voters.
    """
    rafts = [member.raft for name, member in cluster.members.items() if name not in cluster.retired]
    started = [raft for raft in rafts if raft is not None]
    leaders = [raft for raft in started if raft.role is Role.LEADER]
    # The others ignore a removed member's term, which a lost election may have raised.
    terms = [raft.term for raft in started if not raft.removed]
    if len(leaders) != 1 or leaders[0].term != max(terms):
        return False
    (leader,) = leaders
    configuration = leader.configuration
    expected = set(cluster.members) - cluster.retired - set(configuration.tombstones)
    chosen = set(configuration.learners).intersection(configuration.chosen)
    # A voter that lost its storage stays if no learner is available to replace it automatically.
    has_successor = len(configuration.learners) > len(chosen)
    irreplaceable = set() if has_successor else cluster.retired.intersection(configuration.voters)
    processes = {raft.node_id for raft in started if own_header(raft).voter_priority >= STABLE}
    chosen_voters = set(configuration.voters).intersection(configuration.chosen)
    eligible = expected - chosen
    if eligible & processes and chosen_voters <= processes:
        eligible &= processes
        if not chosen_voters and (expected - processes).intersection(configuration.voters):
            return False
    target = min(configuration.target_size or cluster.config.target_size, len(eligible))
    last = leader.log.last_index
    return (
        len(started) == len(rafts)
        and not configuration.is_joint
        and (configuration.keepers or len(configuration.voters) >= (target - 1) // 2 * 2 + 1)
        and configuration.replicas - irreplaceable == expected
        and all(
            cluster.keepers[name].durable.last_index == last
            for name in configuration.keepers - cluster.retired
        )
        and all(
            raft.applied_index == last and not raft.amnesia.recovering
            if raft.node_id in expected
            else raft.removed
            for raft in started
        )
    )


def _check_releases(cluster: SimulatedCluster) -> None:
    """Check that the same release applied each command everywhere, and that its effect remains."""
    versions = []
    for name, member in cluster.members.items():
        if isinstance(member.ledger, FirstProgram):
            check_payments(name, member.ledger)
            versions.append(member.ledger.applied_by)
    longest = max(versions, key=len, default=[])
    if any(version != longest[: len(version)] for version in versions):
        raise InvariantViolated("state machine safety", f"applied by other releases: {versions}")


def _check_contexts(cluster: SimulatedCluster) -> None:
    """Check that each command had a valid context, and the same one on every member."""
    ledgers = [
        member.ledger for name, member in cluster.members.items() if name not in cluster.retired
    ]
    with_context = [ledger for ledger in ledgers if isinstance(ledger, ContextLedger)]
    longest = max((ledger.contexts for ledger in with_context), key=len, default=[])
    for ledger in with_context:
        if ledger.broken:
            raise InvariantViolated("context", ledger.broken[0])
        if ledger.contexts != longest[: len(ledger.contexts)]:
            raise InvariantViolated("context", "members have seen different contexts")
    if len({number for _, _, number in longest}) < len(longest):
        raise InvariantViolated("context", "two commands have the same random numbers")


def check_states(cluster: SimulatedCluster) -> None:
    """Check that all members have applied the same commands, and that clients lost nothing.

    :raises InvariantViolated: members' commands differ, or a client saw something impossible
    """
    order = cluster.histories[-1].exactly_once.order
    for name, member in cluster.members.items():
        if name in cluster.retired:
            continue
        removed = member.raft is not None and member.raft.removed
        names = member.ledger.names
        if names != (order[: len(names)] if removed else order):
            raise InvariantViolated(
                "exactly once", f"{name} ends with other commands than the rest"
            )
    _check_histories(cluster)


def _check_histories(cluster: SimulatedCluster) -> None:
    """Check what must hold even if the members have not converged."""
    _check_releases(cluster)
    _check_contexts(cluster)
    for history in cluster.histories:
        history.end()
        cluster.counts["histories not judged"] += history.linearizability.gave_up


# --- running the history of a seed ----------------------------------------------------------------

STEPS = 400
"""Default number of steps with faults. A history takes some more steps after the last fault."""


class SimulationFailed(AssertionError):
    """A history broke an invariant. The message includes the command that repeats it.

    `world` is the state at that moment, and `invariant` the name of the broken invariant.
    """

    def __init__(
        self,
        seed: int,
        steps: int,
        world: SimulatedWorld,
        violation: InvariantViolated,
        only: Collection[str] | None = None,
    ) -> None:
        cluster = world.cluster
        self.seed = seed
        self.profile = cluster.profile
        self.steps = steps
        self.world = world
        self.invariant = violation.invariant
        self.command = replay_command(seed, self.profile, steps, only)
        super().__init__(
            f"seed {seed}, profile {self.profile.name}, step {cluster.steps}, "
            f"{cluster.now:.3f} s: {violation}\nrepeat it: {self.command}"
        )


def replay_command(seed: int, profile: Profile, steps: int, only: Collection[str] | None) -> str:
    """Return the shell command that repeats a history."""
    selection = "" if only is None else f" --only {','.join(only) or 'nothing'}"
    return (
        f"python -m wraft.testing {seed} --profile {profile.name} --steps {steps}"
        f"{selection} --trace"
    )


def simulate(
    seed: int,
    *,
    profile: Profile | None = None,
    steps: int = STEPS,
    trace: Callable[[str], None] | None = None,
    only: Collection[str] | None = None,
) -> SimulatedWorld:
    """Simulate a cluster under random faults, checking Raft's invariants at every step.

    After `steps` steps the faults end, and the cluster must recover and serve its clients. The
    same arguments always produce the same history. Returns the world in its final state.

    :param profile: which faults occur. Defaults to a predefined profile selected by the seed
    :param steps: the number of steps during which faults are injected
    :param trace: called with a line of text for every event
    :param only: the names of the random events that may occur (see `RandomEvents`), or None for
        all
    :raises SimulationFailed: the history violated an invariant
    :raises InvalidConfig: an argument has the wrong type, or `steps` is not positive
    """
    check_type("seed", seed, int, "a whole number")
    check_type("profile", profile, Profile | None, "a Profile, like those in PROFILES")
    check_number("steps", steps, whole=True)
    if only is not None:
        check_names("only", only)
    world = SimulatedWorld(seed, profile or profile_of(seed), trace=trace, only=only)
    try:
        world.run(steps)
    except InvariantViolated as violation:
        raise SimulationFailed(seed, steps, world, violation, only) from violation
    return world
