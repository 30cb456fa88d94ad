"""Whose messages count: those of members of the same cluster, with settings that agree.

Each message has a header (``wire.header``). A member ignores the message, its term included, if

- both members have a cluster, and not the same one. Under one session there can be two: two
  members may have bootstrapped one each, or a cluster may have been recovered from two survivors.
  Terms and logs of the two have nothing to do with each other;
- one member could break the other's read lease (``consensus.state.read_lease``): it votes earlier
  than the other one relies on.

A new member has no cluster. Until it has a configuration, it takes the cluster of its leader. So
does a member that was sent only old entries of a recovered cluster: their configurations do not
name the latest survivor. Members of different generations are told apart by their terms
(``consensus.cluster.removal``).

A cluster can be older than cluster ids. Its members have the id ``UNNAMED``, and never send it:
others recognize them by messages that a member without a cluster cannot send.
"""

from wraft.core.config import MAX_LEASE, Config
from wraft.core.consensus.state.raft_state import RaftState
from wraft.core.types import NodeId, generation_of
from wraft.core.wire.header import NO_HEADER, UNNAMED, Header


def own_header(raft: RaftState) -> Header:
    """Return what this member says about itself."""
    configuration, generation = raft.configuration, generation_of(raft.term)
    cluster = configuration.cluster or (UNNAMED if configuration.voters else "")
    survivor = configuration.survivor
    if not configuration.voters or configuration.generation != generation:
        leader = raft.headers.get(raft.leader or "", NO_HEADER)
        known = leader.generation == generation
        cluster, survivor = cluster or leader.cluster, leader.survivor if known else ""
    lease, delay = _lease_times(raft.config)
    return Header(
        cluster,
        generation,
        survivor,
        lease,
        delay,
        raft.state_version,
        configuration.precedence,
        raft.can_apply,
        raft.config.voter_priority,
        raft.exhausted_at,
    )


def _lease_times(config: Config) -> tuple[int, int]:
    """Return ``read_lease`` and ``vote_delay``. A lease under a millisecond is never used."""
    if not config.read_lease:
        return 0, 0
    return int(config.read_lease * 1000), int(config.election_timeout * 1000)


def are_separate(own: Header, other: Header) -> bool:
    """Whether the headers are of members of two clusters."""
    if own.cluster != other.cluster:
        return bool(own.cluster and other.cluster)
    survivors = {own.survivor, other.survivor} - {""}
    return len(survivors) == 2 and own.generation == other.generation


def why_refused(own: Header, other: Header) -> str | None:
    """Return why the settings of two members exclude each other, or None."""
    for leader, voter in ((own, other), (other, own)):
        if leader.read_lease > MAX_LEASE * voter.vote_delay:
            here, there = ("here", "there") if leader is own else ("there", "here")
            return (
                f"read_lease is {leader.read_lease} ms {here}, but {there} a member may vote "
                f"{voter.vote_delay} ms after it has heard the leader: use the same read_lease and "
                "election_timeout for all members"
            )
    return None


def is_welcome(raft: RaftState, peer: NodeId, own: Header) -> bool:
    """Whether a connected peer can become a member, as far as this leader knows.

    :param own: this leader's ``own_header``
    """
    header = raft.headers.get(peer)
    if header is None or header == own:  # The usual case is fast.
        return True
    return not are_separate(own, header) and why_refused(own, header) is None
