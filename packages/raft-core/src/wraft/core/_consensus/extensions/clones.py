"""Clones: a member that runs from an older copy of its journal stops permanently.

A copied browser profile, a copied data directory or a restored virtual machine starts with a
journal that lacks the entries, votes and terms that the original has written since. If it
continued, it could vote twice in a term, or elect a leader that lacks a committed entry. If it
stops, it is just a crashed member, which a new one replaces (`membership.automatic`).

No storage can tell that it is a copy. Transports compare the starts of a member
(`_journal.startup`), and the leader notices a peer that has forgotten something:

- the peer rejects an entry that it has acknowledged, or
- it replies in an earlier memory epoch than before (`extensions.amnesia`).

A delayed reply looks the same, so the leader only sends what it knows, and the peer decides.
`docs/reference/limits.md` describes the limits.
"""

from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId
from wraft.core._wire.messages import Acknowledged, AppendReply
from wraft.core.errors import Superseded


def check_rejection(
    raft: RaftState, peer: NodeId, progress: PeerProgress, rejection: AppendReply
) -> None:
    """Remind a peer of what it has acknowledged, if it now rejects that."""
    index = progress.match_index
    term = raft.log.term_at(index)
    if rejection.hint_index < index and term is not None:
        epoch = raft.amnesia.memory_epochs.get(peer, 0)
        raft.send(
            (peer,), Acknowledged(term=raft.term, index=index, entry_term=term, memory_epoch=epoch)
        )


def send_epoch(raft: RaftState, peer: NodeId, epoch: int) -> None:
    """Remind a peer of its highest memory epoch, after it has reported a lower one."""
    raft.send((peer,), Acknowledged(term=raft.term, index=0, entry_term=0, memory_epoch=epoch))


def on_acknowledged(raft: RaftState, sender: NodeId, message: Acknowledged) -> None:
    """Check whether this member has what it acknowledged to the leader in this term.

    No leader removes an entry of its own term, so only a copy can lack it. But a member may have
    lost what it acknowledged in an earlier memory epoch: that is amnesia, from which it recovers.

    :raises Superseded: this journal is an older copy
    """
    log, epoch = raft.log, raft.amnesia.memory_epoch
    if sender != raft.leader or message.memory_epoch < epoch:
        return
    is_missing = message.index > log.base_index and log.term_at(message.index) != message.entry_term
    if is_missing or message.memory_epoch > epoch:
        raise Superseded
