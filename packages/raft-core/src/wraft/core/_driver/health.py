"""Why a member's state cannot be used, although the member still stores entries and votes."""

from msgspec import Struct

from wraft.core._consensus.state import RaftState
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
    """What the parts of a driver know to be wrong with the state. A leader's snapshot heals it."""

    blocked: Blocked | None = None
    replay_error: str | None = None
    """How the replay differed from the log's marks (`replay`) or from the recorded digest
    (`corruption`). Such a member continues to apply entries, but gives nobody its results."""
    may_adopt: bool = False
    """Whether marks have revealed `replay_error`, so that a peer without one is right."""
    abstains: bool = False
    """Whether only an operator can end `replay_error`. As leader, this member then makes no marks,
    so that the others need not wait for them."""
    vouches: bool = False
    """Whether this member leads, and decides what the commands of its term do (`results`)."""
    awaits_storage: bool = False
    """Whether the state was adopted and is not durable yet. A leader does not vouch for it, because
    after a crash its runtime could not reproduce what its marks build on."""
    awaits_mark: bool = False
    """Whether the state has commands that their leader, with another runtime, may have refused."""

    def heal(self) -> None:
        """Note that the state has been replaced, confirmed or accepted."""
        self.replay_error = None
        self.may_adopt = self.abstains = False

    @property
    def error(self) -> str | None:
        """The message of either fault, or None."""
        return self.blocked.message if self.blocked else self.replay_error

    @property
    def missing_release(self) -> int:
        """The number of the cluster's release if this member lacks it; otherwise 0."""
        return self.blocked.missing_release if self.blocked else 0


def is_unconfirmed(raft: RaftState, machine: StateMachine) -> bool:
    """Whether the state may not be the acknowledged one, although nothing is reported yet."""
    evidence = machine.evidence
    # While the author of those commands leads, it has the data and will mark it.
    has_author = raft.leader is not None and evidence.term == raft.term
    return (_is_foreign(machine) and not has_author) or bool(evidence.suspect_since)


def is_provisional(raft: RaftState, machine: StateMachine) -> bool:
    """Whether a follower's state may differ from its leader's, who has yet to mark that."""
    return raft.leadership is None and _is_foreign(machine)


def _is_foreign(machine: StateMachine) -> bool:
    evidence = machine.evidence
    evidence.note_runtime(machine.programs.runtime)
    return bool(evidence.foreign_change or evidence.foreign_failure or evidence.awaits_author)


def active_version(machine: StateMachine, health: StateHealth) -> int:
    """Return the number of the release that applies the cluster's commands, or a lower one."""
    if health.missing_release:
        return health.missing_release
    programs = machine.programs
    is_known = programs.release or machine.timeline.cluster or programs.own.release is None
    return programs.active.version if is_known else 1
