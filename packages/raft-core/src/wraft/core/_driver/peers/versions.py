"""The version of WRaft that all members have, like etcd's cluster version.

An entry that earlier members cannot apply must wait until none of them is left. Each member names
its version in its greetings. One that was never heard from counts as the earliest.
"""

from typing import Final

from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId

SETS_TIME_BACK: Final = 1
"""The first version that applies the entry of `clock.set_back`. Earlier ones name none."""

OWN_VERSION: Final = 1
"""Raise it with each new kind of entry, and give that kind a constant above."""


class ClusterVersion:
    """What one member knows about the others' versions. A leader hears from them all."""

    def __init__(self, raft: RaftState) -> None:
        self._raft = raft
        self._versions: dict[NodeId, int] = {}

    def on_greeting(self, peer: NodeId, version: int) -> None:
        """Note a peer's version. A member's is kept while it is disconnected."""
        raft = self._raft
        if len(self._versions) > 2 * raft.config.max_members:
            known = raft.configuration.replicas | raft.connected
            self._versions = {name: self._versions[name] for name in known & self._versions.keys()}
        self._versions[peer] = version

    def holdouts(self, needed: int = OWN_VERSION) -> tuple[NodeId, ...]:
        """Return the members that lack this version. A leader includes those it does not know."""
        raft = self._raft
        unknown = needed if raft.leadership is None else 0
        others = sorted(raft.configuration.replicas - {raft.node_id})
        return tuple(peer for peer in others if self._versions.get(peer, unknown) < needed)

    def why_unavailable(self, needed: int) -> str | None:
        """Return why an entry of that version must not be appended, or None."""
        if not (holdouts := self.holdouts(needed)):
            return None
        return (
            "every member needs this version of WRaft for that: upgrade, start or remove "
            + ", ".join(holdouts)
        )
