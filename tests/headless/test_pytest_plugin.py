"""The fixture `raft_cluster`, used by pytest in another project."""

from __future__ import annotations

import re
import sys
from importlib import import_module
from pathlib import Path

import pytest

from tests.documents import blocks
from tests.headless.pytest_process import CONFTEST, run_pytest
from tools.harness.repository import ROOT

TESTS = """
import sys
import msgspec

def empty():
    from wraft.core import Context  # only now, for the first test

    class Empty(msgspec.Struct):
        def apply(self, command: int, context: Context) -> None: ...

    return Empty()

def test_only_the_plugin_is_loaded_without_the_fixture():
    loaded = {name for name in sys.modules if name.startswith(("wraft.", "aiortc"))}
    assert loaded == {"wraft.node", "wraft.node._pytest_plugin", "wraft.node._fixtures"}

async def test_fails(raft_cluster):
    cluster = await raft_cluster(size=3, state=empty)
    await cluster.kill(cluster.leader_number)
    assert cluster.running == []

async def test_has_two_clusters(raft_cluster):
    one, other = [await raft_cluster(size=1, state=empty) for _ in range(2)]
    assert one.cluster_key != other.cluster_key
"""
STATES = """
import asyncio, itertools, threading
import msgspec, pytest, pytest_asyncio
from wraft.core import Context, command

class Counter(msgspec.Struct):
    value: int = 0

    @command
    def add(self, context: Context) -> int:
        self.value += 1
        return self.value

    @command
    def spin(self, context: Context, after_calls: int = 0) -> None:
        is_endless = next(pytest.calls) >= after_calls
        while is_endless: pass

@pytest.fixture(autouse=True)
def members_stop():
    pytest.calls = itertools.count()  # The determinism check would report a global.
    yield
    assert "applying" not in [thread.name for thread in threading.enumerate()]

@pytest.fixture
def anyio_backend():
    return "asyncio"
"""
USES = """
@FIXTURE
async def cluster(raft_cluster):
    cluster = await raft_cluster(size=1, state=Counter)
    yield cluster
    await cluster.leader.propose(Counter.add())

@FIXTURE
async def returned(raft_cluster):
    return await raft_cluster(size=1, state=Counter)

@MARK
async def test_own_fixture(cluster):
    assert await cluster.leader.propose(Counter.add()) == 1

class TestClass:
    @MARK
    async def test_returned(self, returned):
        assert await returned.leader.propose(Counter.add()) == 1

    @MARK
    async def test_changes_the_state(self, raft_cluster):
        (await raft_cluster(size=1, state=Counter)).leader.state.value = 7
"""
MISUSES = """
@pytest_asyncio.fixture(loop_scope="session")
async def cluster(raft_cluster):
    return await raft_cluster(size=1, state=Counter)

@pytest.mark.asyncio
async def test_in_another_loop(cluster): ...

@pytest.mark.asyncio(loop_scope="module")
async def test_in_a_loop_of_its_choice(raft_cluster):
    await raft_cluster(size=1, state=Counter)

def test_sync(raft_cluster): ...

async def test_unmarked(raft_cluster): ...

@pytest.mark.asyncio
async def test_does_not_stop(raft_cluster):
    cluster = await raft_cluster(size=1, state=Counter)
    stop = cluster._stop
    async def hang():
        await stop()
        await asyncio.Event().wait()
    cluster._stop, cluster.timeout = hang, 0.1
"""
DOUBTED = """
import msgspec
from wraft.core import command, query
from wraft.testing import Replica

class Counter(msgspec.Struct):
    value: int = 0

    @query
    def get(self) -> int:
        return getattr(self, "value")

    @command
    def add(self) -> None: ...

def test_reads():
    assert Replica(Counter()).read(Counter.get()) == 0
"""
ENDLESS = """
import signal

@FIXTURE
async def cluster(raft_cluster):
    cluster = await raft_cluster(size=3, state=Counter)
    signal.setitimer(signal.ITIMER_REAL, 1)  # The time to start does not count.
    return cluster

@MARK
@pytest.mark.timeout(100, method="signal")
@pytest.mark.parametrize("after_calls", CALLS)
async def test_spins(cluster, after_calls):
    proposal = asyncio.create_task(cluster.leader.propose(Counter.spin(after_calls)))
    await asyncio.gather(proposal, asyncio.Event().wait(), return_exceptions=True)

@MARK
async def test_next(raft_cluster):
    await raft_cluster(size=1, state=Counter)
"""
ANYIO = ("pytest.fixture", "pytest.mark.anyio")
ASYNCIO = ("pytest_asyncio.fixture", "pytest.mark.asyncio")
AUTO = ("pytest.fixture", "pytest.mark.filterwarnings('error')")
SCOPES = ("function", "class", "module", "package", "session")


def module(tests: str, decorators: tuple[str, str] = ASYNCIO) -> str:
    return STATES + tests.replace("FIXTURE", decorators[0]).replace("MARK", decorators[1])


