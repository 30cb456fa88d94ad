"""What a member starts with: the term, vote, log and snapshot that its journal contains."""

from msgspec import Struct

from wraft.core.log.snapshot import Snapshot
from wraft.core.types import Index, NodeId, Term
from wraft.core.wire.entries import Entry
from wraft.core.wire.records import Incarnation


class Restored(Struct):
    """The contents of a journal. The defaults are those of an empty one.

    ``journal.records.restore`` makes it, and ``Raft`` starts with it.
    """

    node_id: NodeId
    term: Term = 0
    voted_for: NodeId | None = None
    entries: list[Entry] = []
    """The log after ``base_index``."""
    sequence: int = 0
    """The number of the last record."""
    commit_index: Index = 0
    """The highest index that the member knew to be committed. The cluster may have more."""
    torn: bool = False
    """The last record was incomplete and is ignored. Nothing that it contains was acknowledged."""
    bootstraps: bool = False
    """The member must still write the record that bootstraps a cluster: it crashed before."""
    snapshot: Snapshot | None = None
    base_index: Index = 0
    """The last entry that was compacted, 0 if none was."""
    base_term: Term = 0
    """The term of that entry."""
    record_bytes: int = 0
    """The size of all records after the checkpoint."""
    checkpoint_bytes: int = 0
    incarnation: Incarnation = Incarnation()
    """Whether the journal may lack acknowledged records, see ``consensus.amnesia``."""
