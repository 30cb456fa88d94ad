"""The reads that wait on one member, and the rounds of heartbeats that confirm them.

``consensus.read_index`` has the protocol.
"""

from collections import deque
from collections.abc import Sequence

from wraft.core.consensus.state.read_lease import ReadLease
from wraft.core.types import Index, NodeId, RequestId


class ReadRounds:
    """A leader's rounds, and the reads that this member's own clients wait for."""

    __slots__ = ("acknowledged", "confirmed", "lease", "round", "starts", "waiting")

    def __init__(self) -> None:
        self.confirmed: list[tuple[Index, RequestId]] = []
        """Reads of this member that wait until the entry at their index is applied."""
        # The rest belongs to a leader.
        self.round = 0
        """The latest round, which each message to a follower carries; 0 before the first."""
        self.starts = False
        """The round starts in this step: every voter must get a message."""
        self.waiting: deque[tuple[int, Index, NodeId, RequestId]] = deque()
        """Reads with the round and the index that each waits for. The member "" is this one."""
        self.acknowledged: dict[NodeId, int] = {}
        """The latest round that each peer acknowledged."""
        self.lease = ReadLease()

    def start_term(self) -> None:
        """This member is leader of a new term, and numbers its rounds from 1."""
        self.round = 0
        self.acknowledged = {}
        self.lease.start_term()

    def end_term(self) -> None:
        """This member is no longer leader. Clients repeat the reads that were waiting."""
        self.starts = False
        self.waiting.clear()

    def acknowledge(self, peer: NodeId, number: int) -> None:
        """``peer`` replied to a message of this round, and knew no newer term."""
        if self.acknowledged.get(peer, 0) < number <= self.round:
            self.acknowledged[peer] = number

    def take_ready(self, applied_index: Index) -> Sequence[RequestId]:
        """Remove and return the reads that the state at ``applied_index`` can serve."""
        ready = [request for index, request in self.confirmed if index <= applied_index]
        self.confirmed = [item for item in self.confirmed if item[0] > applied_index]
        return ready
