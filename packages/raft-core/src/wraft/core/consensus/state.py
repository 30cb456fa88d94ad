"""The state of one member, and what every handler may do with it.

That is: change the role, vote, append and truncate, and send. Each change that must be durable is
noted in ``pending_writes``.
"""

from collections.abc import Sequence
from math import inf
from random import Random

from msgspec import Struct, field

from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration, decode_configuration
from wraft.core.consensus.leadership import (
    CatchUpRound,
    FastQuorum,
    LeadershipTransfer,
    PendingChange,
    ReadRounds,
)
from wraft.core.consensus.log import Log, Restored, Snapshot
from wraft.core.consensus.pending_writes import PendingWrites
from wraft.core.consensus.progress import PeerProgress
from wraft.core.consensus.snapshot_chunks import EncodedSnapshot, IncomingSnapshot
from wraft.core.errors import InvariantBroken
from wraft.core.types import FOLLOWER, LEADER, Index, NodeId, RequestId, Role, Term, WriteId
from wraft.core.wire.entries import COMMAND, CONFIGURATION, Entry
from wraft.core.wire.messages import (
    NO_HEADER,
    UNKNOWN,
    Answer,
    ForwardReply,
    Header,
    LogSummary,
    Message,
    OperationReply,
)
from wraft.core.wire.records import Incarnation


class ExpectedBootstrap(Struct):
    """A cluster that this member may start with others (``consensus.membership.bootstrap``).

    Nothing of it is durable.
    """

    count: int
    """How many servers start it, this one included."""
    cluster: str
    """Its id, if this member becomes its first leader."""
    voters: frozenset[NodeId] = frozenset()
    """Its voters, once enough members are ready. Each of them must vote for this candidate."""
    waiting: set[NodeId] = field(default_factory=set)
    """The peers that wait for the same cluster, connected or not."""


class ConfigurationHistory:
    """The configurations in the log of one member. ``RaftState`` inherits from this class."""

    configurations: list[tuple[Index, Configuration]]
    """Each configuration with its index. The first was in force before the log's first entry."""
    configuration: Configuration
    """The configuration in force: the last in the log, committed or not (paper, section 6)."""
    configuration_index: Index
    uncommitted_configuration: float
    """The index of the configuration in force; ``inf`` once this member knows it as committed."""
    tombstones: frozenset[NodeId] = frozenset()
    """Members that a committed configuration has removed. Their messages are ignored."""
    committed_configuration = Configuration()
    """The latest that this member knows as committed, and that is not joint."""
    skip_entries: list[Entry]
    """The entries of the kinds HOLD and SKIP in the log (``consensus.faults.state_versions``)."""

    def start_configurations(
        self, index: Index, configuration: Configuration, entries: Sequence[Entry]
    ) -> None:
        """Start with the configuration of a snapshot, at ``index``, and the entries after it.

        Without a snapshot ``index`` is 0 and the configuration is empty.
        """
        self.configurations = [(index, configuration)]
        self.skip_entries = []
        self.uncommitted_configuration = index or inf
        self._use_last()
        self.add_configurations(entries)

    def add_configurations(self, entries: Sequence[Entry]) -> None:
        """Put the configurations in force that were appended to the log."""
        known = self.configuration_index
        for entry in entries:
            if entry.kind <= COMMAND:
                continue
            if entry.kind != CONFIGURATION:
                self.skip_entries.append(entry)
            elif entry.index > known:
                self.configurations.append((entry.index, decode_configuration(entry.data)))
                self.uncommitted_configuration = entry.index
                self._use_last()

    def truncate_configurations(self, index: Index) -> None:
        """Return to the configuration before ``index``: the log was truncated from there."""
        self.skip_entries = [entry for entry in self.skip_entries if entry.index < index]
        while self.configurations[-1][0] >= index:
            self.configurations.pop()
            self._use_last()
            self.uncommitted_configuration = self.configuration_index

    def voters_since(self, index: Index) -> frozenset[NodeId]:
        """Return all that were voters at entry ``index`` or later. It must not be compacted."""
        first = max(start for start, _ in self.configurations if start <= index)
        since = [each.all_voters for start, each in self.configurations if start >= first]
        return frozenset().union(*since)

    def compact_skip_entries(self, index: Index) -> None:
        """The log was compacted up to ``index``."""
        self.skip_entries = [entry for entry in self.skip_entries if entry.index > index]

    def _use_last(self) -> None:
        # Two attributes instead of properties: every step reads them many times.
        self.configuration_index, self.configuration = self.configurations[-1]

    def commit_configuration(self) -> None:
        """The configuration in force is committed. While joint it removes nobody yet."""
        self.uncommitted_configuration = inf
        if not self.configuration.is_joint:
            self.tombstones = frozenset(self.configuration.tombstones)
            self.committed_configuration = self.configuration


