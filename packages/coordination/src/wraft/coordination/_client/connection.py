"""How calls reach the replicated state: through a member in this program, or from outside."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from contextlib import suppress
from itertools import chain
from typing import TYPE_CHECKING, Any, Final, Protocol, TypeAlias, TypeVar, cast

from sortedcontainers import SortedDict

from wraft.coordination._state.commands import Command
from wraft.coordination._state.coordination import Coordination
from wraft.coordination._state.queries import Changes, GetChanges, GetRevision, Query
from wraft.core import NoLeader, RaftError, Stopped
from wraft.core.errors import StateFailed

if TYPE_CHECKING:  # Clients should not have to import the Raft implementation.
    from wraft.core import Node, Status
T = TypeVar("T")


class MemberConnection(Protocol):
    """The primitives on which `Cluster` is built. `wraft.node.Client` implements them."""

    @property
    def owner(self) -> str:
        """The default name under which this program holds locks."""
        ...

    async def propose(self, command: Command, /) -> int:
        """Apply a command once, and return its result. Raises the errors of `Node.propose`."""
        ...

    async def query(self, query: Query[T], /) -> T:
        """Answer a query with a linearizable read. Raises the errors of `Node.read`."""
        ...

    async def wait(self, query: Query[T | None], /) -> T:
        """Wait for the first answer that is not None. It may be slightly stale.

        :raises Stopped: the member has stopped
        :raises StateFailed: it cannot apply an entry, so its state is out of date
        """
        ...

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        """Run `start()` in this connection's thread, and block the calling thread for its result.

        Raises the same errors as `BlockingNode`.
        """
        ...


def connect(node: Node[Any] | MemberConnection) -> MemberConnection:
    """Wrap a node in a `NodeConnection`. An existing connection is returned unchanged."""
    # `isinstance` with a Protocol is slow, and some programs create a `Cluster` for each call.
    return cast("MemberConnection", node) if hasattr(node, "query") else NodeConnection(node)


class NodeConnection:
    """A `MemberConnection` to a member in this program.

    :raises TypeError: the member's State is not `Coordination`
    """

    def __init__(self, node: Node[Any]) -> None:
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
        result: int = await self._node.propose(command)
        return result

    async def query(self, query: Query[T], /) -> T:
        # As callbacks of `read`, all concurrent queries would run in one step of the member.
        await self._node.read(lambda _: None)
        return query.answer(self._state)

    async def wait(self, query: Query[T | None], /) -> T:
        asked: object = query
        if isinstance(asked, GetChanges):
            return cast("T", await self._wait_for_changes(asked))
        return await _wait_for_answer(self._node, self._state, query)

    async def _wait_for_changes(self, query: GetChanges) -> Changes:
        while self._state.revision < query.after:  # This member is behind, or the watch is wrong.
            with suppress(NoLeader):
                revision = await self.query(GetRevision())
                if revision < query.after:
                    gap = f"this cluster has not reached revision {query.after}, only {revision}"
                    return Changes((), revision, gap)
        return await _wait_for_answer(self._node, self._state, ChangesOrProgress(query))

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        return self._node.blocking().call(start)


# --- queries that wait for an answer --------------------------------------------------------------

_Call: TypeAlias = asyncio.Future[None]

PROGRESS_INTERVAL: Final = 1000
"""An idle watch gets a progress notification after this many revisions."""

_MAX_MATCHED: Final = 1_000_000
"""Characters. Beyond this, each watch looks for its own changes, within its token's time limit."""

_BY_STATE: Final[dict[int, _Waiting]] = {}
"""The waiting calls of each state, by its `id`. All clients of a member share one entry."""


async def _wait_for_answer(node: Node[Any], state: Coordination, query: Query[T | None]) -> T:
    while (answer := query.answer(state)) is None:
        if error := _error_of(node.status()):
            raise error
        if id(state) not in _BY_STATE:
            _BY_STATE[id(state)] = _Waiting(node, state)
        waiting = _BY_STATE[id(state)]
        call = waiting.add(query)
        try:
            await call
        finally:
            waiting.remove(call, query)
    return answer


