"""The connection over which a subcommand of `wraft` sends its requests to one member."""

import asyncio
from contextlib import suppress
from typing import Any, Final, Self, TypeVar

from wraft.core import MsgpackDecoder
from wraft.node._client.reconnection import Connector, is_final
from wraft.node._errors import DataDirectoryRefused, ExitCode, RequestFailed
from wraft.node._member.request import Request
from wraft.node._service.control_socket import MAX_REQUEST_BYTES, NotRunning
from wraft.node._service.messages import (
    Answered,
    Call,
    ErrorResponse,
    NextPage,
    Page,
    decode_from_member,
    encode,
)

T = TypeVar("T")

_EXTRA_TIMEOUT: Final = 10.0
"""Seconds to wait for a response beyond the timeout of the request."""
_SILENT: Final = "no response in time, the member is frozen or overloaded"


def call_member[T](connector: Connector, request: Request[T], *, seconds: float | None = None) -> T:
    """Connect, send one request, and return its result. Raises the errors of `CommandConnection`.

    :param seconds: the overall timeout
    """

    async def call() -> T:
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds), CommandConnection(connector) as member:
                return await member.call(request)
        raise _no_response(request, _SILENT)

    return asyncio.run(call())


class CommandConnection:
    """Unlike a `Client`, it stays with the first member that answers, and never retries."""

    def __init__(self, connector: Connector) -> None:
        self._connector = connector
        self._received: asyncio.Queue[bytes | ConnectionError] = asyncio.Queue()

    async def __aenter__(self) -> Self:
        """Connect.

        :raises RequestFailed: no member was reached
        :raises DataDirectoryRefused: the data directory is damaged
        """
        try:
            self._connection = await self._connector.connect(
                self._received.put_nowait, self._on_ended
            )
        except NotRunning as error:
            if isinstance(error.__cause__, DataDirectoryRefused):
                raise error.__cause__ from None
            raise RequestFailed(ExitCode.NOT_RUNNING, "NotRunning", str(error)) from error
        except OSError as error:
            code = ExitCode.FAILED if is_final(error) else ExitCode.NOT_RUNNING
            raise RequestFailed(code, "NotConnected", str(error)) from error
        return self

    async def __aexit__(self, *_: object) -> None:
        self._connection.close("the command has ended")
        await asyncio.sleep(0)  # The event loop closes the socket.

    async def call(self, request: Request[T]) -> T:
        """Send a request and return its result. Only one call may be in flight.

        :raises RequestFailed: the request failed, or the connection broke before the response
        """
        message = encode(Call(0, encode(request)))
        if len(message) > MAX_REQUEST_BYTES:
            raise RequestFailed(ExitCode.FAILED, "TooLarge", "the request is too large")
        if not self._connection.send(message):
            raise _no_response(request, "the connection has ended")
        pages = bytearray()
        with suppress(TimeoutError):
            async with asyncio.timeout(getattr(request, "timeout", 0.0) + _EXTRA_TIMEOUT) as limit:
                while isinstance(data := await self._received.get(), bytes):
                    match decode_from_member(data):
                        case Answered(_, answer):
                            return _decode_result(request, answer)
                        case Page(_, part, is_last):
                            self._connection.send(encode(NextPage()))
                            pages += part
                            if is_last:
                                return _decode_result(request, bytes(pages))
                            limit.reschedule(asyncio.get_running_loop().time() + _EXTRA_TIMEOUT)
                        case ErrorResponse(_, error, text, exit_code):
                            raise RequestFailed(exit_code, error, text)
                raise _no_response(request, str(data))
        raise _no_response(request, _SILENT)

    def _on_ended(self, reason: str) -> None:
        self._received.put_nowait(ConnectionError(reason))


def _decode_result[T](request: Request[T], data: bytes) -> T:
    result: T = MsgpackDecoder(request.result_type()).decode(data)
    return result


def _no_response(request: Request[Any], reason: str) -> RequestFailed:
    if request.is_read_only:
        return RequestFailed(ExitCode.NOT_RUNNING, "NoAnswer", reason)
    message = f"{reason}: the command may or may not have been applied"
    return RequestFailed(ExitCode.OUTCOME_UNKNOWN, "NoAnswer", message)
