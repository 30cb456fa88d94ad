"""The state of one member, and the primitive operations that handlers perform on it.

These change the role, vote, append, truncate and send. `PendingWrites` tracks the changes that
must be persisted, and `Leadership` holds the state that only a leader has.
"""

from collections import deque
from collections.abc import Sequence
from math import inf
from random import Random
from typing import Final

from msgspec import Struct, field

from wraft.core._config import Config
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.effects import Send
from wraft.core._consensus.extension_state import (
    Amnesia,
    FastQuorum,
    Idleness,
    Keepers,
    Lagging,
    ReleaseState,
)
from wraft.core._consensus.log import (
    EncodedSnapshot,
    IncomingSnapshot,
    Log,
    Restored,
    Snapshot,
    prepare_snapshot,
)
from wraft.core._consensus.progress import PeerProgress
from wraft.core._types import (
    CONFIGURATION,
    ELECTION_MASK,
    FOLLOWER,
    LEADER,
    LOCAL,
    Entry,
    Index,
    NodeId,
    RequestId,
    Role,
    Term,
    WriteId,
)
from wraft.core._wire.messages import (
    NO_HEADER,
    UNKNOWN,
    Answer,
    AppendReply,
    ForwardedChange,
    ForwardReply,
    Header,
    LogSummary,
    Message,
    OperationReply,
    TransferRequest,
)
from wraft.core.errors import InvariantBroken

IDLE_EXTRA_TIMEOUTS: Final = 2
"""How many more election timeouts an idle leader and its followers wait for each other."""


