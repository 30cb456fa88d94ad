"""When simulated members may lose data: a quorum must stay intact, and clones must be detected.

**An intact quorum.** A member that lost records does not vote before a leader has brought it up to
date (`wraft.core._consensus.extensions.amnesia`), and a clone never votes again. If that leaves
no majority, an operator has to decide what happens. The simulator therefore lets a member lose
records only if the others form a quorum in every configuration that may be in force.

A leader can still change the configuration before it learns of the loss, and then crash. A history
that ends this way, with no electable leader, is not a failure; `is_lost` recognizes it.

**Clones.**
Members count their starts here, and the simulated transports compare these counts as
`docs/explanation/incarnations.md` describes. A clone is detected in one of these ways:

- at its start, since the original was still running;
- by a peer that knows a start which the clone's journal lacks;
- by the leader, when the clone lacks entries that the original has acknowledged.

Raft stays safe only if one of these happens in time. If none does, the simulator stops the clone
before it receives a message that could make it vote, or follow a leader older than the original's.
A clone that is the only voter in its configuration is stopped at startup. Where only keepers vote,
a clone may campaign and lead without being detected.
"""

from collections.abc import Callable, Mapping
from collections.abc import Set as AbstractSet
from types import MappingProxyType

from wraft.core import NodeId, Role, is_keeper
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.election import may_start_election
from wraft.core._consensus.quorum import is_quorum
from wraft.core._consensus.raft import Raft
from wraft.core._types import Index, Term
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import (
    AnyMessage,
    AppendEntries,
    InstallSnapshot,
    RequestVote,
    TimeoutNow,
    VoteReply,
)
from wraft.testing._simulation.keeper import SimulatedKeeper
from wraft.testing._simulation.member import SimulatedMember

# --- members that have lost nothing ---------------------------------------------------------------


class IntactQuorum:
    """Tracks which members have lost no data, and which configurations may be in force.

    The cluster keeps all three arguments up to date.

    :param retired: the members and keepers that never start again
    """

    def __init__(
        self,
        members: Mapping[NodeId, SimulatedMember],
        retired: AbstractSet[NodeId],
        keepers: Mapping[NodeId, SimulatedKeeper] = MappingProxyType({}),
    ) -> None:
        self._keepers = keepers
        self._members = members
        self._retired = retired
        self._configurations: dict[tuple[Index, Term], Configuration] = {}
        """Every configuration that was ever in a log."""
        self._committed: Index = 0
        """The index of the latest committed configuration."""

    def observe(self, raft: Raft) -> None:
        """Look for new configurations after a step of a member."""
        for index, configuration in reversed(raft.configurations):
            term = raft.log.term_at(index)
            if term is None or (index, term) in self._configurations:
                break
            self._configurations[index, term] = configuration
        if raft.commit_index >= raft.configuration_index > self._committed:
            self._committed = raft.configuration_index

    def remains_without(self, name: NodeId) -> bool:
        """Whether each configuration that may be in force has an intact quorum without `name`."""
        intact = self._intact() - {name}
        return all(is_quorum(configuration, intact) for configuration in self._may_be_in_force())

    def may_lead_alone(self, name: NodeId) -> bool:
        """Whether this member needs only keepers, in each configuration that may be in force."""
        keepers = set(filter(is_keeper, self._intact()))
        return all(
            is_quorum(configuration, keepers) and name not in configuration.tombstones
            for configuration in self._may_be_in_force()
        )

    def _may_be_in_force(self) -> list[Configuration]:
        return [
            configuration
            for (index, term), configuration in self._configurations.items()
            if index >= self._committed and not self._is_overwritten(index, term)
        ]

    @property
    def is_lost(self) -> bool:
        """Whether there is no leader, and too few members are intact to elect one."""
        rafts = [member.raft for member in self._members.values() if member.raft is not None]
        gone = any(raft.configuration.all_voters & self._retired for raft in rafts)
        if not gone and self._intact() >= self._members.keys() - self._retired:
            return False
        return not any(raft.role is Role.LEADER or self._can_win(raft) for raft in rafts)

    def _can_win(self, raft: Raft) -> bool:
        voters = [
            name
            for name in self._intact()
            if is_keeper(name)  # If the keeper has a longer log, the member fetches it.
            or (
                (voter := self._members[name].raft) is not None
                and voter.log.is_up_to_date(raft.log.last_index, raft.log.last_term)
            )
        ]
        return may_start_election(raft) and is_quorum(raft.configuration, voters)

    def _intact(self) -> set[NodeId]:
        intact = {
            name
            for name, member in self._members.items()
            if not (
                member.undetected_clone
                or member.storage.unclean_shutdown
                or member.storage.durable.incarnation.recovering
            )
        }
        return intact.union(self._keepers) - self._retired

    def _is_overwritten(self, index: Index, term: Term) -> bool:
        """Whether another entry is committed at this index."""
        return any(
            member.raft is not None
            and member.raft.commit_index >= index
            and member.raft.log.term_at(index) not in (None, term)
            for member in self._members.values()
        )


