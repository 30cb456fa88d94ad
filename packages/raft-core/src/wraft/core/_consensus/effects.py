"""The inputs and the output of `Raft.step`."""

from collections.abc import Mapping, Sequence
from types import MappingProxyType
from typing import TypeAlias

from msgspec import Struct

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.log import Snapshot
from wraft.core._types import (
    AUTOMATIC,
    Entry,
    Index,
    NodeId,
    Release,
    RequestId,
    Role,
    Term,
    WriteId,
)
from wraft.core._wire.messages import Answer, Header, LogSurvey, Message, Operation, OperationReply
from wraft.core._wire.records import Incarnation

# --- inputs -------------------------------------------------------------------------------------


class Received(Struct, frozen=True):
    """A message arrived. The transport has authenticated `sender`."""

    sender: NodeId
    message: Message


class Proposed(Struct, frozen=True):
    """A client of this member proposes a command, of at most `MAX_PROPOSAL_BYTES`.

    `request` identifies it in `Output.proposers` or `Output.answers`.
    """

    request: RequestId
    data: bytes


class ReadRequested(Struct, frozen=True):
    """A client of this member requests a linearizable read. `Output.reads` says when it is ready.

    Messages can be lost, so the client must retry, each time with a number that this member has
    never used, even before a restart.
    """

    request: RequestId


class OperationRequested(Struct, frozen=True):
    """A client of this member requests an operation from the leader, or a log survey.

    The leader's reply appears in `Output.replies`, and replies to a survey in
    `Raft.log_summaries`. Retry under the same name: the operation is performed only once.
    """

    operation: Operation | LogSurvey


class Persisted(Struct, frozen=True):
    """The write with this id is durable, and so are all earlier ones."""

    write_id: WriteId


class Applied(Struct, frozen=True):
    """The results of entries that other members proposed, to be sent back to those members."""

    answers: tuple[tuple[NodeId, Answer], ...]


class UpgradeOffered(Struct, frozen=True):
    """This member has migrated a copy of its state to its own release, `new`."""

    old: Release
    new: Release


class ApplyFailed(Struct, frozen=True):
    """The state cannot apply an entry or a snapshot (`extensions.releases`).

    It reflects all entries up to `applied_index` (0 if unknown), and gets no more until a
    restart, or until a leader's snapshot replaces the entry.
    """

    applied_index: Index


class SnapshotTaken(Struct, frozen=True):
    """`data` is the state after entry `index`, which must be `Raft.applied_index`."""

    index: Index
    data: bytes
    keeps_trailing: bool = True
    """False if the entries were slow to apply, so that a peer is better off with the snapshot."""


class Declared(Struct, frozen=True):
    """The data of the NOOP with which this member begins its terms. A leader also appends it."""

    data: bytes


class Marked(Struct, frozen=True):
    """A leader appends a NOOP with this data (a mark). Other members ignore this."""

    data: bytes


class Closing(Struct, frozen=True):
    """This member is about to stop. If it leads, it accepts no more proposals in this term."""


class PeersChanged(Struct, frozen=True):
    """The transport is now connected to these peers, members or not."""

    connected: frozenset[NodeId]


class HeaderReceived(Struct, frozen=True):
    """A peer's header has changed (`membership.other_clusters`)."""

    peer: NodeId
    header: Header


class Unreachable(Struct, frozen=True):
    """The transport could not send a message to `peer`.

    `next_index` is the message's first entry; all earlier ones were sent. If it is 0, anything
    unacknowledged may be lost. `offset` is set if the message was a snapshot chunk.
    """

    peer: NodeId
    next_index: Index = 0
    offset: int | None = None


class Bootstrap(Struct, frozen=True):
    """Start a cluster with this id, unless one is known (`_consensus.membership.bootstrap`)."""

    cluster: str
    awaits_voters: bool = False
    by: str = AUTOMATIC


class StepDown(Struct, frozen=True):
    """This member is about to stop. If it leads, another voter campaigns immediately.

    In any role, it persists its commit index, so that it can apply as much if it restarts alone.
    """


Input: TypeAlias = (
    Received
    | Proposed
    | ReadRequested
    | OperationRequested
    | Persisted
    | Applied
    | ApplyFailed
    | UpgradeOffered
    | SnapshotTaken
    | Declared
    | Marked
    | Closing
    | PeersChanged
    | HeaderReceived
    | Unreachable
    | Bootstrap
    | StepDown
)

# --- output -------------------------------------------------------------------------------------


class Write(Struct, frozen=True):
    """A journal record, which must be persisted atomically.

    The log is truncated from `truncate_from` (unless that is 0), then `entries` are appended.
    """

    id: WriteId
    term: Term
    voted_for: NodeId | None
    truncate_from: Index
    entries: Sequence[Entry]
    sync: bool
    """The term, the vote, the configuration or the incarnation is new, and must never be lost."""
    commit_index: Index = 0
    incarnation: Incarnation | None = None
    """Not None if and only if `sync` is set."""


class Checkpoint(Struct, frozen=True):
    """A journal record that replaces all earlier ones. It is numbered like a `Write`.

    `entries` start after `base_index`, which may be before the snapshot.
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
    """As in a `Write`. If set, a synced record with these changes must be stored first."""


class Send(Struct):
    """A message to each peer in `to`. Send it only when the write `after` is durable."""

    to: tuple[NodeId, ...]
    message: Message
    after: WriteId = 0


class Output(Struct):
    """The effects of a step. Execute `install` and then `apply` before the next step.

    Everything else may happen in any order, subject to `Send.after`.
    """

    deadline: float
    """The latest time at which to call `step` again, or `inf` if there is no need."""
    write: Write | Checkpoint | None = None
    sends: Sequence[Send] = []
    install: Snapshot | None = None
    """A snapshot with which to replace the state."""
    apply: Sequence[Entry] = ()
    proposers: Mapping[Index, tuple[NodeId, RequestId]] = MappingProxyType({})
    """The origin (or `LOCAL`) and request of the entries in `apply` that this leader accepted."""
    answers: Sequence[Answer] = ()
    """The results of this member's proposals that are not in `proposers`."""
    reads: Sequence[RequestId] = ()
    """Reads that are linearizable after `apply` is applied and before the next step."""
    replies: Sequence[OperationReply] = ()
    incompatible: Sequence[tuple[NodeId, str]] = ()
    """Peers that sent a newer format, and keepers that were rolled back, with what to do."""
    wants_snapshot: bool = False
    """Whether to take a snapshot of the state, even if none is due."""
    role: Role | None = None
    """The new role, if it changed."""
    configuration: Configuration | None = None
    """The new configuration, if it changed."""
