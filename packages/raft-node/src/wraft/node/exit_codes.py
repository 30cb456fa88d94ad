"""The exit codes of `wraft`, by which a script decides what to do next."""

from __future__ import annotations

from enum import IntEnum

from wraft.core import errors
from wraft.node.errors import ClientRefused, NotConnected


class ExitCode(IntEnum):
    """Documented in the README. Scripts rely on the numbers: never change them."""

    DONE = 0
    FAILED = 1
    """Refused or failed. Nothing was changed."""
    USAGE = 2
    NOT_RUNNING = 3
    """No member runs in this data directory, or is reached at this address."""
    OUTCOME_UNKNOWN = 4
    """The command may have been applied, may be applied later, or never."""
    NO_LEADER = 5
    """There was no leader in time. Nothing was changed: try again."""
    REMOVED = 6
    """This member was removed from the cluster."""
    NO_SUCH_KEY = 7
    SUPERSEDED = 8
    """A clone of this member was started later and replaced it."""
    LOCK_LOST = 9
    """The lock was lost, so the command was terminated."""


_OF_ERRORS = (
    (errors.OutcomeUnknown, ExitCode.OUTCOME_UNKNOWN),
    (errors.StorageFailed, ExitCode.OUTCOME_UNKNOWN),
    (errors.NoLeader, ExitCode.NO_LEADER),
    (errors.Removed, ExitCode.REMOVED),
    (errors.Superseded, ExitCode.SUPERSEDED),
    (ClientRefused, ExitCode.FAILED),
    (NotConnected, ExitCode.NOT_RUNNING),
)


def exit_code_of(error: Exception) -> ExitCode:
    """Return the exit code for an error that a node raised."""
    for kind, code in _OF_ERRORS:
        if isinstance(error, kind):
            return code
    return ExitCode.FAILED
