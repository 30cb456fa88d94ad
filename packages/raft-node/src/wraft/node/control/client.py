"""The client of the control socket, which the commands of `wraft` use."""

from __future__ import annotations

import socket
from abc import ABC, abstractmethod
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Any, Final, Self, TypeVar

import msgspec

from wraft.node.control.address import socket_address
from wraft.node.control.requests import Failed, GetState, GetStatus, Request, Response
from wraft.node.data_directory import read_identity
from wraft.node.errors import ExitCode, NodeError

if TYPE_CHECKING:
    from wraft.node.control.report import Report

T = TypeVar("T")

EXTRA_TIMEOUT: Final = 10.0
"""Seconds to wait for a response beyond the timeout of the request."""

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Response).decode


class RequestFailed(NodeError):
    """The request failed, or its outcome is unknown."""

    def __init__(self, code: int, error: str, message: str) -> None:
        super().__init__(message)
        self.code = code
        """An `ExitCode`."""
        self.error = error
        """The name of the exception's class in the member."""


class ControlCalls(ABC):
    """The calls of a connection to a member. Close it by leaving its `with` block."""

    def __enter__(self) -> Self:
        return self

    @abstractmethod
    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None: ...

    @abstractmethod
    def send(self, request: bytes, timeout: float) -> bytes:
        """Send a request and return the response.

        :param timeout: seconds until an `OSError`
        :raises OSError: there is no response; the message says why
        """

    def report(self) -> Report:
        """Return the status of the member and its process."""
        from wraft.node.control.report import Report  # noqa: PLC0415  it loads the algorithm

        return self.call(GetStatus(), Report)

    def call(self, request: Request, kind: type[T]) -> T:
        """Send a request and return its result, converted to `kind`.

        :raises RequestFailed: the request failed, or the connection broke before the response
        """
        result: T = msgspec.json.decode(self.call_json(request), type=kind)
        return result

    def call_json(self, request: Request) -> bytes:
        """Send a request and return its result as JSON. Raises what `call` raises."""
        try:
            data = self.send(_encode(request), getattr(request, "timeout", 0.0) + EXTRA_TIMEOUT)
        except OSError as error:
            raise _no_response(request, str(error) or "no response in time") from error
        response: Any = _decode(data)
        if isinstance(response, Failed):
            raise RequestFailed(response.code, response.error, response.message)
        return bytes(response.result)


class ControlClient(ControlCalls):
    """A connection to the member of a data directory.

    :raises RequestFailed: no member runs there (`ExitCode.NOT_RUNNING`)
    """

    def __init__(self, directory: Path) -> None:
        self._socket = socket.socket(socket.AF_UNIX)
        try:
            self._socket.settimeout(EXTRA_TIMEOUT)
            with socket_address(directory) as address:
                self._socket.connect(address)
        except OSError as error:
            self._socket.close()
            raise RequestFailed(
                ExitCode.NOT_RUNNING, "NotRunning", describe_missing_member(directory, error)
            ) from error
        self._file = self._socket.makefile("rb")

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._file.close()
        self._socket.close()

    def send(self, request: bytes, timeout: float) -> bytes:
        """See `ControlCalls`."""
        self._socket.settimeout(timeout)
        self._socket.sendall(request + b"\n")
        line = self._file.readline()
        if not line.endswith(b"\n"):
            raise ConnectionError("the member stopped before it responded")
        return line


def describe_missing_member(directory: Path, error: OSError) -> str:
    """Say why the control socket of a data directory cannot be reached."""
    if isinstance(error, PermissionError):
        return f"the member in {directory} belongs to another user: {error.strerror}"
    if read_identity(directory) is None:
        return f"{directory} has no member yet: `wraft run --data {directory}` creates one"
    return f"the member in {directory} is not running: `wraft run --data {directory}` starts it"


def _no_response(request: Request, reason: str) -> RequestFailed:
    if isinstance(request, GetStatus | GetState):
        return RequestFailed(ExitCode.NOT_RUNNING, "NoAnswer", reason)
    message = f"{reason}: the command may have been applied, or not"
    return RequestFailed(ExitCode.OUTCOME_UNKNOWN, "NoAnswer", message)
