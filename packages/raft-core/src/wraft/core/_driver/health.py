"""The conclusions of `trust` as plain attributes, for code that runs with every command."""

from msgspec import Struct

from wraft.core._state_machine import StateMachine
from wraft.core._types import Index


class Blocked(Struct, frozen=True):
    """Why a member applies no more entries. Its state may contain part of the next one."""

    message: str
    entry: Index = 0
    """The entry that failed if it has commands, which an operator can skip; otherwise 0."""
    missing_release: int = 0
    """The number of the cluster's release, if lacking it is the cause; otherwise 0."""


class StateHealth(Struct):
    """What is known to be wrong with a member's state. Only `Trust` changes it."""

    blocked: Blocked | None = None
    replay_error: str | None = None
    """How the replay differed, or why it cannot be confirmed."""
    error: str | None = None
    """The message of either fault."""
    vouches: bool = False
    """Whether this member leads, and decides what the commands of its term do."""
    has_other_author: bool = False
    """Whether commands may have another effect here than at their leader."""
    awaits_mark: bool = False
    """Whether the state has commands that their leader, with another runtime, may have refused."""

    @property
    def missing_release(self) -> int:
        """The number of the cluster's release if this member lacks it; otherwise 0."""
        return self.blocked.missing_release if self.blocked else 0


def active_version(machine: StateMachine, health: StateHealth) -> int:
    """Return the number of the release that applies the cluster's commands, or a lower one."""
    if health.missing_release:
        return health.missing_release
    programs = machine.programs
    is_known = programs.release or machine.timeline.cluster or programs.own.release is None
    return programs.active.version if is_known else 1
