"""The pytest fixtures that run real members for the duration of a test.

pytest always loads this module, so the slow imports are deferred until a test uses a fixture.
`raft_cluster` is synchronous, because an async fixture may get another event loop than its test.
"""

from __future__ import annotations

import asyncio
import inspect
import logging
import signal
import warnings
from collections.abc import AsyncIterator, Awaitable, Callable, Generator
from contextlib import ExitStack
from functools import partial, wraps
from traceback import format_stack
from types import FrameType
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from wraft.core import State
    from wraft.node.testing import BlockingLocalCluster, LocalCluster, MakeCluster


class Clusters:
    """The clusters of one test, each with the event loop that runs it."""

    def __init__(self) -> None:
        self.loops: dict[LocalCluster[Any], asyncio.AbstractEventLoop] = {}
        self._test: asyncio.Task[Any] | None = None
        self.timeout: BaseException | None = None

    async def run(self, test: Callable[[], Awaitable[None]]) -> None:
        if set(self.loops.values()) - {asyncio.get_running_loop()}:
            pytest.fail(
                "a fixture started a cluster in another event loop than the test's. Run both with "
                "the same plugin and loop_scope: set asyncio_default_fixture_loop_scope and "
                "asyncio_default_test_loop_scope to the same value",
                pytrace=False,
            )
        task = self._test = asyncio.current_task()
        try:
            if self.timeout is None:  # It may have expired in a fixture.
                await test()
        except BaseException:
            if self.timeout is None or task is None:
                raise
            task.uncancel()  # anyio reuses the task. `pytest_runtest_call` reports the timeout.
        finally:
            self._test = None

    def on_alarm(self, handler: Callable[..., object], alarm: int, frame: FrameType | None) -> None:
        """Call pytest-timeout's handler, whose exception alone would stop only one member."""
        from wraft.core import Stopped  # noqa: PLC0415  pytest always loads this module

        __tracebackhide__ = True
        try:
            handler(alarm, frame)
        except pytest.fail.Exception as error:
            self.timeout = error
            where = "".join(format_stack(frame, limit=3))
            if self._test is not None:
                self._test.cancel()
            for cluster in self.loops:
                for number in cluster.running:
                    cluster[number].host.halt(Stopped(f"{error} It interrupted:\n{where}"))
            raise

    def stop(self, cluster: LocalCluster[Any]) -> None:
        loop = self.loops[cluster]
        task = loop.create_task(cluster.__aexit__(None, None, None))
        loop.run_until_complete(asyncio.wait({task}, timeout=cluster.timeout))
        if not task.done():
            pytest.fail(f"the cluster did not stop within {cluster.timeout:g} s", pytrace=False)
        del self.loops[cluster]
        task.result()


_CLUSTERS = pytest.StashKey[Clusters]()


class _InSummary(logging.Handler):
    """Lists records among pytest's warnings. A real warning would fail tests under `-W error`."""

    def __init__(self, config: pytest.Config) -> None:
        super().__init__()
        self._hook = config.hook.pytest_warning_recorded

    def emit(self, record: logging.LogRecord) -> None:
        place, _, text = record.getMessage().partition(": the ")
        file, _, line = place.rpartition(":")
        warning = warnings.WarningMessage(UserWarning(f"the {text}"), UserWarning, file, int(line))
        arguments = {"warning_message": warning, "when": "runtest", "nodeid": "", "location": None}
        self._hook.call_historic(kwargs=arguments)


def pytest_configure(config: pytest.Config) -> None:
    """Show which queries are not evidently read-only. pytest hides the log of a passing test."""
    logger, handler = logging.getLogger("wraft.core.queries"), _InSummary(config)
    logger.addHandler(handler)
    config.add_cleanup(partial(logger.removeHandler, handler))


