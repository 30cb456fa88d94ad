"""A candidate that claims a leadership transfer was asked by the leader, and can win the election.

Source: thesis, section 3.10 (the leader brings its successor up to date before it sends TimeoutNow)
and 4.2.3 (voters ignore vote requests while they hear a leader, except in a transfer).

A leader that stops at once cannot wait until its successor has its whole log. The successor must
still have all committed entries, or it could not win. If it has lost them in a crash since, it does
not campaign.
"""

from wraft.core.types import NodeId, Term
from wraft.core.wire.messages import Message, RequestVote, TimeoutNow
from wraft.testing.invariants.base import DurableStates, Invariant, Members
from wraft.testing.invariants.durable import Durable


class LeadershipTransfer(Invariant):
    """See the description of this module."""

    name = "leadership transfer"

    def __init__(self, members: Members, durable: DurableStates) -> None:
        self._members = members
        self._durable = durable
        self._successors: set[tuple[NodeId, Term]] = set()
        """The members that got TimeoutNow, with the leader's term."""

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        if isinstance(message, TimeoutNow):
            self._successors.add((to, message.term))
            committed = self._members[durable.node_id].commit_index
            if self._durable[to].last_index_ever < committed:
                raise self.fail(
                    f"{durable.node_id} transfers leadership to {to}, whose log ends at "
                    f"{self._durable[to].last_index}; entries up to {committed} are committed"
                )
        elif (
            isinstance(message, RequestVote)
            and message.transfer
            and (durable.node_id, message.term - 1) not in self._successors
        ):
            raise self.fail(
                f"{durable.node_id} claims a leadership transfer by the leader of term "
                f"{message.term - 1}, which did not ask it"
            )
