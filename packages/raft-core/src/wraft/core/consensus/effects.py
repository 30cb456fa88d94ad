"""The inputs and the output of ``Raft.step``."""

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import TypeAlias

from msgspec import Struct

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.log import Snapshot
from wraft.core.types import Entry, Index, NodeId, RequestId, Role, Term, WriteId
from wraft.core.wire.messages import Answer, Header, LogSurvey, Message, Operation, OperationReply
from wraft.core.wire.records import Incarnation

# --- inputs -------------------------------------------------------------------------------------


class Received(Struct, frozen=True):
    """A message arrived. The transport guarantees ``sender``."""

    sender: NodeId
    message: Message


class Proposed(Struct, frozen=True):
    """A client of this member proposes a command, of at most ``MAX_PROPOSAL_BYTES``.

    ``request`` identifies it in ``Output.resolved`` or ``Output.answers``. ``state_version`` is as
    in a ``ForwardedProposal``.
    """

    request: RequestId
    data: bytes
    state_version: int = 0


class ReadRequested(Struct, frozen=True):
    """A client of this member wants a linearizable read. ``Output.reads`` says when it is safe.

    Messages may get lost. Then request it again, with a number that this member has never used, not
    even before a restart.
    """

    request: RequestId


class OperationRequested(Struct, frozen=True):
    """A client of this member requests an operation of the leader, or a log survey.

    The leader's reply is in ``Output.replies``. Messages may get lost: request the operation again
    under the same name, and it is done once. The replies to a survey are in ``Raft.log_summaries``.
    """

    operation: Operation | LogSurvey


class Persisted(Struct, frozen=True):
    """The write with this id is durable, and so are all earlier ones."""

    write_id: WriteId


class Applied(Struct, frozen=True):
    """The results of entries that other members proposed. They are sent to these members."""

    answers: tuple[tuple[NodeId, Answer], ...]


class ApplyFailed(Struct, frozen=True):
    """The state cannot apply an entry or a snapshot (``extensions.state_versions``).

    It contains all entries up to ``applied_index``, and gets no more until the next start. 0: this
    is not known.
    """

    applied_index: Index


class SnapshotTaken(Struct, frozen=True):
    """``data`` is the state after entry ``index``, which must be ``Raft.applied_index``.

    With ``is_copy`` it is another member's, of a later entry that is committed and durable here.
    """

    index: Index
    data: bytes
    keeps_trailing: bool = True
    """False: the entries were slow to apply, so a peer that lacks them should get the snapshot."""
    is_copy: bool = False


class PeersChanged(Struct, frozen=True):
    """The transport is now connected to these peers, members or not."""

    connected: frozenset[NodeId]


class HeaderReceived(Struct, frozen=True):
    """A peer says something else about itself than before (``membership.other_clusters``)."""

    peer: NodeId
    header: Header


class Unreachable(Struct, frozen=True):
    """The transport refused a message to ``peer``, so it will not arrive.

    ``next_index`` is the first entry in it: all before that were sent. 0: everything without a
    reply may be lost. ``offset`` is set if it was a chunk of a snapshot.
    """

    peer: NodeId
    next_index: Index = 0
    offset: int | None = None


class Bootstrap(Struct, frozen=True):
    """Start a cluster with this id, unless one is known (``consensus.membership.bootstrap``)."""

    cluster: str
    awaits_voters: bool = False
    by: str = ""


class StepDown(Struct, frozen=True):
    """This member is about to stop. If it leads, another voter starts an election at once.

    In every role it writes its commit index now, so that it can apply as much when it starts alone.
    """


Input: TypeAlias = (
    Received
    | Proposed
    | ReadRequested
    | OperationRequested
    | Persisted
    | Applied
    | ApplyFailed
    | SnapshotTaken
    | PeersChanged
    | HeaderReceived
    | Unreachable
    | Bootstrap
    | StepDown
)

# --- output -------------------------------------------------------------------------------------


class Write(Struct, frozen=True):
    """A journal record. It must become durable completely or not at all.

    Entry ``truncate_from`` and all after it are removed (0: none), then ``entries`` are appended.
    """

    id: WriteId
    term: Term
    voted_for: NodeId | None
    truncate_from: Index
    entries: Sequence[Entry]
    sync: bool
    """The term, the vote, the configuration or the incarnation is new, and must never get lost."""
    commit_index: Index = 0
    """The highest index that this member knows to be committed."""
    incarnation: Incarnation | None = None
    """Not None if and only if ``sync`` is set."""


class Checkpoint(Struct, frozen=True):
    """A journal record that replaces all earlier ones. Its ``id`` continues those of the writes.

    ``entries`` start after ``base_index``, which may be before the snapshot.
    """

    id: WriteId
    term: Term
    voted_for: NodeId | None
    snapshot: Snapshot
    base_index: Index
    base_term: Term
    entries: Sequence[Entry]
    commit_index: Index
    incarnation: Incarnation = Incarnation()
    sync: bool = False
    """As in a ``Write``. Then a synced record with these changes must be stored first."""


class Send(Struct):
    """A message to each peer in ``to``. Send it only when the write ``after`` is durable."""

    to: tuple[NodeId, ...]
    message: Message
    after: WriteId = 0


class Output(Struct):
    """What to do after a step. Before the next step, install ``install`` and then apply ``apply``.

    The order of everything else is free, except for ``Send.after``.
    """

    deadline: float
    """Call ``step`` again at this time at the latest; ``inf``: there is no need to."""
    write: Write | Checkpoint | None = None
    sends: Sequence[Send] = []
    install: Snapshot | None = None
    """Replace the state by this one."""
    apply: Sequence[Entry] = ()
    resolved: Mapping[Index, tuple[NodeId, RequestId]] = MappingProxyType({})
    """The entries of ``apply`` that were proposed to this leader, and by whom; "" is itself."""
    answers: Sequence[Answer] = ()
    """The results of this member's proposals that are not in ``resolved``."""
    reads: Sequence[RequestId] = ()
    """Reads that are linearizable after ``apply`` is applied and before the next step."""
    replies: Sequence[OperationReply] = ()
    """The replies to operations that this member requested."""
    incompatible: Sequence[tuple[NodeId, str]] = ()
    """Peers that sent what only a later version can read, with a message for the user."""
    role: Role | None = None
    """The new role, if it changed."""
    configuration: Configuration | None = None
    """The new configuration in force, if it changed."""
