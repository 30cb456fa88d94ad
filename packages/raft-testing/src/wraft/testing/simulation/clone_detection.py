"""Detects members that run from a clone of their journal, and stops them.

``wraft.core.consensus.extensions.clones`` says why.

Members count their starts here, and the simulated transports compare these counts as
``docs/explanation/incarnations.md`` describes. A clone is detected in one of these ways:

- at its start, since the original was still running;
- by a peer that knows a start which the clone's journal lacks;
- by the leader, when the clone lacks entries that the original has acknowledged.

Raft stays safe only if one of them comes in time. If none does, the simulator stops the clone
before it receives a message that could make it vote, or follow a leader older than the original's.
It stops a clone that is the only voter of its configuration at its start. Where only keepers vote,
a clone may campaign and lead without being detected.
"""

from collections.abc import Callable, Mapping

from wraft.core.consensus.raft import Raft
from wraft.core.types import NodeId, Term
from wraft.core.wire.codec import decode_any_message
from wraft.core.wire.messages import (
    AnyMessage,
    AppendEntries,
    InstallSnapshot,
    RequestVote,
    TimeoutNow,
    VoteReply,
)
from wraft.testing.simulation.member import SimulatedMember


class CloneDetection:
    """Knows which members run from a clone, and which starts each member knows of.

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
        """The storage of a stopped member is about to be replaced by an older image.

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
        """A member's transport has these peers. Both ends compare starts before anything else."""
        for peer in sorted(peers):
            self._compare_nonces(name, peer)
            self._compare_nonces(peer, name)

    def receiving(self, name: NodeId, payload: bytes) -> None:
        """An undetected clone is about to receive this message."""
        if self._is_dangerous(name, decode_any_message(payload)):
            self._detect(name, "in time")

    def _detect_at_start(self, name: NodeId) -> None:
        if name in self._at_start and self._members[name].driver is not None:
            self._at_start.discard(name)
            if self._members[name].undetected_clone:
                self._detect(name, "at its start")

    def _compare_nonces(self, name: NodeId, peer: NodeId) -> None:
        """Detect the peer as a clone if it lacks the start that the member was connected to."""
        raft = self._members[peer].raft
        if raft is not None and name in self._known_nonces:
            start, nonces = raft.amnesia.start, raft.amnesia.nonces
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
        if driver is not None and driver.problem is None:
            self._record(f"clone detected {how}", name)
            driver.on_superseded()
