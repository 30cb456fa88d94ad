"""How calls reach the replicated state: through a member in this program, or from outside."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final, Protocol, TypeVar, cast, runtime_checkable

from wraft.coordination.named_states import NamedNode
from wraft.coordination.state.commands import Command
from wraft.coordination.state.coordination import Coordination
from wraft.coordination.state.queries import Changes, GetChanges, GetRevision, Query
from wraft.core import NoLeader, RaftError, StateFailed, Stopped

if TYPE_CHECKING:  # A program that is no member shall not load the algorithm.
    from wraft.core import Node, Status
T = TypeVar("T")

PROGRESS_INTERVAL: Final = 1000
"""After so many revisions without a change for it, a watch is told how far it has come."""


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


def connect(node: Node[Any, Any] | MemberConnection, name: str | None) -> MemberConnection:
    """Return the connection to a member in this program, or one that was made before."""
    if not isinstance(node, MemberConnection):
        return NodeConnection(node, name)
    if name is not None:
        raise TypeError(f"give the name to the {type(node).__name__}, not here")
    return node


class NodeConnection:
    """Uses a member in this program.

    :param name: that of the `Coordination` in `NamedStates`; None: it is the whole state
    :raises TypeError: the member has another state
    """

    def __init__(self, node: Node[Any, Any], name: str | None) -> None:
        self._node = node
        self._part: Node[Any, Any] | NamedNode[Command, int] = (
            node if name is None else NamedNode(node, name)
        )
        state = self._part.state
        if not isinstance(state, Coordination):
            raise TypeError(f"the state of this member is {type(state).__name__}, not Coordination")
        self._state = state
        self._waiting: dict[asyncio.Future[None], Query[Any]] = {}
        self._stop_observing: list[Callable[[], None]] = []

    @property
    def owner(self) -> str:
        """The id of the member."""
        return self._node.node_id

    async def propose(self, command: Command, /) -> int:
        """See `MemberConnection`."""
        result: int = await self._part.propose(command)
        return result

    async def query(self, query: Query[T], /) -> T:
        """See `MemberConnection`."""
        return await self._part.read(query.answer)

    async def wait(self, query: Query[T | None], /) -> T:
        """See `MemberConnection`."""
        asked: object = query
        if isinstance(asked, GetChanges):
            return cast("T", await self._wait_for_changes(asked))
        return await self._wait(query)

    async def _wait_for_changes(self, query: GetChanges) -> Changes:
        while self._state.revision < query.after:  # This member is behind, or the watch is wrong.
            with suppress(NoLeader):
                revision = await self.query(GetRevision())
                if revision < query.after:
                    gap = f"this cluster has not reached revision {query.after}, only {revision}"
                    return Changes((), revision, gap)
        return await self._wait(_ChangesOrProgress(query))

    async def _wait(self, query: Query[T | None]) -> T:
        while (answer := query.answer(self._state)) is None:
            if problem := _problem_of(self._node.status()):
                raise problem
            changed = asyncio.get_running_loop().create_future()
            if not self._waiting:
                self._stop_observing = [
                    self._node.observe_state(self._on_state),
                    self._node.observe_status(self._on_status),
                ]
            self._waiting[changed] = query
            try:
                await changed
            finally:
                del self._waiting[changed]
                if not self._waiting:
                    for stop in self._stop_observing:
                        stop()
        return answer

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        """See `MemberConnection`."""
        return self._node.blocking().call(start)

    def _on_state(self) -> None:
        state = self._state
        for changed, query in self._waiting.items():
            if not changed.done() and query.answer(state) is not None:
                changed.set_result(None)

    def _on_status(self, status: Status) -> None:
        for changed in self._waiting:
            problem = _problem_of(status)
            if problem is not None and not changed.done():
                changed.set_exception(problem)


class _ChangesOrProgress:
    """A `GetChanges` that looks at each change once, and is also answered without events.

    So an idle watch knows a recent revision when it has to ask another member.
    """

    def __init__(self, query: GetChanges) -> None:
        self._query = query
        self._progress_at = query.after + PROGRESS_INTERVAL

    def answer(self, state: Coordination, /) -> Changes | None:
        changes = self._query.answer(state)
        if changes is not None:
            return changes
        self._query = GetChanges(self._query.prefix, max(self._query.after, state.revision))
        return Changes((), state.revision) if state.revision >= self._progress_at else None


def _problem_of(status: Status) -> RaftError | None:
    """Return why the state of this member does not change any more, or None."""
    if status.problem is not None:
        return Stopped(f"this member has stopped: {status.problem}")
    if status.state_problem is not None:
        return StateFailed(status.state_problem)
    return None
