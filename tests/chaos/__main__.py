"""Injects faults into a cluster of real browsers and processes, and checks that no data is lost."""

from __future__ import annotations

import argparse
import asyncio
import secrets
import signal
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import msgspec

from tests.chaos.members.member import Unavailable
from tests.chaos.outcome import Options
from tests.chaos.plan import ALL_KILLED, MemberKind, Setting
from tests.chaos.run import run
from tools.harness.options import number, whole_number
from tools.harness.repository import ROOT
from tools.harness.site import build_site
from wraft.transport.common import Durability

CLUSTERS = {"chromium": "ccc", "firefox": "fff", "mixed": "cfh"}
LETTERS = {"c": MemberKind.CHROMIUM, "f": MemberKind.FIREFOX, "h": MemberKind.HEADLESS}


def members(text: str) -> tuple[MemberKind, ...]:
    """Read the members of the cluster, as a type for `argparse`."""
    letters = CLUSTERS.get(text, text)
    if not 3 <= len(letters) <= 8 or not set(letters) <= LETTERS.keys():
        raise argparse.ArgumentTypeError(
            f"must be {', '.join(CLUSTERS)}, or 3 to 8 letters: c (Chromium), f (Firefox), h "
            f"(headless); not {text!r}"
        )
    return tuple(LETTERS[letter] for letter in letters)


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    """Read the command line; exit with an error if it is wrong."""
    parser = argparse.ArgumentParser(prog="tests.chaos", description=__doc__)
    add = parser.add_argument
    add("--minutes", type=number(0), default=5.0, help="duration of the faults (%(default)s)")
    add("--steps", type=whole_number(0), default=0, help="number of steps, instead of --minutes")
    add("--seed", type=int, help="draws the faults (random)")
    add("--browsers", type=members, default="chromium", help="chromium, firefox, mixed, or cfh")
    add("--durability", type=Durability, default=Durability.DISK, choices=list(Durability))
    add("--rate", type=number(0.1), help="operations per second of all clients (20; kills: 50)")
    add("--kills", type=whole_number(0), default=0, help="only this many SIGKILLs of one member")
    add("--kills-of-all", type=whole_number(0), default=0, help="only SIGKILLs of all members")
    add("--site", type=Path, help="a built site with the app (build one)")
    add("--out", type=Path, help="folder of the report (in build/chaos)")
    options = parser.parse_args(arguments)
    if options.kills and options.kills_of_all:
        parser.error("--kills and --kills-of-all exclude each other")
    setting = Setting(options.browsers, options.durability)
    if options.kills_of_all and not setting.survives_kill_of_all:
        parser.error(f"--kills-of-all requires --durability disk. {ALL_KILLED}")
    return options


async def chaos(given: argparse.Namespace) -> int:
    """Make a run and write its report; return the exit status."""
    task = asyncio.current_task()
    if task is not None:  # also these signals must leave no process behind
        for signal_number in (signal.SIGTERM, signal.SIGHUP):
            asyncio.get_running_loop().add_signal_handler(signal_number, task.cancel)
    seed = secrets.randbelow(10**6) if given.seed is None else given.seed
    name = f"{given.durability}-{''.join(kind[0] for kind in given.browsers)}-{seed}"
    kills = given.kills or given.kills_of_all
    options = Options(
        seed=seed,
        members=given.browsers,
        durability=given.durability,
        seconds=given.minutes * 60,
        steps=given.steps,
        kills=kills,
        kill_all=bool(given.kills_of_all),
        rate=given.rate or (50.0 if kills else 20.0),
        site=given.site or build_site(ROOT / "build/chaos-site", "tests/chaos/app"),
        out=given.out or ROOT / "build/chaos" / name,
    )
    log(f"seed {seed}")
    outcome = await run(options, log)
    report = options.out / "run.json"
    report.write_bytes(msgspec.json.format(msgspec.json.encode(outcome, enc_hook=str)))
    for occurrence in outcome.occurrences:
        if occurrence.note:
            log(f"step {occurrence.step}, {occurrence.fault.kind}: {occurrence.note}")
    for check in outcome.results.checks:
        print(f"{'ok    ' if check.passed else 'FAILED'} {check.name}. {check.message}")
    print(f"report: {report}")
    return 0 if outcome.results.passed else 1


def main(arguments: Sequence[str]) -> int:
    """Run the command; return 0 if all checks passed, 1 if one failed, 2 if there was no run."""
    given = parse(arguments)
    try:
        return asyncio.run(chaos(given))
    except Unavailable as error:
        print(f"chaos: {error}", file=sys.stderr)
    except subprocess.CalledProcessError:
        print("chaos: building the site failed", file=sys.stderr)
    except KeyboardInterrupt, asyncio.CancelledError:
        print("chaos: interrupted", file=sys.stderr)
    return 2


def log(line: str) -> None:
    """Print a line about the progress."""
    print(f"-- {line}", file=sys.stderr, flush=True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
