"""The messages between members.

Each is a frozen Struct that encodes as an array, so the order of its fields is part of the format.
A new field goes to the end and has a default; any other change needs a new version, see
``message_codec``. A message does not name its sender: the transport knows it, and a peer could lie.
"""

from typing import TypeAlias

from msgspec import Struct

from wraft.core.types import Index, RequestId, Term
from wraft.core.wire.datagrams import Datagrams
from wraft.core.wire.entries import Entry
from wraft.core.wire.operations import ForwardedChange, OperationReply, TransferRequest
from wraft.core.wire.proposals import Forward, ForwardReply


class RequestVote(Struct, frozen=True, array_like=True, tag=1, gc=False):
    """Asks for a vote in ``term``. A pre-vote (``pre``) asks whether the vote would be granted.

    A pre-vote changes no term (thesis, 9.6). ``transfer``: the leader asked for this election, so
    the receiver votes although it hears from a leader (thesis, 3.10). ``bootstrap_expect``: the
    candidate has no cluster, and starts one with this number of voters
    (``consensus.cluster.bootstrap``).
    """

    term: Term
    last_log_index: Index
    last_log_term: Term
    pre: bool
    transfer: bool = False
    bootstrap_expect: int = 0


class VoteReply(Struct, frozen=True, array_like=True, tag=2, gc=False):
    """``term`` is the sender's own, but a granted pre-vote repeats the requested term.

    ``recovering``: the sender grants no votes at present, see AppendReply.
    """

    term: Term
    granted: bool
    pre: bool
    recovering: bool = False


class AppendEntries(Struct, frozen=True, array_like=True, tag=3):
    """Replicates entries; without entries it is the heartbeat (paper, figure 2).

    ``read_round`` numbers the latest round of heartbeats that the leader began for reads
    (``consensus.read_index``). ``idle``: the next heartbeat comes later than usual
    (``consensus.idle_heartbeats``).
    """

    term: Term
    prev_log_index: Index
    prev_log_term: Term
    commit_index: Index
    entries: tuple[Entry, ...]
    read_round: int = 0
    idle: bool = False


class AppendReply(Struct, frozen=True, array_like=True, tag=4, gc=False):
    """The reply to AppendEntries. It is sent when all that it acknowledges is durable.

    Accepted: the logs match up to ``match_index``. Rejected: ``match_index`` repeats
    ``prev_log_index``, and the logs can match at ``hint_index``, of ``hint_term``, at best (the
    conflict hint of paper, 5.3). ``read_round`` repeats the latest one that is answered.

    ``memory_epoch`` counts how often the sender's storage may have lost records that it had
    acknowledged. ``recovering``: no leader has confirmed yet that it has them again
    (``consensus.amnesia``). ``cloned``: terms and votes may be lost as well
    (``consensus.clone_recovery``). ``exhausted_at`` is as in the header.
    """

    term: Term
    accepted: bool
    match_index: Index
    hint_index: Index = 0
    hint_term: Term = 0
    read_round: int = 0
    memory_epoch: int = 0
    recovering: bool = False
    cloned: bool = False
    exhausted_at: Index = 0


class InstallSnapshot(Struct, frozen=True, array_like=True, tag=7, gc=False):
    """A chunk of a snapshot, for a peer that needs compacted entries (paper, section 7).

    The snapshot replaces the log up to ``last_index``, of ``last_term``. It has ``size`` bytes and
    the SHA-256 ``digest``; ``data`` starts at ``offset``. Without data the message is a probe:
    it asks how many bytes the peer has, and ``offset`` is its number. ``read_round`` as in
    AppendEntries.
    """

    term: Term
    last_index: Index
    last_term: Term
    size: int
    digest: bytes
    offset: int
    data: bytes
    read_round: int = 0


class SnapshotReply(Struct, frozen=True, array_like=True, tag=8, gc=False):
    """The sender has the first ``offset`` bytes of the snapshot.

    ``probe`` repeats the number of the probe; it is 0 in the reply to a chunk. Once the whole
    snapshot is durable the sender replies with AppendReply instead. ``read_round`` repeats that of
    the message; ``memory_epoch``, ``recovering`` and ``cloned`` as in AppendReply.
    """

    term: Term
    digest: bytes
    offset: int
    probe: int
    read_round: int = 0
    memory_epoch: int = 0
    recovering: bool = False
    cloned: bool = False