class RaftState:
    """The state of one member. Outside of `_consensus` its attributes are read-only.

    `Raft` documents the arguments.
    """

    # CPython's fast attribute access needs either slots or fewer than 30 attributes.
    __slots__ = (
        "accepted_round",
        "accepted_upto",
        "amnesia",
        "answers",
        "app",
        "applied_index",
        "candidacy",
        "commit_index",
        "config",
        "configuration",
        "configuration_index",
        "configurations",
        "confirmed_reads",
        "connected",
        "connected_since",
        "election_deadline",
        "encoded_snapshot",
        "headers",
        "idleness",
        "incoming",
        "incompatible",
        "is_routine",
        "keepers",
        "lagging",
        "leader",
        "leader_heard",
        "leadership",
        "log",
        "log_summaries",
        "node_id",
        "now",
        "pending_writes",
        "releases",
        "removal_notice_since",
        "removed",
        "removed_by_recovery",
        "replies",
        "reported",
        "rng",
        "role",
        "sends",
        "snapshot",
        "survivor",
        "term",
        "time",
        "tombstones",
        "uncommitted_configuration",
        "unreadable_digest",
        "voted_for",
        "wants_snapshot",
    )  # fmt: skip

    def __init__(  # noqa: PLR0915 - all of the state, in one place
        self,
        config: Config,
        restored: Restored,
        *,
        rng: Random,
        now: float,
        app: str,
    ) -> None:
        self.config = config
        self.rng = rng
        self.now = now
        self.time = 0
        """The `Entry.time` of commands that this step appends."""
        self.node_id: NodeId = restored.node_id
        self.app = app
        """The name of this member's State (`membership.other_clusters`), or `ANY_APP`."""

        self.is_routine = False
        """Whether the latest step only replicated commands and confirmed reads, leaving the status
        unchanged except for its indexes. Only `leave_routine` clears it.
        """

        # Persistent state (paper, figure 2).
        self.term: Term = restored.term
        self.voted_for: NodeId | None = restored.voted_for
        self.log = Log(
            restored.entries, base_index=restored.base_index, base_term=restored.base_term
        )
        self.snapshot: Snapshot | None = restored.snapshot
        self.survivor = restored.incarnation.survivor
        """The `Header.survivor` that came with the first entries, and is stored with them."""

        # Volatile state.
        self.role = FOLLOWER
        self.leader: NodeId | None = None
        self.commit_index: Index = restored.commit_index
        self.applied_index: Index = 0
        """Starts at 0, so that the first step returns the snapshot and the entries to replay."""
        self.pending_writes = PendingWrites(self.log.last_index, self.commit_index, now=now)
        self.candidacy: Candidacy | None = None
        self.leadership: Leadership | None = None

        # Snapshot transfers.
        self.encoded_snapshot: EncodedSnapshot | None = None
        """`snapshot` for peers, encoded when the first peer needs it."""
        self.incoming: IncomingSnapshot | None = None
        """The part of a leader's snapshot that has arrived."""
        self.unreadable_digest: bytes | None = None
        """The digest of a leader's snapshot that only a later version can read."""
        self.wants_snapshot = False
        """See `Output.wants_snapshot`. Whoever sets it must call `leave_routine`."""

        # Peers.
        self.connected: frozenset[NodeId] = frozenset()
        self.connected_since: dict[NodeId, float] = {}
        """When each peer's current connection to this member was established."""
        self.headers: dict[NodeId, Header] = {}
        """The latest header of each peer (`membership.other_clusters`). The dict is replaced on
        every change, so that `_observability` can detect changes cheaply.
        """

        # Members (`membership`).
        self.configurations: list[tuple[Index, Configuration]]
        """Each configuration with its index. The first was in effect before the first entry."""
        self.configuration: Configuration
        """The configuration in effect: the last in the log, committed or not (paper, section 6)."""
        self.configuration_index: Index
        self.uncommitted_configuration: float
        """`configuration_index`; `inf` once this member knows that it is committed."""
        self._start_configurations(self.snapshot, restored.entries)
        self.tombstones: frozenset[NodeId] = frozenset()
        """Members that a committed configuration has removed. Their messages are ignored."""
        self.removed = False
        """The cluster has removed this member, so it must stop."""
        self.removed_by_recovery = False
        """The removal was caused by a forced recovery on another member."""
        self.removal_notice_since = inf
        """When non-members began reporting this member's removal, with no leader heard since."""
        self.log_summaries: dict[NodeId, LogSummary] = {}
        """The replies to a log survey (`membership.bootstrap`). A new leader clears them."""

        # Extensions.
        self.amnesia = Amnesia()
        self.idleness = Idleness()
        self.keepers = Keepers()
        self.lagging = Lagging()
        self.releases = ReleaseState()

        # The election timer.
        self.leader_heard = -inf
        self.election_deadline = now
        """When to start an election, unless a leader makes contact first."""
        # The cluster's only voter need not wait: there can be no other leader.
        if self.configuration.all_voters != {self.node_id}:
            self.reset_election_timer()

        # Output, which the end of each step returns and clears.
        self.sends: list[Send] = []
        self.answers: list[Answer] = []
        self.replies: list[OperationReply] = []
        self.confirmed_reads: list[tuple[Index, RequestId]] = []
        """This member's reads, each waiting for the entry at its index to be applied."""
        self.incompatible: list[tuple[NodeId, str]] = []
        """Peers that sent a newer format, and keepers that were rolled back, with what to do."""
        self.accepted_upto: Index | None = None
        """The last index known to match the leader's log from this step's messages."""
        self.accepted_round = 0
        """The latest read round in these messages."""
        self.reported = (self.role, self.configuration)
        """The role and the configuration in the last output."""

    def leave_routine(self) -> None:
        """Record that this step does more than replicate commands and confirm reads.

        The output of a routine step omits the role, the configuration, replies to operations and
        the wish for a snapshot, so any handler that changes those or the status must call this.
        """
        self.is_routine = False

    # --- roles and votes -------------------------------------------------------------------------

    def become_follower(self, term: Term, leader: NodeId | None) -> None:
        """Become a follower of `leader` (None if unknown) in the current or a newer term."""
        self.leave_routine()
        if term > self.term:
            self.term = term
            self.voted_for = None
            self.pending_writes.hard_state_changed = True
        self.leader = leader
        if leader is not None:
            if not self.configuration.voters:
                self.survivor = self.headers.get(leader, NO_HEADER).survivor
            self.amnesia.forget_peers()
            self._on_leader_known()
        # What matched an earlier leader's log need not match this one's.
        self.accepted_upto = None
        self.accepted_round = 0
        if self.role is FOLLOWER:
            return
        if self.leadership is not None:
            # Other members retry their proposals and requests once they know the next leader, and
            # clients retry their pending reads.
            proposers = self.leadership.proposers.values()
            self.answers += [
                Answer(request, UNKNOWN) for origin, request in proposers if origin == LOCAL
            ]
        self.role = FOLLOWER
        self.candidacy = self.leadership = None
        self.reset_election_timer()

    def become_pre_candidate(self) -> Candidacy:
        """Enter the pre-vote phase (thesis, 9.6), without changing the term."""
        earlier = self.candidacy
        if earlier is not None and self.role is Role.PRE_CANDIDATE:
            earlier = earlier.undecided
        self.role = Role.PRE_CANDIDATE
        self.leader = None
        self.candidacy = Candidacy({self.node_id: True}, undecided=earlier)
        self.reset_election_timer()
        return self.candidacy

    def previous_configuration(self) -> Configuration:
        """Return the configuration before the latest one. There must be one."""
        _, configuration = self.configurations[-2]
        return configuration

    def next_term(self) -> Term:
        """Return the term of this member's next election (see `extensions.keepers`)."""
        # A keeper could set the term to just below another leader's, and then stop being a voter.
        if not (self.configuration.keepers or self.term & ELECTION_MASK):
            return self.term + 1
        return self.keepers.next_term(self.term, self.rng)

    def become_candidate(self) -> None:
        """Start a new term and vote for this member. Its vote counts once it is durable."""
        self.role = Role.CANDIDATE
        self.leader = None
        self.term = self.next_term()
        self.vote_for(self.node_id)
        self.candidacy = Candidacy({}, vote_write=self.pending_writes.last_write + 1)

    def become_candidate_again(self, undecided: Candidacy) -> None:
        """Return from the pre-vote to the election of the current term."""
        self.role = Role.CANDIDATE
        self.candidacy = undecided
        self.reset_election_timer()

    def become_leader(self) -> Leadership:
        """Become the leader. The caller must call `leader.start_term` next.

        :raises InvariantBroken: this member is not a candidate
        """
        if self.role is not Role.CANDIDATE:
            raise InvariantBroken(f"a {self.role} cannot become leader")
        self.role = LEADER
        self.leader = self.node_id
        self._on_leader_known()
        self.removal_notice_since = inf
        self.candidacy = None
        self.leadership = Leadership(
            term_start=self.log.last_index + 1,
            unapplied_bytes=self.unapplied_bytes(),
            heartbeat_deadline=self.now + self.config.heartbeat_interval,
        )
        return self.leadership

    def _on_leader_known(self) -> None:
        """Discard state that is needed only while there is no leader."""
        self.log_summaries.clear()
        self.keepers.stop_fetching()
        self.releases.has_waited = False

    def vote_for(self, candidate: NodeId) -> None:
        """Vote in the current term, and reset the election timer."""
        self.voted_for = candidate
        self.pending_writes.hard_state_changed = True
        self.reset_election_timer()

    def reconsider_members(self) -> None:
        """Have a leader check at the end of this step whether the membership must change."""
        if self.leadership is not None:
            self.leadership.reconsider = True

    # --- election timer --------------------------------------------------------------------------

    def reset_election_timer(self) -> None:
        timeout = self.config.election_timeout
        self.election_deadline = self.now + (timeout + timeout * self.rng.random())
        if self.idleness.is_idle:
            self.election_deadline += self._idle_allowance()

    def leader_timeout(self) -> float:
        """Return how long a leader and its followers wait to hear from each other."""
        return self.config.election_timeout + self._idle_allowance()

    def _idle_allowance(self) -> float:
        """Return how much longer an idle leader and its followers wait for each other."""
        is_idle = self.idleness.is_idle and self.leader is not None
        return IDLE_EXTRA_TIMEOUTS * self.config.election_timeout if is_idle else 0.0

    def has_other_leader(self, sender: NodeId) -> bool:
        """Whether the sender cannot be the leader of this term, because another member is."""
        return self.leader is not None and self.leader != sender

    def hears_leader(self) -> bool:
        """Whether this member has heard from a leader recently.

        This is always true for the leader itself, until check-quorum makes it step down.
        """
        if self.role is LEADER:
            return True
        return self.leader is not None and self.now - self.leader_heard < self.leader_timeout()

    # --- log -----------------------------------------------------------------------------------

    @property
    def durable_index(self) -> Index:
        return self.pending_writes.durable_index

    @property
    def incoming_offset(self) -> int:
        return 0 if self.incoming is None else self.incoming.offset

    def snapshot_for_peers(self) -> EncodedSnapshot:
        """Return the newest snapshot, which is encoded once for all peers."""
        if self.snapshot is None:
            raise InvariantBroken("entries are compacted, but there is no snapshot")
        if self.encoded_snapshot is None:
            self.encoded_snapshot = prepare_snapshot(self.snapshot)
        return self.encoded_snapshot

    def storage_is_slow(self) -> bool:
        """Whether a write has been in flight for half of the heartbeat interval."""
        return self.pending_writes.waiting_time(self.now) >= self.config.heartbeat_interval / 2

    def storage_hangs(self) -> bool:
        """Whether the storage has completed no write for `Config.storage_timeout`."""
        return self.pending_writes.is_stalled(self.now, self.config.storage_timeout)

    def unapplied_bytes(self) -> int:
        """Return the total size of the unapplied entries, which a leader limits."""
        first = max(self.applied_index, 0 if self.snapshot is None else self.snapshot.index) + 1
        entries = self.log.slice(first, self.log.last_index + 1)
        return sum(len(entry.data) for entry in entries)

    def append(self, entries: Sequence[Entry]) -> None:
        """Append entries that follow the last one. This step's write will persist them."""
        self.log.append(entries)
        for entry in entries:
            if entry.kind == CONFIGURATION:
                self._add_configuration(entry)

    def truncate_from(self, index: Index) -> None:
        """Remove entry `index` and all after it, because they conflict with the leader's log.

        :raises InvariantBroken: the entry is committed (leader completeness, paper, 5.4.3)
        """
        if index <= self.commit_index:
            raise InvariantBroken(
                f"entry {index} would be truncated, but all up to {self.commit_index} are committed"
            )
        self.log.truncate_from(index)
        self.pending_writes.truncate(index)
        self.truncate_configurations(index)

    def install(self, snapshot: Snapshot) -> None:
        """Replace the whole log with a leader's snapshot.

        The log either ends before the snapshot or conflicts with it, so no committed entry is lost.
        """
        self.log.reset(snapshot.index, snapshot.term)
        self.snapshot = snapshot
        self.encoded_snapshot = None
        self._start_configurations(snapshot, ())
        self.commit_index = snapshot.index
        # The snapshot may skip past an entry that the state could not apply.
        self.releases.can_apply = True
        self.accepted_upto = max(self.accepted_upto or 0, snapshot.index)
        self.pending_writes.install()

    # --- configurations in the log ---------------------------------------------------------------

    def _start_configurations(self, snapshot: Snapshot | None, entries: Sequence[Entry]) -> None:
        """Start with the configuration of the snapshot, or an empty one, and these entries."""
        index = 0 if snapshot is None else snapshot.configuration_index
        configuration = Configuration() if snapshot is None else snapshot.configuration
        self.configurations = [(index, configuration)]
        self.uncommitted_configuration = index or inf
        self._use_last()
        for entry in entries:
            if entry.kind == CONFIGURATION and entry.index > index:
                self._add_configuration(entry)

    def _add_configuration(self, entry: Entry) -> None:
        self.configurations.append((entry.index, decode_configuration(entry.data)))
        self.uncommitted_configuration = entry.index
        self._use_last()

    def truncate_configurations(self, index: Index) -> None:
        """Revert to the configuration before `index`, after the log was truncated there."""
        while self.configuration_index >= index:
            self.configurations.pop()
            self._use_last()
            self.uncommitted_configuration = self.configuration_index

    def _use_last(self) -> None:
        # Two attributes instead of properties: every step reads them many times.
        self.configuration_index, self.configuration = self.configurations[-1]
        self.leave_routine()

    def commit_configuration(self) -> None:
        """Mark the current configuration as committed. A joint one removes nobody yet."""
        self.uncommitted_configuration = inf
        self.leave_routine()
        if not self.configuration.is_joint:
            self.tombstones = frozenset(self.configuration.tombstones)

    # --- messages ------------------------------------------------------------------------------

    def send(self, to: tuple[NodeId, ...], message: Message, *, durable: bool = False) -> None:
        """Send a message at the end of this step.

        :param durable: send it only when everything that this step changed is durable
        """
        # The end of the step corrects `after` if the step makes no write.
        after = self.pending_writes.last_write + 1 if durable else 0
        self.sends.append(Send(to, message, after))

    def replies_early(self) -> bool:
        """Whether a reply that acknowledges no new entries may overtake the writes in flight.

        A fast storage needs no early replies, and a hung one must look like a failed member. No
        reply may reveal a term, vote or memory epoch that a crash could undo.
        """
        pending = self.pending_writes
        return (
            self.storage_is_slow()
            and not (pending.hard_state_changed or pending.hard_state_in_flight)
            and not self.storage_hangs()
        )

    def append_reply(
        self, *, accepted: bool, match_index: Index = 0, read_round: int = 0
    ) -> AppendReply:
        """Return a reply to a leader, without a conflict hint."""
        return AppendReply(
            term=self.term,
            accepted=accepted,
            match_index=match_index,
            read_round=read_round,
            memory_epoch=self.amnesia.memory_epoch,
            recovering=self.amnesia.recovering,
        )

    def answer(self, origin: NodeId, answers: Sequence[Answer]) -> None:
        """Answer proposals of the member `origin`, or `LOCAL`."""
        if origin != LOCAL:
            self.send(
                (origin,),
                ForwardReply(term=self.term, commit_index=0, answers=tuple(answers)),
                durable=True,
            )
        else:
            self.answers.extend(answers)

    def reply(self, origin: NodeId, reply: OperationReply) -> None:
        """Reply to an operation that the member `origin` requested, or `LOCAL`."""
        if origin != LOCAL:
            self.send((origin,), reply)
        else:
            self.replies.append(reply)
            self.leave_routine()


