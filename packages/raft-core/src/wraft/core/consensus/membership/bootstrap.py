"""How new members start one cluster together: ``Node(bootstrap_expect=3)``.

Every server is started with the same command, in any order. A member without a cluster does what
every voter without a leader does: at each election timeout it asks for pre-votes, and then for
votes. Only this is different:

- It asks all connected peers. Those vote that expect the same number N, have no cluster, and are
  not connected to a member of one.
- It needs the votes of N members, itself included. A majority is not enough.
- When it is elected, the first entry of its log is the first configuration. The voters are those
  that have elected it, and receive that entry like any other.

**N servers start only one cluster.** A leader that has started one has an entry in its log. So it
never votes for a candidate with an empty log (paper, 5.4.1), and without its vote no other member
can start a cluster.

Nothing is durable but the term, the vote and the log, as always:

- If the leader crashes before its entry is durable, another member may have received it already.
  Then that member votes for no empty log, and can be elected by a majority of the voters that the
  entry names. If no member has the entry, a new leader needs the votes of all. After that all are
  in a newer term, and ignore the entry if it still arrives (paper, 5.1).
- Lost, late and repeated messages are those of any election: a vote counts in one term only.

A server whose disk is lost returns as a new member, and the same holds: the N servers of that
moment must vote. One case is left. If a vote that the server sent before is late, it may count
beside that of the new member. Even then only one cluster can commit anything, since each needs a
majority of N servers, and a server belongs to one cluster only.

**More than N servers** could start two clusters while they are disconnected. So only N servers may
be started with this option. A leader adds all others by itself. It also adds servers that are
started with this option later, if they can reach any member of the cluster.
"""

from collections.abc import Mapping

from wraft.core.consensus.configuration import Configuration, encode_configuration
from wraft.core.consensus.faults.state_versions import version_of
from wraft.core.consensus.quorum import Vote
from wraft.core.consensus.state import ExpectedBootstrap, RaftState
from wraft.core.types import NodeId, Role
from wraft.core.wire.entries import CONFIGURATION, Entry
from wraft.core.wire.messages import RequestVote


def pending_bootstrap(raft: RaftState) -> ExpectedBootstrap | None:
    """Return the cluster that this member may start with others, or None.

    It may start none if it has a cluster, or is connected to a member of one: the leader there
    will add it.
    """
    expected = raft.expected_bootstrap
    if expected is None or raft.leader is not None or raft.log.last_index > 0:
        return None
    peers = raft.headers.keys() & raft.connected
    return None if any(raft.headers[peer].cluster for peer in peers) else expected


def may_vote(raft: RaftState, sender: NodeId, message: RequestVote) -> bool:
    """Whether this member may vote for a candidate that starts a cluster.

    Only if it expects the same number of servers. The comparison of the logs does the rest.
    """
    expected = pending_bootstrap(raft)
    if expected is None:
        return False
    if message.bootstrap_expect == expected.count:
        expected.waiting.add(sender)
        return True
    reason = (
        f"it expects to start a cluster of {message.bootstrap_expect} servers, this member one of "
        f"{expected.count}: use the same bootstrap_expect for all"
    )
    raft.incompatible.append((sender, reason))
    return False


def election_result(
    raft: RaftState, expected: ExpectedBootstrap, votes: Mapping[NodeId, bool]
) -> Vote:
    """Return the result of an election without a configuration. All voters must agree.

    The voters are chosen when enough have granted a pre-vote.
    """
    if raft.role is Role.CANDIDATE:
        if any(votes.get(voter) is False for voter in expected.voters):
            return Vote.LOST
        return Vote.WON if expected.voters <= votes.keys() else Vote.PENDING
    ready = sorted(peer for peer in votes.keys() & raft.connected if votes[peer])
    expected.waiting.update(ready)
    others = ready[: expected.count - 1]
    if len(others) < expected.count - 1:
        return Vote.PENDING
    expected.voters = frozenset((raft.node_id, *others))
    return Vote.WON


def missing_members(raft: RaftState) -> int | None:
    """Return for how many more members this one waits to start a cluster; None if it does not."""
    expected = pending_bootstrap(raft)
    if expected is None:
        return None
    return max(expected.count - 1 - len(expected.waiting & raft.connected), 0)


def start_cluster(raft: RaftState, expected: ExpectedBootstrap) -> None:
    """Append the first configuration. Only the winner of the election may call this."""
    version = min(version_of(raft, voter) for voter in expected.voters)
    voters = tuple(sorted(expected.voters))
    first = Configuration(voters, cluster=expected.cluster, state_version=version)
    raft.append((Entry(1, raft.term, CONFIGURATION, encode_configuration(first)),))