class ReadIndex(Struct, frozen=True, array_like=True, tag=9, gc=False):
    """Asks the leader for the index that a linearizable read must have applied.

    The sender chooses the number ``request``. The message has no term: only a member that leads can
    confirm it, and all others ignore it.
    """

    request: RequestId


class ReadIndexReply(Struct, frozen=True, array_like=True, tag=10, gc=False):
    """All that was acknowledged before the request is at or below ``read_index``.

    It has no term: a quorum confirmed it after the request, so it holds under any leader.
    """

    request: RequestId
    read_index: Index


class TimeoutNow(Struct, frozen=True, array_like=True, tag=11, gc=False):
    """The leader of ``term`` asks the receiver to start an election at once (thesis, 3.10)."""

    term: Term


class Removal(Struct, frozen=True, array_like=True, tag=15, gc=False):
    """A configuration that committed at or before ``index`` removed the receiver from the cluster.

    The receiver may never get that entry: removed members are sent no entries. ``term`` is the
    sender's.

    With ``replaced_clusters`` the sender is of another cluster, which goes on in place of these.
    Its configuration has this ``precedence``. ``if_empty``: only if the receiver's log has no
    command.
    """

    index: Index
    term: Term = 0
    replaced_clusters: tuple[str, ...] = ()
    precedence: int = 0
    if_empty: bool = False


class Recovered(Struct, frozen=True, array_like=True, tag=16, gc=False):
    """The leader of ``term`` confirms that the receiver has recovered in this ``memory_epoch``.

    It has again all that it may have acknowledged in earlier ones (``consensus.amnesia``).
    """

    term: Term
    memory_epoch: int


class LogSurvey(Struct, frozen=True, array_like=True, tag=17, gc=False):
    """Asks a peer for a LogSummary while there is no leader (``consensus.log_survey``)."""


class LogSummary(Struct, frozen=True, array_like=True, tag=18, gc=False):
    """The end of the sender's durable log, and the highest index that it knows to be committed.

    ``recovering``: the log may lack acknowledged entries.
    """

    last_log_index: Index
    last_log_term: Term
    commit_index: Index
    recovering: bool = False


class Acknowledged(Struct, frozen=True, array_like=True, tag=19, gc=False):
    """The receiver has acknowledged entry ``index``, of ``entry_term``, to the leader in ``term``.

    ``memory_epoch`` is the receiver's latest that the leader knows. A receiver without that entry,
    or in an earlier memory epoch, runs from an older journal (``consensus.clone_recovery``). With
    index 0 only ``memory_epoch`` counts.
    """

    term: Term
    index: Index
    entry_term: Term
    memory_epoch: int = 0


class Greeting(Struct, frozen=True, array_like=True, tag=20, gc=False):
    """The first message to a newly connected peer, and the reply to a member of another cluster.

    Its header says which cluster the sender belongs to. The fields say what that cluster has: the
    number of its voters, the highest index that the sender knows to be committed, and whether a
    command was ever committed; None if the sender does not know.
    """

    voters: int
    commit_index: Index
    has_data: bool | None = None


WithTerm: TypeAlias = (
    RequestVote
    | VoteReply
    | AppendEntries
    | AppendReply
    | ForwardReply
    | InstallSnapshot
    | SnapshotReply
    | TimeoutNow
    | Recovered
    | Acknowledged
)
"""Messages to which the rule of terms applies (paper, 5.1)."""

WithoutTerm: TypeAlias = (
    Forward
    | ReadIndex
    | ReadIndexReply
    | TransferRequest
    | ForwardedChange
    | OperationReply
    | Removal
    | LogSurvey
    | LogSummary
    | Greeting
)
"""Messages that are valid in any term."""

Message: TypeAlias = WithTerm | WithoutTerm
"""Messages of the algorithm."""

AnyMessage: TypeAlias = Message | Datagrams
"""All that members send each other."""
