"""Lost storage: a member whose whole disk is lost takes its old place, under a new id.

A member whose storage was lost starts again under a new id with the same name (``types.name_of``).
Its old id can still have a place in the configuration. The new member never uses that: it could
vote twice in one term, or lack entries that the old one acknowledged. It catches up as a learner
instead, and then one change swaps the two. The old id gets a tombstone, so it never votes again.

``membership.automatic`` calls these rules. A member that lost only its newest records has amnesia.
"""

from collections.abc import Collection, Iterable

from msgspec.structs import replace

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.state import Leadership, RaftState
from wraft.core.types import NodeId, name_of


def next_replacement(
    configuration: Configuration, *, caught_up: Iterable[NodeId], lost: Collection[NodeId]
) -> Configuration | None:
    """Return the configuration in which learners replace lost voters of the same name, or None.

    The number of voters stays the same. So a majority of the new ones can be reached if one of the
    old ones can.

    :param caught_up: the learners that can become voters
    :param lost: the voters that are gone for ``Config.replacement_timeout``
    """
    if configuration.is_joint or not lost:
        return None
    ready = sorted(set(caught_up) & set(configuration.learners))
    new = {name_of(learner): learner for learner in ready if name_of(learner)}
    voters = set(configuration.voters)
    for voter in sorted(voters.intersection(lost)):
        successor = new.pop(name_of(voter), None)
        if successor is not None:
            voters.remove(voter)
            voters.add(successor)
    removed = set(configuration.voters) - voters
    if not removed:
        return None
    target = configuration.with_members(voters, configuration.learners)
    tombstones = configuration.tombstones_with(removed)
    return configuration.first_step_to(replace(target, tombstones=tombstones))


def with_own_names(raft: RaftState, learners: Iterable[NodeId]) -> list[NodeId]:
    """Return the learners whose names no running voter has.

    Machines can have the same name by mistake. Then it does not say which one has returned.
    """
    running = raft.configuration.all_voters & raft.connected | {raft.node_id}
    names = {name_of(voter) for voter in running}
    return [learner for learner in learners if name_of(learner) not in names]


def may_be_successor(raft: RaftState, leadership: Leadership, learner: NodeId) -> bool:
    """Whether another member may have lost its storage and returned as this learner.

    Then the learner waits for its place: as a further voter it could not replace the lost one. If
    the other member has acknowledged a configuration with the learner, both run. If another voter
    with the name runs, the learner could replace nobody (``with_own_names``).
    """
    name = name_of(learner)
    if not name or name == name_of(raft.node_id):
        return False
    joined = next(index for index, known in raft.configurations if learner in known.members)
    others = {
        peer: progress.match_index < joined
        for peer, progress in leadership.progress.items()
        if peer != learner and name_of(peer) == name
    }
    running = {peer for peer, may_be_gone in others.items() if not may_be_gone}
    return any(others.values()) and not running & raft.configuration.all_voters
