"""Times each feature beside etcd or a baseline: `python -m benchmarks.features`. For Linux.

Each version runs in a worker process with its own Python, so that its clients, too, are its own.
The defaults measure what the documentation publishes.
"""

import argparse
import asyncio
import json
import os
import platform
import sys
from asyncio.subprocess import PIPE
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from time import perf_counter
from typing import Final, TypeAlias

import msgspec
from msgspec.structs import asdict

from benchmarks.features import peer
from benchmarks.features.cases import Figures, Sizes, output_of
from benchmarks.features.report import AFTER, BEFORE, ETCD, table
from benchmarks.features.rows import ROWS, SCENES, Row, Scene
from benchmarks.servers.system import MemberFailed
from tools.harness.options import number, whole_number
from tools.harness.repository import ROOT

Worker: TypeAlias = Callable[[str, float], Awaitable[Figures]]

_WARM_UP: Final = 0.3
"""The length of the first, uncounted round, relative to the others."""
_DESCRIBE: Final = (
    "import sys, wraft.core as core; print(core.__path__[0]); print(sys.version.split()[0]);"
    " print(sys.base_prefix)"
)
_SIZES: Final = {
    "watchers": "watches beside a writer",
    "listed": "keys that are listed",
    "large": "keys or Structs, for the longest wait",
    "in_flight": "writes in flight, for the longest wait",
    "stored": "keys or items, for a backup, a restart and a guarded query",
    "items": "items in a draft and a Replica",
    "refused": "items in the State that refuses",
    "commands": "commands for StateConformance",
    "lists": "open lists on the keeper",
}


class Options(argparse.Namespace):
    """The command line, which also has the fields of `Sizes`."""

    before: Path | None
    rows: Sequence[str]
    rounds: int
    seconds: float
    etcd: bool
    data: Path


class Run:
    """Measures some rows, and collects their figures."""

    def __init__(self, options: Options, rows: Sequence[Row], pythons: Mapping[str, Path]) -> None:
        self.sizes = Sizes(**{name: getattr(options, name) for name in _SIZES})
        self.samples: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
        self.failures: list[str] = []
        self._options = options
        self._pythons = pythons
        self._wanted: dict[str, set[str]] = {side: set() for side in pythons}
        for row in rows:
            for side, wanted in self._wanted.items():
                if side != ETCD:
                    wanted.add(row.case or row.name)
                if row.peer and row.peer.is_etcd == (side == ETCD):
                    wanted.add(row.case or row.peer.case)

    async def measure(self, scene: Scene) -> None:
        """Measure what the rows need of a scene. A failure is noted, and ends only this scene."""
        functions = {
            side: function
            for side, wanted in self._wanted.items()
            if wanted.intersection(scene.cases)
            and (function := scene.etcd if side == ETCD else scene.ours)
        }
        turns = [dict([pair]) for pair in functions.items()] if scene.is_exclusive else [functions]
        for together in filter(None, turns):
            try:
                await self._rounds(scene, together)
            except MemberFailed as error:
                self.failures.append(str(error))

    async def _rounds(self, scene: Scene, functions: Mapping[str, str]) -> None:
        async with AsyncExitStack() as stack:
            workers = {
                side: await stack.enter_async_context(self._worker(side, function))
                for side, function in functions.items()
            }
            for round_ in range(0 if scene.warms_up else 1, self._options.rounds + 1):
                seconds = self._options.seconds * scene.length * (1 if round_ else _WARM_UP)
                for case in scene.cases:
                    # Each side is first in some round, because a load has aftereffects.
                    sides = [side for side in workers if case in self._wanted[side]]
                    for position in range(len(sides)):
                        side = sides[(round_ + position) % len(sides)]
                        figures = await workers[side](case, seconds)
                        if round_:
                            self._record(side, figures)

    def _record(self, side: str, figures: Figures) -> None:
        for name, value in figures.items():
            self.samples[side][name].append(value)
            print(f"{name}, {side}: {value:.4g}", file=sys.stderr)

    @asynccontextmanager
    async def _worker(self, side: str, function: str) -> AsyncIterator[Worker]:
        async def reply(doing: str) -> bytes:
            if not (line := await output.readline()):
                raise MemberFailed(f"{side}: {doing} has failed; the reason is on standard error")
            return line

        async def request(case: str, seconds: float) -> Figures:
            requests.write(f"{case} {seconds}\n".encode())
            return dict(json.loads(await reply(case)))

        # Without cached bytecode, a command would mostly measure the compiler.
        environment = {"PYTHONPYCACHEPREFIX": str(ROOT / "build" / "pycache"), **os.environ}
        environment.pop("PYTHONDONTWRITEBYTECODE", None)
        with TemporaryDirectory(dir=self._options.data.absolute(), prefix="bench-") as data:
            process = await asyncio.create_subprocess_exec(
                *(self._pythons[side], "-m", "benchmarks.features.worker", function),
                *(msgspec.json.encode(self.sizes), data),
                stdin=PIPE,
                stdout=PIPE,
                cwd=ROOT,
                env=environment,
            )
            if process.stdin is None or process.stdout is None:
                raise RuntimeError("workers are started with pipes")
            requests, output = process.stdin, process.stdout
            try:
                await reply(f"starting {function}")
                yield request
            finally:
                requests.close()
                await process.wait()


