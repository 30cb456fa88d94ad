"""The state of one member, and what every handler may do with it.

That is: change the role, vote, append and truncate, and send. Each change that must be durable is
noted in ``pending_writes``.
"""

from collections.abc import Sequence
from math import inf
from random import Random

from wraft.core.config import Config
from wraft.core.configuration.configuration import Configuration
from wraft.core.consensus.state.election_timer import ElectionTimer
from wraft.core.consensus.state.expected_bootstrap import ExpectedBootstrap
from wraft.core.consensus.state.fast_quorum import FastQuorum
from wraft.core.consensus.state.leadership import CatchUpRound, LeadershipTransfer, PendingChange
from wraft.core.consensus.state.pending_writes import PendingWrites
from wraft.core.consensus.state.read_rounds import ReadRounds
from wraft.core.consensus.state.recovery_state import RecoveryState
from wraft.core.errors import InvariantBroken
from wraft.core.log.log import Log
from wraft.core.log.progress import PeerProgress
from wraft.core.log.restored import Restored
from wraft.core.log.snapshot import EncodedSnapshot, Snapshot
from wraft.core.log.snapshot_chunks import IncomingSnapshot
from wraft.core.types import FOLLOWER, LEADER, Index, NodeId, RequestId, Role, Term, WriteId
from wraft.core.wire.entries import Entry
from wraft.core.wire.header import NO_HEADER, Header
from wraft.core.wire.messages import Message
from wraft.core.wire.operations import OperationReply
from wraft.core.wire.proposals import UNKNOWN, Answer, ForwardReply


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
        """What peers say about themselves (``consensus.cluster.peer_headers``). Each change makes a
        new dict, so that ``observability.notifications`` sees it at once."""
        self.state_version = state_version
        """The latest version of the replicated state that this member can apply."""
        self.can_apply = True
        """Whether the state can apply the next entry (``consensus.cluster.state_versions``)."""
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
        one that can is connected (``consensus.cluster.state_versions``), or if all can skip an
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
        """Return where each voter is exhausted (``consensus.cluster.skipped_entries``).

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
