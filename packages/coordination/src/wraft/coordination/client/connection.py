"""How calls reach the replicated state: through a member in this program, or from outside."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, cast, runtime_checkable

from wraft.coordination.client.waiting import ChangesOrProgress, wait_for_answer
from wraft.coordination.state.commands import Command
from wraft.coordination.state.coordination import Coordination
from wraft.coordination.state.queries import Changes, GetChanges, GetRevision, Query
from wraft.core import NoLeader, RaftError

if TYPE_CHECKING:  # A program that is no member shall not load the algorithm.
    from wraft.core import Node
T = TypeVar("T")


@runtime_checkable
class MemberConnection(Protocol):
    """The calls that all others are made of."""

    @property
    def owner(self) -> str:
        """The name under which this program has locks, unless it gives another one."""
        ...

    async def propose(self, command: Command, /) -> int:
        """Apply a command once, and return its result. Raises what `Node.propose` raises."""
        ...

    async def propose_many(self, commands: Sequence[Command], /) -> list[int | RaftError]:
        """Apply commands once and in their order, as `Node.propose_many` does."""
        ...

    async def query(self, query: Query[T], /) -> T:
        """Return an answer that is up to date. Raises what `Node.read` raises."""
        ...

    async def wait(self, query: Query[T | None], /) -> T:
        """Return the first answer that is not None. It may be a little old.

        :raises Stopped: the member has stopped
        :raises StateFailed: it cannot apply an entry, so its state is out of date
        """
        ...

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        """Await `start()` in the thread of this connection, and return its result to another one.

        Raises what `BlockingNode` raises.
        """
        ...


def connect(node: Node[Any, Any] | MemberConnection) -> MemberConnection:
    """Return the connection to a member in this program, or one that was made before."""
    return node if isinstance(node, MemberConnection) else NodeConnection(node)


class NodeConnection:
    """Uses a member in this program.

    :raises TypeError: the member has another state
    """

    def __init__(self, node: Node[Any, Any]) -> None:
        self._node = node
        state = node.state
        if not isinstance(state, Coordination):
            raise TypeError(f"the state of this member is {type(state).__name__}, not Coordination")
        self._state = state

    @property
    def owner(self) -> str:
        """The id of the member."""
        return self._node.node_id

    async def propose(self, command: Command, /) -> int:
        """See `MemberConnection`."""
        result: int = await self._node.propose(command)
        return result

    async def propose_many(self, commands: Sequence[Command], /) -> list[int | RaftError]:
        """See `MemberConnection`."""
        results: list[int | RaftError] = await self._node.propose_many(commands)
        return results

    async def query(self, query: Query[T], /) -> T:
        """See `MemberConnection`."""
        return await self._node.read(query.answer)

    async def wait(self, query: Query[T | None], /) -> T:
        """See `MemberConnection`."""
        asked: object = query
        if isinstance(asked, GetChanges):
            return cast("T", await self._wait_for_changes(asked))
        return await wait_for_answer(self._node, self._state, query)

    async def _wait_for_changes(self, query: GetChanges) -> Changes:
        while self._state.revision < query.after:  # This member is behind, or the watch is wrong.
            with suppress(NoLeader):
                revision = await self.query(GetRevision())
                if revision < query.after:
                    gap = f"this cluster has not reached revision {query.after}, only {revision}"
                    return Changes((), revision, gap)
        return await wait_for_answer(self._node, self._state, ChangesOrProgress(query))

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        """See `MemberConnection`."""
        return self._node.blocking().call(start)
