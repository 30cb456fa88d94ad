"""The queries that wait for an answer from the state of a member in this program.

A write costs nothing for the watches of other keys: they are found by their prefixes. Calls that
wait for a lock or an item are asked after each change, which takes a microsecond for each.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from itertools import chain
from typing import TYPE_CHECKING, Any, Final, TypeAlias, TypeVar

from wraft.coordination.state.coordination import Coordination
from wraft.coordination.state.queries import Changes, GetChanges, Query
from wraft.core import RaftError, StateFailed, Stopped

if TYPE_CHECKING:  # A program that is no member shall not load the algorithm.
    from wraft.core import Node, Status
T = TypeVar("T")
_Call: TypeAlias = asyncio.Future[None]

PROGRESS_INTERVAL: Final = 1000
"""After so many revisions without a change for it, a watch is told how far it has come."""

_BY_STATE: Final[dict[int, _Waiting]] = {}
"""By the `id` of each state for which a call waits. All clients of a member share one."""


async def wait_for_answer(node: Node[Any, Any], state: Coordination, query: Query[T | None]) -> T:
    """Return the first answer that is not None. See `MemberConnection.wait`."""
    while (answer := query.answer(state)) is None:
        if problem := _problem_of(node.status()):
            raise problem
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
    """Observes a member until the last call is removed, and wakes the calls that have an answer."""

    def __init__(self, node: Node[Any, Any], state: Coordination) -> None:
        self._state = state
        self._watches: dict[str, dict[_Call, ChangesOrProgress]] = {}
        """By their prefixes."""
        self._lengths: Counter[int] = Counter()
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
            self._lengths[len(query.prefix)] += 1
        else:
            self._others[call] = query
        return call

    def remove(self, call: _Call, query: Query[Any]) -> None:
        if isinstance(query, ChangesOrProgress):
            prefix = query.prefix
            del self._watches[prefix][call]
            if not self._watches[prefix]:
                del self._watches[prefix]
            self._lengths -= Counter([len(prefix)])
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
                    if watch.answer(state) is not None:
                        call.set_result(None)
        self._seen = state.revision

    def _prefixes_to_ask(self) -> list[str]:
        state = self._state
        may_have_gap = self._seen < max(state.store.compacted, state.forced_revision)
        if may_have_gap or state.revision >= self._progress_at or not self._watches:
            self._progress_at = state.revision + PROGRESS_INTERVAL
            return list(self._watches)
        events = state.store.events("", self._seen)
        starts = {event.key[:length] for length in self._lengths for event in events}
        return [start for start in starts if start in self._watches]

    def _on_status(self, status: Status) -> None:
        if _problem_of(status) is None:
            return
        for call in chain(self._others, *self._watches.values()):
            if not call.done():
                call.set_result(None)  # It finds the problem itself.


class ChangesOrProgress:
    """A `GetChanges` that looks at each change once, and is also answered without events.

    So an idle watch knows a recent revision when it has to ask another member.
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


def _problem_of(status: Status) -> RaftError | None:
    """Return why the state of this member does not change any more, or None."""
    if status.problem is not None:
        return Stopped(f"this member has stopped: {status.problem}")
    if status.state_problem is not None:
        return StateFailed(status.state_problem)
    return None