# --- parts of the state ---------------------------------------------------------------------------


class Candidacy(Struct):
    """The state of a candidate or pre-candidate during one election."""

    votes: dict[NodeId, bool]
    """Whether each voter that has replied has granted its vote."""
    vote_write: WriteId = 0
    """The write that makes a candidate's own vote durable."""
    undecided: Candidacy | None = None
    """A pre-candidate's election in the current term, for which votes may still arrive."""


class WaitingRead(Struct, frozen=True, gc=False, kw_only=True):
    """A read that waits for a quorum to acknowledge its round."""

    read_round: int
    read_index: Index
    origin: NodeId
    """The member that asked, or `LOCAL`."""
    request: RequestId


class Leadership(Struct, kw_only=True):
    """The volatile state of a leader. `RaftState.leadership` is None in every other role."""

    # Replication (paper, figure 2).
    term_start: Index
    """The first entry of this leader's term."""
    progress: dict[NodeId, PeerProgress] = {}
    """How much of the log each other member has."""
    max_match_index: Index = 0
    """An upper bound on every peer's `match_index`."""
    fast_quorum: FastQuorum | None = None
    """None unless new entries go to a fast quorum first (`extensions.thrifty`)."""

    # Proposals.
    proposers: dict[Index, tuple[NodeId, RequestId]] = {}
    """Who proposed each entry that is not applied yet, or `LOCAL`."""
    proposed: set[tuple[NodeId, RequestId]] = set()
    """The values of `proposers`."""
    unapplied_bytes: int
    is_closing: bool = False
    """See `Closing`."""

    # When messages are due.
    heartbeat_deadline: float
    learner_deadline: float = -inf
    """The next heartbeat after this time also goes to the learners."""
    notice_deadline: float = inf
    """When followers must be notified of a new commit index."""
    batch_deadline: float = inf
    """When peers must be sent what was held back from them (`extensions.thrifty`)."""
    may_send: bool = False
    """Whether this step has given the leader something to send. Set it in routine steps."""

    # Reads (`reads`).
    read_round: int = 0
    """The latest round, which each message to a follower carries; 0 before the first."""
    round_starts: bool = False
    """The round starts in this step: every voter must get a message."""
    waiting_reads: deque[WaitingRead] = field(default_factory=deque)

    # Membership changes and leadership transfer (`membership.changes`, `transfer`).
    reconsider: bool = True
    """Whether to check in this step if the membership must change."""
    pending_change: PendingChange | None = None
    catch_up_rounds: dict[NodeId, CatchUpRound] = {}
    transfer: LeadershipTransfer | None = None


