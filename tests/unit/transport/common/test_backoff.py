"""Exponential backoff."""

from random import Random

from wraft.transport.common.dialing import retry_delay


def test_the_delay_doubles_up_to_a_limit_less_a_random_part() -> None:
    for failures, delay in [(1, 0.5), (2, 1.0), (3, 2.0), (4, 3.0), (10_000, 3.0)]:
        delays = {retry_delay(Random(seed), failures, 0.5, 3.0) for seed in range(100)}
        assert len(delays) > 90
        assert delay / 2 <= min(delays) < max(delays) <= delay
