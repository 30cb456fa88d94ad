"""What a leader knows about the log of one peer, and how much it may send.

    PROBE      The leader does not know where the logs agree. It sends one message with entries and
               waits for the reply; until then it sends only heartbeats. Only replies change
               next_index.
    REPLICATE  The logs agree up to match_index. The leader sends entries without waiting, up to a
               window, and next_index increases with each message.
    SNAPSHOT   The entries that the peer needs are compacted, so the leader sends a snapshot.
               next_index is the entry after it. Then the leader replicates.

match_index is always below next_index. A refusal leads from REPLICATE to PROBE. If the transport
refuses a message the leader sends it again later, but nothing before it. That link is full, not
broken, and repeating the whole window would keep it full.
"""

from collections import deque
from enum import Enum

from wraft.core.consensus.snapshot_chunks import EncodedSnapshot, OutgoingSnapshot
from wraft.core.types import Index


class ProgressState(Enum):
    """See the start of this module."""

    PROBE = "probe"
    REPLICATE = "replicate"
    SNAPSHOT = "snapshot"


PROBE = ProgressState.PROBE
REPLICATE = ProgressState.REPLICATE
SNAPSHOT = ProgressState.SNAPSHOT


class PeerProgress:
    """The progress of one peer.

    :param next_index: the first entry to send
    :param now: the time in seconds, as for ``Raft.step``
    """

    __slots__ = (
        "_window",
        "goal",
        "last_heard",
        "match_index",
        "memory_epoch",
        "next_index",
        "paused",
        "read_round",
        "sent_commit",
        "snapshot",
        "state",
        "upload",
    )

    def __init__(self, next_index: Index, now: float) -> None:
        self.match_index: Index = 0
        self.next_index: Index = next_index
        self.state = PROBE
        self.paused = False
        """No entries are sent before the next reply. In REPLICATE a heartbeat ends this as well."""
        self.sent_commit: Index = 0
        """The highest commit index that was sent to the peer."""
        self.last_heard = now
        self.read_round = 0
        """The latest round of ``consensus.reads`` that the peer has acknowledged."""
        self.snapshot: OutgoingSnapshot | None = None
        """Not None in the state SNAPSHOT only."""
        self.upload: OutgoingSnapshot | None = None
        """The snapshot that a keeper gets beside the entries, so that it can compact its log."""
        self.memory_epoch = 0
        """The peer's latest memory epoch (``extensions.amnesia``). Earlier replies do not count."""
        self.goal: Index = 0
        """A recovering peer has recovered when it has this entry."""
        self._window: deque[Index] = deque()
        """The last index of each message without a reply."""

    @property
    def inflight_messages(self) -> int:
        return len(self._window)

    def may_send(self, max_messages: int) -> bool:
        """Whether the leader may send entries now."""
        if self.paused or self.state is SNAPSHOT:
            return False
        return self.state is PROBE or len(self._window) < max_messages

    def on_sent(self, last_index: Index) -> None:
        """A message with entries up to ``last_index`` was sent."""
        if self.state is PROBE:
            self.paused = True
            return
        self.next_index = last_index + 1
        self._window.append(last_index)

    def on_accepted(self, match_index: Index) -> bool:
        """The peer has the log up to ``match_index``. Returns whether that is new.

        A late reply never decreases ``match_index``.
        """
        window = self._window
        while window and window[0] <= match_index:
            window.popleft()
        is_new = match_index > self.match_index
        if is_new:
            self.match_index = match_index
        if self.state is not REPLICATE and match_index + 1 >= self.next_index:
            self.replicate()
        if self.state is REPLICATE:
            self.paused = False
        if self.next_index <= self.match_index:
            self.next_index = self.match_index + 1
        return is_new

    def replicate(self) -> None:
        """Send all entries after ``match_index`` without waiting. The log must contain them."""
        self.state = REPLICATE
        self.snapshot = None
        self.paused = False
        self.next_index = self.match_index + 1

    def on_refused(self, prev_log_index: Index, agreement: Index) -> bool:
        """The peer has another entry at ``prev_log_index``, or none.

        If it acknowledged that entry before, its storage has lost it, and it gets it again. Returns
        False if the reply is out of date.

        :param agreement: the last entry where the logs may agree
        """
        if self.state is SNAPSHOT:
            return False
        if self.state is REPLICATE:
            if prev_log_index <= self.match_index:
                return False
            self.probe(self.match_index + 1)
            return True
        if prev_log_index != self.next_index - 1:
            return False
        if 0 < prev_log_index <= self.match_index:
            self.match_index = max(min(prev_log_index - 1, agreement), 0)
        self.next_index = max(min(prev_log_index, agreement + 1), self.match_index + 1)
        self.paused = False
        return True

    def on_unsent(self, next_index: Index) -> None:
        """The transport refused a message that starts at ``next_index``. Send it again later."""
        if self.state is SNAPSHOT:
            return
        self.paused = True
        if self.state is PROBE:
            return
        window = self._window
        while window and window[-1] >= next_index:
            window.pop()
        self.next_index = max(min(self.next_index, next_index), self.match_index + 1)

    def probe(self, next_index: Index) -> None:
        """Messages may be lost: find out again where the logs agree, or what of a snapshot came."""
        if self.upload is not None:
            self.upload.on_reconnected()
        if self.snapshot is not None:
            self.snapshot.on_reconnected()
            return
        self.state = PROBE
        self.paused = False
        self.next_index = next_index
        self._window.clear()

    def reset(self, next_index: Index) -> None:
        """Forget what the peer acknowledged: it may have lost it."""
        self.match_index = self.sent_commit = 0
        self.probe(next_index)

    def send_snapshot(self, encoded: EncodedSnapshot) -> OutgoingSnapshot:
        """Start to send a snapshot, because the entries at ``next_index`` are compacted."""
        self.state = SNAPSHOT
        self.upload = None
        self.snapshot = snapshot = OutgoingSnapshot(encoded)
        self.next_index = encoded.index + 1
        self._window.clear()
        return snapshot
