"""The messages between members.

Each is a frozen Struct that encodes as an array, so the order of its fields is part of the format.
New fields go at the end and have defaults; any other change needs a new version (`codec`). A
message does not name its sender: the transport knows it, and a peer could lie.
"""

from collections.abc import Sequence
from typing import Annotated, Final, Literal, Protocol, TypeAlias, final

from msgspec import Meta, Struct

from wraft.core._types import (
    ANY_APP,
    ANY_INDEX,
    LOCAL,
    MAX_ITEMS,
    NO_CLUSTER,
    NO_SURVIVOR,
    Count,
    Entry,
    FirstNumber,
    Index,
    Name,
    NodeId,
    Release,
    Requester,
    RequestId,
    Term,
    Time,
)

Entries: TypeAlias = Annotated[tuple[Entry, ...], Meta(max_length=MAX_ITEMS)]
Digest: TypeAlias = Annotated[bytes, Meta(max_length=64)]

# --- elections, entries, snapshots and reads ------------------------------------------------------


class RequestVote(Struct, frozen=True, array_like=True, tag=1, gc=False):
    """Asks for a vote in `term`. A pre-vote (`pre`) asks whether the vote would be granted.

    A pre-vote changes no term (thesis, 9.6). `transfer` means that the leader asked for this
    election, so the receiver votes even though it hears from a leader (thesis, 3.10).
    """

    term: Term
    last_log_index: Index
    last_log_term: Term
    pre: bool
    transfer: bool = False


class VoteReply(Struct, frozen=True, array_like=True, tag=2, gc=False):
    """The reply to RequestVote.

    `term` is the sender's own, except that a granted pre-vote echoes the requested term.
    `recovering` means that the sender cannot vote at present; see AppendReply.
    """

    term: Term
    granted: bool
    pre: bool
    recovering: bool = False


class AppendEntries(Struct, frozen=True, array_like=True, tag=3):
    """Replicates entries; without entries it is a heartbeat (paper, figure 2).

    `read_round` is the leader's latest read round (`_consensus.reads`). `idle` announces that
    the next heartbeat will come later than usual (`extensions.idle_heartbeats`). `lagging`
    lists the voters that do not keep up (`extensions.lagging`).
    """

    term: Term
    prev_log_index: Index
    prev_log_term: Term
    commit_index: Index
    entries: Entries
    read_round: Count = 0
    idle: bool = False
    lagging: Annotated[tuple[NodeId, ...], Meta(max_length=MAX_ITEMS)] = ()


class AppendReply(Struct, frozen=True, array_like=True, tag=4, gc=False):
    """The reply to AppendEntries, sent once everything that it acknowledges is durable.

    If accepted, the logs match up to `match_index`. If rejected, `match_index` echoes
    `prev_log_index`, and `hint_index` and `hint_term` name the last entry that may match (the
    conflict hint of the paper, 5.3). `read_round` echoes the latest round received.

    `memory_epoch` counts how often the sender's storage may have lost records that it had
    acknowledged. `recovering` means that no leader has yet confirmed that it has them again
    (`extensions.amnesia`).
    """

    term: Term
    accepted: bool
    match_index: Index
    hint_index: Index = 0
    hint_term: Term = 0
    read_round: Count = 0
    memory_epoch: Count = 0
    recovering: bool = False


class InstallSnapshot(Struct, frozen=True, array_like=True, tag=7, gc=False):
    """A chunk of a snapshot, for a peer that needs compacted entries (paper, section 7).

    The snapshot replaces the log up to `last_index`, whose term is `last_term`. It has `size`
    bytes and the SHA-256 `digest`; `data` starts at `offset`. A message without data is a
    probe, numbered by `offset`, that asks how many bytes the peer has. `read_round` is as in
    AppendEntries.
    """

    term: Term
    last_index: FirstNumber
    last_term: Term
    size: Count
    digest: Digest
    offset: Count
    data: bytes
    read_round: Count = 0

    @property
    def probe(self) -> int:
        """The number of this probe, or 0 for a chunk."""
        return 0 if self.data else self.offset


