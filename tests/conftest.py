"""Settings of all tests."""

from __future__ import annotations

import gc
import logging
import os
import signal
from collections import Counter
from collections.abc import Generator, Iterator
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from hypothesis import HealthCheck, configuration, settings

from tests import tiers
from tests.virtual_time import TimerLoop, virtual_time

if TYPE_CHECKING:  # Their fixtures import them, because Pyodide lacks their dependencies.
    from tools.harness.mosquitto import Mosquitto
    from tools.harness.postgresql import Postgresql

BROWSER_TESTS = Path(__file__).parent / "browser"
VIRTUAL_TIME_TESTS = (Path(__file__).parent / "unit", Path(__file__).parent / "conformance")
MEASURED = "measured"
"""The property in which a test records a measurement, to be shown at the end of the run."""
EXPECTED_SKIPS = (
    "older ones evaluate annotations eagerly",
    "skipped for this browser",  # by the mark `only_browser`
    "no IPv6 on this machine",
    "a page has no threads",
    "it has no processes",
    "the builder compares a page's code",
    "the medium exists only in this one",
    "this platform cannot fork",
    "override refuse_writes",  # The example does not simulate a full disk.
    "override damage",  # The browser storages have their own tests of damaged data.
)
"""Parts of reasons or test ids. In CI, any other skip fails the run: a prerequisite is missing."""

# A failed assertion in a helper module shows its values, as one in a test does.
pytest.register_assert_rewrite("tests.browser", "tests.deploy", "tests.headless", "tests.unit")

configuration.set_hypothesis_home_dir(Path(__file__).parents[1] / "build/hypothesis")
# A busy machine must not fail a test, so examples have no deadline.
_PATIENT = settings(deadline=None, print_blob=True, suppress_health_check=[HealthCheck.too_slow])
# A change is judged by the same examples in each run. `make nightly` tries new ones.
settings.register_profile("random", _PATIENT, derandomize=False)
settings.register_profile("repeatable", _PATIENT, derandomize=True)
settings.load_profile("repeatable")


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options of this project."""
    parser.addoption(
        "--rewrite",
        action="store_true",
        help="update the expected results in the scenario scripts",
    )
    parser.addoption(
        "--kill-rounds",
        type=int,
        default=1,
        help="how often the storage tests kill a browser",
    )


@pytest.fixture
def anyio_backend(request: pytest.FixtureRequest) -> Iterator[object]:
    """Run async tests with asyncio, Pyodide's only event loop, and unit tests in virtual time."""
    is_unit = any(map(request.path.is_relative_to, VIRTUAL_TIME_TESTS))
    if is_unit and not request.node.get_closest_marker("real_clock"):
        with virtual_time():
            yield "asyncio", {"loop_factory": TimerLoop}
    else:
        yield "asyncio"


@pytest.fixture(autouse=True)
def _restore_logging() -> Iterator[None]:
    """A command that runs in this process configures logging, with a stream that is then closed."""
    root = logging.getLogger()
    handlers, level = set(root.handlers), root.level
    yield
    root.setLevel(level)
    for handler in set(root.handlers) - handlers:
        if type(handler) is logging.StreamHandler:
            root.removeHandler(handler)


@pytest.fixture
def no_collection() -> Iterator[None]:
    """Keep a signal or the recursion limit from hitting the finalizer of another test's garbage."""
    gc.disable()
    yield
    gc.enable()


@pytest.fixture
def broker(tmp_path: Path) -> Iterator[Mosquitto]:
    """A new MQTT broker, which the test may kill."""
    from tools.harness.mosquitto import PROGRAM, Mosquitto

    if PROGRAM is None:
        pytest.skip("no mosquitto: `tools/prepare.sh relays` installs it")
    made = Mosquitto(tmp_path)
    made.start()
    yield made
    made.kill()


