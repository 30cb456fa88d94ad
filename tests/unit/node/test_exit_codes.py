"""Exit codes are part of the interface: scripts rely on them."""

import pytest

from wraft.core import errors
from wraft.node._errors import ExitCode, exit_code_of


@pytest.mark.parametrize(
    "error, code",
    [
        (errors.OutcomeUnknown(""), ExitCode.OUTCOME_UNKNOWN),
        (errors.ResultLost(""), ExitCode.RESULT_LOST),
        (errors.StorageFailed(""), ExitCode.OUTCOME_UNKNOWN),
        (errors.StateFailed(""), ExitCode.FAILED),
        (errors.NoLeader(""), ExitCode.NO_LEADER),
        (errors.Removed(""), ExitCode.REMOVED),
        (errors.Superseded(""), ExitCode.SUPERSEDED),
        (errors.Stopped(""), ExitCode.FAILED),
        (errors.CommandFailed(""), ExitCode.FAILED),
        (ValueError(""), ExitCode.FAILED),
    ],
)
def test_each_error_has_an_exit_code(error: Exception, code: ExitCode) -> None:
    assert exit_code_of(error) is code


def test_the_numbers_never_change() -> None:
    assert {code.name: code.value for code in ExitCode} == {
        "DONE": 0,
        "FAILED": 1,
        "USAGE": 2,
        "NOT_RUNNING": 3,
        "OUTCOME_UNKNOWN": 4,
        "NO_LEADER": 5,
        "REMOVED": 6,
        "NO_SUCH_KEY": 7,
        "SUPERSEDED": 8,
        "LOCK_LOST": 9,
        "DEGRADED": 10,
        "PERMISSION_DENIED": 11,
        "RESULT_LOST": 12,
        "LOCK_HELD": 20,
    }
