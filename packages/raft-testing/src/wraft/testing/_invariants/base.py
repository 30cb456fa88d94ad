"""The base class of invariants, and their views of a member's in-memory and durable state.

An invariant observes every event in a history, and raises `InvariantViolated` on a violation.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import ClassVar, Protocol

from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.effects import Output
from wraft.core._consensus.extension_state import Amnesia
from wraft.core._consensus.log import Log, Snapshot, decode_snapshot
from wraft.core._consensus.state import Leadership
from wraft.core._types import CONFIGURATION, Entry, Index, Term
from wraft.core._wire.messages import Message
from wraft.core._wire.records import CheckpointRecord, Incarnation, Step, decode_record


class Durable:
    """The state described by a member's durable records, which is what survives a crash.

    The simulated storage updates it. It reads only the fields of the records and shares no code
    with `journal.records.restore`, so it can expose bugs there.
    """

    def __init__(self, node_id: NodeId) -> None:
        self.node_id = node_id
        self.term: Term = 0
        self.voted_for: NodeId | None = None
        self.snapshot: Snapshot | None = None
        self.base_index: Index = 0
        self.base_term: Term = 0
        self.entries: list[Entry] = []
        """The entries after `base_index`."""
        self.incarnation = Incarnation()
        self.last_index_ever: Index = 0
        """The highest last index, including entries that were lost later."""
        self._lost: set[tuple[Index, Term]] = set()
        self._lost_base: Index = 0

    @property
    def last_index(self) -> Index:
        return self.base_index + len(self.entries)

    def term_at(self, index: Index) -> Term | None:
        """Return the term of an entry; None if it is missing or compacted."""
        offset = index - self.base_index
        if 0 < offset <= len(self.entries):
            return self.entries[offset - 1].term
        return self.base_term if offset == 0 else None

    def holds(self, index: Index, term: Term | None) -> bool:
        """Whether it has this entry, or a snapshot that covers it."""
        return index < self.base_index or self.term_at(index) == term

    def held(self, index: Index, term: Term | None) -> bool:
        """Whether it has this entry, or had it before it lost records."""
        return self.holds(index, term) or (index, term) in self._lost or index <= self._lost_base

    def configurations(self) -> list[tuple[Index, Configuration]]:
        """Return the configurations in the journal, with their indexes."""
        known: list[tuple[Index, Configuration]] = []
        if self.snapshot is not None:
            known.append((self.snapshot.configuration_index, self.snapshot.configuration))
        known.extend(
            (entry.index, decode_configuration(entry.data))
            for entry in self.entries
            if entry.kind == CONFIGURATION and (not known or entry.index > known[0][0])
        )
        return known

    def add(self, step: Step) -> None:
        """Apply a record that has become durable."""
        self.term = step.term
        self.voted_for = step.voted_for
        if step.truncate_from:
            del self.entries[step.truncate_from - self.base_index - 1 :]
        self.entries.extend(step.entries)
        self.incarnation = step.incarnation or self.incarnation
        self.last_index_ever = max(self.last_index_ever, self.last_index)

    def replace(self, record: CheckpointRecord) -> None:
        """Apply a durable checkpoint, which replaces all earlier records."""
        self.term = record.term
        self.voted_for = record.voted_for
        self.snapshot = decode_snapshot(record.snapshot)
        self.base_index = record.base_index
        self.base_term = record.base_term
        self.entries = list(record.entries)
        self.incarnation = record.incarnation or self.incarnation
        self.last_index_ever = max(self.last_index_ever, self.last_index)

    def lose(self, checkpoint: bytes | None, records: Iterable[bytes]) -> None:
        """Rebuild the state after a crash that left only this checkpoint and these records.

        The newest synced record also survives, so the term, vote and incarnation are preserved.
        """
        self._remember_entries()
        synced = (self.term, self.voted_for, self.incarnation)
        self.snapshot = None
        self.base_index = self.base_term = 0
        self.entries = []
        if checkpoint is not None:
            record = decode_record(checkpoint)
            assert isinstance(record, CheckpointRecord)
            self.replace(record)
        for data in records:
            step = decode_record(data)
            if isinstance(step, Step):
                self.add(step)
        self.term, self.voted_for, self.incarnation = synced

    def image(self) -> Durable:
        """Copy the state, for `restore`."""
        image = Durable(self.node_id)
        image.restore(self)
        return image

    def restore(self, image: Durable) -> None:
        """Roll the state back to an image, including the term and the vote."""
        self._remember_entries()
        self.term = image.term
        self.voted_for = image.voted_for
        self.incarnation = image.incarnation
        self.snapshot = image.snapshot
        self.base_index, self.base_term = image.base_index, image.base_term
        self.entries = list(image.entries)

    def _remember_entries(self) -> None:
        self.last_index_ever = max(self.last_index_ever, self.last_index)
        self._lost.update((entry.index, entry.term) for entry in self.entries)
        self._lost_base = max(self._lost_base, self.base_index)


class MemberView(Protocol):
    """A read-only view of a member's in-memory consensus state, implemented by `Raft`."""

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
    def log(self) -> Log: ...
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
    def amnesia(self) -> Amnesia: ...


Members = Mapping[NodeId, MemberView]
"""The running members. The simulator keeps it up to date."""

DurableStates = Mapping[NodeId, Durable]
"""The durable state of every member, running or not."""


class InvariantViolated(AssertionError):
    """A history violated an invariant. The message says which one, and how."""

    def __init__(self, invariant: str, message: str) -> None:
        super().__init__(f"{invariant}: {message}")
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
        """A member has taken a step. Nothing in `output` has been executed yet."""

    def transmitted(self, durable: Durable, to: NodeId, message: Message) -> None:
        """A member sends a message now; `durable` is the sender's durable state."""

    def answered(self, durable: Durable, commit_index: Index, to: NodeId, reply: Message) -> None:
        """A keeper replies to a member; `durable` and `commit_index` are what it has stored."""

    def cluster_forced(self, durable: Durable) -> None:
        """A new generation starts with this state (`wraft.core.recovery`)."""

    def cloned(self, durable: Durable) -> None:
        """A stopped member's storage was rolled back to the image `durable`."""

    def fail(self, message: str) -> InvariantViolated:
        """Return the exception to raise."""
        return InvariantViolated(self.name, message)
