"""Requests of the command line to a member on another machine."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from pathlib import Path
from types import TracebackType

from wraft.node.client.client import connector
from wraft.node.control.client import ControlCalls, RequestFailed
from wraft.node.errors import ExitCode
from wraft.node.service.messages import Control, ControlResponse, decode_from_member, encode


class RemoteControl(ControlCalls):
    """A connection to the first of these members that answers.

    :param server: addresses with commas between them
    :param key: the cluster key
    :param certificates: see `Client`
    :raises RequestFailed: no member was reached
    :raises ValueError: an address is malformed
    :raises OSError: a certificate cannot be used
    """

    def __init__(self, server: str, key: str, certificates: Sequence[Path] | None = None) -> None:
        members = connector(server, key, certificates)
        self._runner = asyncio.Runner()
        self._response: asyncio.Future[bytes] | None = None
        self._ended = ""
        try:
            self._link = self._runner.run(members.connect(self._on_message, self._on_ended))
        except OSError as error:
            self._runner.close()
            code = ExitCode.FAILED if getattr(error, "is_final", False) else ExitCode.NOT_RUNNING
            raise RequestFailed(code, "NotConnected", str(error)) from error

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._link.close("the command has ended")
        self._runner.run(asyncio.sleep(0))  # The event loop closes the socket.
        self._runner.close()

    def send(self, request: bytes, timeout: float) -> bytes:
        """See `ControlCalls`."""
        return self._runner.run(self._send(request, timeout))

    async def _send(self, request: bytes, seconds: float) -> bytes:
        response: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        self._response = response
        if not self._link.send(encode(Control(0, request))):
            raise ConnectionError(self._ended or "the connection has ended")
        async with asyncio.timeout(seconds):
            return await response

    def _on_message(self, data: bytes) -> None:
        message, response = decode_from_member(data), self._response
        if isinstance(message, ControlResponse) and response is not None and not response.done():
            response.set_result(message.response)

    def _on_ended(self, reason: str) -> None:
        self._ended = reason
        if self._response is not None and not self._response.done():
            self._response.set_exception(ConnectionError(reason))
