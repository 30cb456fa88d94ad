"""Decides when the queries of watches run again.

A watch is a long poll: the client sends a digest of its latest result, and gets the next result
that differs. After a change of the state, the member reruns the queries in short *rounds*. Three
kinds of pauses make watches skip results instead of starving the writes, and each pause delays
only its cause:

- watches that have just received a result pause for the results that their token has received;
- all watches of a token pause for the time that their queries have taken;
- a shorter pause for that time applies to all tokens, which take turns.
"""

import asyncio
import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import Any, Final, NamedTuple, Protocol, TypeAlias

from wraft.core.unstable import Pace
from wraft.node._service.messages import digest_of

SMALL_RESULT_BYTES: Final = 2048
"""A watch may hold a result of this size, because `Budget.reserve` covers it."""
_MAX_SHARED_BYTES: Final = 16 * 2**20

_ROUND: Final = 0.002
"""Seconds after which a round starts no further query."""
_TOKEN_SHARE: Final = 0.2
"""The fraction of the time for a token's queries, and again for sending their results."""
_TOTAL_SHARE: Final = 0.5
"""The fraction for the queries of all tokens."""
_MIN_PAUSE: Final = 0.0005
"""Seconds between two results of a watch."""
_COST_PER_RESULT: Final = 0.0001
_COST_PER_BYTE: Final = 5e-9
"""Seconds of work outside of the rounds: sending a result, and receiving the next request."""


class Watched(NamedTuple):
    """What identical watches have in common. See `Ask` and `Queries.answer`."""

    method: str
    query: bytes
    is_older: bool


class Evaluator(Protocol):
    """Runs queries on the current state."""

    def is_guarded(self, name: str) -> bool:
        """Whether a query may run only through the member's `QueryGuard`."""
        ...

    def evaluate(self, watched: Watched) -> bytes:
        """Return the encoded result, without the guard."""
        ...

    async def fetch(self, watched: Watched, token: str) -> bytes:
        """Like `evaluate`, with the guard if that is needed."""
        ...

    def recheck(self, known: Iterable[tuple[Watched, bytes]]) -> int:
        """Count the small results that are still current, up to the first one that may not be."""
        ...


Submit: TypeAlias = Callable[[str, Callable[[], Any], Callable[[Any], None], str], object]
"""`QueryGuard.submit`."""


class _Group:
    """The identical watches of one token."""

    def __init__(self) -> None:
        self.changes: int | None = None
        """How often the state had changed at their latest evaluation, if there was one."""
        self.waiting: dict[asyncio.Future[bytes | Exception | None], bytes] = {}
        """With the digests that they have seen. A future gets None if the result is large."""
        self.known: bytes | None = None
        """The result that all of them have seen, if it is small."""
        self.is_paused = False
        """Whether it waits for a pause to end, or for the guard."""


class _Token:
    """The watches of one token. A group that is not paused is either due or current."""

    def __init__(self, token_id: str) -> None:
        self.id = token_id
        self.groups: dict[Watched, _Group] = {}
        self.due: dict[Watched, _Group] = {}
        """In the order in which they became due."""
        self.current: dict[Watched, _Group] = {}
        self.queries = Pace(_TOKEN_SHARE)
        self.results = Pace(_TOKEN_SHARE)

    def known_results(self, deadline: float) -> Iterator[tuple[Watched, bytes]]:
        """Yield the results of the due groups, until one has none or the time is up."""
        for watched, group in self.due.items():
            if group.known is None or time.monotonic() > deadline:
                return
            yield watched, group.known

    def remove_if_unused(self, watched: Watched, group: _Group) -> None:
        if not (group.waiting or group.is_paused) and self.groups.get(watched) is group:
            del self.groups[watched]
            self.due.pop(watched, None)
            self.current.pop(watched, None)


class _Result(NamedTuple):
    data: bytes
    digest: bytes