def with_asyncio(mode: str, scope: str = "function") -> str:
    return (
        f"-o anyio_mode=strict --asyncio-mode={mode} -o asyncio_default_test_loop_scope={scope} "
        f"-o asyncio_default_fixture_loop_scope={scope}"
    )


@pytest.mark.parametrize("mode", ["strict", "auto"])
def test_the_example_of_the_readme_passes_beside_pytest_asyncio(tmp_path: Path, mode: str) -> None:
    examples = blocks(ROOT / "packages/raft-node/README.md", "python")
    (example,) = [code for code in examples if "raft_cluster" in code]
    # In this order and in auto mode, anyio runs the fixture but pytest-asyncio runs the test.
    options = f"-p asyncio -p anyio --asyncio-mode={mode} -o anyio_mode=strict".split()
    outcomes, output = run_pytest(tmp_path, *options, test_example=example)
    assert outcomes == {"passed": 1}, output


def test_the_summary_names_the_line_that_costs_a_query_its_fast_path(tmp_path: Path) -> None:
    outcomes, output = run_pytest(tmp_path, test_doubted=DOUBTED)
    assert outcomes == {"passed": 1, "warning": 1}, output
    assert "test_doubted.py:11: UserWarning: the query Counter.get is not evidently" in output


def test_clusters_end_with_their_test_also_if_it_fails(tmp_path: Path) -> None:
    outcomes, output = run_pytest(tmp_path, conftest=CONFTEST, test_clusters=TESTS)
    assert outcomes == {"failed": 1, "passed": 2}, output


@pytest.mark.parametrize(
    "options, decorators",
    [
        (with_asyncio("strict"), ASYNCIO),
        pytest.param("-p no:asyncio", ANYIO, marks=pytest.mark.nightly),
        pytest.param(with_asyncio("strict", "session"), ANYIO, marks=pytest.mark.nightly),
        *(
            pytest.param(f"{with_asyncio(mode, scope)} {anyio}", marks, marks=pytest.mark.nightly)
            for mode, marks, anyio in (("strict", ASYNCIO, "-p no:anyio"), ("auto", AUTO, ""))
            for scope in SCOPES
        ),
    ],
)
def test_it_works_in_each_mode_and_loop_scope(
    tmp_path: Path, options: str, decorators: tuple[str, str]
) -> None:
    # The configuration has settings for both plugins, and one of them may be disabled.
    arguments = [*options.split(), "-W", "ignore::pytest.PytestConfigWarning"]
    outcomes, output = run_pytest(tmp_path, *arguments, test_uses=module(USES, decorators))
    assert outcomes == {"passed": 3, "error": 1}, output
    assert "teardown of TestClass.test_changes_the_state" in output
    assert "NondeterminismError: Counter.value" in output


def test_the_loop_scope_of_fixtures_may_differ_from_that_of_tests(tmp_path: Path) -> None:
    test = STATES + "async def test_it(raft_cluster): await raft_cluster(size=1, state=Counter)"
    options = [*with_asyncio("auto").split(), "-o", "asyncio_default_test_loop_scope=session"]
    outcomes, output = run_pytest(tmp_path, *options, test_it=test)
    assert outcomes == {"passed": 1}, output


def test_where_it_cannot_work_it_names_the_remedy(tmp_path: Path) -> None:
    options = [*with_asyncio("strict").split(), "--tb=line"]
    outcomes, output = run_pytest(tmp_path, *options, test_misuses=module(MISUSES))
    assert outcomes == {"failed": 1, "passed": 2, "errors": 3}, output
    for remedy in ("asyncio_default_fixture_loop_scope", "async def", "asyncio_mode", "not stop"):
        assert remedy in output


@pytest.mark.parametrize(
    "decorators, calls",
    [
        (ASYNCIO, [0]),
        # Later calls are those of the mirror, the determinism check and the next member.
        pytest.param(ASYNCIO, [1, 2, 3, 4], marks=pytest.mark.nightly),
        pytest.param(ANYIO, [0, 1, 2, 3, 4, 1000], marks=pytest.mark.nightly),
    ],
)
def test_a_timeout_ends_a_command_that_loops_forever(
    tmp_path: Path, decorators: tuple[str, str], calls: list[int]
) -> None:
    tests = module(ENDLESS.replace("CALLS", str(calls)), decorators)
    options = [*with_asyncio("strict").split(), "--show-capture=no"]
    outcomes, output = run_pytest(tmp_path, *options, test_endless=tests)
    assert outcomes == {"failed": len(calls), "passed": 1}, output
    assert len(re.findall(r"^E +Failed: Timeout", output, re.MULTILINE)) == len(calls), output
    assert len(re.findall(r"^> +while is_endless", output, re.MULTILINE)) == len(
        set(calls) - {1000}
    )


def test_without_the_extra_the_error_says_what_to_install(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "wraft.introducer", None)
    monkeypatch.delitem(sys.modules, "wraft.node.testing", raising=False)
    with pytest.raises(ModuleNotFoundError, match=r"pip install .\./packages/wraft\[testing\]"):
        import_module("wraft.node.testing")
