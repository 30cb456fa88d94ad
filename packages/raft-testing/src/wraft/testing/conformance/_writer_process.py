"""A process that writes to the storage under test, and kills itself in mid-write.

A random kill rarely hits the moment between two transactions. So the process traces the storage,
and kills itself at the first *step* at which no earlier process was killed, until none is left. A
step is a line of the storage's own code, or a call into C that may perform I/O.

Forking the test's process would share its connections, locks and event loop. Instead, a new
interpreter imports the test's module once, and forks a writer for each `Plan` that it receives.
"""

import asyncio
import importlib.util
import inspect
import os
import pickle
import signal
import sys
import sysconfig
import threading
import time
import traceback
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from types import FrameType
from typing import Any, NoReturn
from unittest import SkipTest

from wraft.core.interfaces import Storage
from wraft.testing.conformance._calls import returned
from wraft.testing.conformance._medium import Hooks, Medium, Write

_MAX_VISITS = 2
"""How often a step counts. The second visit is between two iterations of a loop."""

_WITHOUT_IO = frozenset(
    {"builtins", "sys", "time", "math", "collections", "re", "zlib", "binascii", "msgspec"}
    | {"_abc", "_asyncio", "_contextvars", "_hashlib", "_heapq", "_queue", "_struct", "_thread"}
)
_LIBRARIES = (
    "<",
    str(Path(__file__).parent),
    *(sysconfig.get_path(name) for name in ("stdlib", "purelib", "platlib")),
)


@dataclass(frozen=True)
class Plan:
    """What one process does between `load` and `close`."""

    bursts: Sequence[Sequence[Write]]
    """The process waits for all callbacks of a burst before it begins the next."""
    survives: frozenset[str] | None = None
    """From the second burst on, kill the process at the first step that is not among these."""
    kill_delay: float | None = None
    """Kill it this long after the first burst, in multiples of that burst's duration."""
    max_file_size: int | None = None
    """During the second burst, writes beyond this offset of a file fail, as on a full disk."""

    @property
    def writes(self) -> list[Write]:
        return [write for burst in self.bursts for write in burst]


@dataclass
class Report:
    """What became of one process."""

    answers: list[bool] = field(default_factory=list)
    """For each call of `done`, whether the write was stored."""
    killed_at: str | None = None
    error: str | None = None
    has_server: bool = False
    """Whether it had a connection, whose other end may complete a write after the kill."""


# --- in the test's process ------------------------------------------------------------------------


class Writers:
    """Runs plans in other processes, one at a time."""

    def __init__(self, process: asyncio.subprocess.Process, timeout: float) -> None:
        assert process.stdin is not None
        assert process.stdout is not None
        self._requests = process.stdin
        self._reports = process.stdout
        self._timeout = timeout

    def send(self, request: object) -> None:
        self._requests.write(pickle.dumps(request))

    async def run(self, plan: Plan) -> Report:
        """Return once the process has ended."""
        self.send(plan)
        report = Report()
        while True:
            line = await returned(self._reports.readline(), "a write or close", self._timeout)
            match line.decode().rstrip().split(" ", 1):
                case ["done", outcome]:
                    report.answers.append(outcome == "stored")
                case ["connected"]:
                    report.has_server = True
                case ["killed", step]:
                    report.killed_at = step
                case ["error", error]:
                    report.error = error
                case ["exited", code]:
                    if code != "0" and report.killed_at is None:
                        report.error = report.error or f"it exited with code {code}"
                    return report
                case _:
                    report.error = report.error or "it could not import the test's module"
                    return report


@asynccontextmanager
async def writers(suite: Hooks) -> AsyncIterator[Writers]:
    """Give other processes a copy of the suite. Its medium must not be open.

    :raises SkipTest: they cannot reach the medium
    """
    if sys.platform in ("win32", "emscripten"):
        raise SkipTest("not tested in another process: this platform cannot fork")
    attributes = _picklable_attributes(suite)
    await _check_copy(suite, attributes)
    location = _location(type(suite))
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-c",
        f"import sys; sys.path[:] = {list(map(str, sys.path))!r}; "
        f"from {__name__} import serve; serve()",
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        start_new_session=True,
    )
    try:
        others = Writers(process, suite.timeout)
        others.send((location, attributes))
        await _check_process(suite, others)
        yield others
    finally:
        with suppress(ProcessLookupError, PermissionError):  # macOS refuses to signal a zombie.
            os.killpg(process.pid, signal.SIGKILL)
        await process.communicate(b"")


def _picklable_attributes(suite: Hooks) -> dict[str, bytes]:
    """Leave out connections and the like, which `open` may not need."""
    attributes = {}
    for name, value in vars(suite).items():
        with suppress(Exception):
            attributes[name] = pickle.dumps(value)
    return attributes


def _copy(kind: type[Hooks], attributes: dict[str, bytes]) -> Hooks:
    suite = object.__new__(kind)
    for name, value in attributes.items():
        with suppress(Exception):
            setattr(suite, name, pickle.loads(value))  # noqa: S301 - the test's own data
    return suite


def _location(kind: type[Hooks]) -> tuple[str, str, str]:
    """Return the name and file of the suite's module, and the suite's name in it."""
    module = sys.modules[kind.__module__]
    for name, value in vars(module).items():
        if value is kind and module.__file__ and module.__name__ != "__main__":
            return module.__name__, module.__file__, name
    raise SkipTest("not tested in another process: define the suite at the top level of a module")


