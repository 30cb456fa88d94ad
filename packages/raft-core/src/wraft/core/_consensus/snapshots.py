"""Taking, sending and installing snapshots (paper, section 7; thesis, chapter 5)."""

from typing import Final

from wraft.core._config import SNAPSHOT_BYTES, TRAILING_BYTES
from wraft.core._consensus import reads
from wraft.core._consensus.effects import SnapshotTaken
from wraft.core._consensus.extensions import amnesia, keepers, thrifty
from wraft.core._consensus.follower import follow_leader
from wraft.core._consensus.log import IncomingSnapshot, Snapshot
from wraft.core._consensus.membership.other_clusters import is_separate
from wraft.core._consensus.progress import SNAPSHOT, OutgoingSnapshot
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._types import Index, NodeId, is_keeper
from wraft.core._wire.messages import InstallSnapshot, SnapshotReply
from wraft.core.errors import InvariantBroken, UnsupportedVersion

_NEWER_FORMAT: Final = "its snapshot has a newer format: update this member"

# --- taking -------------------------------------------------------------------------------------


def on_snapshot_taken(raft: RaftState, item: SnapshotTaken) -> None:
    """Store a snapshot of this member's state, and compact the log.

    The snapshot is ignored if one from the leader replaced the state in the same step. After a
    repair (`_driver.agreement.repair`), it replaces an existing snapshot at the same index.

    :raises InvariantBroken: the snapshot covers an entry that this member has not applied
    """
    if item.index < (1 if raft.snapshot is None else raft.snapshot.index):
        return
    term = raft.log.term_at(item.index)
    if term is None or item.index > raft.applied_index:
        raise InvariantBroken(f"entry {item.index} has a snapshot, but it is not applied here")
    configuration_index, configuration = next(
        (index, known) for index, known in reversed(raft.configurations) if index <= item.index
    )
    starts = keepers.term_starts(raft, item.index)
    raft.snapshot = Snapshot(
        index=item.index,
        term=term,
        configuration_index=configuration_index,
        configuration=configuration,
        data=item.data,
        term_starts=starts,
    )
    raft.encoded_snapshot = None
    base = thrifty.limit_compaction(raft, _last_to_compact(raft, item))
    if base > raft.log.base_index:
        raft.log.compact(base)
    raft.configurations = [
        (index, known) for index, known in raft.configurations if index >= configuration_index
    ]
    raft.pending_writes.replaces_all = True


def _last_to_compact(raft: RaftState, item: SnapshotTaken) -> Index:
    """Return the last entry to compact, keeping some for peers that are slightly behind.

    A peer that is receiving an older snapshot will need the entries that follow it. These are kept
    up to a higher limit, or the peer might need one snapshot after another and never catch up.
    """
    index = item.index
    lowest = index - raft.config.trailing_entries if item.keeps_trailing else index
    limit = TRAILING_BYTES
    size_of_state = 0 if raft.snapshot is None else len(raft.snapshot.data)
    peers = () if raft.leadership is None else raft.leadership.progress.values()
    for progress in peers:
        if progress.state is SNAPSHOT:
            lowest = min(lowest, progress.next_index - 1)
            # As many bytes as the log grows by between two snapshots (`_journal.writer`).
            limit = max(limit, SNAPSHOT_BYTES, size_of_state)
    lowest = max(lowest, raft.log.base_index)
    size = 0
    while index > lowest:
        size += len(raft.log.entry(index).data)
        if size > limit:
            break
        index -= 1
    return index


# --- sending ------------------------------------------------------------------------------------


def send_snapshot(
    raft: RaftState, leadership: Leadership, peer: NodeId, *, heartbeat: bool
) -> None:
    """Start or continue sending a snapshot to a peer that needs compacted entries."""
    progress = leadership.progress[peer]
    outgoing = progress.snapshot
    if outgoing is None or _is_outdated(raft, outgoing):
        outgoing = progress.send_snapshot(raft.snapshot_for_peers())
    send_chunks(raft, leadership, peer, outgoing, heartbeat=heartbeat)


def send_chunks(
    raft: RaftState,
    leadership: Leadership,
    peer: NodeId,
    outgoing: OutgoingSnapshot,
    *,
    heartbeat: bool,
) -> None:
    """Send as many chunks as the window allows, and a probe with each heartbeat."""
    config = raft.config
    encoded = outgoing.encoded

    def send(offset: int, data: bytes) -> None:
        """Send a chunk or, without data, a probe whose number is `offset`."""
        message = InstallSnapshot(
            term=raft.term,
            last_index=encoded.index,
            last_term=encoded.term,
            size=len(encoded.payload),
            digest=encoded.digest,
            offset=offset,
            data=data,
            read_round=leadership.read_round,
        )
        raft.send((peer,), message)

    if heartbeat or outgoing.probes_now:
        send(outgoing.next_probe(), data=b"")  # A probe is a message without data.
    size = config.snapshot_chunk_bytes
    window = size * config.max_inflight_messages
    while chunk := outgoing.next_chunk(size, window):
        send(*chunk)


