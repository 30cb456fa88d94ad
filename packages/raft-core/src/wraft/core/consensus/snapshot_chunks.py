"""Snapshots on their way in chunks: one side sends, the other one collects.

The digest identifies a snapshot. So an interrupted transfer continues where it stopped, even with
another leader, if its snapshot has the same bytes.
"""

from hashlib import sha256

from msgspec import Struct

from wraft.core.consensus.log import Snapshot, decode_snapshot, encode_snapshot
from wraft.core.errors import UnsupportedVersion
from wraft.core.types import Index, Term
from wraft.core.wire.messages import InstallSnapshot


class EncodedSnapshot(Struct, frozen=True):
    """A snapshot as it is sent to peers. The digest identifies it."""

    index: Index
    term: Term
    payload: bytes
    digest: bytes


def prepare_snapshot(snapshot: Snapshot) -> EncodedSnapshot:
    """Encode a snapshot for peers. This copies and hashes it, so do it once for all peers."""
    payload = encode_snapshot(snapshot)
    return EncodedSnapshot(snapshot.index, snapshot.term, payload, sha256(payload).digest())


class IncomingSnapshot:
    """The chunks that have arrived. They must arrive in order."""

    __slots__ = ("_data", "digest", "index", "size", "term")

    def __init__(self, first: InstallSnapshot) -> None:
        self.index = first.last_index
        self.term = first.last_term
        self.size = first.size
        self.digest = first.digest
        self._data = bytearray()

    @property
    def offset(self) -> int:
        """How many bytes have arrived."""
        return len(self._data)

    def includes(self, chunk: InstallSnapshot) -> bool:
        """Whether the chunk is a part of this snapshot."""
        return (chunk.digest, chunk.size, chunk.last_index, chunk.last_term) == (
            self.digest,
            self.size,
            self.index,
            self.term,
        )

    def add(self, chunk: InstallSnapshot) -> None:
        """Add the new bytes of a chunk. Ignore it if bytes before it are missing."""
        known = len(self._data) - chunk.offset
        if 0 <= known < len(chunk.data):
            self._data += chunk.data[known:]

    @property
    def is_complete(self) -> bool:
        return len(self._data) >= self.size

    def decode(self, *, has_digest: bool = True) -> Snapshot | None:
        """Return the snapshot, or None if its bytes do not match the digest or the messages.

        :param has_digest: False if a random name stands in place of the digest
        :raises UnsupportedVersion: only a later version can read it, so do not request it again
        """
        payload = bytes(self._data)
        if len(payload) != self.size or (has_digest and sha256(payload).digest() != self.digest):
            return None
        snapshot = decode_snapshot(payload)
        if snapshot is None:
            raise UnsupportedVersion("a snapshot has a newer format: update this member")
        if (snapshot.index, snapshot.term) != (self.index, self.term):
            return None
        return snapshot if 0 <= snapshot.configuration_index <= snapshot.index else None


class OutgoingSnapshot:
    """A snapshot that a leader sends to one peer.

    ``sent`` is ahead of ``acknowledged`` by up to a window. Each heartbeat is a *probe*: it asks
    how many bytes have arrived. Chunks are lost if the reply to a probe that left after the last
    chunk reports fewer bytes. Then they are sent again. A reply to an earlier probe proves nothing:
    on a slow link chunks can take many heartbeats, and repeating them would only fill it.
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
        """Send a probe at once instead of with the next heartbeat."""
        self._probes = 0
        self._probe_before_chunk = 0
        """The number of the last probe before the last chunk."""

    @property
    def is_complete(self) -> bool:
        """Whether the peer has all bytes."""
        return self.acknowledged == len(self.encoded.payload)

    def next_probe(self) -> int:
        """Return the number of a probe to send now, from 1 on."""
        self.probes_now = False
        self._probes += 1
        return self._probes

    def next_chunk(self, size: int, window: int) -> tuple[int, bytes] | None:
        """Return the offset and the bytes of a chunk to send now, or None.

        :param window: how many bytes may be sent and not acknowledged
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
        """The peer has ``offset`` bytes. ``probe`` is 0 if this is the reply to a chunk."""
        offset = max(0, min(offset, len(self.encoded.payload)))
        if offset > self.acknowledged:
            self.acknowledged = offset
            self.sent = max(self.sent, offset)
            self.paused = False
        elif self._probe_before_chunk < probe <= self._probes:
            self.acknowledged = self.sent = offset
            self.paused = False

    def on_reconnected(self) -> None:
        """Probe at once: chunks on the old link may be lost."""
        self.paused = self.probes_now = True

    def on_unsent(self, offset: int) -> None:
        """The transport refused the chunk at ``offset``. Wait for the reply to the next probe."""
        self.sent = max(min(self.sent, offset), self.acknowledged)
        self.paused = True
