"""The format of a trace: one line for each event, the same for the same seed."""

from wraft.core.consensus.effects import Input, PeersChanged
from wraft.core.consensus.raft import Raft


def describe_member(raft: Raft) -> str:
    """Describe the consensus state of a member in one line."""
    return (
        f"{raft.role} term {raft.term} vote {raft.voted_for} leader {raft.leader} "
        f"log {raft.log.last_index}/{raft.log.last_term} durable {raft.durable_index} "
        f"commit {raft.commit_index}"
    )


def describe_input(item: Input) -> str:
    """Describe an input. Sets are sorted, so that the text does not depend on hashes."""
    if isinstance(item, PeersChanged):
        return f"PeersChanged({sorted(item.connected)})"
    return str(item)
