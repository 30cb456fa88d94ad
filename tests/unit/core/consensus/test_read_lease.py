"""How long a leader's read lease holds."""

import pytest

from wraft.core.config import MAX_LEASE, Config
from wraft.core.consensus.leadership import ReadLease

LENGTH = 1.0


def lease(*starts: float) -> ReadLease:
    """Return a lease whose rounds, numbered from 1, started at these times."""
    made = ReadLease()
    for number, start in enumerate(starts, 1):
        made.start_round(number, start, LENGTH)
    return made


@pytest.mark.parametrize(
    "acknowledged, now, holds",
    [
        (0, 10.0, False),
        (1, 10.9, True),
        (1, 11.0, False),
        (2, 11.4, True),
        (2, 11.5, False),
        (3, 11.6, True),
    ],
)
def test_a_lease_starts_with_the_acknowledged_round(
    acknowledged: int, now: float, holds: bool
) -> None:
    assert lease(10.0, 10.5, 10.8).holds(now, LENGTH, acknowledged) is holds


def test_a_lease_cannot_return_in_the_term_in_which_it_ended() -> None:
    made = lease(10.0)
    made.end()
    made.start_round(2, 10.1, LENGTH)
    assert not made.holds(10.1, LENGTH, 2)


def test_old_rounds_are_forgotten() -> None:
    made = lease(*(number / 10 for number in range(100)))
    assert len(made._rounds) == 10


def test_the_longest_lease_ends_before_the_promise_if_clocks_differ_by_a_tenth() -> None:
    timeout = Config().election_timeout
    assert MAX_LEASE * timeout / 0.95 < timeout / 1.05
