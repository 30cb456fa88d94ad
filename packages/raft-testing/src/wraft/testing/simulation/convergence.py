"""What a simulated cluster must reach once all faults have ended."""

from wraft.core.types import Role
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.members.programs import VersionedLedger


def has_converged(cluster: SimulatedCluster) -> bool:
    """Whether there is one leader, with enough voters, and all members have applied its log.

    Removed members must know of their removal, and recovering ones must have recovered.
    """
    rafts = [member.raft for name, member in cluster.members.items() if name not in cluster.retired]
    started = [raft for raft in rafts if raft is not None]
    leaders = [raft for raft in started if raft.role is Role.LEADER]
    if len(leaders) != 1 or leaders[0].term != max(raft.term for raft in started):
        return False
    (leader,) = leaders
    configuration = leader.configuration
    expected = set(cluster.members) - cluster.retired - set(configuration.tombstones)
    chosen = set(configuration.learners).intersection(configuration.chosen)
    # A voter that lost its storage stays if a user has made voters of all who could replace it.
    has_successor = len(configuration.learners) > len(chosen)
    irreplaceable = set() if has_successor else cluster.retired.intersection(configuration.voters)
    target = min(configuration.target_size or cluster.config.target_size, len(expected - chosen))
    last = leader.log.last_index
    return (
        len(started) == len(rafts)
        and not configuration.is_joint
        and len(configuration.voters) >= (target - 1) // 2 * 2 + 1
        and configuration.members - irreplaceable == expected
        and all(
            raft.applied_index == last and not raft.recovering
            if raft.node_id in expected
            else raft.removed
            for raft in started
        )
    )


def _check_versions(cluster: SimulatedCluster) -> None:
    """Check that each command had the same version of the state everywhere."""
    versions = [
        member.ledger.versions
        for member in cluster.members.values()
        if isinstance(member.ledger, VersionedLedger)
    ]
    longest = max(versions, key=len, default=[])
    if any(each != longest[: len(each)] for each in versions):
        raise InvariantViolated("state machine safety", f"other versions of the state: {versions}")


def check_states(cluster: SimulatedCluster) -> None:
    """Check that all members have applied the same commands, and that clients lost nothing.

    :raises InvariantViolated: a member has other commands, or a client saw something impossible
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
    _check_versions(cluster)
    for history in cluster.histories:
        history.end()
        cluster.counts["histories not judged"] += history.linearizability.gave_up
