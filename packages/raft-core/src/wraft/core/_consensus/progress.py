"""The leader's view of each peer's log, and flow control. A peer is in one of three states.

    PROBE      The leader does not know where the logs agree. It sends one message with entries and
               waits for the reply; until then it sends only heartbeats. Only replies change
               next_index.
    REPLICATE  The logs agree up to match_index. The leader sends entries without waiting, up to a
               window, and next_index increases with each message.
    SNAPSHOT   The entries that the peer needs are compacted, so the leader sends a snapshot.
               next_index is the entry after it. REPLICATE follows.

match_index is always below next_index. A rejection moves the peer from REPLICATE to PROBE. If the
transport cannot send a message, the leader retries from that message, not from the start of the
window: the connection is congested rather than broken, and resending everything would keep it so.
"""

from collections import deque
from enum import Enum

from wraft.core._consensus.log import EncodedSnapshot
from wraft.core._types import Index


class ProgressState(Enum):
    """See the module docstring."""

    PROBE = "probe"
    REPLICATE = "replicate"
    SNAPSHOT = "snapshot"


PROBE = ProgressState.PROBE
REPLICATE = ProgressState.REPLICATE
SNAPSHOT = ProgressState.SNAPSHOT


class PeerProgress:
    """The progress of one peer.

    :param next_index: the first entry to send
    :param now: the time in seconds, as for `Raft.step`
    """

    __slots__ = (
        "_window",
        "checked_epoch",
        "last_heard",
        "match_index",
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
        """Send no entries until the next reply or, in REPLICATE, the next heartbeat."""
        self.sent_commit: Index = 0
        """The highest commit index that was sent to the peer."""
        self.last_heard = now
        self.read_round = 0
        """The latest round of `_consensus.reads` that the peer has acknowledged."""
        self.snapshot: OutgoingSnapshot | None = None
        self.upload: OutgoingSnapshot | None = None
        """A snapshot sent to a keeper alongside the entries, so that it can compact its log.
        """
        self.checked_epoch: int | None = None
        """The memory epoch in which the peer has recovered, if known (`extensions.amnesia`)."""
        self._window: deque[Index] = deque()
        """The last index of each unacknowledged message."""

    @property
    def inflight_messages(self) -> int:
        return len(self._window)

    def may_send(self, max_messages: int) -> bool:
        if self.paused or self.state is SNAPSHOT:
            return False
        return self.state is PROBE or len(self._window) < max_messages

    def on_sent(self, last_index: Index) -> None:
        """Record that entries up to `last_index` were sent."""
        if self.state is PROBE:
            self.paused = True
            return
        self.next_index = last_index + 1
        self._window.append(last_index)

    def on_accepted(self, match_index: Index) -> bool:
        """Record that the peer has the log up to `match_index`. Return whether that is news.

        A late reply never decreases `match_index`.
        """
        window = self._window
        while window and window[0] <= match_index:
            window.popleft()
        is_new = match_index > self.match_index
        if is_new:
            self.match_index = match_index
        if self.state is REPLICATE:
            self.paused = False
        elif match_index + 1 >= self.next_index:
            self.replicate()
        if self.next_index <= self.match_index:
            self.next_index = self.match_index + 1
        return is_new

    def replicate(self) -> None:
        """Send all entries after `match_index` without waiting. The log must contain them."""
        self.state = REPLICATE
        self.snapshot = None
        self.paused = False
        self.next_index = self.match_index + 1

    def on_rejected(self, prev_log_index: Index, agreement: Index) -> bool:
        """Handle a rejection: the peer has a different entry at `prev_log_index`, or none.

        If the peer had acknowledged that entry, its storage has lost it, and it is sent again.
        Returns False if the reply is stale.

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
        """Arrange to resend from `next_index`, because the transport could not send it."""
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
        """Rediscover how much of the log or snapshot arrived, since messages may have been lost."""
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
        """Forget what the peer acknowledged, because it may have lost it."""
        self.match_index = self.sent_commit = 0
        self.probe(next_index)

    def send_snapshot(self, encoded: EncodedSnapshot) -> OutgoingSnapshot:
        """Start sending a snapshot, because the entries at `next_index` are compacted."""
        self.state = SNAPSHOT
        self.upload = None
        self.snapshot = snapshot = OutgoingSnapshot(encoded)
        self.next_index = encoded.index + 1
        self._window.clear()
        return snapshot


class OutgoingSnapshot:
    """A snapshot that a leader sends to one peer.

    `sent` runs ahead of `acknowledged` by up to a window. Each heartbeat is a *probe* that asks
    how many bytes have arrived. If a probe sent after the last chunk reports fewer bytes than were
    sent, chunks were lost and are resent. Replies to earlier probes prove nothing: on a slow
    connection, chunks can take many heartbeats, and resending them would only congest it.
    """

    __slots__ = (
        "_probe_before_chunk",
        "_probes",
        "acknowledged",
        "encoded",
        "paused",
        "probes_now",
        "sent",
    )

    def __init__(self, encoded: EncodedSnapshot) -> None:
        self.encoded = encoded
        self.acknowledged = 0
        self.sent = 0
        self.paused = True
        """No chunks are sent until the peer has replied to a probe."""
        self.probes_now = True
        """Send a probe immediately, instead of with the next heartbeat."""
        self._probes = 0
        self._probe_before_chunk = 0
        """The number of the last probe before the last chunk."""

    @property
    def is_complete(self) -> bool:
        return self.acknowledged == len(self.encoded.payload)

    def next_probe(self) -> int:
        """Return the number of a probe to send now, counting from 1."""
        self.probes_now = False
        self._probes += 1
        return self._probes

    def next_chunk(self, size: int, window: int) -> tuple[int, bytes] | None:
        """Return the offset and the bytes of a chunk to send now, or None.

        :param window: how many bytes may be in flight
        """
        start = self.sent
        payload = self.encoded.payload
        if self.paused or start >= len(payload) or start - self.acknowledged >= window:
            return None
        data = payload[start : start + size]
        self.sent = start + len(data)
        self._probe_before_chunk = self._probes
        return start, data

    def on_reply(self, offset: int, probe: int) -> None:
        """Record that the peer has `offset` bytes. `probe` is 0 in the reply to a chunk."""
        offset = max(0, min(offset, len(self.encoded.payload)))
        if offset > self.acknowledged:
            self.acknowledged = offset
            self.sent = max(self.sent, offset)
            self.paused = False
        elif self._probe_before_chunk < probe <= self._probes:
            self.acknowledged = self.sent = offset
            self.paused = False

    def on_reconnected(self) -> None:
        """Probe immediately, because chunks on the old connection may have been lost."""
        self.paused = self.probes_now = True

    def on_unsent(self, offset: int) -> None:
        """Record that the chunk at `offset` could not be sent, and wait for the next probe."""
        self.sent = max(min(self.sent, offset), self.acknowledged)
        self.paused = True