class Watches:
    """The watches of one member's clients."""

    def __init__(self, evaluator: Evaluator, submit: Submit) -> None:
        self._evaluator = evaluator
        self._submit = submit
        self._tokens: dict[str, _Token] = {}
        """In the order of their next turns."""
        self._pace = Pace(_TOTAL_SHARE)
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at = 0.0
        self._changes = 0
        self._count = 0
        """The number of calls of `wait` in progress."""
        self._large: dict[Watched, _Result] = {}
        """Results for woken watches. No `Budget` counts them, so they may be dropped."""
        self._large_bytes = 0
        """At least the size of `_large`."""

    async def wait(self, token_id: str, watched: Watched, seen: bytes) -> bytes:
        """Return the first result from now on whose digest is not `seen`."""
        self._count += 1
        try:
            while True:
                outcome = await self._join(token_id, watched, seen)
                if isinstance(outcome, bytes):
                    return outcome
                if outcome is not None:
                    raise outcome.with_traceback(None)
                result = self._large.get(watched) or await self._fetch(watched, token_id)
                if result.digest != seen:
                    return result.data
                del result  # No `Budget` counts it.
        finally:
            self._count -= 1
            if not self._count:
                self._large, self._large_bytes = {}, 0

    def on_state(self) -> None:
        """Rerun the queries soon, because the state has changed."""
        self._changes += 1
        for token in self._tokens.values():
            if token.current:
                token.due.update(token.current)
                token.current.clear()
                self._schedule(token)

    async def _join(self, token_id: str, watched: Watched, seen: bytes) -> bytes | Exception | None:
        if (token := self._tokens.get(token_id)) is None:
            token = self._tokens[token_id] = _Token(token_id)
        if (group := token.groups.get(watched)) is None:
            group = token.groups[watched] = _Group()
        future: asyncio.Future[bytes | Exception | None] = asyncio.Future()
        group.waiting[future] = seen
        group.known = None
        self._make_due(token, watched, group)
        try:
            return await future
        finally:
            group.waiting.pop(future, None)
            token.remove_if_unused(watched, group)

    def _make_due(self, token: _Token, watched: Watched, group: _Group) -> None:
        if not group.is_paused:
            token.current.pop(watched, None)
            token.due[watched] = group
            self._schedule(token)

    def _schedule(self, token: _Token) -> None:
        now = time.monotonic()
        ready_at = max(token.queries.ready_at, self._pace.ready_at, now)
        if self._timer is not None:
            if self._timer_at <= ready_at:
                return
            self._timer.cancel()
        self._timer_at = ready_at
        self._timer = asyncio.get_running_loop().call_later(ready_at - now, self._run_round)

    def _run_round(self) -> None:
        self._timer = None
        started = now = time.monotonic()
        deadline = started + _ROUND
        results: dict[Watched, _Result] = {}
        for token_id, token in list(self._tokens.items()):
            if token.queries.ready_at > max(started, self._timer_at):  # A timer may fire early.
                continue
            if not token.groups and token.results.ready_at < started:
                del self._tokens[token_id]
            elif token.due:
                self._serve(token, results, deadline)
                before, now = now, time.monotonic()
                token.queries.charge(before, now - before)
                self._tokens[token_id] = self._tokens.pop(token_id)
                if now > deadline:
                    break
        self._pace.charge(started, now - started)
        for token in self._tokens.values():
            if token.due:
                self._schedule(token)

    def _serve(self, token: _Token, results: dict[Watched, _Result], deadline: float) -> None:
        """Rerun a token's due queries, sharing `results` with the other tokens in this round."""
        while token.due:
            watched, group = next(iter(token.due.items()))
            if group.known is not None and watched not in results:
                count = self._evaluator.recheck(token.known_results(deadline))
                for unchanged in list(islice(token.due, count)):
                    current = token.current[unchanged] = token.due.pop(unchanged)
                    current.changes = self._changes
                if not token.due:
                    return
                watched, group = next(iter(token.due.items()))
                if time.monotonic() > deadline:
                    group.known = None  # It may have become slow, and must not run twice in a row.
                    return
            self._refresh(token, watched, results)
            if time.monotonic() > deadline:
                return

    def _refresh(self, token: _Token, watched: Watched, results: dict[Watched, _Result]) -> None:
        """Run a due query, now or when the guard does."""
        group = token.due.pop(watched)
        report = partial(self._report, token, watched, group)
        if self._evaluator.is_guarded(watched.method):
            group.is_paused = True
            evaluate = partial(self._evaluate, watched)
            self._submit(watched.method, evaluate, report, token.id)
            return
        try:
            results[watched] = results.get(watched) or self._evaluate(watched)
        except Exception as error:  # noqa: BLE001 - each watch raises it
            report(error)
        else:
            report(results[watched])

    def _report(
        self, token: _Token, watched: Watched, group: _Group, result: _Result | Exception
    ) -> None:
        """Wake the watches that have not seen a result of the current state."""
        group.is_paused = False
        outcome: bytes | Exception | None
        if not group.waiting:
            self._resume(token, watched, group)
            return
        if isinstance(result, Exception):
            result.__cause__ = result.__context__ = None  # Their frames may hold a huge result.
            outcome, size, woken = result.with_traceback(None), 0, list(group.waiting)
            group.known = None
        else:
            size = len(result.data)
            outcome = group.known = result.data if size <= SMALL_RESULT_BYTES else None
            woken = [future for future, seen in group.waiting.items() if seen != result.digest]
            if outcome is None:
                self._share(watched, result)
        is_behind = group.changes is None or self._changes > group.changes + 1
        group.changes = self._changes
        if not woken:
            token.current[watched] = group
            return
        for future in woken:
            del group.waiting[future]
            if not future.done():
                future.set_result(outcome)
        now = time.monotonic()
        if is_behind:  # Otherwise they keep up with the writes, and a pause would only delay them.
            token.results.charge(now, len(woken) * (_COST_PER_RESULT + size * _COST_PER_BYTE))
        group.is_paused = True
        pause = max(token.results.ready_at - now, _MIN_PAUSE)
        asyncio.get_running_loop().call_later(pause, self._resume, token, watched, group)

    def _resume(self, token: _Token, watched: Watched, group: _Group) -> None:
        group.is_paused = False
        if group.waiting:
            self._make_due(token, watched, group)
        else:
            token.remove_if_unused(watched, group)

    def _evaluate(self, watched: Watched) -> _Result:
        data = self._evaluator.evaluate(watched)
        return _Result(data, digest_of(data))

    async def _fetch(self, watched: Watched, token_id: str) -> _Result:
        """Compute a large result again, because it was dropped."""
        data = await self._evaluator.fetch(watched, token_id)
        result = _Result(data, digest_of(data))
        if not self._evaluator.is_guarded(watched.method):  # Otherwise a newer one may be there.
            self._share(watched, result)
        return result

    def _share(self, watched: Watched, result: _Result) -> None:
        if self._large.get(watched) is not result:
            if self._large_bytes > _MAX_SHARED_BYTES:
                self._large, self._large_bytes = {}, 0
            self._large[watched] = result
            self._large_bytes += len(result.data)