@pytest.hookimpl(wrapper=True, optionalhook=True)
def pytest_timeout_set_timer(item: pytest.Item, settings: Any) -> Generator[None, object, object]:
    result = yield
    if settings.method == "signal" and "raft_cluster" in getattr(item, "fixturenames", ()):
        clusters = item.stash.setdefault(_CLUSTERS, Clusters())
        handler = signal.getsignal(signal.SIGALRM)
        if callable(handler):
            signal.signal(signal.SIGALRM, partial(clusters.on_alarm, handler))
    return result


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """Fail with the timeout's traceback, even if a member or the event loop has caught it."""
    __tracebackhide__ = True
    yield
    if (clusters := item.stash.get(_CLUSTERS, None)) and clusters.timeout:
        raise clusters.timeout


@pytest.fixture
async def _raft_anyio_loop() -> AsyncIterator[None]:
    """Keep anyio's event loop open, which it is only while an async fixture or test is active."""
    yield  # noqa: PT022


@pytest.fixture
def raft_cluster(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> MakeCluster:
    """Return a function that starts a cluster and waits until it is complete.

        cluster = await raft_cluster(size=3, state=MyState)

    It takes the arguments of `wraft.node.testing.LocalCluster`, except `directory`. The test must
    run with pytest-asyncio, or with anyio's plugin and its asyncio backend; otherwise, use
    `LocalCluster` directly.
    """
    from wraft.node.testing import LocalCluster  # noqa: PLC0415  pytest always loads this module

    item = request.node
    test = request.node.obj
    has_asyncio = item.get_closest_marker("asyncio") and "asyncio_mode" in request.config.option
    is_async = inspect.iscoroutinefunction(test) or hasattr(test, "hypothesis")
    if not (has_asyncio or "anyio_backend" in request.fixturenames) or not is_async:
        pytest.fail(
            "raft_cluster needs an `async def` test with @pytest.mark.anyio or, if pytest-asyncio "
            "is installed, @pytest.mark.asyncio. Or set anyio_mode or asyncio_mode to auto. In a "
            "synchronous test, use blocking_raft_cluster",
            pytrace=False,
        )
    if "anyio_backend" in request.fixturenames:
        backend = request.getfixturevalue("anyio_backend")
        if "trio" in (backend, backend[0]):  # anyio also runs each test with trio, if installed.
            pytest.skip('members need asyncio: define an anyio_backend fixture returning "asyncio"')
        request.getfixturevalue("_raft_anyio_loop")
    clusters = item.stash.setdefault(_CLUSTERS, Clusters())
    clusters.timeout = None  # A plugin may rerun a test that has failed.

    async def make(
        size: int = 3, *, state: Callable[[], State], **options: Any
    ) -> LocalCluster[Any]:
        directory = tmp_path_factory.mktemp("cluster")
        cluster = await LocalCluster(state, directory=directory, size=size, **options).__aenter__()
        clusters.loops[cluster] = asyncio.get_running_loop()
        # Finalizers run in reverse order, so this one precedes the one that closes the loop.
        item.addfinalizer(partial(clusters.stop, cluster))
        return cluster

    @wraps(test)
    async def run(**arguments: Any) -> None:
        await clusters.run(partial(test, **arguments))

    if inspect.iscoroutinefunction(test):
        item.obj = run
        item.addfinalizer(partial(setattr, item, "obj", test))
    return make


@pytest.fixture
def blocking_raft_cluster(
    tmp_path_factory: pytest.TempPathFactory,
) -> Generator[Callable[..., BlockingLocalCluster[Any]]]:
    """Like `raft_cluster`, for synchronous tests, such as those of Django or Flask views.

    The function returns a `wraft.node.testing.BlockingLocalCluster`.
    """
    from wraft.node import testing  # noqa: PLC0415  pytest always loads this module

    def make(
        size: int = 3, *, state: Callable[[], State], **options: Any
    ) -> BlockingLocalCluster[Any]:
        directory = tmp_path_factory.mktemp("cluster")
        cluster = testing.LocalCluster(state, directory=directory, size=size, **options)
        return clusters.enter_context(testing.BlockingLocalCluster(cluster))

    with ExitStack() as clusters:
        yield make
