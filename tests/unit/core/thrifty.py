"""A thrifty leader, and the entries that it sends to each peer."""

from tests.unit.core.support import Member, leadership_of, replicated
from wraft.core import Config, NodeId
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Proposed
from wraft.core._types import Index

THRIFTY = Config(thrifty_delay=0.005)
DELAY = THRIFTY.thrifty_delay
HEARTBEAT = THRIFTY.heartbeat_interval
MOMENT = 0.001
"""Shorter than the delay."""


def leader(
    voters: str = "abc", learners: str = "", config: Config = THRIFTY, response_time: float = MOMENT
) -> Member:
    """Return a leader with a fast quorum, whose peers all have its four entries."""
    start = Configuration.of(voters, learners)
    member = Member([1, 1], configuration=start, config=config).lead()
    member.now += response_time
    member.settle()
    member.step(after=DELAY)
    acknowledge(member, *sorted(leadership_of(member.raft).progress))
    member.step(after=DELAY)
    assert fast_quorum(member)
    return member


def fast_quorum(member: Member) -> str:
    """Return the members of the fast quorum, or "" if all peers get all entries immediately."""
    fast = leadership_of(member.raft).fast_quorum
    assert fast is not None
    return "".join(sorted(fast.members or ()))


def propose(member: Member, *, durable: bool = True) -> dict[NodeId, list[list[Index]]]:
    """Propose a command. Return what is sent before the entry is durable here."""
    member.slow = True
    member.step(Proposed(member.raft.log.last_index + 1, b"x"))
    found = replicated(member.out)
    if durable:
        member.persist()
    return found


def acknowledge(member: Member, *peers: NodeId) -> None:
    """Peers acknowledge all entries that they were sent."""
    for peer in peers:
        member.accept(peer, leadership_of(member.raft).progress[peer].next_index - 1)
