"""What the coordinator and its workers share.

A *case* is one measurement, and a *scene* is what several cases need, such as a running cluster.
"""

import asyncio
from asyncio.subprocess import DEVNULL, PIPE
from collections.abc import Awaitable, Callable, Mapping, Sequence
from pathlib import Path
from statistics import median
from time import perf_counter
from typing import TypeAlias

from msgspec import Struct

from benchmarks.servers.system import MemberFailed

Figures: TypeAlias = dict[str, float]
Case: TypeAlias = Callable[[float], Awaitable[float | Figures]]
"""Measures for about this many seconds. It returns the figure of its own name, or several."""
Cases: TypeAlias = Mapping[str, Case]
Step: TypeAlias = Callable[[], Awaitable[Sequence[float]]]
"""Returns the seconds that it has measured."""


class Sizes(Struct, frozen=True):
    """The sizes of the inputs. Each is an option of the command line."""

    watchers: int = 200
    listed: int = 10_000
    large: int = 500_000
    in_flight: int = 256
    stored: int = 100_000
    items: int = 10_000
    refused: int = 50_000
    commands: int = 1000
    lists: int = 2000


async def median_of(step: Step, seconds: float) -> float:
    """Run a step once to warm up, and then for this long. Return the median of its times."""
    await step()
    end = perf_counter() + seconds
    samples = [*await step()]
    while perf_counter() < end:
        samples += await step()
    return median(samples)


async def time_of(action: Callable[[], Awaitable[object]], seconds: float) -> float:
    """Return the median time of an action that is repeated for this long."""

    async def step() -> list[float]:
        started = perf_counter()
        await action()
        return [perf_counter() - started]

    return await median_of(step, seconds)


async def output_of(*command: str | Path, folder: Path | None = None) -> str:
    """Run a program, and return what it has printed.

    :raises MemberFailed: it has failed
    """
    process = await asyncio.create_subprocess_exec(
        *command, stdin=DEVNULL, stdout=PIPE, stderr=PIPE, cwd=folder
    )
    try:
        output, errors = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
    if process.returncode:
        raise MemberFailed(f"{command[0]} has exited with {process.returncode}: {errors.decode()}")
    return output.decode().strip()
