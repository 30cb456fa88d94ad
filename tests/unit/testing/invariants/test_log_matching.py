import pytest

from tests.unit.testing.invariants.support import (
    NOTHING,
    FakeMember,
    durable,
    entry,
    log,
    wrote,
)
from wraft.core.consensus.log import Log
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.logs import LogMatching


def started() -> LogMatching:
    """Members "a" and "b" have empty logs."""
    invariant = LogMatching()
    for name in "ab":
        invariant.started(FakeMember(name), durable(name))
    return invariant


def test_index_and_term_determine_the_entry() -> None:
    invariant = started()
    one, other = entry(1, 1, b"one"), entry(1, 1, b"other")
    invariant.stepped(FakeMember("a", log=Log([one])), wrote(one))
    with pytest.raises(InvariantViolated, match="entry 1 of term 1"):
        invariant.stepped(FakeMember("b", log=Log([other])), wrote(other))


def test_index_and_term_determine_the_term_of_the_entry_before() -> None:
    invariant = LogMatching()
    invariant.started(FakeMember("a", log=log(1, 3)), durable("a", 1, 3))
    with pytest.raises(InvariantViolated, match="entry 2 of term 3 follows term 2"):
        invariant.started(FakeMember("b", log=log(2, 3)), durable("b", 2, 3))


def test_the_writes_must_be_complete() -> None:
    with pytest.raises(InvariantViolated, match="its writes end with entry 0"):
        started().stepped(FakeMember("a", log=log(1)), NOTHING)
    with pytest.raises(InvariantViolated, match="a gap or a rewrite"):
        started().stepped(FakeMember("a", log=log(1, 1)), wrote(entry(2, 1)))
