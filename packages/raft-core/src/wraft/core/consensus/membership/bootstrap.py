"""How a running member without a cluster starts one: ``Admin.bootstrap``.

A member with an empty journal cannot know whether its cluster has yet to begin, or whether its disk
was lost and the others are out of reach. No number of other empty members changes that. So only a
person starts a cluster, once. The member becomes its only voter, and adds the others as any leader
does.

Until they vote, a committed entry is on one disk. So a cluster that expects others can begin with
``Configuration.awaits_voters``, also a forced one: its leader then takes no commands. That is in
the log, so it outlasts a restart. It ends with the first configuration of several voters, or of a
keeper, that is not joint: a joint one still needs the first voter to elect a leader.
"""

from wraft.core.consensus.configuration import Configuration, encode_configuration
from wraft.core.consensus.effects import Bootstrap
from wraft.core.consensus.extensions.state_versions import version_of
from wraft.core.consensus.state import RaftState
from wraft.core.types import NodeId
from wraft.core.wire.entries import CONFIGURATION, Entry


def peers_in_cluster(raft: RaftState) -> tuple[NodeId, ...]:
    """Return the connected members of a cluster, if this member has none."""
    if raft.configuration.voters:
        return ()
    headers = raft.headers
    return tuple(peer for peer in sorted(raft.connected & headers.keys()) if headers[peer].cluster)


def why_refused(raft: RaftState) -> str | None:
    """Return how this member knows that there is a cluster; None if it knows of none."""
    if raft.configuration.voters:
        return f"this member is in the cluster {raft.configuration.cluster} already"
    if peers := peers_in_cluster(raft):
        return f"the cluster already exists, with the member {peers[0]}: this member joins it"
    if raft.term or raft.recovering:
        return "this member has been in touch with a cluster before: it waits for its leader"
    return None


def awaits_voters(raft: RaftState) -> bool:
    """Whether the cluster takes no commands yet. Below a target size of three it would not grow."""
    configuration = raft.configuration
    return (
        configuration.awaits_voters and (configuration.target_size or raft.config.target_size) > 2
    )


def on_bootstrap(raft: RaftState, item: Bootstrap) -> None:
    """Append the first configuration, and campaign at once: there can be no other leader."""
    if why_refused(raft) is not None:
        return
    version = min(version_of(raft, member) for member in (raft.node_id, *raft.connected))
    first = Configuration(
        (raft.node_id,),
        cluster=item.cluster,
        state_version=version,
        awaits_voters=item.awaits_voters,
        app=raft.app,
        by=item.by,
        via=raft.node_id,
    )
    raft.become_follower(1, None)
    raft.append((Entry(1, raft.term, CONFIGURATION, encode_configuration(first)),))
    raft.election_deadline = raft.now
