"""Searches for broken promises in virtual time: `python -m tests.product --help`."""

import argparse
import gc
import multiprocessing
import os
import sys
import tempfile
import traceback
from collections import Counter
from functools import partial
from pathlib import Path
from typing import NamedTuple

from tests.product.oracle import BrokenPromise
from tests.product.plans import Plan, generate, shrink, with_episodes
from tests.product.virtual import processes

if os.environ.get("PYTHONHASHSEED") != "0":  # The order of sets must repeat, too.
    os.execve(sys.executable, sys.orig_argv, {**os.environ, "PYTHONHASHSEED": "0"})

LOOP = processes.install()

from tests.product.story import Story  # noqa: E402  (they bind the clocks on import)
from tests.product.virtual.world import VirtualWorld  # noqa: E402

MEMORY = "/dev/shm" if Path("/dev/shm").is_dir() else None  # where fsync is free


class Outcome(NamedTuple):
    plan: Plan
    promise: str
    """The one that was broken, or ""."""
    evidence: str
    log: list[str]
    reached: set[str]
    limits: Counter[str]


def run(plan: Plan) -> Outcome:
    """Run a plan. A process can do this only once."""
    promise = evidence = ""
    with tempfile.TemporaryDirectory(prefix=f"wraft-{os.getpid()}-", dir=MEMORY) as folder:
        keeper = Path(folder, "keeper")
        story = Story(plan, VirtualWorld(plan, keeper), keeper)
        try:
            LOOP.run_until_complete(story.run())
        except BrokenPromise as error:
            promise, evidence = error.args
        except Exception:  # noqa: BLE001  (It is reported with its plan.)
            promise, evidence = "no uncaught exception", traceback.format_exc()
    return Outcome(plan, promise, evidence, story.log, story.reached, story.oracle.limits)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "plans", nargs="*", type=Plan.parse, help="run these, and show what happens"
    )
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--seeds", type=int, default=100, help="how many plans to generate")
    parser.add_argument("--failures", type=int, default=1, help="stop after this many")
    parser.add_argument("--jobs", type=int, help="processes (default: one per CPU)")
    parser.add_argument("--shrink", action="store_true", help="minimize the plans that fail")
    options = parser.parse_args()
    seeds = range(options.first, options.first + options.seeds)
    plans = options.plans or (with_episodes(generate(seed)) for seed in seeds)
    reached, limits, failures, passed = Counter[str](), Counter[str](), [], 0
    gc.freeze()
    new_pool = partial(multiprocessing.get_context("fork").Pool, maxtasksperchild=1)
    with new_pool(options.jobs) as pool:
        for outcome in pool.imap(run, plans):
            reached.update(name for name in outcome.reached if name[:1].isalpha())
            limits += outcome.limits
            passed += not outcome.promise
            if options.plans:
                print(outcome.plan, *outcome.log, sep="\n")
            if outcome.promise:
                failures.append(outcome)
                print(
                    f"BROKEN: {outcome.promise}: {outcome.evidence}\n  '{outcome.plan}'", flush=True
                )
            elif passed % 100 == 0:
                print(f"{passed} plans have passed", flush=True)
            if len(failures) == options.failures:
                break
    with new_pool(1) as pool:
        if options.shrink:
            for found in failures:

                def fails(plan: Plan, promise: str = found.promise) -> bool:
                    return pool.apply(run, [plan]).promise == promise

                print(f"Shrunk: '{shrink(found.plan, fails)}'", flush=True)
    if not options.plans:
        print("Reached:", ", ".join(f"{name} {count}" for name, count in sorted(reached.items())))
    print(f"{passed} plans passed, {len(failures)} failed. Documented limits: {dict(limits)}")
    return bool(failures)


if __name__ == "__main__":
    sys.exit(main())