class RecoveryState(ConfigurationHistory):
    """Which members recover, as far as this one knows. ``RaftState`` inherits from this class."""

    node_id: NodeId
    leader: NodeId | None
    pending_writes: PendingWrites

    recovering = False
    """This member may lack entries that it acknowledged. It does not vote until it has them."""
    cloned = False
    """Its journal is, or may be, an older copy. So it may also lack terms and votes."""
    clone_detected = False
    """``cloned`` became true since this start."""
    recovered_alone = False
    """It recovered at its start, without a leader, because it is the cluster's only member."""
    memory_epoch: int
    """How often this member may have lost records."""
    start: int
    """How often it was started; 0 if the transport does not count that."""
    nonces: tuple[str, ...]
    """One random value for each of its latest starts, the current one last."""
    recovering_members: set[NodeId]
    """Peers that recover. Only a leader or a candidate is notified of them."""
    clones: set[NodeId]
    """Those of them whose journals are clones. Only a leader is notified of them."""
    memory_epochs: dict[NodeId, int]
    """The highest memory epoch of each peer that ever recovered."""
    log_summaries: dict[NodeId, LogSummary]
    """The replies to a log survey (``consensus.membership.forcing``). A new leader clears them."""
    exhausted_at: Index = 0
    """The entry for which the state has no more memory or stack, if this member knows that it has
    never applied it (``consensus.faults.state_versions``)."""
    exhausted_before: Index
    """The same of the last incarnation. It is tried again once the journal does not name it."""
    _newest_configuration: Index

    def restore_incarnation(self, incarnation: Incarnation) -> None:
        """Start with what the journal says about its own completeness.

        A cluster's only member recovers at once, because nobody else has its lost entries. Its
        journal must prove that it is the only one: a lost entry could have added members. A member
        that never had a configuration has acknowledged nothing, so it has lost nothing.
        """
        self.memory_epoch = incarnation.memory_epoch
        self.start = incarnation.start
        self.nonces = incarnation.nonces
        self.cloned = incarnation.cloned
        self.recovering_members = set()
        self.clones = set()
        self.log_summaries = {}
        self.memory_epochs = {}
        self._newest_configuration = incarnation.configuration_index
        is_latest = self.configuration_index == incarnation.configuration_index
        knows_all = is_latest and not incarnation.cloned
        is_alone = knows_all and self.configuration.members == {self.node_id}
        is_new = knows_all and self.configuration_index == 0
        self.recovered_alone = incarnation.recovering and is_alone
        self.recovering = incarnation.recovering and not (is_alone or is_new)
        self.pending_writes.configuration_index = self.configuration_index
        self.exhausted_before = incarnation.exhausted_at
        self.pending_writes.hard_state = incarnation.recovering or incarnation.exhausted_at > 0

    def incarnation(self) -> Incarnation:
        """Return the incarnation for the journal.

        A recovering member keeps the highest configuration index that it ever had, because the
        entry itself may be lost.
        """
        index = self.configuration_index
        if self.recovering:
            index = max(index, self._newest_configuration)
        return Incarnation(
            self.memory_epoch,
            self.recovering,
            index,
            self.start,
            nonces=self.nonces,
            cloned=self.cloned,
            exhausted_at=self.exhausted_at,
        )

    @property
    def recovery_fields(self) -> tuple[int, bool, bool]:
        """The last fields of each reply to a leader."""
        return self.memory_epoch, self.recovering, self.cloned

    @property
    def recovery_warning(self) -> str:
        """What to log about a member whose storage may have lost records, after its id."""
        effect = (
            "it is the only member, so it continues with what is stored"
            if self.recovered_alone
            else "it does not vote until a leader has sent it what is missing"
        )
        return f"was not shut down cleanly and may have lost its newest records: {effect}"

    @property
    def known_recovering(self) -> frozenset[NodeId]:
        """The members that recover, as far as this one knows. A follower knows only of itself."""
        peers = self.recovering_members if self.leader in (None, self.node_id) else ()
        own = (self.node_id,) if self.recovering else ()
        return self.configuration.members.intersection(peers).union(own)

    def note_recovering(self, peer: NodeId, *, recovering: bool) -> None:
        """Store what ``peer`` said about itself."""
        if recovering:
            self.recovering_members.add(peer)
        else:
            self.recovering_members.discard(peer)
            self.clones.discard(peer)

    def forget_recovering(self) -> None:
        """Drop what peers said about themselves: there is a leader, and they tell it."""
        self.recovering_members.clear()
        self.clones.clear()
        self.log_summaries.clear()