@pytest.fixture(scope="session")
def postgresql() -> Iterator[Postgresql]:
    """One server for all tests. Each takes a `new_database`."""
    from tools.harness.postgresql import PROGRAMS, Postgresql

    if PROGRAMS is None:
        pytest.skip("no PostgreSQL: `tools/prepare.sh servers` installs it")
    with Postgresql() as server:
        yield server


def pytest_configure() -> None:
    """Let Ctrl-C and a hangup interrupt the programs that tests start.

    A shell lets background processes ignore SIGINT, as `nohup` does with SIGHUP. Their children
    inherit that, but not a handler.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    if hasattr(signal, "SIGHUP") and signal.getsignal(signal.SIGHUP) is signal.SIG_IGN:
        signal.signal(signal.SIGHUP, lambda *_: None)


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Hide the collected tests and their modules from the garbage collector.

    They live until the end of the run, and every full collection would traverse them again.
    """
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Write each failure to build/failures.txt immediately: pytest shows it only at the end."""
    if report.failed and "PYTEST_XDIST_WORKER" in os.environ:
        with (Path(__file__).parents[1] / "build" / "failures.txt").open("a") as file:
            file.write(f"=== {report.nodeid}\n{report.longreprtext}\n")


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Fail a run in CI if it has skipped tests unexpectedly."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter is not None and os.environ.get("CI"):
        for report in reporter.getreports("skipped"):
            if not any(skip in report.nodeid + report.longreprtext for skip in EXPECTED_SKIPS):
                reporter.write_line(f"\nUNEXPECTED SKIP {report.nodeid}", red=True)
                session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Show the measurements of tests and, with --durations, the time of each folder."""
    if terminalreporter.config.getoption("durations") is not None:
        milliseconds: Counter[str] = Counter()
        for report in chain.from_iterable(terminalreporter.stats.values()):
            if isinstance(report, pytest.TestReport):
                folder = "/".join(Path(report.fspath).parent.parts[:3])
                milliseconds[folder] += round(report.duration * 1000)
        terminalreporter.section("slowest folders, with fixtures, summed over all workers")
        for folder, total in milliseconds.most_common(10):
            terminalreporter.write_line(f"{total / 1000:.0f}s {folder}")
    reports = [*terminalreporter.getreports("passed"), *terminalreporter.getreports("failed")]
    figures = [
        f"{report.nodeid}: {value}"
        for report in reports
        for name, value in report.user_properties
        if name == MEASURED
    ]
    if figures:
        terminalreporter.section("measurements")
        terminalreporter.write("".join(f"{figure}\n" for figure in figures))


def pytest_report_header(config: pytest.Config) -> str | None:
    if tiers.wants_quick_tier(config):
        return "tier: quick (to run other tests, name them, or use -m slow or -m nightly)"
    return None


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Save the time to import modules whose tests would all be deselected."""
    if tiers.has_quick_tests(collection_path) or tiers.last_failed(config):
        return None  # False would override --ignore.
    return tiers.wants_quick_tier(config) or None


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(
    config: pytest.Config, items: list[pytest.Item]
) -> Iterator[None]:
    """Assign each test to its tier, and run the browser tests last.

    Once used, Playwright's synchronous interface keeps an event loop running in the main thread. So
    no async test could start after them.
    """
    for item in items:
        if item.path.is_relative_to(BROWSER_TESTS):
            item.add_marker(pytest.mark.browser)
        name = item.name.removeprefix("test_").partition("[")[0]
        if not tiers.has_quick_tests(item.path) or name in tiers.SLOW_CONFORMANCE:
            item.add_marker(pytest.mark.slow)
        if "[firefox" in item.name and not item.get_closest_marker("firefox_in_ci"):
            item.add_marker(pytest.mark.nightly)
    if tiers.wants_quick_tier(config):
        wanted = {item.nodeid for item in items if tiers.is_quick(item)} | tiers.last_failed(config)
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid not in wanted])
        items[:] = [item for item in items if item.nodeid in wanted]
    yield  # pytest deselects tests, and groups those of one browser
    items.sort(key=lambda item: "playwright" in getattr(item, "fixturenames", ()))
