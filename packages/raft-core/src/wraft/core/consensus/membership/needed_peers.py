"""To which peers a member must be connected, in a cluster that is too large to connect all.

- A voter needs all members: it may have to lead them at any time. So does a leader.
- A learner needs the voters. While it hears no leader, it also accepts others: the voters may be
  new ones that it does not know.
- A new member waits for the voters, which connect to it. It does not know who they are.
- In a small cluster all are connected: any learner can become a voter without a new connection.

A member that reaches none of those that it needs connects to all (``interfaces.SelectiveTransport``
requires that).
"""

from typing import Final, NamedTuple

from wraft.core.consensus.state import RaftState
from wraft.core.types import NodeId

SMALL_CLUSTER: Final = 8
"""Up to so many members are all connected to each other."""


class NeededPeers(NamedTuple):
    """The arguments of ``SelectiveTransport.choose_peers``."""

    needed: frozenset[NodeId] | None
    accept_others: bool


def needed_peers(raft: RaftState) -> NeededPeers:
    """Return to whom this member must be connected now."""
    configuration = raft.configuration
    if not configuration.members:
        return NeededPeers(frozenset(), accept_others=True)
    needs_all = raft.node_id in configuration.all_voters or raft.leadership is not None
    if needs_all or len(configuration.members) <= SMALL_CLUSTER:
        return NeededPeers(None, accept_others=True)
    if raft.leader is None:
        return NeededPeers(configuration.all_voters, accept_others=True)
    return NeededPeers(configuration.all_voters | {raft.leader}, accept_others=False)