class ElectionTimer:
    """The election timer of a member. ``RaftState`` inherits from this class."""

    config: Config
    rng: Random
    now: float
    node_id: NodeId
    role: Role
    leader: NodeId | None
    configuration: Configuration

    leader_heard: float
    """When this member last heard a leader."""
    election_deadline: float
    """When it starts an election, unless it hears a leader before."""
    idle: bool = False
    """The leader is idle, as far as this member knows (``consensus.idle_heartbeats``)."""

    def start_election_timer(self) -> None:
        """Start the timer when the member starts."""
        # The cluster's only voter need not wait: there can be no other leader.
        alone = self.configuration.all_voters == {self.node_id}
        # Before the restart this member may have promised a read lease to a leader.
        self.leader_heard = self.now if self.config.read_lease and not alone else -inf
        self.election_deadline = self.now if alone else self._draw_election_deadline()

    def reset_election_timer(self) -> None:
        """Wait for a new random election timeout."""
        self.election_deadline = self._draw_election_deadline()

    def _draw_election_deadline(self) -> float:
        config = self.config
        drawn = self.rng.uniform(config.election_timeout, config.election_timeout_max)
        return self.now + drawn + self.idle_extension()

    def idle_extension(self) -> float:
        """Return how much longer an idle leader and its followers wait for each other."""
        return 2 * self.config.election_timeout if self.idle and self.leader is not None else 0.0

    def hears_leader(self) -> bool:
        """Whether there is a leader, as far as this member can know.

        A leader answers yes for itself, until check-quorum makes it step down. With read leases a
        leader counts even if this member has moved to a newer term since: the leader may not know
        of that term yet (``ReadLease``).
        """
        if self.role is LEADER:
            return True
        heard = self.leader is not None or self.config.read_lease > 0
        timeout = self.config.election_timeout + self.idle_extension()
        return heard and self.now - self.leader_heard < timeout


