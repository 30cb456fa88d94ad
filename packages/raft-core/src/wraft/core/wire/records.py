"""The records of a member's journal. Like messages they encode as arrays: see ``messages``."""

from typing import TypeAlias

from msgspec import Struct

from wraft.core.types import Index, NodeId, Term
from wraft.core.wire.entries import Entry


class Incarnation(Struct, frozen=True, array_like=True, gc=False):
    """What a member must know about its own past starts and losses of memory.

    ``memory_epoch`` counts how often its storage may have lost acknowledged records, and
    ``recovering`` says that it has not recovered from the latest (``consensus.amnesia``).
    ``configuration_index`` is the entry of the configuration in force: a later start compares it to
    find out whether a newer one was lost. ``start`` numbers the member's starts, for transports
    that need it (``journal.startup``), and ``nonces`` are random names of the latest starts, this
    one's last. ``superseded``: a newer incarnation runs from a clone of this journal. ``cloned``:
    the member recovers because its journal is an older clone (``consensus.clone_recovery``).
    ``exhausted_at``: the entry for which ``State.apply`` had no more memory or stack, and which
    this member has never applied (``consensus.cluster.skipped_entries``).
    """

    memory_epoch: int = 0
    recovering: bool = False
    configuration_index: Index = 0
    start: int = 0
    superseded: bool = False
    nonces: tuple[str, ...] = ()
    cloned: bool = False
    exhausted_at: Index = 0


class Identity(Struct, frozen=True, array_like=True, tag=0, gc=False):
    """The first record of every journal names its member.

    ``bootstraps``: the second record bootstraps a cluster.
    """

    sequence: int
    node_id: NodeId
    bootstraps: bool = False


class Step(Struct, frozen=True, array_like=True, tag=1):
    """All changes of one step of the algorithm. They become durable together or not at all.

    First the entry ``truncate_from`` and all after it are removed (0: none), then ``entries`` are
    appended. ``commit_index`` is what the member knew to be committed: Raft does not need it, but a
    member that starts alone can then show its state. ``incarnation`` is in synced records only;
    None: unchanged.
    """

    sequence: int
    term: Term
    voted_for: NodeId | None
    truncate_from: Index
    entries: tuple[Entry, ...]
    commit_index: Index = 0
    incarnation: Incarnation | None = None


class CheckpointRecord(Struct, frozen=True, array_like=True, tag=2):
    """Replaces all records before it.

    ``snapshot`` is an encoded ``log.snapshot.Snapshot``. ``entries`` follow ``base_index``, of
    ``base_term``; some of them may be part of the snapshot.
    """

    sequence: int
    node_id: NodeId
    term: Term
    voted_for: NodeId | None
    snapshot: bytes
    base_index: Index
    base_term: Term
    entries: tuple[Entry, ...]
    commit_index: Index
    incarnation: Incarnation | None = None


Record: TypeAlias = Identity | Step | CheckpointRecord
