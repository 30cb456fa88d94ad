"""The errors of this package, and the exit codes of the `wraft` command.

Errors raised by a running member are in `wraft.core.errors`.
"""

from enum import IntEnum
from typing import Final

from wraft.core import errors


class NodeError(errors.RaftError):
    """The base class of this package's errors: a member cannot start, or a command has failed."""


class UnknownState(NodeError):
    """The name does not refer to a State that can be loaded."""


class DataDirectoryInUse(NodeError):
    """Another process is already running a member in this data directory."""


class DataDirectoryRefused(NodeError):
    """The data directory belongs to another cluster, or cannot be used."""


class NotConnected(NodeError, errors.Unavailable):
    """The client could not reach any member within its timeout."""


class ClientRejected(NodeError):
    """The members rejected the client's token, or run another State."""


class PermissionDenied(NodeError):
    """The client's token lacks a right. Nothing was read or changed."""


class RequestFailed(NodeError):
    """The request failed, or its outcome is unknown."""

    def __init__(self, code: int, error: str, message: str) -> None:
        super().__init__(message)
        self.code = code
        """An `ExitCode`."""
        self.error = error
        """The class name of the exception that the member raised."""


class UnknownQuery(errors.QueryFailed):
    """The member's program lacks a query or one of its parameters. Another member may have it."""


WAITING_FOR_DISK: Final = "WaitingForDisk"
"""The `RequestFailed.error` of a process whose member stopped because a disk write failed."""


# --- exit codes -----------------------------------------------------------------------------------


class ExitCode(IntEnum):
    """`wraft COMMAND --help` lists them. Scripts rely on the numbers: never change them."""

    DONE = 0
    """The command succeeded."""
    FAILED = 1
    """Refused or failed. Nothing was changed, except by an `apply` that then raised an error."""
    USAGE = 2
    """An argument or option is missing or invalid."""
    NOT_RUNNING = 3
    """No member is running in this data directory, or reachable at this address."""
    OUTCOME_UNKNOWN = 4
    """The command may or may not have been applied, fully or partly, or may be applied later."""
    NO_LEADER = 5
    """No leader was available in time. Nothing was changed, so it is safe to retry."""
    REMOVED = 6
    """This member was removed from the cluster."""
    NO_SUCH_KEY = 7
    """The key does not exist."""
    SUPERSEDED = 8
    """Another copy of the data directory has been used, so this member has stopped permanently."""
    LOCK_LOST = 9
    """The lock was lost, so the command was terminated."""
    DEGRADED = 10
    """`status`: writes succeed, but a voter is missing or lagging."""
    PERMISSION_DENIED = 11
    """The token lacks a right. Nothing was read or changed."""
    RESULT_LOST = 12
    """The command was applied, but its result cannot be shown. Do not repeat it."""
    LOCK_HELD = 20
    """Another program holds the lock, so the command was not run."""


_OF_ERRORS = (
    (errors.OutcomeUnknown, ExitCode.OUTCOME_UNKNOWN),
    (errors.ResultLost, ExitCode.RESULT_LOST),
    (errors.StorageFailed, ExitCode.OUTCOME_UNKNOWN),
    (errors.NoLeader, ExitCode.NO_LEADER),
    (errors.Removed, ExitCode.REMOVED),
    (errors.Superseded, ExitCode.SUPERSEDED),
    (PermissionDenied, ExitCode.PERMISSION_DENIED),
    (NotConnected, ExitCode.NOT_RUNNING),
)


def exit_code_of(error: Exception) -> int:
    """Return the exit code for an error that a node raised."""
    if isinstance(error, RequestFailed):
        return error.code
    for kind, code in _OF_ERRORS:
        if isinstance(error, kind):
            return code
    return ExitCode.FAILED


def name_of_error(error: Exception) -> str:
    """Return the name that `--json` prints for an error."""
    return error.error if isinstance(error, RequestFailed) else type(error).__name__
