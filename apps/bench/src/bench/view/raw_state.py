"""The Raft state of this member as text and as JSON."""

from __future__ import annotations

import msgspec

from wraft.core import Status

_SHOWN_DIGITS = 4


def raw_state(status: Status, cluster_key: str) -> str:
    """Return one line for each fact.

    Users may send this text to others. So it has only the first digits of the cluster key, with
    which anybody could join the cluster.
    """
    members = [*status.voters, *status.configuration.outgoing, *status.learners]
    peers = [member for member in dict.fromkeys(members) if member != status.node_id]
    facts: list[tuple[str, object]] = [
        ("role", status.role),
        ("leader", status.leader or "none"),
        ("node id", status.node_id),
        ("cluster key", f"{cluster_key[:_SHOWN_DIGITS]}..." if cluster_key else "none"),
        ("cluster size", f"{len(status.voters)} of {status.configuration.target_size}"),
        ("peers", ", ".join(peers) or "none"),
        ("peers online", ", ".join(status.connected) or "none"),
        ("voted for", status.voted_for or "none"),
        ("term", status.term),
        ("last log index", status.log.last_index),
        ("last log term", status.log.last_term),
        ("durable index", status.log.durable_index),
        ("commit index", status.commit_index),
        ("last applied", status.applied_index),
        ("snapshot index", status.log.snapshot_index),
        ("first log index", status.log.first_index),
        ("fault tolerance", status.fault_tolerance),
        ("error", status.error or "none"),
    ]
    for peer, progress in status.peers.progress.items():
        facts += [
            (f"{peer} next index", progress.next_index),
            (f"{peer} match index", progress.match_index),
            (f"{peer} in flight", progress.in_flight),
            (f"{peer} state", progress.state),
        ]
    width = max(len(name) for name, _ in facts)
    return "\n".join(f"{name:<{width}}  {value}" for name, value in facts)


def raw_state_json(status: Status) -> str:
    """Return the complete status as indented JSON."""
    return msgspec.json.format(msgspec.json.encode(status), indent=2).decode()