def _is_outdated(raft: RaftState, outgoing: OutgoingSnapshot) -> bool:
    """Whether a reconnected peer has received none of its snapshot, and a newer one exists."""
    newest = raft.snapshot
    return (
        outgoing.probes_now
        and outgoing.acknowledged == 0
        and newest is not None
        and outgoing.encoded.index < newest.index
    )


def on_snapshot_reply(raft: RaftState, sender: NodeId, message: SnapshotReply) -> None:
    """Record how much of its snapshot a peer has."""
    leadership = raft.leadership
    if leadership is None or (progress := leadership.progress.get(sender)) is None:
        return
    if not amnesia.check_epoch(raft, leadership, sender, progress, message):
        return
    progress.last_heard = raft.now
    if message.read_round:
        reads.on_acknowledged(leadership, progress, message.read_round)
    outgoing = progress.snapshot or progress.upload
    if outgoing is not None and outgoing.encoded.digest == message.digest:
        outgoing.on_reply(message.offset, message.probe)
    if is_keeper(sender):
        keepers.on_snapshot_reply(raft, progress, message)


# --- installing ---------------------------------------------------------------------------------


def on_install_snapshot(raft: RaftState, sender: NodeId, message: InstallSnapshot) -> None:
    """Collect the chunks of a leader's snapshot, and install it when it is complete.

    A member that already has the entries replies as it would to AppendEntries. If the snapshot's
    format is too new, it acknowledges every byte, so that the leader does not resend it.
    """
    if (
        raft.has_other_leader(sender)
        or is_separate(raft, sender)
        or message.last_term > message.term
    ):
        return  # The sender is faulty: a second leader, or one with an invalid snapshot.
    follow_leader(raft, sender)
    index = message.last_index
    if index <= raft.commit_index or raft.log.term_at(index) == message.last_term:
        raft.commit_index = max(raft.commit_index, index)
        raft.accepted_upto = max(raft.accepted_upto or 0, index)
        raft.accepted_round = max(raft.accepted_round, message.read_round)
        return
    if message.size <= 0:
        return
    if snapshot := collect(raft, sender, message):
        raft.install(snapshot)
        raft.accepted_round = max(raft.accepted_round, message.read_round)
    elif message.digest == raft.unreadable_digest:
        _reply(raft, sender, message, message.size)
    else:
        _reply(raft, sender, message, raft.incoming_offset)


def collect(raft: RaftState, sender: NodeId, chunk: InstallSnapshot) -> Snapshot | None:
    """Add a chunk. Return the snapshot if it is complete and valid; see `decode`."""
    if chunk.digest == raft.unreadable_digest:
        raft.incompatible.append((sender, _NEWER_FORMAT))
        return None
    incoming = raft.incoming
    if incoming is None or not incoming.includes(chunk):
        incoming = raft.incoming = IncomingSnapshot(chunk)
    incoming.add(chunk)
    if not incoming.is_complete:
        return None
    raft.incoming = None
    return decode(raft, sender, incoming)


def decode(raft: RaftState, sender: NodeId, incoming: IncomingSnapshot) -> Snapshot | None:
    """Return a complete snapshot if it is valid.

    If only a later version can read it, its digest becomes `unreadable_digest`.

    :raises Diverged: it belongs to a conflicting history
    """
    try:
        snapshot = incoming.decode(has_digest=not is_keeper(sender))
    except UnsupportedVersion:
        raft.unreadable_digest = incoming.digest
        raft.incompatible.append((sender, _NEWER_FORMAT))
        return None
    if snapshot is not None:
        keepers.check_snapshot(raft, sender, snapshot)
    return snapshot


def _reply(raft: RaftState, sender: NodeId, message: InstallSnapshot, offset: int) -> None:
    reply = SnapshotReply(
        term=raft.term,
        digest=message.digest,
        offset=offset,
        probe=message.probe,
        read_round=message.read_round,
        memory_epoch=raft.amnesia.memory_epoch,
        recovering=raft.amnesia.recovering,
    )
    raft.send((sender,), reply, durable=not raft.replies_early())
