"""Keeping clusters that share a network separate.

Every message has a `Header`. A member ignores the message, including its term, if:

- The two members belong to different clusters, whose terms and logs are unrelated. Clusters can
  share a key if two members each bootstrapped one, if a recovery was forced on two survivors, or if
  a backup was restored (`wraft.core.recovery`).
- They belong to different apps, or only one of them to a draft. If only one of them has a cluster,
  the other stops.

A new member adopts its leader's cluster until it has a configuration. The entries from before a
forced recovery do not name its survivor, so the member stores that separately: another recovery may
have different entries with the same terms. Generations are distinguished by their terms
(`removal.on_other_generation`).

Two clusters stay separate until an operator stops one of them. Its members can then join the other
with empty storages.
"""

from wraft.core._config import STABLE
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.extensions.releases import own_upgrade
from wraft.core._consensus.state import RaftState
from wraft.core._types import (
    ANY_APP,
    DRAFT,
    NO_CLUSTER,
    NO_SURVIVOR,
    NodeId,
    generation_of,
    is_keeper,
)
from wraft.core._wire.messages import NO_HEADER, Header
from wraft.core.errors import WrongApp


def own_header(raft: RaftState) -> Header:
    """Return the header for this member's messages."""
    configuration, generation = raft.configuration, generation_of(raft.term)
    cluster, survivor = configuration.cluster, configuration.survivor
    if not configuration.voters:
        leader = NO_HEADER if raft.leader is None else raft.headers.get(raft.leader, NO_HEADER)
        known = leader.generation == generation
        if cluster == NO_CLUSTER:
            cluster = leader.cluster
        survivor = leader.survivor if known else NO_SURVIVOR
    elif configuration.generation != generation:
        survivor = raft.survivor
    priority = raft.config.voter_priority
    return Header(
        cluster=cluster,
        generation=generation,
        survivor=survivor,
        release=raft.releases.release_number,
        can_apply=raft.releases.can_apply,
        voter_priority=STABLE if priority is None else priority,
        app=raft.app,
        upgrade=own_upgrade(raft),
        is_volatile=bool(raft.config.is_volatile),
        switch_immediately=raft.config.switch_immediately,
        is_draft=raft.releases.release == DRAFT,
    )


def are_separate(own: Header, other: Header) -> bool:
    """Whether the headers belong to different clusters."""
    if own.cluster != other.cluster:
        return NO_CLUSTER not in (own.cluster, other.cluster)
    survivors = {own.survivor, other.survivor} - {NO_SURVIVOR}
    return len(survivors) == 2 and own.generation == other.generation


def is_separate(raft: RaftState, peer: NodeId) -> bool:
    """Whether a peer is in another cluster. This member may have joined one earlier in the step."""
    return are_separate(own_header(raft), raft.headers.get(peer, NO_HEADER))


def are_other_apps(first: str, second: str) -> bool:
    """Whether both app names are known, and differ."""
    return first != second and ANY_APP not in (first, second)


def wrong_app(subject: str, its_app: str, own_app: str) -> WrongApp:
    """Return the error for a member that has found the cluster or the journal of another app."""
    return WrongApp(
        f'{subject} belongs to the app "{its_app}", but this program is "{own_app}", so nothing '
        "was changed. Give each app its own cluster key and storage. If you only renamed the State "
        f'class, add this to it: app_name: ClassVar[str] = "{its_app}"'
    )


def wrong_mode(subject: str, *, is_draft: bool) -> WrongApp:
    """Return the error for a member that expects real data and has found a draft, or vice versa.

    :param is_draft: whether `subject` is the draft
    """
    if is_draft:
        return WrongApp(
            f"{subject} is a draft, but this member expects real data, so nothing was changed. To "
            "continue the draft, pass draft=True or --draft. To keep its data for real, promote a "
            "backup of it: see docs/how_to/drafts.md"
        )
    return WrongApp(
        f"{subject} is real, and has or expects other members, so it cannot become a draft. "
        "Nothing was changed. Remove draft=True or --draft, or give the draft its own storage "
        "and key"
    )


def check_app(subject: str, found: Header | Configuration, own: Header) -> None:
    """Check that a cluster or a peer has this member's app, and is a draft only if this one is.

    :raises WrongApp: a member with this header must not join `subject`
    """
    if are_other_apps(found.app, own.app):
        raise wrong_app(subject, found.app, own.app)
    if found.app != ANY_APP and found.is_draft != own.is_draft:
        raise wrong_mode(subject, is_draft=found.is_draft)


def why_incompatible(own: Header, other: Header) -> str | None:
    """Return why two members' apps are incompatible, or None."""
    if are_other_apps(own.app, other.app):
        return f'it belongs to the app "{other.app}", and this member to "{own.app}"'
    if ANY_APP not in (own.app, other.app) and own.is_draft != other.is_draft:
        return f"only {'this member' if own.is_draft else 'the peer'} was started as a draft"
    return None


def may_join(raft: RaftState, peer: NodeId, own: Header) -> bool:
    """Whether a connected peer can become a member, as far as this leader knows.

    :param own: this leader's `own_header`
    """
    if is_keeper(peer):
        return False  # Only an operator adds keepers.
    header = raft.headers.get(peer)
    if header is None:  # Wait for the greeting that names its app, which may have been lost.
        if own.app == ANY_APP or peer == raft.node_id or peer in raft.configuration.members:
            return True
        return raft.now - raft.connected_since[peer] >= raft.config.election_timeout
    if header == own:  # The common case.
        return True
    return not are_separate(own, header) and why_incompatible(own, header) is None
