"""A silent peer is pinged and then dead, unless this process was suspended itself."""

from itertools import accumulate

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.common.peer_protocol import Liveness, RoundResult

ALIVE, PING, DEAD = RoundResult.ALIVE, RoundResult.PING, RoundResult.DEAD


def end_rounds(liveness: Liveness, *times: float) -> list[RoundResult]:
    return [liveness.end_round(time) for time in times]


def make() -> Liveness:
    liveness = Liveness(0.0, interval=1.0, dead_after=4.0)
    assert liveness.end_round(1.0) is ALIVE
    return liveness


@pytest.mark.parametrize(
    "times,verdicts",
    [
        ([2, 3, 4, 5, 6], [PING, PING, PING, DEAD, DEAD]),
        ([3, 5, 7], [PING, PING, DEAD]),  # a hidden page has timers once a second
        ([60, 120, 180], [PING, PING, DEAD]),  # and later once a minute
        ([2, 3, 4, 100, 101, 102, 103, 104], [PING] * 7 + [DEAD]),
    ],
    ids=["in time", "hidden page", "always late", "suspended once"],
)
def test_a_silent_peer_is_dead_after_pings_and_time(
    times: list[float], verdicts: list[RoundResult]
) -> None:
    assert end_rounds(make(), *times) == verdicts


def test_a_frame_starts_the_count_again() -> None:
    liveness = make()
    assert end_rounds(liveness, 2, 3, 4) == [PING] * 3
    liveness.received = True
    assert end_rounds(liveness, 5, 6, 7, 8, 9) == [ALIVE, PING, PING, PING, DEAD]


@given(st.lists(st.floats(0.01, 200.0), min_size=1, max_size=50))
def test_a_peer_is_pinged_twice_before_it_is_dead(gaps: list[float]) -> None:
    verdicts = end_rounds(make(), *list(accumulate(gaps, initial=1.0))[1:])
    assert set(verdicts[:2]) <= {PING}
    assert ALIVE not in verdicts
