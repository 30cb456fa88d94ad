import pytest

from tests.unit.testing.invariants.support import (
    NOTHING,
    entry,
    leader,
    log,
    wrote,
)
from wraft.core.consensus.effects import Output
from wraft.core.consensus.log import Log
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.logs import LeaderAppendOnly


@pytest.mark.parametrize(
    "after,output,problem",
    [
        (log(1), NOTHING, "had entry 2 of term 2"),
        (log(1, 1), NOTHING, "had entry 2 of term 2"),
        (log(1, 2), wrote(entry(2, 2), truncate_from=2), "truncates its journal from entry 2"),
    ],
)
def test_a_leader_does_not_truncate(after: Log, output: Output, problem: str) -> None:
    invariant = LeaderAppendOnly()
    invariant.stepped(leader("a", 2, log=log(1)), NOTHING)
    invariant.stepped(leader("a", 2, log=log(1, 2)), NOTHING)
    with pytest.raises(InvariantViolated, match=problem):
        invariant.stepped(leader("a", 2, log=after), output)
