"""Opens a stopped member's journal without an event loop, to recover it or to count a start.

Records are durable immediately, so the coroutines of `wraft.core._journal` never have to wait.
"""

from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any

from wraft.core import NodeId
from wraft.core._consensus.log import Restored
from wraft.core._journal.startup import record_start
from wraft.core.interfaces import Journal
from wraft.core.recovery import NewCluster, force_new_cluster


@dataclass
class OfflineStorage:
    """A `Storage` over a journal in memory."""

    read: Callable[[], Journal]
    store: Callable[[bytes], None]
    """Adds a record."""
    drop_last: Callable[[], object]
    """Removes the last record, which is torn."""

    async def load(self) -> Journal:
        return self.read()

    def append(
        self,
        record: bytes,
        done: Callable[[Exception | None], None],
        *,
        sync: bool = False,  # noqa: ARG002 - see Storage
    ) -> None:
        self.store(record)
        done(None)

    def checkpoint(
        self,
        record: bytes,  # noqa: ARG002 - see Storage
        done: Callable[[Exception | None], None],  # noqa: ARG002 - see Storage
    ) -> None:
        """Nothing writes a checkpoint offline.

        :raises TypeError: always
        """
        raise TypeError("an offline storage takes no checkpoint")

    async def close(self) -> None:
        """There is nothing to close."""


def recover(storage: OfflineStorage, node_id: NodeId) -> NewCluster:
    """Run a forced recovery on this member's journal, assuming that all other members are lost.

    :raises OperationRefused: see `force_new_cluster`
    """
    return _run(force_new_cluster(storage, node_id, others_are_lost=True, now=0))


def count_start(storage: OfflineStorage, restored: Restored, nonce: str) -> None:
    """Store a start of this member, as with a transport that detects clones.

    :param restored: the journal's contents, which are updated in place
    """
    _run(record_start(storage, restored, nonce))


def _run[T](coroutine: Coroutine[Any, Any, T]) -> T:
    try:
        coroutine.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    raise RuntimeError("the coroutine waits, although every record is durable immediately")
