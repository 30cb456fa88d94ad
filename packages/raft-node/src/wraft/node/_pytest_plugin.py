"""The `raft_cluster` pytest fixture, which runs real members for the duration of a test.

pytest always loads this module, so the slow imports are deferred until a test uses the fixture.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from wraft.core import State
    from wraft.node.testing import LocalCluster, MakeCluster


@pytest.fixture
async def raft_cluster(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> AsyncIterator[MakeCluster]:
    """Return a function that starts a cluster and waits until it is complete.

        cluster = await raft_cluster(size=3, state=MyState)

    It takes the arguments of `wraft.node.testing.LocalCluster`, except `directory`. The State
    defaults to the key/value store. The fixture needs anyio's pytest plugin with the asyncio
    backend; without that, use `LocalCluster` directly.
    """
    from wraft.core.keyvalue import KeyValue  # noqa: PLC0415  pytest always loads this module
    from wraft.node.testing import LocalCluster  # noqa: PLC0415  likewise

    try:
        asyncio.get_running_loop()
    except RuntimeError:  # anyio runs each test with trio too, if that is installed.
        pytest.skip('members need asyncio: define an anyio_backend fixture that returns "asyncio"')
    async with AsyncExitStack() as stack:

        async def make(
            size: int = 3, state: Callable[[], State] = KeyValue, **options: Any
        ) -> LocalCluster[Any]:
            directory = tmp_path_factory.mktemp("cluster")
            cluster = LocalCluster(state, directory=directory, size=size, **options)
            return await stack.enter_async_context(cluster)

        if request.node.get_closest_marker("asyncio") and "anyio_backend" in request.fixturenames:
            # pytest-asyncio runs the test, in a loop that may close before anyio ends this fixture.
            test = request.node.obj

            async def run_and_stop(**arguments: Any) -> None:
                async with stack:
                    await test(**arguments)

            request.node.obj = run_and_stop
        yield make
