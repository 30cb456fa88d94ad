"""What an invariant is, and what it can see of a member.

An invariant sees every event of a history and raises ``InvariantViolated`` when one breaks it.
"""

from collections.abc import Collection, Mapping
from typing import ClassVar, Protocol

from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import Output
from wraft.core.consensus.state import Amnesia, Leadership
from wraft.core.types import Index, NodeId, Role, Term
from wraft.core.wire.entries import Entry
from wraft.core.wire.messages import Message
from wraft.testing.invariants.durable import Durable


class LogView(Protocol):
    """A log in memory, read only."""

    @property
    def first_index(self) -> Index: ...
    @property
    def last_index(self) -> Index: ...
    @property
    def last_term(self) -> Term: ...
    def term_at(self, index: Index, /) -> Term | None: ...
    def entry(self, index: Index, /) -> Entry: ...


class MemberView(Protocol):
    """The consensus state of a member in memory, read only. ``Raft`` has this form."""

    @property
    def node_id(self) -> NodeId: ...
    @property
    def role(self) -> Role: ...
    @property
    def term(self) -> Term: ...
    @property
    def voted_for(self) -> NodeId | None: ...
    @property
    def leader(self) -> NodeId | None: ...
    @property
    def commit_index(self) -> Index: ...
    @property
    def durable_index(self) -> Index: ...
    @property
    def log(self) -> LogView: ...
    @property
    def configuration(self) -> Configuration: ...
    @property
    def configuration_index(self) -> Index: ...
    @property
    def tombstones(self) -> Collection[NodeId]: ...
    @property
    def removed(self) -> bool: ...
    @property
    def now(self) -> float: ...
    @property
    def config(self) -> Config: ...
    @property
    def leadership(self) -> Leadership | None: ...
    @property
    def recovering(self) -> bool: ...
    @property
    def amnesia(self) -> Amnesia: ...


Members = Mapping[NodeId, MemberView]
"""The running members. The simulator keeps it up to date."""

DurableStates = Mapping[NodeId, Durable]
"""The durable state of every member, running or not."""


class InvariantViolated(AssertionError):
    """A history broke an invariant. The message says which one, and how."""

    def __init__(self, invariant: str, sentence: str) -> None:
        super().__init__(f"{invariant}: {sentence}")
        self.invariant = invariant


class Invariant:
    """The base class of all invariants. Override the methods for the events that matter.

    The simulator calls them in the order of the events. The cost of a call must not grow with the
    length of the history.
    """

    name: ClassVar[str]

    def started(self, member: MemberView, durable: Durable) -> None:
        """A member has started from its durable state."""

    def stepped(self, member: MemberView, output: Output) -> None:
        """A member has taken a step. Nothing in ``output`` has been carried out yet."""

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        """A member sends a message now; ``durable`` is the sender's durable state."""

    def answered(self, durable: Durable, commit_index: Index, to: NodeId, reply: Message) -> None:
        """A keeper replies to a member; ``durable`` and ``commit_index`` are what it has stored."""

    def cluster_forced(self, durable: Durable) -> None:
        """A new generation starts with this state (``wraft.core.journal.forcing``)."""

    def cloned(self, durable: Durable) -> None:
        """The storage of a stopped member was replaced by an older image: this state."""

    def fail(self, sentence: str) -> InvariantViolated:
        """Make the exception to raise."""
        return InvariantViolated(self.name, sentence)