class _Waiting:
    """Observes a member until the last call is removed, and wakes the calls that have an answer.

    Watches are indexed by prefix, so a write costs nothing for watches on other keys. Calls waiting
    for a lock or an item are checked after every change, at about a microsecond each.
    """

    def __init__(self, node: Node[Any], state: Coordination) -> None:
        self._state = state
        self._watches: dict[str, dict[_Call, ChangesOrProgress]] = {}
        """Indexed by prefix."""
        self._lengths: SortedDict[int, int] = SortedDict()
        """How many watches have a prefix of each length."""
        self._others: dict[_Call, Query[Any]] = {}
        self._seen = state.revision
        """Each watch with a change up to this revision was woken."""
        self._progress_at = state.revision + PROGRESS_INTERVAL
        """From this revision on, all watches are asked whether their progress is due."""
        self._stop = (node.observe_state(self._on_state), node.observe_status(self._on_status))

    def add(self, query: Query[Any]) -> _Call:
        call = asyncio.get_running_loop().create_future()
        if isinstance(query, ChangesOrProgress):
            self._watches.setdefault(query.prefix, {})[call] = query
            self._lengths[len(query.prefix)] = self._lengths.get(len(query.prefix), 0) + 1
        else:
            self._others[call] = query
        return call

    def remove(self, call: _Call, query: Query[Any]) -> None:
        if isinstance(query, ChangesOrProgress):
            prefix = query.prefix
            del self._watches[prefix][call]
            if not self._watches[prefix]:
                del self._watches[prefix]
            self._lengths[len(prefix)] -= 1
            if not self._lengths[len(prefix)]:
                del self._lengths[len(prefix)]
        else:
            del self._others[call]
        if not self._watches and not self._others:
            del _BY_STATE[id(self._state)]
            for stop in self._stop:
                stop()

    def _on_state(self) -> None:
        state = self._state
        for call, query in self._others.items():
            if not call.done() and query.answer(state) is not None:
                call.set_result(None)
        for prefix in self._prefixes_to_ask():
            for call, watch in self._watches[prefix].items():
                if not call.done():
                    watch.skip(self._seen)
                    call.set_result(None)  # Its own task does the work of collecting the changes.
        self._seen = state.revision

    def _prefixes_to_ask(self) -> list[str]:
        state = self._state
        may_have_gap = self._seen < max(state.store.compacted, state.forced_revision)
        if may_have_gap or state.revision >= self._progress_at or not self._watches:
            self._progress_at = state.revision + PROGRESS_INTERVAL
            return list(self._watches)
        events = state.store.events("", self._seen)
        longest = max((len(event.key) for event in events), default=0)
        lengths = list(self._lengths.irange(maximum=longest))
        if sum(lengths) * len(events) > _MAX_MATCHED:
            return list(self._watches)
        starts = {event.key[:length] for length in lengths for event in events}
        return [start for start in starts if start in self._watches]

    def _on_status(self, status: Status) -> None:
        if _error_of(status) is None:
            return
        for call in chain(self._others, *self._watches.values()):
            if not call.done():
                call.set_result(None)  # The call then finds the error itself.


class ChangesOrProgress:
    """A `GetChanges` that looks at each change once, and is also answered without events.

    This way, an idle watch can resume from a recent revision after a failover.
    """

    def __init__(self, query: GetChanges) -> None:
        self.prefix = query.prefix
        self._query = query
        self._progress_at = query.after + PROGRESS_INTERVAL

    def skip(self, revision: int) -> None:
        """There is no change for this watch up to this revision."""
        self._query = GetChanges(self.prefix, max(self._query.after, revision))

    def answer(self, state: Coordination, /) -> Changes | None:
        """See `Query`."""
        changes = self._query.answer(state)
        if changes is not None:
            return changes
        self.skip(state.revision)
        return Changes((), state.revision) if state.revision >= self._progress_at else None


def _error_of(status: Status) -> RaftError | None:
    """Return why the state of this member no longer changes, or None."""
    if status.error is not None:
        return Stopped(f"this member has stopped: {status.error}")
    if status.state.error is not None:
        return StateFailed(status.state.error)
    return None