class SnapshotReply(Struct, frozen=True, array_like=True, tag=8, gc=False):
    """The sender has the first `offset` bytes of the snapshot.

    `probe` echoes the probe's number, or is 0 in reply to a chunk. Once the snapshot is durable,
    AppendReply is sent instead. The last three fields are as in AppendReply.
    With an empty digest, a keeper asks for a snapshot that includes the entry `offset`.
    """

    term: Term
    digest: Digest
    offset: Count
    probe: Count
    read_round: Count = 0
    memory_epoch: Count = 0
    recovering: bool = False

    @property
    def asks_for_snapshot(self) -> bool:
        """Whether a keeper asks for a snapshot that includes the entry `offset`."""
        return not self.digest


class ReadIndex(Struct, frozen=True, array_like=True, tag=9, gc=False):
    """Asks the leader for the index that a linearizable read must have applied.

    The sender chooses the number `request`. The message has no term: only the leader can confirm
    it, and other members ignore it.
    """

    request: RequestId


class ReadIndexReply(Struct, frozen=True, array_like=True, tag=10, gc=False):
    """Every write acknowledged before the request is at or below `read_index`.

    It has no term: a quorum confirmed it after the request, so it holds under any leader.
    """

    request: RequestId
    read_index: Index


class TimeoutNow(Struct, frozen=True, array_like=True, tag=11, gc=False):
    """The leader of `term` asks the receiver to start an election immediately (thesis, 3.10)."""

    term: Term


# --- the logs of keepers (`wraft.core._keeper`) -------------------------------------------------


class FetchLog(Struct, frozen=True, array_like=True, tag=22, gc=False):
    """Asks a keeper where its log ends, and for about `limit` bytes of what follows `after`.

    If that is compacted, it asks for the chunk of the snapshot at `offset`.
    """

    after: Index
    limit: Count = 0
    offset: Count = 0

    @property
    def is_poll(self) -> bool:
        """Whether it only asks where the log ends."""
        return self.limit == 0


class FetchReply(Struct, frozen=True, array_like=True, tag=23):
    """A keeper's term and the end of its log, with the `entries` or the `chunk` requested.

    `after_term` is the term at `request.after`, or None if that entry is missing or compacted.
    `commit_term` is the term at `commit_index`. `leader_silence` is the number of
    milliseconds since the keeper last heard from a leader, or None if none is connected.
    `time` is the keeper's wall clock (`_driver.clock.clock_check`).
    """

    term: Term
    last_index: Index
    last_term: Term
    commit_index: Index
    request: FetchLog
    after_term: Term | None
    commit_term: Term | None = None
    entries: Entries = ()
    chunk: InstallSnapshot | None = None
    leader_silence: Count | None = None
    leader_is_idle: bool = False
    time: Time | None = None


# --- proposals to the leader, and their results ---------------------------------------------------


APPLIED: Final = 0
"""Committed and applied; `data` is the encoded result."""
FAILED: Final = 1
"""Committed, but `State.apply` raised on every member; `data` is the error in UTF-8."""
NOT_LEADER: Final = 2
"""Not appended: the receiver is not the leader."""
OVERLOADED: Final = 3
"""Not appended: a limit was reached."""
UNKNOWN: Final = 4
"""Appended, but the leader lost its role before the entry committed: it may still commit."""
EXPIRED: Final = 5
"""Committed but not applied: the client's session has expired (`_state_machine.sessions`)."""

AnswerStatus: TypeAlias = Literal[0, 1, 2, 3, 4, 5]


class ForwardedProposal(Struct, frozen=True, array_like=True, gc=False):
    """One proposal, numbered `request` by the member that made it."""

    request: FirstNumber
    data: bytes


class Forward(Struct, frozen=True, array_like=True, tag=5):
    """Proposals from a follower to the member that it believes to be the leader."""

    proposals: tuple[ForwardedProposal, ...]


