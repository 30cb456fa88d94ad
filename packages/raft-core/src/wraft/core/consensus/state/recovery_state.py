"""What a member knows about lost records: its own, and those of its peers.

``consensus.amnesia`` and ``consensus.clone_recovery`` have the rules for such members.
"""

from wraft.core.configuration.history import ConfigurationHistory
from wraft.core.consensus.state.pending_writes import PendingWrites
from wraft.core.types import Index, NodeId
from wraft.core.wire.messages import LogSummary
from wraft.core.wire.records import Incarnation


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
    """The replies to a log survey (``consensus.log_survey``). A new leader clears them."""
    exhausted_at: Index = 0
    """The entry for which the state has no more memory or stack, if this member knows that it has
    never applied it (``consensus.cluster.skipped_entries``)."""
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
