"""Changes of the members that a client requests: whether one is possible, and its result.

``consensus.cluster.membership`` decides when a leader makes them.
"""

from collections import Counter

from msgspec.structs import replace

from wraft.core.configuration.configuration import MAX_CHOSEN, Configuration
from wraft.core.types import NodeId
from wraft.core.wire.operations import MembersChange


def apply_change(configuration: Configuration, change: MembersChange, name: str) -> Configuration:
    """Return the configuration after the change. The present one must not be joint.

    The result is the same if a part of the change is already made. So another leader can finish it.
    """
    voters = {*configuration.voters, *change.add, *change.promote}
    voters.difference_update(change.demote, change.remove)
    learners = {*configuration.learners, *change.learn, *change.demote} - set(change.remove)
    tombstones = configuration.tombstones_with(change.remove)
    target_size = configuration.target_size
    if change.target_size is not None:
        target_size = change.target_size
    elif len(voters) < len(configuration.voters):
        # Otherwise the leader would replace the voters that the client has just removed.
        target_size = len(voters)
    return replace(
        configuration.with_members(voters, learners),
        tombstones=tombstones,
        target_size=target_size,
        change=name,
        chosen=_chosen(configuration, change),
        replaced_clusters=configuration.replaced_clusters_with(change.replace_clusters),
        precedence=max(configuration.precedence, change.precedence),
    )


def _chosen(configuration: Configuration, change: MembersChange) -> tuple[NodeId, ...]:
    """Return the members whose roles clients have chosen, since one last set a target size."""
    named = {*change.add, *change.promote, *change.demote, *change.learn}
    earlier = configuration.chosen if change.target_size is None else ()
    kept = [member for member in earlier if member not in named.union(change.remove)]
    surplus = len(kept) + len(named) - MAX_CHOSEN
    return (*kept[max(surplus, 0) :], *sorted(named))


def why_impossible(configuration: Configuration, change: MembersChange) -> str | None:
    """Return why the change is impossible, or None if it is possible.

    A change that is already made is possible: the client may have repeated its request.
    """
    named = Counter([*change.add, *change.promote, *change.demote, *change.learn, *change.remove])
    others = change.target_size is not None or change.replace_clusters or change.upgrade_state
    if not named and not others:
        return "the change is empty"
    if change.target_size is not None and change.target_size < 0:
        return f"the target size must not be negative: {change.target_size}"
    known = configuration.members | set(configuration.tombstones)
    for members, reason in (
        ({member for member, times in named.items() if times > 1}, "named more than once"),
        (
            (named.keys() - set(change.remove)) & set(configuration.tombstones),
            "removed members cannot return; start again with empty storage and a new id",
        ),
        (
            {*change.promote, *change.demote, *change.remove} - known,
            "not a member of this cluster",
        ),
    ):
        if members:
            return f"{', '.join(sorted(members))}: {reason}"
    if not apply_change(configuration, change, "").voters:
        return "a cluster needs at least one voter"
    return None