class Answer(Struct, frozen=True, array_like=True, gc=False):
    """The result of one proposal."""

    request: RequestId
    status: AnswerStatus
    data: bytes = b""


class ForwardReply(Struct, frozen=True, array_like=True, tag=6):
    """The results of forwarded proposals.

    `commit_index` lets the proposer apply them immediately. It is the leader's commit index,
    capped at the receiver's match index. A receiver in another term ignores it.
    """

    term: Term
    commit_index: Index
    answers: tuple[Answer, ...]


# --- operations: changes of the members, and leadership transfers ---------------------------------


DONE: Final = 0
"""The change is committed; `index` is that of the configuration."""
TRY_AGAIN: Final = 1
"""Nothing was changed, for a temporary reason."""
STALE: Final = 2
"""Nothing was changed: another change came first; `change` names it, `index` is its entry."""
REFUSED: Final = 3
"""Nothing was changed, for a permanent reason."""
NO_LEADER: Final = 4
"""No leader is known, so none was asked. Only for this member's clients: it is never sent."""

OperationStatus: TypeAlias = Literal[0, 1, 2, 3, 4]


class TransferRequest(Struct, frozen=True, array_like=True, tag=12, gc=False):
    """Asks the leader to transfer leadership to `to`, or if None, to the best voter.

    `name` is unique among all operations of all members. `attempt` counts how often this
    operation was requested.
    """

    name: Name
    attempt: Count
    to: NodeId | None


class MembersChange(Struct, frozen=True, array_like=True):
    """An idempotent membership change, which names each id at most once.

    Most fields are as in `Admin.change_members`. A `target_size` of None leaves it unchanged,
    unless the change reduces the number of voters, which then becomes the target. `keepers`,
    unless None, become the only voters. `metadata` pairs names with new values, or with None to
    delete them.
    """

    add: tuple[NodeId, ...] = ()
    demote: tuple[NodeId, ...] = ()
    remove: tuple[NodeId, ...] = ()
    target_size: Count | None = None
    keepers: tuple[NodeId, ...] | None = None
    metadata: tuple[tuple[Name, bytes | None], ...] = ()
    by: Requester = ""


class ForwardedChange(Struct, frozen=True, array_like=True, tag=13):
    """Asks the leader to change the members. `name` and `attempt` are as in TransferRequest.

    This is a compare-and-swap: `expected_change` must name the latest requested change or this
    one, and `expected_index`, unless it is `ANY_INDEX`, must be the index of the configuration.
    """

    name: Name
    attempt: Count
    change: MembersChange
    expected_change: Name
    expected_index: Index = ANY_INDEX


class OperationReply(Struct, frozen=True, array_like=True, tag=14, gc=False):
    """The leader's reply to a TransferRequest or a ForwardedChange.

    A successful transfer has no reply: the client sees the new leader instead. `change` names the
    latest change made, or the requested one if the leader's log contains it.
    """

    name: Name
    attempt: Count
    status: OperationStatus
    reason: str = ""
    index: Index = 0
    change: Name = ""


Operation: TypeAlias = TransferRequest | ForwardedChange
"""What a member can ask of the leader apart from commands and reads."""


# --- removals, lost records and other clusters ----------------------------------------------------


class Removal(Struct, frozen=True, array_like=True, tag=15, gc=False):
    """A configuration that committed at or before `index` removed the receiver from the cluster.

    The receiver may never get that entry: removed members are sent no entries. `term` is the
    sender's.
    """

    index: Index
    term: Term = 0


class Recovered(Struct, frozen=True, array_like=True, tag=16, gc=False):
    """The leader of `term` confirms that the receiver has recovered in this `memory_epoch`.

    It has regained everything that it may have acknowledged earlier (`extensions.amnesia`).
    """

    term: Term
    memory_epoch: Count


class LogSurvey(Struct, frozen=True, array_like=True, tag=17, gc=False):
    """Asks a peer for a LogSummary while there is no leader (`membership.bootstrap`)."""