class RaftState(RecoveryState, ElectionTimer):
    """The state of one member. Outside of ``consensus`` its attributes are read-only.

    :param restored: the contents of the journal, see ``journal.records.restore``
    :param rng: the only source of randomness, for election timeouts
    :param now: the time in seconds; it must never decrease between steps
    :param state_version: the latest version of the replicated state that this member can apply
    :param expected_bootstrap: set if this member may start a cluster with others. It has no effect
        on a member of a cluster
    """

    def __init__(
        self,
        config: Config,
        restored: Restored,
        *,
        rng: Random,
        now: float,
        state_version: int = 0,
        expected_bootstrap: ExpectedBootstrap | None = None,
    ) -> None:
        self.config = config
        self.rng = rng
        self.now = now
        self.node_id: NodeId = restored.node_id
        self.expected_bootstrap = expected_bootstrap

        # Persistent state (paper, figure 2).
        self.term: Term = restored.term
        self.voted_for: NodeId | None = restored.voted_for
        self.log = Log(
            restored.entries, base_index=restored.base_index, base_term=restored.base_term
        )
        self.snapshot: Snapshot | None = restored.snapshot

        # Volatile state of every member.
        self.role = FOLLOWER
        self.leader: NodeId | None = None
        self.commit_index: Index = restored.commit_index
        self.applied_index: Index = 0
        """0 after a start: the first step returns the snapshot and the entries to apply again."""
        self.pending_writes = PendingWrites(self.log.last_index, self.commit_index, now=now)
        self.encoded_snapshot: EncodedSnapshot | None = None
        """``snapshot`` for peers, encoded when the first peer needs it."""
        self.incoming: IncomingSnapshot | None = None
        """The part of a leader's snapshot that has arrived."""
        self.unreadable_digest: bytes | None = None
        """The digest of a leader's snapshot that only a later version can read."""
        if self.snapshot is None:
            self.start_configurations(0, Configuration(), restored.entries)
        else:
            self.start_configurations(
                self.snapshot.configuration_index, self.snapshot.configuration, restored.entries
            )
        self.restore_incarnation(restored.incarnation)

        self.reads = ReadRounds()
        self._start_peers(state_version)
        self._start_output()
        self._clear_leadership()
        self.start_election_timer()

    def _start_peers(self, state_version: int) -> None:
        """Set up what members know about each other."""
        self.connected: frozenset[NodeId] = frozenset()
        self.connected_since: dict[NodeId, float] = {}
        """Since when each connected peer is connected to this member without a break."""
        self.headers: dict[NodeId, Header] = {}
        """What peers say about themselves (``membership.other_clusters``). Each change makes a
        new dict, so that ``observability.notifications`` sees it at once."""
        self.state_version = state_version
        """The latest version of the replicated state that this member can apply."""
        self.can_apply = True
        """Whether the state can apply the next entry (``consensus.faults.state_versions``)."""
        self.known_index = self.log.last_index
        """Entries up to here may have been applied by earlier incarnations of this member."""
        self.last_skip: Index = 0
        """The last SKIP that the state takes into account."""
        self.has_waited = False
        """This member cannot apply the log, and no other one was elected in a whole timeout."""
        self.removed = False
        """The cluster has removed this member, so it must stop."""
        self.replaced_by = ""
        """The id of the cluster that goes on in place of this member's, which must stop."""
        self.removal_notice_since = inf
        """Since when only non-members say that it is removed, while it hears no leader."""

    def _start_output(self) -> None:
        """Set up what ``consensus.output`` returns at the end of a step, and clears."""
        self.sends: list[tuple[tuple[NodeId, ...], Message, bool]] = []
        """Receivers, message, and whether it must wait until the newest write is durable."""
        self.answers: list[Answer] = []
        self.replies: list[OperationReply] = []
        self.incompatible: list[tuple[NodeId, str]] = []
        """Peers that sent what only a later version can read, and what."""
        self.accepted_upto: Index | None = None
        """The last entry that the leader's messages of this step confirmed or brought."""
        self.accepted_round = 0
        """The latest read round in these messages."""
        self.reported = (self.role, self.configuration)
        """The role and the configuration in the last output."""

    def _clear_leadership(self) -> None:
        """Set up the state of candidates and leaders."""
        self.votes: dict[NodeId, bool] = {}
        self.vote_write: WriteId = 0
        """The write that makes this candidate's own vote durable."""
        self.progress: dict[NodeId, PeerProgress] = {}
        self.pending: dict[Index, tuple[NodeId, RequestId]] = {}
        """Who proposed each entry that is not applied yet; "" is this member."""
        self.proposed: set[tuple[NodeId, RequestId]] = set()
        """The values of ``pending``."""
        self.uncommitted_bytes = 0
        self.term_start: Index = 0
        """The first entry of this leader's term."""
        self.heartbeat_deadline = inf
        self.last_active = -inf
        """When the log grew last, or other peers were connected."""
        self.last_active_index: Index = 0
        self.busy_since = -inf
        """When this leader was idle last."""
        self.learner_deadline = -inf
        """The next heartbeat after this time also goes to the learners."""
        self.notice_deadline = inf
        """When followers must be notified of a new commit index."""
        self.rest_deadline = inf
        """When a thrifty leader must send what it held back."""
        self.reconsider = False
        """The members may have to change in this step, see ``membership.reconfigure``."""
        self.change: PendingChange | None = None
        self.rounds: dict[NodeId, CatchUpRound] = {}
        self.transfer: LeadershipTransfer | None = None
        self.fast_quorum: FastQuorum | None = None
        """None unless the leader is thrifty."""
        self.holders: set[NodeId] = set()
        """The voters that will not apply the entry of this leader's last HOLD."""
        self.exhausted: dict[NodeId, Index] = {}
        """What ``exhausted_voters`` has returned to this leader."""
        self.exhausted_since = inf
        """Since when it returns the same."""

    # --- roles and votes -----------------------------------------------------------------------

    def become_follower(self, term: Term, leader: NodeId | None) -> None:
        """Follow ``leader``, or nobody yet, in ``term``, which is this member's or a newer one."""
        if term > self.term:
            self.term = term
            self.voted_for = None
            self.pending_writes.hard_state = True
        self.leader = leader
        if leader is not None:
            self.forget_recovering()
            self.has_waited = False
        # What matched an earlier leader's log need not match this one's.
        self.accepted_upto = None
        self.accepted_round = 0
        if self.role is FOLLOWER:
            return
        if self.role is LEADER:
            # Other members repeat their proposals and requests once they know the next leader.
            self.answers.extend(
                Answer(request, UNKNOWN) for origin, request in self.pending.values() if not origin
            )
            self.reads.end_term()
        self.role = FOLLOWER
        self._clear_leadership()
        self.reset_election_timer()

    def become_pre_candidate(self) -> None:
        """Ask for pre-votes next (thesis, 9.6). The term does not change."""
        self.role = Role.PRE_CANDIDATE
        self.leader = None
        self.votes = {self.node_id: True}
        self.reset_election_timer()

    def become_candidate(self) -> None:
        """Start a new term and vote for this member. Its vote counts once it is durable."""
        self.role = Role.CANDIDATE
        self.leader = None
        self.term += 1
        self.vote_for(self.node_id)
        self.votes = {}
        self.vote_write = self.pending_writes.next_write

    def become_leader(self) -> None:
        """Lead. The caller must call ``leader.start_term`` next.

        :raises InvariantBroken: this member is not a candidate
        """
        if self.role is not Role.CANDIDATE:
            raise InvariantBroken(f"a {self.role} cannot become leader")
        self.role = LEADER
        self.leader = self.node_id
        self.has_waited = False
        self.removal_notice_since = inf
        self.votes = {}

    def vote_for(self, candidate: NodeId) -> None:
        """Vote in the current term, and give the candidate the time of an election timeout."""
        self.voted_for = candidate
        self.pending_writes.hard_state = True
        self.reset_election_timer()

    def campaigns(self) -> bool:
        """Whether this member may start an election.

        A voter may, unless it recovers: it may lack entries that it helped to commit. So may a
        member that starts a cluster with others. So may a voter that an uncommitted entry removes:
        perhaps no other member has that entry, and then nobody else can be elected without this
        member's vote (thesis, 4.2.2). A voter that cannot apply the log campaigns only if another
        one that can is connected (``consensus.faults.state_versions``), or if all can skip an
        entry together.
        """
        if self.removed or self.recovering:
            return False
        if not self.can_apply and not self.sees_able_voter() and not self.exhausted_voters():
            return False
        if self.node_id in self.configuration.all_voters or self.pending_bootstrap():
            return True
        return (
            self.configuration_index > self.commit_index
            and self.node_id in self.configurations[-2][1].all_voters
        )

    def pending_bootstrap(self) -> ExpectedBootstrap | None:
        """Return the cluster that this member may start with others, or None.

        It may start none if it has a cluster, or is connected to a member of one: the leader there
        will add it.
        """
        expected = self.expected_bootstrap
        if expected is None or self.leader is not None or self.log.last_index > 0:
            return None
        peers = self.headers.keys() & self.connected
        return None if any(self.headers[peer].cluster for peer in peers) else expected

    def sees_able_voter(self) -> bool:
        """Whether another voter is connected that can apply all entries."""
        return any(self.may_lead(peer) for peer in self.configuration.all_voters & self.connected)

    def may_lead(self, peer: NodeId) -> bool:
        """Whether a peer can apply all entries, as far as this member knows."""
        header = self.headers.get(peer)
        if header is None:
            return True
        return header.can_apply and header.state_version >= self.configuration.state_version

    def exhausted_voters(self) -> dict[NodeId, Index]:
        """Return where each voter is exhausted (``consensus.faults.state_versions``).

        Those are all voters since this member's entry. Empty if one is away or not exhausted.
        """
        if not self.exhausted_at:
            return {}
        found = {self.node_id: self.exhausted_at}
        for peer in self.voters_since(self.exhausted_at) - {self.node_id}:
            found[peer] = self.headers.get(peer, NO_HEADER).exhausted_at
            if peer not in self.connected or not found[peer]:
                return {}
        return found

    # --- log -----------------------------------------------------------------------------------

    def count_uncommitted(self) -> None:
        """Count the bytes of all entries that are not applied, for the limit of a leader."""
        first = max(self.applied_index, 0 if self.snapshot is None else self.snapshot.index) + 1
        entries = self.log.slice(first, self.log.last_index + 1)
        self.uncommitted_bytes = sum(len(entry.data) for entry in entries)

    def append(self, entries: Sequence[Entry]) -> None:
        """Append entries that follow the last one. The write of this step will contain them."""
        self.log.append(entries)
        self.add_configurations(entries)

    def truncate_from(self, index: Index) -> None:
        """Remove entry ``index`` and all after it, because the leader has others there.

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
        """Replace the whole log by a leader's snapshot.

        The log ends before the snapshot or conflicts with it, so it has no other committed entry.
        """
        self.log.reset(snapshot.index, snapshot.term)
        self.snapshot = snapshot
        self.encoded_snapshot = None
        self.start_configurations(snapshot.configuration_index, snapshot.configuration, ())
        self.commit_index = snapshot.index
        # It may be the way past an entry that the state could not apply.
        self.can_apply, self.exhausted_at = True, 0
        self.accepted_upto = max(self.accepted_upto or 0, snapshot.index)
        self.pending_writes.install()

    # --- messages ------------------------------------------------------------------------------

    def send(self, to: tuple[NodeId, ...], message: Message, *, durable: bool = False) -> None:
        """Send a message at the end of this step.

        :param durable: send it only when everything that this step changed is durable
        """
        self.sends.append((to, message, durable))

    def answer(self, origin: NodeId, answers: Sequence[Answer]) -> None:
        """Answer proposals of the member ``origin``; "" is this member."""
        if origin:
            self.send((origin,), ForwardReply(self.term, 0, tuple(answers)), durable=True)
        else:
            self.answers.extend(answers)

    def reply(self, origin: NodeId, reply: OperationReply) -> None:
        """Reply to an operation that the member ``origin`` requested; "" is this member."""
        if origin:
            self.send((origin,), reply)
        else:
            self.replies.append(reply)
