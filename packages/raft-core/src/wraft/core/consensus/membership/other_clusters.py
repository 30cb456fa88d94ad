"""Other clusters in the same network: their messages do not count, and one can replace another.

**Whose messages count**

Each message has a header (``Header``). A member ignores the message, its term included, if

- both members have a cluster, and not the same one. With one key there can be two: two
  members may have bootstrapped one each, or a new cluster may have been forced from each of two
  survivors, or twice from one backup.
  Terms and logs of the two have nothing to do with each other;
- they belong to different apps. If only one of them has a cluster, the other one stops.

A new member has no cluster. Until it has a configuration, it takes the cluster of its leader. So
does a member that was sent only old entries of a forced cluster: their configurations do not
name the latest survivor. Members of different generations are told apart by their terms
(``forcing``).

**One cluster goes on in place of another one**

Two clusters in one network ignore each other. To choose one, its leader appends
a configuration with the id of the other one in ``replaced_clusters``. Once that is committed, every
member sends a ``Removal`` to the members of the other cluster, and they stop.

Both clusters may be chosen at the same time, or three may replace each other in a circle. So that
one of them goes on, each choice has a precedence: the chosen cluster's configuration gets a higher
one than the other cluster has. A member stops only if the sender's cluster has the higher
precedence; among equals the id decides. This is safe:

- A committed precedence is in the logs of a majority, and those members count it whether they know
  that it is committed or not. So the cluster with the highest one keeps that majority.
- Only a committed configuration stops others. One that is never committed stops nobody.

**An empty cluster gives way by itself**, if no operator has chosen it: it has no command that could
be lost. So members that bootstrap twice by mistake find together again. A cluster with a committed
command goes on in place of an empty one, and of two empty ones that with the higher id. A member
ignores this if its log has a command, or may have lost one, for the same reason as above.

A leader may append its choice just when the rest of its cluster stops. It stays behind without a
majority. The other cluster still sees it: choose again, with a higher precedence, to stop it.
"""

from wraft.core.consensus.state import RaftState
from wraft.core.errors import WrongApp
from wraft.core.types import Index, NodeId, generation_of, is_keeper
from wraft.core.wire.entries import COMMAND
from wraft.core.wire.messages import NO_HEADER, Header, Removal

# --- whose messages count -------------------------------------------------------------------------


def own_header(raft: RaftState) -> Header:
    """Return what this member says about itself."""
    configuration, generation = raft.configuration, generation_of(raft.term)
    cluster, survivor = configuration.cluster, configuration.survivor
    if not configuration.voters or configuration.generation != generation:
        leader = raft.headers.get(raft.leader or "", NO_HEADER)
        known = leader.generation == generation
        cluster, survivor = cluster or leader.cluster, leader.survivor if known else ""
    return Header(
        cluster,
        generation,
        survivor,
        raft.state_version,
        configuration.precedence,
        raft.can_apply,
        raft.config.voter_priority,
        raft.app,
    )


def are_separate(own: Header, other: Header) -> bool:
    """Whether the headers are of members of two clusters."""
    if own.cluster != other.cluster:
        return bool(own.cluster and other.cluster)
    survivors = {own.survivor, other.survivor} - {""}
    return len(survivors) == 2 and own.generation == other.generation


def are_other_apps(one: str, other: str) -> bool:
    """Whether these are the names of two apps."""
    return one != other and bool(one and other)


def wrong_app(what: str, its_app: str, own_app: str) -> WrongApp:
    """Return the error of a member that has met the cluster or the journal of another app."""
    return WrongApp(
        f'{what} belongs to the app "{its_app}", but this program is "{own_app}", so nothing was '
        "changed. Give each app its own cluster key and storage. If you only renamed the class of "
        f'the State, add to it: app_name: ClassVar[str] = "{its_app}"'
    )


def why_refused(own: Header, other: Header) -> str | None:
    """Return why the apps of two members exclude each other, or None."""
    if are_other_apps(own.app, other.app):
        return f'it belongs to the app "{other.app}", and this member to "{own.app}"'
    return None


def is_welcome(raft: RaftState, peer: NodeId, own: Header) -> bool:
    """Whether a connected peer can become a member, as far as this leader knows.

    :param own: this leader's ``own_header``
    """
    if is_keeper(peer):
        return False  # Only a person adds it.
    header = raft.headers.get(peer)
    if header is None:  # Its greeting names its app. That comes at once, unless it is lost.
        if not own.app or peer == raft.node_id or peer in raft.configuration.members:
            return True
        return raft.now - raft.connected_since[peer] >= raft.config.election_timeout
    if header == own:  # The usual case is fast.
        return True
    return not are_separate(own, header) and why_refused(own, header) is None


# --- one cluster in place of another one ----------------------------------------------------------


def notify_replaced(raft: RaftState) -> None:
    """Tell all connected members of replaced clusters to stop.

    A leader does this with every heartbeat, and every member once its configuration is committed.
    """
    if not raft.committed_configuration.replaced_clusters:
        return
    for peer in sorted(raft.connected):
        if is_replaced(raft, raft.headers.get(peer, NO_HEADER)):
            raft.send((peer,), replacement_notice(raft))


def replacement_notice(raft: RaftState) -> Removal:
    """Return the message that stops members of replaced clusters."""
    committed = raft.committed_configuration
    return Removal(raft.commit_index, raft.term, committed.replaced_clusters, committed.precedence)


def is_replaced(raft: RaftState, peer: Header) -> bool:
    """Whether a peer with this header must stop, because this cluster goes on in place of its."""
    committed = raft.committed_configuration
    return peer.cluster_id in committed.replaced_clusters and _rank(peer) < (
        committed.precedence,
        own_header(raft).cluster_id,
    )


def has_data(raft: RaftState) -> bool | None:
    """Whether a command was ever committed in this cluster; None if this member does not know."""
    first = _first_command(raft)
    if first is None:
        leadership = raft.leadership
        is_settled = leadership is not None and raft.commit_index >= leadership.term_start
        return False if is_settled else None
    return True if first <= raft.commit_index else None


def _first_command(raft: RaftState) -> Index | None:
    """Return the first command that the log has or had."""
    if raft.snapshot is not None:
        return raft.snapshot.index
    log = raft.log
    indexes = range(log.first_index, log.last_index + 1)
    return next((index for index in indexes if log.entry(index).kind == COMMAND), None)


def notice_for_empty(raft: RaftState, peer: Header) -> Removal | None:
    """Return the message that stops a member of an empty cluster, if that gives way to this one.

    :param peer: its header. The leader of its cluster has said that there is no data
    """
    precedence = raft.committed_configuration.precedence
    has_priority = precedence > 0 or has_data(raft) or peer.cluster_id < own_header(raft).cluster_id
    if peer.precedence or not has_priority:
        return None
    return Removal(raft.commit_index, raft.term, (peer.cluster_id,), precedence, if_empty=True)


def on_replacement(raft: RaftState, sender: NodeId, message: Removal) -> None:
    """Stop this member if the sender's cluster replaces its cluster, and has precedence."""
    own, other = own_header(raft), raft.headers.get(sender, NO_HEADER).cluster_id
    if message.if_empty:
        gives_way = own.precedence == 0 and not raft.recovering and _first_command(raft) is None
    else:
        gives_way = _rank(own) < (message.precedence, other)
    if gives_way and own.cluster_id in message.replaced_clusters:
        raft.removed = True
        raft.replaced_by = other
        raft.become_follower(raft.term, None)


def _rank(header: Header) -> tuple[int, str]:
    return header.precedence, header.cluster_id