async def _describe_version(python: Path) -> str:
    source, version, prefix = (await output_of(python, "-c", _DESCRIBE)).splitlines()
    commit = "unknown"
    with suppress(MemberFailed, FileNotFoundError):  # It need not be a checkout.
        commit = await output_of("git", "-C", source, "describe", "--always", "--dirty")
    return f"commit {commit}, Python {version} from `{prefix}`"


def _describe_machine() -> str:
    lines = (line.partition(":") for line in Path("/proc/cpuinfo").read_text().splitlines())
    model = next((value for name, _, value in lines if name.startswith("model name")), "")
    cores = len(os.sched_getaffinity(0))
    return f"{cores} cores, {model.strip() or platform.machine()}, Linux {platform.release()}"


def _parse(arguments: Sequence[str]) -> Options:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.features", description=__doc__)
    names = [row.name for row in ROWS]
    add = parser.add_argument
    add("--before", type=Path, metavar="PYTHON", help="of an environment with another version")
    add("--rows", nargs="+", choices=names, default=names, metavar="ROW", help=", ".join(names))
    add("--rounds", type=whole_number(1), default=3, help="of each measurement (%(default)s)")
    add(
        "--seconds",
        type=number(0.01),
        default=1.0,
        help="of a rate; the others scale (%(default)s)",
    )
    add("--no-etcd", dest="etcd", action="store_false", help="leave out etcd")
    add("--data", type=Path, default=ROOT / "build", help="folder for journals, on a real disk")
    for name, default in asdict(Sizes()).items():
        option, text = f"--{name.replace('_', '-')}", f"{_SIZES[name]} (%(default)s)"
        add(option, type=whole_number(1), default=default, metavar="N", help=text)
    options = parser.parse_args(arguments, Options())
    if options.before and not (options.before.is_file() and os.access(options.before, os.X_OK)):
        parser.error("--before must be a Python, such as ../other/.venv/bin/python")
    return options


async def main(arguments: Sequence[str]) -> int:
    """Print the table, and return the exit code: 1 if a measurement has failed."""
    options = _parse(arguments)
    options.data.mkdir(exist_ok=True)
    rows = [row for row in ROWS if row.name in options.rows]
    # Resolving the symbolic link would leave the virtual environment.
    pythons = {BEFORE: options.before.absolute()} if options.before else {}
    pythons[AFTER] = Path(sys.executable)
    versions = [*pythons]
    notes = [f"machine: {_describe_machine()}"]
    notes += [f"{side}: {await _describe_version(python)}" for side, python in pythons.items()]
    if options.etcd and (missing := peer.missing_programs()):
        notes.append(f"etcd is left out, because these are missing: {', '.join(missing)}")
    elif options.etcd:
        await peer.build_client()
        pythons[ETCD] = Path(sys.executable)
        notes.append(f"{(await output_of('etcd', '--version')).splitlines()[0]}, without TLS")
    run, load, started = Run(options, rows, pythons), os.getloadavg()[0], perf_counter()
    for scene in SCENES:
        await run.measure(scene)
    notes.append(
        f"medians and ranges of {options.rounds} rounds, which took {perf_counter() - started:.0f}"
        f" s; the load average at the start was {load:.1f}"
    )
    print("".join(f"- {note}\n" for note in notes + run.failures))
    print(table(rows, versions, run.samples, run.sizes))
    return 1 if run.failures else 0


if __name__ == "__main__":
    sys.exit(asyncio.run(main(sys.argv[1:])))
