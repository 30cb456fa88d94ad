"""Runs the queries of clients, for reads and for watches."""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec

from wraft.core import Query, QueryFailed, RaftError, TooLarge
from wraft.core.unstable import Codec, ValueChanged
from wraft.node._errors import UnknownQuery
from wraft.node._service.messages import Ask
from wraft.node._service.result_size import encode_within, encode_within_limits
from wraft.node._service.time_limit import TimeLimitExceeded, call_untimed, call_with_time_limit
from wraft.node._service.watches import SMALL_RESULT_BYTES, Watched, Watches

if TYPE_CHECKING:  # The CLI imports this module, but should not load the algorithm.
    from wraft.core import Node

T = TypeVar("T")

MAX_RESULT_BYTES: Final = 16 * 2**20
MAX_ARGUMENT_BYTES: Final = 32 * 1024
"""No signal interrupts building a set, which takes quadratic time if all hashes are equal."""
_MAX_VALUES: Final = 500_000
"""In a result. No signal interrupts decoding it either."""
_QUICK: Final = 0.0001
"""Seconds. A query that takes less runs twice, which costs little beside the network's delay."""
_RECHECK_FRACTION: Final = 0.1
"""Of the time limit, for `recheck`. A query that is stopped there runs again on its own."""


class Queries:
    """The queries of one member's clients."""

    def __init__(self, node: Node[Any]) -> None:
        self.codec = Codec(node.state)
        self._codecs = {type(node.state): self.codec}
        self._node = node
        self._watches = Watches(self)
        self._is_observing = False
        self._runs = Counter[str]()
        self._modifying: set[str] = set()
        """The queries that have modified the State, and are refused from then on."""
        self._varying: set[str] = set()
        """The queries whose results vary for another reason, such as a clock."""
        self._limit = node.config.election_timeout / 2
        """The seconds of processor time that a query gets."""

    async def read(self, query: Query[Any, Any], seconds: float | None = None) -> bytes:
        """Return the encoded result of a linearizable read. Raises as `Client.read` does."""
        # As its callback, the query would run outside of the caller's `Budget`.
        await self._node.admin.confirm_leader(timeout=seconds)
        return self._run(type(query).__name__, lambda: query, self.codec)

    def answer(self, ask: Ask, *, is_older: bool = False, expected: bytes | None = None) -> bytes:
        """Return the encoded result of a client's query on the current state.

        :param is_older: the client has an earlier release than this member. Until the cluster
            switches, the active release answers it, as it does on members that are not updated
        :param expected: the result of a run just before this one, on the same state
        """
        codec = self._active_codec() if is_older else self.codec
        if ask.method not in codec.queries:
            raise UnknownQuery(f"the member's program lacks the query {ask.method}")
        _check_size(ask.method, ask.query)
        return self._run(ask.method, lambda: _decode(ask, codec), codec, expected)

    def _active_codec(self) -> Codec:
        state = self._node.host.active_state
        if type(state) not in self._codecs:
            self._codecs[type(state)] = Codec(state)
        return self._codecs[type(state)]

    def limit(self, name: str, work: Callable[[], T], arguments: bytes = b"") -> T:
        """Run a query, or convert its arguments or result. A client chooses what each one costs.

        :raises QueryFailed: it takes too long
        :raises TooLarge: the `arguments` that it would decode are too large
        """
        _check_size(name, arguments)
        try:
            return call_with_time_limit(work, self._limit)
        except TimeLimitExceeded:
            raise QueryFailed(
                f"{name} was stopped after {self._limit:g} s, because it blocks the "
                "member: make it do less, or keep an index in the State"
            ) from None

    async def wait_for_change(self, ask: Ask, token: str = "", *, is_older: bool = False) -> bytes:
        """Return the first result whose digest is not `ask.seen`. It may be slightly stale.

        :param token: the `Caller.id` whose watches share one allowance of time
        """
        if not self._is_observing:
            self._is_observing = True
            self._node.observe_state(self._watches.on_state)
        return await self._watches.wait(token, Watched(ask.method, ask.query, is_older), ask.seen)

    def evaluate(self, watched: Watched, expected: bytes | None = None) -> bytes:
        """Like `answer`, for `Watches`."""
        ask = Ask(0, watched.query, wait=True, method=watched.method)
        return self.answer(ask, is_older=watched.is_older, expected=expected)

    def recheck(self, known: Iterable[tuple[Watched, bytes]]) -> tuple[int, bytes | None]:
        """See `Evaluator.recheck`.

        This is several times faster than `evaluate`, because the queries share one time limit, and
        a result that was sent before needs no checks.
        """
        unchanged, changed = 0, None

        def compare(state: object, codec: Codec) -> bytes | None:
            nonlocal unchanged
            for (name, arguments, is_older), old in known:
                runs = self._runs[name] + 1
                is_active = is_older or codec is self.codec
                if not is_active or name in self._modifying or _is_power_of_two(runs):
                    break
                self._runs[name] = runs
                result = codec.run(codec.decode_query(name, arguments), state)
                if (new := encode_within(result, SMALL_RESULT_BYTES)) != old:
                    return new
                unchanged += 1
            return None

        # `evaluate` reports the errors.
        with suppress(Exception, SystemExit, asyncio.CancelledError, TimeLimitExceeded):
            state = self._node.host.active_state
            if codec := self._codecs.get(type(state)):
                limit = self._limit * _RECHECK_FRACTION
                changed = call_with_time_limit(partial(compare, state, codec), limit)
        return unchanged, changed

    def _run(
        self,
        name: str,
        get_query: Callable[[], Query[Any, Any]],
        codec: Codec,
        expected: bytes | None = None,
    ) -> bytes:
        """Decode and run a query within the time limit, and check that it modifies nothing."""

        def run() -> bytes:
            return self._evaluate(get_query(), codec, self._node.host.active_state)

        def run_and_repeat() -> tuple[bytes, bool]:
            # Get the State only once, because each access may check it, and so hide the change.
            query, state = get_query(), self._node.host.active_state
            started = time.perf_counter()
            result = self._evaluate(query, codec, state)
            if expected is not None:
                return result, result != expected and name not in self._varying
            if time.perf_counter() - started >= _QUICK or name in self._varying:
                return result, False
            try:  # If it removes what it returns, the result differs, however large the State is.
                return result, self._evaluate(query, codec, state) != result
            except RaftError:
                return result, True

        if name in self._modifying:
            raise _modifies(name)
        try:
            result, is_suspect = self.limit(name, run_and_repeat)
        except RaftError:
            if not self._undo_changes_if_due(name):
                raise
        else:
            if not self._undo_changes_if_due(name, is_suspect=is_suspect):
                return result
        # Something else may have made that change, so try again on the repaired State.
        try:
            return self.limit(name, run)
        finally:
            if self._node.host.undo_changes():
                self._modifying.add(name)
                raise _modifies(name)

    def _undo_changes_if_due(self, name: str, *, is_suspect: bool = False) -> bool:
        """Count a run. The check is expensive, so do it often at first, then ever more rarely."""
        self._runs[name] += 1
        if not (is_suspect or _is_power_of_two(self._runs[name])):
            return False
        was_undone = self._node.host.undo_changes()
        if is_suspect and not was_undone:
            self._varying.add(name)
        return was_undone

    def _evaluate(self, query: Query[Any, Any], codec: Codec, active_state: object) -> bytes:
        name = type(query).__name__
        try:
            if self._codecs.get(type(active_state)) is codec:
                result = codec.run(query, active_state)
            else:  # The cluster has not switched to this member's release yet.
                result = codec.run(self._node.host.query, query, call_untimed)
        except RaftError:
            raise  # such as `Refused`
        except (Exception, SystemExit, asyncio.CancelledError) as error:
            raise QueryFailed(f"{name} raised {error!r:.1000}") from error
        try:
            return codec.encode_result(query, result, _encode_within_limit)
        except ValueChanged as error:
            raise QueryFailed(f"the result of {name} {error}") from None
        except BufferError:
            raise TooLarge(f"the result of {name} has more than {MAX_RESULT_BYTES} bytes") from None


def _modifies(name: str) -> QueryFailed:
    return QueryFailed(
        f"{name} modifies the State, so this member refuses it until it restarts: copy a value "
        "before you change it"
    )


def _encode_within_limit(result: object) -> bytes:
    return encode_within_limits(result, MAX_RESULT_BYTES, _MAX_VALUES)


def _decode(ask: Ask, codec: Codec) -> Query[Any, Any]:
    try:
        return codec.decode_query(ask.method, ask.query)
    except (KeyError, msgspec.DecodeError) as error:  # KeyError: from a `__post_init__`
        raise UnknownQuery(
            f"the member's program lacks the query {ask.method} with these arguments ({error})"
        ) from error


def _check_size(name: str, arguments: bytes) -> None:
    if len(arguments) > MAX_ARGUMENT_BYTES:
        raise TooLarge(f"the arguments of {name} have more than {MAX_ARGUMENT_BYTES} bytes")


def _is_power_of_two(number: int) -> bool:
    return number.bit_count() == 1
