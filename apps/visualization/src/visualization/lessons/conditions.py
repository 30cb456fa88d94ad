"""Conditions on a world, for the moments of lessons."""

from visualization.lessons.lesson import Condition
from visualization.simulation.world import World
from wraft.core import NodeId, Role


def start(_: World) -> bool:
    """Do not wait."""
    return True


def any_is(role: Role) -> Condition:
    """Wait until a member has this role."""
    return lambda world: any(raft.role is role for raft in world.running().values())


def leads(member: NodeId, term: int) -> Condition:
    """Wait until this member leads this term."""

    def condition(world: World) -> bool:
        raft = world.raft(member)
        return raft is not None and raft.role is Role.LEADER and raft.term == term

    return condition


def settled(world: World) -> bool:
    """Wait until all running voters follow a leader and know that its whole log is committed."""
    name = world.leader()
    if name is None:
        return False
    leader = world.running()[name]
    voters = [world.raft(voter) for voter in leader.configuration.all_voters]
    return all(
        raft is None or (raft.leader == name and raft.commit_index == leader.log.last_index)
        for raft in voters
    )


def has(member: NodeId, value: str) -> Condition:
    """Wait until a member has a value in its log."""

    def condition(world: World) -> bool:
        raft = world.raft(member)
        entries = [] if raft is None else raft.log.slice(1, raft.log.last_index + 1)
        return any(entry.data == value.encode() for entry in entries)

    return condition


def lacks(members: str, value: str) -> Condition:
    """Wait until none of these running members has a value in its log."""
    return lambda world: not any(has(member, value)(world) for member in members)


def applied(member: NodeId, value: str) -> Condition:
    """Wait until a member has applied a value."""
    return lambda world: value.encode() in world.applied(member)


def both(one: Condition, other: Condition) -> Condition:
    """Wait until two conditions are true at the same time."""
    return lambda world: one(world) and other(world)


def candidates(count: int) -> Condition:
    """Wait until this many members are candidates in the same term."""

    def condition(world: World) -> bool:
        terms = [raft.term for raft in world.running().values() if raft.role is Role.CANDIDATE]
        return len(terms) == count and len(set(terms)) == 1

    return condition


def replicated(value: str, count: int) -> Condition:
    """Wait until the leader knows that this many members have a value."""

    def condition(world: World) -> bool:
        name = world.leader()
        if name is None:
            return False
        raft = world.running()[name]
        entries = raft.log.slice(1, raft.log.last_index + 1)
        found = [entry.index for entry in entries if entry.data == value.encode()]
        peers = () if raft.leadership is None else raft.leadership.progress.values()
        reached = [peer.match_index for peer in peers]
        return bool(found) and 1 + sum(index >= found[0] for index in reached) >= count

    return condition


def voters(expected: str) -> Condition:
    """Wait until exactly these members are the voters, according to the leader."""

    def condition(world: World) -> bool:
        name = world.leader()
        if name is None:
            return False
        configuration = world.running()[name].configuration
        return configuration.all_voters == frozenset(expected) and not configuration.is_joint

    return condition


def tie(world: World) -> bool:
    """Wait until two candidates of one term have all their replies, and neither has won."""
    running = world.running().values()
    votes = [raft.candidacy.votes for raft in running if raft.candidacy is not None]
    all_answered = [len(vote) == len(running) for vote in votes if vote]
    return candidates(2)(world) and all_answered == [True, True]


def in_term(member: NodeId, term: int) -> Condition:
    """Wait until a member has heard of this term."""

    def condition(world: World) -> bool:
        raft = world.raft(member)
        return raft is not None and raft.term == term

    return condition
