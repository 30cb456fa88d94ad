"""What a member has learned from comparing its state with those of the others."""

import logging

from msgspec import Struct

from wraft.core._consensus.state import RaftState
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import decode_mark
from wraft.core._types import Index, NodeId
from wraft.core._values import is_compared
from wraft.core.interfaces import State

_log = logging.getLogger("wraft.core")


class Mismatch(Struct, frozen=True):
    """The states of these members differed from another's after entry `last_index`.

    The cause is an entry at or after `first_index`, or a direct change to a state in that period.
    """

    members: tuple[NodeId, ...]
    first_index: Index
    last_index: Index

    def __str__(self) -> str:
        return f"the state of {', '.join(self.members)} came to differ at {self.entries}"

    @property
    def entries(self) -> str:
        """The range in words: "one of the entries 4 to 9"."""
        if self.first_index == self.last_index:
            return f"entry {self.last_index}"
        return f"one of the entries {self.first_index} to {self.last_index}"


class Comparison(Struct, frozen=True):
    """What a member knows from comparing its state with those of the others."""

    agreed_index: Index = 0
    """The latest entry after which this member's state matched another's, or 0."""
    corrupt_members: tuple[NodeId, ...] = ()
    """The members whose states currently differ. They serve no linearizable reads."""
    mismatch: Mismatch | None = None
    """The latest mismatch since this member started. It outlives the repair, as does its cause."""
    repairs: int = 0
    """How many times this member has adopted the cluster's state since it started."""
    error: str | None = None
    """What prevents this member's state from being compared or repaired, or None."""
    replay_differs: bool = False
    """Whether `Status.state.error` says that the replay differed, or cannot be confirmed."""
    awaits_leader: bool = False
    """Whether the state has commands that the leader may have refused, because its libraries or
    its Python differ. A mark usually decides within a second, and may set `replay_differs`."""
    has_other_runtime: bool = False
    """Whether this member's libraries or Python differ from the leader's. Its reads then wait for
    the leader's digest, and its clients move to another member."""


class CorruptState(Struct, frozen=True):
    """The state that a member had before it adopted the cluster's."""

    backup: bytes
    """For `recovery.restore_backup`. During `keep_corrupt`, the node still has this state."""
    index: Index
    """The last entry that it has applied."""
    mismatch: Mismatch


class Findings:
    """The fields of `Comparison` that rounds and repairs keep up to date."""

    def __init__(self, raft: RaftState, state: State) -> None:
        self.agreed_index: Index = 0
        self.corrupt_members: tuple[NodeId, ...] = ()
        self.mismatch: Mismatch | None = None
        self.repairs = 0
        self.error: str | None = None
        if not is_compared(state):
            name = type(state).__name__
            self.error = f"{name} has its own snapshot(), so it needs a method compared()"
        self._raft = raft

    def comparison(self, trust: Trust) -> Comparison:
        """Return them for the status."""
        health = trust.health
        return Comparison(
            self.agreed_index,
            self.corrupt_members,
            self.mismatch,
            self.repairs,
            self.error,
            replay_differs=health.blocked is None and health.replay_error is not None,
            awaits_leader=health.awaits_mark,
            has_other_runtime=trust.has_other_runtime,
        )

    def on_error(self, error: str) -> None:
        """Note and log what prevents a comparison or a repair."""
        if error != self.error:
            self.error = error
            _log.error("member %s: %s", self._raft.node_id, error)

    def on_mismatch(self, members: tuple[NodeId, ...], first: Index, last: Index) -> Mismatch:
        """Note a mismatch, without the marks at both ends of its range, which cannot cause it."""
        while first < last and self._is_mark(first):
            first += 1
        while first < last and self._is_mark(last):
            last -= 1
        self.mismatch = Mismatch(members, min(first, last), last)
        return self.mismatch

    def _is_mark(self, index: Index) -> bool:
        log = self._raft.log
        is_stored = log.base_index < index <= log.last_index
        mark = decode_mark(log.entry(index)) if is_stored else None
        return mark is not None and mark.index > 0
