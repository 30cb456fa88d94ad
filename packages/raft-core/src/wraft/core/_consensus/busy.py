"""Keeps the leadership intact while members apply a backlog of commands, or save a large state.

Applying blocks the event loop, so a busy member takes no steps and receives nothing. Between two
commands it still sends a heartbeat, or the reply to one, and the time during which it could not
listen does not count against its peers or its storage. Neither message carries or acknowledges any
entry. They leave in time only if the transport sends without the event loop's help.

Some work cannot be interrupted, such as decoding a state or collecting garbage. So a busy leader
announces, as an idle one does, that its next heartbeat may be late. A pause that begins without
warning may cause an election, which is better than waiting longer for a leader that has failed.
"""

from wraft.core._consensus import replication
from wraft.core._consensus.effects import Send
from wraft.core._consensus.progress import REPLICATE
from wraft.core._consensus.state import RaftState


def keep_alive(raft: RaftState, now: float) -> list[Send]:
    """Return the messages to send, given that this member has been busy since `raft.now`."""
    blocked = now - raft.now
    raft.now = now
    raft.pending_writes.last_progress += blocked
    if (leadership := raft.leadership) is not None:
        was_idle, raft.idleness.is_idle = raft.idleness.is_idle, True
        for peer, progress in leadership.progress.items():
            progress.last_heard += blocked
            if progress.state is REPLICATE and progress.next_index > raft.log.base_index:
                replication.send_empty(raft, leadership, (peer,), progress.next_index)
        raft.idleness.is_idle = was_idle
    elif raft.leader is not None:
        raft.leader_heard += blocked
        raft.election_deadline += blocked
        if not raft.pending_writes.hard_state_in_flight:  # A crash could still undo its term.
            raft.send((raft.leader,), raft.append_reply(accepted=True))
    sends, raft.sends = raft.sends, []
    return sends
