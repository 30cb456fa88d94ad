"""Runs pytest under Pyodide, in Node.js or in a page."""

import asyncio
from collections.abc import Sequence
from unittest.mock import patch

import pytest

PACKAGES = ("tzdata", "pytest", "pytest-timeout", "hypothesis", "click")
"""What must be installed there."""

LEFT_OUT = (
    "bottomless",  # Deeply nested values overflow the stack of JavaScript.
    "storage_use",  # slow
    "mixed_clusters",  # Its thousand clusters take longer than all other tests.
    *("several_processes", "test_documented"),  # It has no processes,
    *("test_blocking", "node_closing", "thread"),  # and no threads.
)
"""Parts of the names of tests."""

ARGUMENTS = (
    *("-q", "-p", "no:faulthandler", "-o", "cache_dir=build/pyodide-cache"),
    "--timeout=0",  # It has neither signals nor threads. The calling test has a timeout.
    *("-k", " and ".join(f"not {name}" for name in LEFT_OUT)),
)

UNITS = "tests/unit/core"
STATES = "tests/unit/core/commands/test_methods.py"
KIT = "tests/unit/testing"
SCENARIOS = "tests/scenarios"
SEEDS = "tests/simulation/test_seeds.py::test_no_history_breaks_an_invariant[0]"
AUTHENTICATION = "tests/unit/transport/webrtc/signalling/test_authentication.py"
NESTING = "tests/unit/test_nesting.py"


def new_event_loop() -> asyncio.AbstractEventLoop:
    """Return a loop for the tests that do not run in virtual time.

    Pyodide's own loop returns to JavaScript between two iterations, which is impossible within a
    call of `pytest.main`.
    """
    from tests.virtual_time import TimerLoop  # This imports anyio, which pytest must import first.

    return TimerLoop()


class FewExamples:
    """A pytest plugin that lets Hypothesis try only a few examples."""

    @pytest.hookimpl(trylast=True)
    def pytest_configure(self) -> None:
        """Replace the profile that `conftest.py` has loaded."""
        from hypothesis import settings  # pytest must import it first, to rewrite its assertions.

        settings.register_profile("few", max_examples=5)
        settings.load_profile("few")


def main(arguments: Sequence[str]) -> int:
    """Run pytest with these arguments, and return its exit status."""
    running = asyncio.get_event_loop()
    asyncio._set_running_loop(None)
    try:
        with patch("asyncio.events.new_event_loop", new_event_loop):
            return pytest.main([*arguments], plugins=[FewExamples()])
    finally:
        asyncio._set_running_loop(running)
