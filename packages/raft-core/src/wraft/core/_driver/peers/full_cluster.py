"""Reports that a cluster has `Config.max_members`, on the leader and on the peers left out."""

import logging
from collections.abc import Callable, Sequence
from typing import Final

from wraft.core._consensus.effects import Input, Received
from wraft.core._consensus.membership.automatic import turned_away
from wraft.core._consensus.state import RaftState
from wraft.core._types import NodeId
from wraft.core._wire.messages import Greeting

FULL: Final = (
    "the cluster is full. Stop a learner that is not needed, or raise `Config.max_members` on all "
    "members"
)

_log = logging.getLogger("wraft.core")


class FullCluster:
    """Logs once for each connection that is turned away.

    :param notify: sends these peers a `Greeting` with `is_full`
    """

    __slots__ = ("_notified", "_notify", "_raft", "refused_by")

    def __init__(self, raft: RaftState, notify: Callable[[tuple[NodeId, ...]], None]) -> None:
        self.refused_by: NodeId | None = None
        """The connected leader that has no place for this member."""
        self._raft = raft
        self._notify = notify
        self._notified: frozenset[NodeId] = frozenset()

    def on_step(self, inputs: Sequence[Input]) -> None:
        """Call this after each step that is not routine."""
        raft = self._raft
        waiting = turned_away(raft)
        if new := tuple(sorted(waiting - self._notified)):
            _log.warning("member %s cannot add %s: %s", raft.node_id, ", ".join(new), FULL)
            self._notify(new)
        self._notified = waiting
        for item in inputs:
            if isinstance(item, Received) and isinstance(item.message, Greeting):
                self._on_greeting(item.sender, item.message)
        has_joined = raft.leader is not None and raft.node_id in raft.configuration.members
        if has_joined or self.refused_by not in raft.connected:
            self.refused_by = None

    def _on_greeting(self, sender: NodeId, greeting: Greeting) -> None:
        if not greeting.is_full:
            return
        if self.refused_by is None:
            _log.warning("member %s cannot join: %s", self._raft.node_id, FULL)
        self.refused_by = sender
