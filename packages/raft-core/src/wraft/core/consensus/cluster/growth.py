"""What a leader observes of its peers to change the members by itself.

``configuration.automatic_membership`` has the rules.
"""

from collections.abc import Iterable, Sequence
from math import inf

from wraft.core.configuration.automatic_membership import (
    PROCESS,
    next_exchange,
    next_growth,
    next_reduction,
    next_replacement,
    next_substitution,
)
from wraft.core.configuration.configuration import Configuration
from wraft.core.consensus.cluster.peer_headers import is_welcome, own_header
from wraft.core.consensus.cluster.state_versions import outdated_members
from wraft.core.consensus.state.raft_state import RaftState
from wraft.core.types import NodeId, name_of
from wraft.core.wire.header import NO_HEADER, Header


def next_configuration(raft: RaftState, caught_up: Sequence[NodeId]) -> Configuration | None:
    """Return the configuration that this leader should append now by itself, or None.

    :param caught_up: the learners that can become voters
    """
    configuration, config = raft.configuration, raft.config
    # A learner that has just disconnected must not become a voter: its vote may be needed soon.
    # One that cannot apply the log could not lead.
    ready = raft.connected.intersection(caught_up) - outdated_members(raft)
    disconnected = configuration.all_voters - raft.connected - {raft.node_id}
    lost = [voter for voter in disconnected if _is_silent(raft, voter, config.replacement_timeout)]
    gone = [voter for voter in disconnected if voter in lost or _is_closed(raft, voter)]
    if gone:
        successors = _with_own_names(raft, ready)
        present = set(configuration.voters) - disconnected
        changed = (
            next_replacement(configuration, caught_up=successors, lost=lost)
            or next_substitution(configuration, caught_up=_candidates(raft, ready), lost=gone)
            or next_reduction(
                configuration,
                present=present,
                processes=[one for one in present if _priority(raft, one) >= PROCESS],
            )
        )
        if changed is not None:
            return changed
    target_size = configuration.target_size or config.target_size
    may_vote = ready if len(configuration.voters) < target_size else ()
    new, own = raft.connected - configuration.members, own_header(raft)
    return next_growth(
        configuration,
        connected=[peer for peer in new if is_welcome(raft, peer, own)],
        caught_up=_candidates(raft, may_vote),
        absent=[learner for learner in configuration.learners if _is_absent(raft, learner, own)],
        target_size=target_size,
        max_members=config.max_members,
        disconnected=disconnected,
    ) or _next_exchange(raft, ready)


def _next_exchange(raft: RaftState, ready: Iterable[NodeId]) -> Configuration | None:
    """Return the configuration with a more suitable voter, or None."""
    voters = raft.configuration.voters
    lowest = min(_priority(raft, voter) for voter in voters)
    limit = raft.now - raft.config.replacement_timeout
    better = [
        learner
        for learner in ready
        if _priority(raft, learner) > lowest and raft.connected_since[learner] <= limit
    ]
    if not better or not _all_are_here(raft):
        return None
    stable = [*_best_first(raft, voters), *_candidates(raft, better)]
    priorities = {member: _priority(raft, member) for member in stable}
    return next_exchange(raft.configuration, stable=stable, priorities=priorities)


def _is_closed(raft: RaftState, voter: NodeId) -> bool:
    """Whether a disconnected voter probably does not return soon: a window, which people close.

    If they close several, the next one may leave a moment later. A voter that a client has chosen
    keeps its place for longer.
    """
    return _priority(raft, voter) < PROCESS and voter not in raft.configuration.chosen


def _all_are_here(raft: RaftState) -> bool:
    """Whether each voter could vote now: it was heard lately, and does not recover."""
    others = set(raft.configuration.voters) - {raft.node_id}
    return (
        others <= raft.connected
        and not others.intersection(raft.recovering_members)
        and not any(_is_silent(raft, voter, raft.config.election_timeout) for voter in others)
    )


def _candidates(raft: RaftState, ready: Iterable[NodeId]) -> list[NodeId]:
    """Return the learners that the leader may make voters, the best first."""
    return [one for one in _best_first(raft, ready) if not _may_be_successor(raft, one)]


def _best_first(raft: RaftState, members: Iterable[NodeId]) -> list[NodeId]:
    """Sort members by how suitable they are as voters.

    Of those with the same priority, the leader comes first, and then who has been connected for the
    longest time.
    """
    since = raft.connected_since
    return sorted(members, key=lambda one: (-_priority(raft, one), since.get(one, -inf), one))


def _priority(raft: RaftState, member: NodeId) -> int:
    if member == raft.node_id:
        return raft.config.voter_priority
    return raft.headers.get(member, NO_HEADER).voter_priority


def _with_own_names(raft: RaftState, learners: Iterable[NodeId]) -> list[NodeId]:
    """Return the learners whose names no running voter has.

    Machines can have the same name by mistake. Then it does not say which one has returned.
    """
    running = raft.configuration.all_voters & raft.connected | {raft.node_id}
    names = {name_of(voter) for voter in running}
    return [learner for learner in learners if name_of(learner) not in names]


def _is_silent(raft: RaftState, member: NodeId, seconds: float) -> bool:
    return raft.now - raft.progress[member].last_heard > seconds


def _may_be_successor(raft: RaftState, learner: NodeId) -> bool:
    """Whether another member may have lost its storage and returned as this learner.

    Then the learner waits for its place: as a further voter it could not replace the lost one. If
    the other member has acknowledged a configuration with the learner, both run. If another voter
    with the name runs, the learner could replace nobody (``_with_own_names``).
    """
    name = name_of(learner)
    if not name or name == name_of(raft.node_id):
        return False
    joined = next(index for index, known in raft.configurations if learner in known.members)
    others = {
        peer: progress.match_index < joined
        for peer, progress in raft.progress.items()
        if peer != learner and name_of(peer) == name
    }
    running = {peer for peer, may_be_gone in others.items() if not may_be_gone}
    return any(others.values()) and not running & raft.configuration.all_voters


def _is_absent(raft: RaftState, learner: NodeId, own: Header) -> bool:
    """Whether to drop a learner: it is gone, or of another cluster."""
    if learner in raft.connected:
        return not is_welcome(raft, learner, own)
    returned = name_of(learner) and name_of(learner) in map(name_of, raft.connected)
    timeout = raft.config.replacement_timeout if returned else raft.config.learner_timeout
    return _is_silent(raft, learner, timeout)