# --- clones ---------------------------------------------------------------------------------------


class CloneDetection:
    """Tracks which members are clones, and which incarnations of its peers each member has seen.

    :param members: all members of the cluster; the cluster keeps it up to date
    :param record: counts an event
    """

    def __init__(
        self, members: Mapping[NodeId, SimulatedMember], record: Callable[..., None]
    ) -> None:
        self._members = members
        self._record = record
        self._at_start: set[NodeId] = set()
        """The clones that are detected at their start."""
        self._terms: dict[NodeId, Term] = {}
        """The highest term that the original of each clone has reached."""
        self._known_nonces: dict[NodeId, dict[NodeId, tuple[int, str]]] = {}
        """By member and peer: the number and nonce of the peer's start when they last connected."""

    def cloned(self, name: NodeId, term: Term, *, at_start: bool) -> None:
        """Record that a stopped member's storage is about to be replaced with an older image.

        :param term: the term that the original has stored
        :param at_start: detect the clone as soon as it starts
        """
        self._terms[name] = max(self._terms.get(name, 0), term)
        self._members[name].undetected_clone = True
        if at_start:
            self._at_start.add(name)

    def detect_all(self) -> None:
        """Detect every clone now, or as soon as it starts."""
        undetected = {name for name, member in self._members.items() if member.undetected_clone}
        self._at_start |= undetected
        for name in sorted(undetected):
            self._detect_at_start(name)

    # --- events of the cluster --------------------------------------------------------------------

    def started(self, raft: Raft) -> None:
        """A member has started; its transport has no peers yet."""
        name = raft.node_id
        self._known_nonces[name] = {}
        if raft.configuration.all_voters == {name}:
            self._at_start.add(name)
        self._detect_at_start(name)

    def connected(self, name: NodeId, peers: frozenset[NodeId]) -> None:
        """Handle a member's new set of peers. Both ends first compare their incarnations."""
        for peer in sorted(peers):
            self._compare_nonces(name, peer)
            self._compare_nonces(peer, name)

    def receiving(self, name: NodeId, payload: bytes) -> None:
        """Stop an undetected clone if this incoming message could make it violate safety."""
        if self._is_dangerous(name, decode_any_message(payload)):
            self._detect(name, "in time")

    def _detect_at_start(self, name: NodeId) -> None:
        if name in self._at_start and self._members[name].driver is not None:
            self._at_start.discard(name)
            if self._members[name].undetected_clone:
                self._detect(name, "at its start")

    def _compare_nonces(self, name: NodeId, peer: NodeId) -> None:
        """Flag the peer as a clone if it lacks the incarnation that the member last saw."""
        raft = self._members[peer].raft
        if raft is not None and name in self._known_nonces:
            start = raft.amnesia.start
            nonces = raft.amnesia.nonces
            number, nonce = self._known_nonces[name].get(peer, (start, nonces[-1]))
            self._known_nonces[name][peer] = start, nonces[-1]
            if nonce not in nonces and number > start - len(nonces):
                self._detect(peer, "by a peer")

    def _is_dangerous(self, name: NodeId, message: AnyMessage) -> bool:
        raft = self._members[name].raft
        if raft is not None and raft.configuration.keepers >= raft.configuration.all_voters > set():
            return isinstance(message, RequestVote)
        if isinstance(message, AppendEntries | InstallSnapshot):
            return message.term < self._terms[name]
        return isinstance(message, RequestVote | VoteReply | TimeoutNow)

    def _detect(self, name: NodeId, how: str) -> None:
        driver = self._members[name].driver
        if driver is not None and driver.error is None:
            self._record(f"clone detected {how}", name)
            driver.on_superseded()