class PendingChange(Struct):
    """A membership change that a client requested (`_consensus.membership.changes`)."""

    origin: NodeId
    """The member to reply to, or `LOCAL`."""
    request: ForwardedChange
    deadline: float
    """When the new voters must have caught up."""


class CatchUpRound(Struct):
    """One round in which a learner replicates what the log had at its start (thesis, 4.2.1).

    A learner that finishes a round within an election timeout is fast enough to become a voter.
    Rounds are needed because it may never have the whole log while clients keep writing.
    """

    goal: Index
    """The last entry of the log when the round started."""
    started: float
    keeps_up: bool
    """Whether the learner finished the previous round in time."""


class LeadershipTransfer(Struct):
    """A transfer of leadership to `target` (`_consensus.transfer`)."""

    target: NodeId
    deadline: float
    origin: NodeId
    """The member to reply to, or `LOCAL`."""
    request: TransferRequest | None
    """None if the leader started the transfer on its own initiative."""
    sent: bool = False
    """The target was told to start an election."""


# --- what is not durable yet ----------------------------------------------------------------------


CHECKPOINT_FACTOR: Final = 3
"""A storage may take this many times longer for a checkpoint than for another write."""


class _WriteInFlight(Struct, gc=False):
    id: WriteId
    last_index: Index
    """The last entry that is durable once this write is."""
    started_at: float


