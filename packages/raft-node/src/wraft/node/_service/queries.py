"""Runs the queries of clients, for reads and for watches."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Final, Protocol, TypeVar

import msgspec

from wraft.core import NoLeader, Overloaded, Query, QueryFailed, RaftError, TooLarge
from wraft.core.unstable import Codec, ValueChanged
from wraft.node._errors import UnknownQuery
from wraft.node._service.messages import Ask, digest_of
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
_MAX_UNCOLLECTED_BYTES: Final = 64 * 2**20
"""Of one token's guarded results, which `Budget` counts only once their requests have resumed."""
_RECHECK_FRACTION: Final = 0.1
"""Of the time limit, for `recheck`. A query that is stopped there runs again on its own."""


class _Source(Protocol):
    """What a query reads: `Node.host`, or a confirmed copy of the state."""

    @property
    def active_state(self) -> Any: ...

    def query(self, query: Callable[[Any], T], call_slow: Callable[..., Any]) -> T: ...


class _Unconfirmed(Exception):
    """The current state must not be shown. See `Host.may_show_state`."""


class Queries:
    """The queries of one member's clients."""

    def __init__(self, node: Node[Any]) -> None:
        self.codec = Codec(node.state)
        self._codecs = {type(node.state): self.codec}
        self._node = node
        self._watches = Watches(self, node.host.query_guard.submit)
        self._is_observing = False
        self._guard = node.host.query_guard
        self._uncollected = Counter[str]()
        self._limit = node.config.election_timeout / 2
        """The seconds of processor time that a query gets."""

    def is_guarded(self, name: str) -> bool:
        """Whether a query may modify the State, so that it must wait for a comparison."""
        return self._guard.is_needed_for(name)

    async def read(
        self, query: Query[Any, Any], seconds: float | None = None, token: str = ""
    ) -> bytes:
        """Return the encoded result of a linearizable read. Raises as `Client.read` does."""
        # As its callback, the query would run outside of the caller's `Budget`.
        await self._node.admin.confirm_leader(timeout=seconds)
        name = type(query).__name__
        work = partial(self._run, name, lambda: query, self.codec)
        return await self._run_confirmed(name, work, token, seconds)

    async def answer(self, ask: Ask, token: str = "", *, is_older: bool = False) -> bytes:
        """Return the encoded result of a client's query on the current state.

        :param token: the `Caller.id`. Tokens take turns at the guard
        :param is_older: the client has an earlier release than this member. Until the cluster
            switches, the active release answers it, as it does on members that are not updated
        """
        work = partial(self._answer, ask, is_older=is_older)
        return await self._run_confirmed(ask.method, work, token)

    async def _run_confirmed(
        self, name: str, work: Callable[[_Source], bytes], token: str, seconds: float | None = None
    ) -> bytes:
        """Run a query on the current state, or else on a copy that the leader has confirmed."""
        host, is_guarded = self._node.host, self.is_guarded(name)
        while True:
            try:
                if is_guarded:
                    return await self._run_guarded(name, partial(work, host), token, seconds)
                return work(host)
            except _Unconfirmed:
                state = await host.confirmed_state(timeout=seconds)
            if state is not None:
                return work(state(is_private=is_guarded))

    def _answer(self, ask: Ask, source: _Source, *, is_older: bool) -> bytes:
        codec = self._active_codec(source) if is_older else self.codec
        if ask.method not in codec.queries:
            raise UnknownQuery(f"the member's program lacks the query {ask.method}")
        _check_size(ask.method, ask.query)
        return self._run(ask.method, lambda: _decode(ask, codec), codec, source)

    def _active_codec(self, source: _Source) -> Codec:
        state = source.active_state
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
        watched = Watched(ask.method, ask.query, is_older)
        while True:
            with suppress(_Unconfirmed):
                return await self._watches.wait(token, watched, ask.seen)
            with suppress(NoLeader):  # A watch outlasts any outage.
                if digest_of(data := await self.fetch(watched, token)) != ask.seen:
                    return data

    def evaluate(self, watched: Watched) -> bytes:
        """See `Evaluator.evaluate`."""
        return self._answer(_ask_for(watched), self._node.host, is_older=watched.is_older)

    async def fetch(self, watched: Watched, token: str) -> bytes:
        """See `Evaluator.fetch`."""
        return await self.answer(_ask_for(watched), token, is_older=watched.is_older)

    def recheck(self, known: Iterable[tuple[Watched, bytes]]) -> int:
        """See `Evaluator.recheck`.

        This is several times faster than `evaluate`, because the queries share one time limit, and
        a result that was sent before needs no checks.
        """
        unchanged = 0

        def compare(state: object, codec: Codec) -> None:
            nonlocal unchanged
            for (name, arguments, is_older), old in known:
                is_active = is_older or codec is self.codec
                if not is_active or self.is_guarded(name):
                    return
                result = codec.run(codec.decode_query(name, arguments), state)
                if encode_within(result, SMALL_RESULT_BYTES) != old:
                    return
                unchanged += 1

        # `evaluate` reports the errors.
        with suppress(Exception, SystemExit, asyncio.CancelledError, TimeLimitExceeded):
            state = self._node.host.active_state
            if codec := self._codecs.get(type(state)):
                limit = self._limit * _RECHECK_FRACTION
                call_with_time_limit(partial(compare, state, codec), limit)
        return unchanged

    def _run(
        self, name: str, get_query: Callable[[], Query[Any, Any]], codec: Codec, source: _Source
    ) -> bytes:
        """Decode and run a query within the time limit."""
        if source is self._node.host and not self._node.host.may_show_state:
            raise _Unconfirmed
        return self.limit(name, lambda: self._evaluate(get_query(), codec, source))

    async def _run_guarded(
        self, name: str, work: Callable[[], bytes], token: str, seconds: float | None = None
    ) -> bytes:
        size = 0

        def run() -> bytes:
            nonlocal size
            if self._uncollected[token] >= _MAX_UNCOLLECTED_BYTES:
                raise Overloaded("this token has too many large results pending: try again later")
            result = work()
            self._uncollected[token] += len(result) - size
            size = len(result)
            return result

        try:
            return await self._guard.run(name, run, token, seconds)
        finally:
            self._uncollected -= Counter({token: size})

    def _evaluate(self, query: Query[Any, Any], codec: Codec, source: _Source) -> bytes:
        name, active_state = type(query).__name__, source.active_state
        try:
            if self._codecs.get(type(active_state)) is codec:
                result = codec.run(query, active_state)
            else:  # The cluster has not switched to this member's release yet.
                result = codec.run(source.query, query, call_untimed)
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


def _ask_for(watched: Watched) -> Ask:
    return Ask(0, watched.query, wait=True, method=watched.method)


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
