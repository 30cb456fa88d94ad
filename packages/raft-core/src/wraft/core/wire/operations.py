"""Messages that ask the leader to change the members or to transfer leadership, and its reply."""

from typing import Final, Literal, TypeAlias

from msgspec import Struct

from wraft.core.types import Index, NodeId

DONE: Final = 0
"""The change is committed; ``index`` is that of the configuration."""
TRY_AGAIN: Final = 1
"""Nothing was changed, for a temporary reason."""
STALE: Final = 2
"""Nothing was changed: another change came first; ``change`` names it, ``index`` is its entry."""
REFUSED: Final = 3
"""Nothing was changed, for a permanent reason."""
NO_LEADER: Final = 4
"""No leader is known, so none was asked. Only for this member's clients: it is never sent."""

OperationStatus: TypeAlias = Literal[0, 1, 2, 3, 4]


class TransferRequest(Struct, frozen=True, array_like=True, tag=12, gc=False):
    """Asks the leader to transfer leadership to ``to``; None: to the best voter.

    ``name`` is unique among all operations of all members. ``attempt`` counts how often this
    operation was requested.
    """

    name: str
    attempt: int
    to: NodeId | None


class MembersChange(Struct, frozen=True, array_like=True):
    """A change of the members. It names each id once, and has no effect where it is done already.

    ``add``: members or non-members that become voters. ``promote``: learners that become voters.
    ``demote``: voters that become learners. ``learn``: non-members that become learners.
    ``remove``: members that are removed for ever. ``target_size``: the number of voters up to which
    the cluster grows by itself; 0: the leader's ``Config.target_size``; None: unchanged, but at
    most the new number of voters if this change lowers it. ``replace_clusters``: the ids of other
    clusters in whose place this one goes on, with at least this ``precedence``. ``upgrade_state``:
    use the latest version of the state that all members can apply.
    """

    add: tuple[NodeId, ...] = ()
    promote: tuple[NodeId, ...] = ()
    demote: tuple[NodeId, ...] = ()
    learn: tuple[NodeId, ...] = ()
    remove: tuple[NodeId, ...] = ()
    target_size: int | None = None
    replace_clusters: tuple[str, ...] = ()
    precedence: int = 0
    upgrade_state: bool = False


class ForwardedChange(Struct, frozen=True, array_like=True, tag=13):
    """Asks the leader to change the members; ``name`` and ``attempt`` as in TransferRequest.

    The leader compares before it changes: ``expected_change`` must name the latest requested
    change, or this one; ``expected_index``, unless 0, must be the index of the configuration.
    """

    name: str
    attempt: int
    change: MembersChange
    expected_change: str
    expected_index: Index = 0


class OperationReply(Struct, frozen=True, array_like=True, tag=14, gc=False):
    """The leader's reply to a TransferRequest or a ForwardedChange; ``sentence`` is the reason.

    A successful transfer has no reply: the new leader is the sign of it. ``change`` names the
    latest change made, or the requested one if the leader's log contains it.
    """

    name: str
    attempt: int
    status: OperationStatus
    sentence: str = ""
    index: Index = 0
    change: str = ""


Operation: TypeAlias = TransferRequest | ForwardedChange
"""What a member can ask of the leader apart from commands and reads."""