class PendingWrites:
    """The changes since the last write, and the writes that are not durable yet.

    Each step combines all of its changes into one write. Writes become durable in order.

    :param last_index: the last entry of the log, which is durable
    :param commit_index: the commit index in the journal
    :param now: the time in seconds, as for `Raft.step`
    """

    __slots__ = (
        "_hard_state_write",
        "_in_flight",
        "_newest_checkpoint",
        "commit_index",
        "configuration_index",
        "durable_index",
        "durable_write",
        "first_unwritten",
        "hard_state_changed",
        "hard_state_in_flight",
        "last_progress",
        "last_write",
        "latency",
        "replaces_all",
        "save_deadline",
        "truncated_from",
    )

    def __init__(self, last_index: Index, commit_index: Index, *, now: float) -> None:
        self.durable_index = last_index
        """The last entry that a crash cannot remove from the log."""
        self.last_write: WriteId = 0
        self.durable_write: WriteId = 0
        self.latency = 0.0
        """How many seconds the last completed write took."""
        self.hard_state_in_flight = False
        """A write with a new term, vote or incarnation is in flight."""
        # The changes since the last write.
        self.hard_state_changed = False
        """The term, the vote or the incarnation changed."""
        self.first_unwritten: Index = last_index + 1
        """The first entry that no write contains."""
        self.truncated_from: Index = 0
        """The first written entry that was truncated; 0 if none was."""
        self.replaces_all = False
        """There is a new snapshot, so the next write is a checkpoint."""
        # The contents of the last write.
        self.configuration_index: Index = 0
        self.commit_index = commit_index
        self.save_deadline = inf
        """When a new commit index needs a write of its own; `inf` if there is none."""
        self._in_flight: deque[_WriteInFlight] = deque()
        """Each write in flight, with the log's last index and the time at which it started."""
        self._hard_state_write: WriteId = 0
        self._newest_checkpoint: WriteId = 0
        self.last_progress = now

    def save_commit_index(self, commit_index: Index, deadline: float) -> None:
        """Write the commit index no later than `deadline`, unless the last write has it."""
        if commit_index > self.commit_index and deadline < self.save_deadline:
            self.save_deadline = deadline

    def truncate(self, index: Index) -> None:
        """Record that the log was truncated from `index`."""
        if index < self.first_unwritten:
            self.first_unwritten = index
            self.truncated_from = min(self.truncated_from or index, index)
        self.durable_index = min(self.durable_index, index - 1)
        for write in self._in_flight:
            write.last_index = min(write.last_index, index - 1)

    def install(self) -> None:
        """Record that a leader's snapshot, not yet durable, has replaced the log."""
        self.replaces_all = True
        self.truncated_from = 0
        self.durable_index = 0
        for write in self._in_flight:
            write.last_index = 0

    def start_write(
        self, last_index: Index, commit_index: Index, configuration_index: Index, now: float
    ) -> None:
        """Start a write that contains all changes so far."""
        self.last_write += 1
        if self.replaces_all:
            self._newest_checkpoint = self.last_write
            self.replaces_all = False
        if self.hard_state_changed:
            self._hard_state_write = self.last_write
            self.hard_state_changed = False
            self.hard_state_in_flight = True
        self.commit_index = commit_index
        self.configuration_index = configuration_index
        self.save_deadline = inf
        if not self._in_flight:
            self.last_progress = now
        self._in_flight.append(_WriteInFlight(self.last_write, last_index, now))
        self.first_unwritten = last_index + 1
        self.truncated_from = 0

    def finish(self, write_id: WriteId, now: float) -> None:
        """Record that this write, and so every earlier one, is durable."""
        self.last_progress = now
        self.durable_write = write_id
        self.hard_state_in_flight = self._hard_state_write > write_id
        writes = self._in_flight
        while writes and writes[0].id <= write_id:
            write = writes.popleft()
            self.durable_index = write.last_index
            self.latency = now - write.started_at

    def waiting_time(self, now: float) -> float:
        """Return how many seconds the oldest write has been in flight, or 0 if there is none."""
        if not self._in_flight:
            return 0.0
        return now - self._in_flight[0].started_at

    def is_stalled(self, now: float, timeout: float) -> bool:
        """Whether writes are in flight and none has become durable for `timeout` seconds.

        A checkpoint may take longer, and the writes after it wait for it.
        """
        if not self._in_flight:
            return False
        if self._in_flight[0].id <= self._newest_checkpoint:
            timeout *= CHECKPOINT_FACTOR
        return now - self.last_progress >= timeout
