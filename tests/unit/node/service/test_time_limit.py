import gc
import signal
from unittest.mock import patch

import pytest

from wraft.node._service.time_limit import TimeLimitExceeded, call_with_time_limit, keep_signal


def test_a_garbage_collection_does_not_count_as_the_time_of_a_query() -> None:
    def collections() -> int:
        return sum(generation["collections"] for generation in gc.get_stats())

    def allocate() -> int:
        before = collections()
        containers = [[] for _ in range(10 * gc.get_threshold()[0])]
        assert containers
        return collections() - before

    assert call_with_time_limit(allocate, 60) == 0
    assert allocate() > 0


def spin() -> None:
    while True:
        pass


def test_a_kept_signal_limits_calls_without_changing_handlers() -> None:
    with keep_signal(), patch("signal.signal") as set_handler:
        assert call_with_time_limit(lambda: 1, 60) == 1
        with pytest.raises(TimeLimitExceeded):
            call_with_time_limit(spin, 0.01)
        signal.raise_signal(signal.SIGVTALRM)  # A late signal interrupts nothing.
        set_handler.assert_not_called()
    assert signal.getsignal(signal.SIGVTALRM) == signal.SIG_DFL


def test_the_limit_of_a_kept_signal_outlasts_a_nested_call() -> None:
    def work() -> None:
        call_with_time_limit(int, 60)
        spin()

    with keep_signal(), pytest.raises(TimeLimitExceeded):
        call_with_time_limit(work, 0.01)


def test_a_signal_that_the_program_uses_is_not_kept() -> None:
    previous = signal.signal(signal.SIGVTALRM, print)
    try:
        with keep_signal():
            assert signal.getsignal(signal.SIGVTALRM) is print
    finally:
        signal.signal(signal.SIGVTALRM, previous)