class LogSummary(Struct, frozen=True, array_like=True, tag=18, gc=False):
    """The end of the sender's durable log, and the highest index that it knows to be committed.

    `recovering` means that acknowledged entries may be missing; `closed` is as in `Status`.
    """

    last_log_index: Index
    last_log_term: Term
    commit_index: Index
    recovering: bool = False
    closed: bool = False


class Acknowledged(Struct, frozen=True, array_like=True, tag=19, gc=False):
    """The receiver has acknowledged entry `index`, of `entry_term`, to the leader in `term`.

    `memory_epoch` is the receiver's latest epoch known to the leader. A receiver that lacks that
    entry, or is in an earlier epoch, is running from an old journal (`extensions.clones`). If
    `index` is 0, only the epoch is checked.
    """

    term: Term
    index: Index
    entry_term: Term
    memory_epoch: Count = 0


class Greeting(Struct, frozen=True, array_like=True, tag=20, gc=False):
    """The first message to a newly connected peer, and the reply to a member of another cluster.

    Its header identifies the sender's cluster, and its fields give that cluster's number of voters
    and the highest index that the sender knows to be committed. `time` is the sender's wall clock,
    and `asks_time` requests a greeting in return (`_driver.clock`). With `is_full`, a leader
    tells the receiver that it has no place for it (`_driver.peers.full_cluster`). `version` says
    which entries the sender can apply (`_driver.peers.versions`).
    """

    voters: Count
    commit_index: Index
    time: Time | None = None
    asks_time: bool = False
    is_full: bool = False
    version: Count = 0


# --- application messages, which are not replicated (`_driver.peers.datagrams`) -------------------


MAX_DATAGRAM_BYTES: Final = 16 * 1024
"""The maximum size of the data in one datagram."""


class Datagram(Struct, frozen=True, array_like=True, gc=False):
    """One application message.

    `sender` is the originating member, or `LOCAL` if that is the sender of the `Datagrams`.
    `to` asks the receiver to relay it to that member, or to `ALL_MEMBERS`. If None, it is for
    the receiver.
    """

    data: bytes
    sender: NodeId = LOCAL
    to: NodeId | None = None


@final
class Datagrams(Struct, frozen=True, array_like=True, tag=21):
    """Datagrams that are sent at the same time. The algorithm never sees them."""

    datagrams: tuple[Datagram, ...]


# --- copies of the state (`_driver.peers.state_transfer`) -----------------------------------------


@final
class StateRequest(Struct, frozen=True, array_like=True, tag=40, gc=False):
    """Asks for the receiver's state from `offset` on, if it has applied more than `newer_than`.

    `request` is the same number for all chunks of one copy.
    """

    request: Count
    newer_than: Index
    offset: Count


@final
class StateChunk(Struct, frozen=True, array_like=True, tag=41, gc=False):
    """A chunk of the sender's state at `index` (0 if it has none), of `size` bytes in all."""

    request: Count
    index: Index
    size: Count
    offset: Count
    data: bytes
    metadata: tuple[tuple[Name, bytes], ...] = ()
    """The cluster's metadata at `index`. Only the first chunk has it."""


# --- digests of the state (`_driver.agreement.rounds`) ------------------------------------------


@final
class DigestRequest(Struct, frozen=True, array_like=True, tag=42, gc=False):
    """The leader's request, in a numbered round, for the digest of the state at `index`."""

    leader_term: Term
    round: Count
    index: Index


@final
class DigestReply(Struct, frozen=True, array_like=True, omit_defaults=True, tag=43, gc=False):
    """The sender's digest, or empty if it has none.

    `agreed_index` is the latest index at which the sender's state matched another member's.
    `warns` means that the sender knows of a problem, and so needs another verdict. `differs` means
    that its state contradicts a mark, so that it is corrupt whatever the others have.
    A reply to round 0, which never exists, asks for a round.
    """

    leader_term: Term
    round: Count
    digest: bytes
    agreed_index: Index
    warns: bool
    differs: bool = False


