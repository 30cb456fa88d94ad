"""The invariants of Raft, one class each, checked after every step of a history.

`Invariants` holds all of them for one history. This package may import all of `wraft.core` that
the simulator runs, but not the simulator.
"""

from collections.abc import Sequence

from wraft.core import NodeId
from wraft.core._consensus.effects import Output
from wraft.core._types import Index
from wraft.core._wire.messages import Message
from wraft.testing._invariants.base import (
    Durable,
    DurableStates,
    Invariant,
    InvariantViolated,
    Members,
    MemberView,
)
from wraft.testing._invariants.elections import ElectionSafety, LeadershipTransfer, VoteStability
from wraft.testing._invariants.extensions import KeeperSafety, RecoveringMembers
from wraft.testing._invariants.logs import (
    LeaderAppendOnly,
    LeaderCompleteness,
    LogMatching,
    StateMachineSafety,
)
from wraft.testing._invariants.membership import ConfigurationSafety
from wraft.testing._invariants.persistence import DurableBeforeSend, Monotonic
from wraft.testing._invariants.promptness import Promptness
from wraft.testing._invariants.quorums import Quorums


class Invariants:
    """All invariants of one history. Each method raises `InvariantViolated` on a violation.

    :param members: the running members, kept up to date by the caller
    :param durable: the durable state of all members and keepers, kept up to date by the caller
    """

    def __init__(self, members: Members, durable: DurableStates) -> None:
        self.state_machine_safety = StateMachineSafety()
        completeness = LeaderCompleteness(members)
        self.all: Sequence[Invariant] = (
            VoteStability(),
            DurableBeforeSend(),
            Monotonic(),
            ElectionSafety(),
            Quorums(durable),
            ConfigurationSafety(),
            LeadershipTransfer(members, durable),
            LeaderAppendOnly(),
            LogMatching(),
            completeness,
            RecoveringMembers(completeness),
            KeeperSafety(completeness),
            Promptness(),
            self.state_machine_safety,
        )
        # Call only the overridden methods, because this runs at each of millions of steps.
        self._started = [invariant.started for invariant in self._with("started")]
        self._stepped = [invariant.stepped for invariant in self._with("stepped")]
        self._transmitted = [invariant.transmitted for invariant in self._with("transmitted")]

    def started(self, member: MemberView, durable: Durable) -> None:
        """A member has started from its durable state."""
        if (member.term, member.voted_for) != (durable.term, durable.voted_for):
            raise InvariantViolated(
                "restart",
                f"{member.node_id} starts with term {member.term} and vote {member.voted_for}, but "
                f"term {durable.term} and vote {durable.voted_for} are durable",
            )
        for check in self._started:
            check(member, durable)

    def stepped(self, member: MemberView, output: Output) -> None:
        """A member has taken a step. Call this before anything in `output` is executed."""
        for check in self._stepped:
            check(member, output)

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        """A member sends a message now; `durable` is the sender's durable state."""
        for check in self._transmitted:
            check(durable, to, message)

    def answered(self, durable: Durable, commit_index: Index, to: NodeId, reply: Message) -> None:
        """A keeper replies to a member; `durable` and `commit_index` are what it has stored."""
        for invariant in self.all:
            invariant.answered(durable, commit_index, to, reply)

    def cluster_forced(self, durable: Durable) -> None:
        """A forced recovery has rewritten this survivor's journal, but it has not restarted yet."""
        for invariant in self.all:
            invariant.cluster_forced(durable)

    def cloned(self, durable: Durable) -> None:
        """A stopped member's storage was rolled back to the image `durable`."""
        for invariant in self.all:
            invariant.cloned(durable)

    def _with(self, method: str) -> list[Invariant]:
        inherited = getattr(Invariant, method)
        return [
            invariant for invariant in self.all if getattr(type(invariant), method) is not inherited
        ]
