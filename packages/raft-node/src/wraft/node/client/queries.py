"""The queries of a client that have no answer yet."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import cache
from itertools import count
from typing import Any, Final, get_type_hints

import msgspec

from wraft.core import errors
from wraft.node.service.messages import Answered, Ask, Forget, Refused, encode

_ERRORS: Final[dict[str, Callable[[str], Exception]]] = {
    "NoLeader": errors.NoLeader,
    "ValueError": ValueError,
}


class PendingQueries:
    """Asks each query until there is an answer: again at each member that the client connects to.

    :param send: sends a message to the member, if one is connected
    """

    def __init__(self, send: Callable[[bytes], None]) -> None:
        self._send = send
        self._is_connected = False
        self._numbers = count()
        self._pending: dict[int, tuple[bytes, asyncio.Future[msgspec.Raw]]] = {}

    async def ask(self, query: Any, *, wait: bool) -> Any:
        """Return the answer. See `Ask`.

        :raises NoLeader: the member has found no leader for a while
        """
        number = next(self._numbers)
        message = encode(Ask(number, msgspec.Raw(encode(query)), wait))
        answered: asyncio.Future[msgspec.Raw] = asyncio.get_running_loop().create_future()
        self._pending[number] = (message, answered)
        if self._is_connected:
            self._send(message)
        try:
            answer = await answered
        except asyncio.CancelledError:
            self._send(encode(Forget(number)))
            raise
        finally:
            del self._pending[number]
        kind: Any = type(query)
        return _decoder_for(kind).decode(answer)

    def on_lost(self) -> None:
        """No member is connected."""
        self._is_connected = False

    def fail_all(self, error: Callable[[], errors.RaftError]) -> None:
        """End all queries."""
        for _, answered in self._pending.values():
            if not answered.done():
                answered.set_exception(error())

    def on_welcome(self) -> None:
        """A member is connected: ask it everything."""
        self._is_connected = True
        for message, _ in self._pending.values():
            self._send(message)

    def on_answer(self, answer: Answered | Refused) -> None:
        """Take an answer."""
        _, answered = self._pending.get(answer.number, (b"", None))
        if answered is None or answered.done():
            return
        if isinstance(answer, Answered):
            answered.set_result(answer.answer)
        else:
            error = _ERRORS.get(answer.error, errors.CallerError)
            answered.set_exception(error(answer.message))


@cache
def _decoder_for(query: Any) -> msgspec.msgpack.Decoder[Any]:
    """Return the decoder for the answers to queries of this type."""
    return msgspec.msgpack.Decoder(get_type_hints(query.answer)["return"])