@final
class DigestVerdict(Struct, frozen=True, array_like=True, tag=44):
    """Which members have the cluster's state, and which are corrupt.

    Without a winner, all are `tied`. `agreed_index` is the lowest among the corrupt or tied.
    """

    leader_term: Term
    round: Count
    right: tuple[NodeId, ...]
    corrupt: tuple[NodeId, ...]
    agreed_index: Index
    tied: tuple[NodeId, ...] = ()


DigestMessage: TypeAlias = DigestRequest | DigestReply | DigestVerdict


# --- setting the time back (`_driver.clock.set_back`) ---------------------------------------------


@final
class TimeRequest(Struct, frozen=True, array_like=True, tag=45, gc=False):
    """Asks the leader to set the log's time back to that of the clocks."""

    request: Count
    by: Requester = ""


@final
class TimeReply(Struct, frozen=True, array_like=True, tag=46, gc=False):
    """Without a `refusal`, the leader has proposed the entry. It may still be lost."""

    request: Count
    refusal: str = ""


# --- all messages ---------------------------------------------------------------------------------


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
"""Messages to which the term rule applies (paper, 5.1)."""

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
    | FetchLog
    | FetchReply
)
"""Messages that are valid in any term."""

Message: TypeAlias = WithTerm | WithoutTerm
"""Messages of the algorithm."""

DriverMessage: TypeAlias = (
    Datagrams | StateRequest | StateChunk | DigestMessage | TimeRequest | TimeReply
)
"""Messages that the algorithm never sees."""

AnyMessage: TypeAlias = Message | DriverMessage


# --- the header: what the sender says about itself ------------------------------------------------


class Header(Struct, frozen=True, array_like=True):
    """What a member announces about itself. New fields go at the end and have defaults.

    - `cluster`: the id of its cluster, or `NO_CLUSTER`.
    - `generation`: the number of forced recoveries; `survivor` names the latest, if known.
    - `release`: the number of its own release.
    - `can_apply`: False if it has stopped at an entry that it cannot apply.
    - `voter_priority`, `is_volatile` and `switch_immediately`: from its `Config`.
    - `app`: the name of its State; a keeper has none.
    - `upgrade`: the cluster's release and its own, if it offers to switch.
    - `is_draft`: whether it was started as a member of a draft.
    """

    cluster: Name = NO_CLUSTER
    generation: Count = 0
    survivor: Name = NO_SURVIVOR
    release: Count = 0
    can_apply: bool = True
    voter_priority: Count = 2
    app: Name = ANY_APP
    upgrade: tuple[Release, Release] | None = None
    is_volatile: bool = False
    switch_immediately: bool = False
    is_draft: bool = False

    @property
    def origin(self) -> tuple[str, int, str]:
        """The bootstrap and the recovery. Terms identify entries only within one origin."""
        return self.cluster, self.generation, self.survivor

    @property
    def cluster_id(self) -> str:
        """An id that also distinguishes clusters created by different forced recoveries."""
        return f"{self.cluster}/{self.survivor}" if self.survivor else self.cluster


NO_HEADER: Final = Header()


# --- batches: entries, proposals and answers in messages of limited size --------------------------


ITEM_OVERHEAD: Final = 34
"""The bytes that an encoded item may need in addition to its data."""


class Item(Protocol):
    """An entry, a forwarded proposal or an answer."""

    @property
    def data(self) -> bytes: ...


def fitting(items: Sequence[Item], limit: int) -> int:
    """Return how many leading items fit in `limit` bytes, but at least 1."""
    size = 0
    for position, item in enumerate(items):
        size += len(item.data) + ITEM_OVERHEAD
        if size > limit and position:
            return position
    return len(items)


def batches[T: Item](items: Sequence[T], limit: int) -> list[tuple[T, ...]]:
    """Return the items in order, in groups of at most `limit` bytes."""
    if len(items) == 1:
        return [tuple(items)]
    groups = []
    while items:
        count = fitting(items, limit)
        groups.append(tuple(items[:count]))
        items = items[count:]
    return groups
