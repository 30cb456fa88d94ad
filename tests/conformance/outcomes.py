"""Runs tests of a conformance suite, and returns why they fail."""

import inspect
from typing import Any
from unittest import SkipTest

import pytest

from tests.tiers import SLOW_CONFORMANCE

BOTH_TIERS = pytest.mark.parametrize("slow", [False, pytest.param(True, marks=pytest.mark.slow)])


def names(suite: type[Any]) -> set[str]:
    """Return the tests of a suite, without `test_`."""
    return {name.removeprefix("test_") for name in dir(suite) if name.startswith("test_")}


def case(test: str, part: type[Any], *, real_clock: bool = False) -> object:
    """Return the parameters that run a test of a suite with a part, in that test's tier."""
    marks = [pytest.mark.slow] if test in SLOW_CONFORMANCE else []
    return pytest.param(test, part, marks=[*marks, pytest.mark.real_clock] if real_clock else marks)


async def failure(suite: type[Any], test: str, **attributes: object) -> str | None:
    """Run one test, and return its error message, or None if it passes or is skipped.

    A RuntimeError comes from an object that refuses a valid call. Other exceptions are mistakes.
    """
    instance = suite()
    vars(instance).update(attributes)
    if hasattr(instance, "setup_method"):
        instance.setup_method()
    try:
        result = getattr(instance, f"test_{test}")()
        if inspect.isawaitable(result):
            await result
    except (AssertionError, RuntimeError) as error:
        return str(error)
    except SkipTest:
        pass
    return None


async def failures(suite: type[Any], *, slow: bool = False) -> dict[str, str]:
    """Run the quick tests or the slow ones, and return the error messages of those that fail."""
    tests = [test for test in sorted(names(suite)) if (test in SLOW_CONFORMANCE) == slow]
    found = {test: await failure(suite, test) for test in tests}
    return {test: message for test, message in found.items() if message is not None}
