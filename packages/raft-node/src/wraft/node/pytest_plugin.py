"""The pytest fixture `raft_cluster`: clusters of real members, which end with the test.

pytest loads this module wherever `wraft-node[pytest]` is installed. WebRTC loads slowly, so it is
imported only when a test uses the fixture.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from wraft.core import State
    from wraft.node.testing import Cluster, MakeCluster


@pytest.fixture
async def raft_cluster(tmp_path: Path) -> AsyncIterator[MakeCluster]:
    """Return a function that makes a cluster.

        cluster = await raft_cluster(size=3, state=MyState)

    Takes the arguments of `wraft.node.testing.Cluster` except `directory`. The default state is the
    key/value store. Each cluster is complete when the call returns.

    Works in async tests that anyio's pytest plugin runs with asyncio. Otherwise use `Cluster`.
    """
    from wraft.core.state_machine.keyvalue import KeyValue  # noqa: PLC0415  pytest always loads this module
    from wraft.node.testing import Cluster  # noqa: PLC0415  likewise

    try:
        asyncio.get_running_loop()
    except RuntimeError:  # anyio runs each test with trio too, if that is installed.
        pytest.skip('members need asyncio: let a fixture anyio_backend return "asyncio"')
    numbers = count()
    async with AsyncExitStack() as stack:

        async def make(
            size: int = 3, state: Callable[[], State[Any, Any]] = KeyValue, **options: Any
        ) -> Cluster[Any, Any]:
            directory = tmp_path / f"cluster-{next(numbers)}"
            cluster = Cluster(state, directory=directory, size=size, **options)
            return await stack.enter_async_context(cluster)

        yield make