async def _check_copy(suite: Hooks, attributes: dict[str, bytes]) -> None:
    """Recognize a medium in memory without starting a process."""
    async with Medium(suite) as medium:
        await medium.store([b"from the test"])
    try:
        async with Medium(_copy(type(suite), attributes)) as medium:
            is_shared = bool(medium.journal.records)
    except Exception as error:
        raise _cannot_open(repr(error)) from error
    if not is_shared:
        raise SkipTest("not tested in another process: the medium exists only in this one")


async def _check_process(suite: Hooks, others: Writers) -> None:
    record = b"from another process"
    try:
        report = await others.run(Plan([[Write(record)]]))
    except AssertionError as error:
        raise _cannot_open(str(error)) from error
    if report.error is not None:
        raise _cannot_open(report.error)
    async with Medium(suite) as medium:
        if record not in medium.journal.records:
            raise _cannot_open("its record did not arrive")


def _cannot_open(reason: str) -> SkipTest:
    return SkipTest(
        f"another process cannot use the medium ({reason}): keep only paths and addresses in the "
        "suite's attributes, and connect in open"
    )


# --- in the other processes -----------------------------------------------------------------------


def serve() -> NoReturn:
    """Run each plan from standard input in a new process, and report to standard output."""
    reports = os.dup(1)
    os.dup2(2, 1)  # The storage may print.
    (module_name, file, name), attributes = pickle.load(sys.stdin.buffer)  # noqa: S301 - as above
    spec = importlib.util.spec_from_file_location(module_name, file)
    assert spec is not None
    assert spec.loader is not None
    module = sys.modules[module_name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    with suppress(EOFError):
        while True:
            plan = pickle.load(sys.stdin.buffer)  # noqa: S301 - as above
            if not (pid := os.fork()):
                _Writer(plan, reports).run(_copy(getattr(module, name), attributes))
            _, status = os.waitpid(pid, 0)
            os.write(reports, b"exited %d\n" % os.waitstatus_to_exitcode(status))
    os._exit(0)


class _Writer:
    def __init__(self, plan: Plan, reports: int) -> None:
        self._plan = plan
        self._reports = reports
        self._storage_file = ""
        self._is_armed = False
        self._lines: dict[int, str] = {}
        """The latest line of the storage in each thread."""
        self._visits: Counter[str] = Counter()

    def run(self, suite: Hooks) -> NoReturn:
        if self._plan.survives is not None:
            for scope in sys, threading:
                scope.settrace(self._on_line)
                scope.setprofile(self._on_call)
        try:
            asyncio.run(self._write_all(suite))
        except BaseException as error:  # noqa: BLE001 - the test reports it
            traceback.print_exc()
            self._report(f"error {error!r:.500}")
        os._exit(1)

    async def _write_all(self, suite: Hooks) -> None:
        sockets = _count_sockets()
        storage = await suite.open()
        self._storage_file = getattr(inspect.getmodule(type(storage)), "__file__", "")
        await storage.load()
        first, *others = self._plan.bursts
        start = time.monotonic()
        await self._write(storage, first)
        duration = time.monotonic() - start
        if _count_sockets() > sockets:
            self._report("connected")
        if self._plan.kill_delay is not None:
            delay = self._plan.kill_delay * duration
            threading.Timer(delay, self._kill, ["a random moment"]).start()
        self._is_armed = True
        for number, burst in enumerate(others):
            if self._plan.max_file_size is not None:
                _limit_files(None if number else self._plan.max_file_size)
            await self._write(storage, burst)
        await storage.close()
        os._exit(0)

    async def _write(self, storage: Storage, burst: Sequence[Write]) -> None:
        answers = asyncio.Semaphore(0)

        def done(error: Exception | None) -> None:
            self._report("done stored" if error is None else "done refused")
            answers.release()

        for write in burst:
            write.submit(storage, done)
        for _ in burst:
            await answers.acquire()

    def _on_line(self, frame: FrameType, event: str, _argument: object) -> Any:
        file = frame.f_code.co_filename
        if file != self._storage_file and file.startswith(_LIBRARIES):
            return None
        if event == "line" and self._is_armed:
            line = self._lines[threading.get_ident()] = f"{file}:{frame.f_lineno}"
            self._on_step(line)
        return self._on_line

    def _on_call(self, frame: FrameType, event: str, function: Any) -> None:
        if event == "c_call" and self._is_armed and frame.f_code.co_filename != __file__:
            module = function.__module__ or type(function.__self__).__module__
            if module.partition(".")[0] not in _WITHOUT_IO:
                line = self._lines.get(threading.get_ident(), "the event loop")
                self._on_step(f"{line}, before {function.__name__}")

    def _on_step(self, place: str) -> None:
        self._visits[place] += 1
        step = f"{place} (visit {min(self._visits[place], _MAX_VISITS)})"
        if step not in (self._plan.survives or ()):
            self._is_armed = False
            if threading.current_thread() is not threading.main_thread():
                time.sleep(0.01)  # Let the event loop call a done that was scheduled too early.
            self._kill(step)

    def _kill(self, step: str) -> None:
        self._report(f"killed {step}")
        os.kill(os.getpid(), signal.SIGKILL)

    def _report(self, line: str) -> None:
        os.write(self._reports, f"{line}\n".encode())


def _count_sockets() -> int:
    return sum(descriptor.is_socket() for descriptor in Path("/dev/fd").iterdir())


def _limit_files(size: int | None) -> None:
    import resource  # noqa: PLC0415 - Windows and Pyodide lack it

    _, most = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (most if size is None else size, most))
