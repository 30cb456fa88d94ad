"""Formats members and results for scripts. Messages are formatted as in the visualization."""

from collections.abc import Iterable
from typing import Final

from visualization.simulation.notation import command
from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.raft import Raft
from wraft.core._wire.messages import (
    DONE,
    NO_LEADER,
    REFUSED,
    STALE,
    TRY_AGAIN,
    OperationReply,
)

_OPERATION_STATUS: Final = {
    DONE: "done",
    TRY_AGAIN: "not now",
    STALE: "too late",
    REFUSED: "refused",
    NO_LEADER: "no leader",
}


def member(raft: Raft) -> str:
    """Describe a member's consensus state. The log is the list of its entries' terms."""
    log = raft.log
    terms = " ".join(
        str(log.term_at(index)) for index in range(log.first_index, log.last_index + 1)
    )
    compacted = f"after {log.first_index - 1}: " if log.first_index > 1 else ""
    pending = log.last_index - raft.durable_index
    return "".join(
        (
            f"{raft.role.replace('_', '-')}, term {raft.term}, vote {raft.voted_for or 'none'}, ",
            f"leader {raft.leader or 'none'}, log {compacted}{terms or 'empty'}",
            f", {pending} not durable" if pending else "",
            f", commit {raft.commit_index}",
            ", removed" if raft.removed else "",
            ", recovering" if raft.amnesia.recovering else "",
        )
    )


def seen(commands: Iterable[bytes]) -> str:
    """Format the commands that a read has seen."""
    return f"sees {' '.join(map(command, commands)) or 'nothing'}"


def reply(one: OperationReply) -> str:
    """Format the result of a change or a transfer."""
    reason = f" ({one.reason})" if one.reason else ""
    return _OPERATION_STATUS[one.status] + reason


def progress(one: PeerProgress) -> str:
    """Format what a leader knows about a peer."""
    inflight = f", {one.inflight_messages} in flight" if one.inflight_messages else ""
    paused = ", paused" if one.paused else ""
    return f"{one.state.value}, match {one.match_index}, next {one.next_index}{inflight}{paused}"
