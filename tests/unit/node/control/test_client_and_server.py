"""The control socket from both ends: every request gets a response or a clear error."""

from __future__ import annotations

import asyncio
import socket
import stat
from collections.abc import AsyncIterator
from pathlib import Path

import anyio.to_thread
import msgspec
import pytest

from tests.unit.node.control.echo import Echo
from wraft.node.control import server as server_module
from wraft.node.control.client import ControlClient, RequestFailed
from wraft.node.control.requests import (
    Failed,
    GetState,
    GetStatus,
    Propose,
    Request,
    Response,
    Succeeded,
    TakeSnapshot,
    Transfer,
)
from wraft.node.control.server import ControlServer
from wraft.node.data_directory import Identity
from wraft.node.errors import DataDirectoryRefused, ExitCode


class Handler:
    """Returns each request as its result. `Transfer` fails, and `TakeSnapshot` blocks."""

    def __init__(self) -> None:
        self.blocked = asyncio.Event()
        self.go_on = asyncio.Event()

    async def __call__(self, request: Request) -> Response:
        if isinstance(request, Transfer):
            return Failed(ExitCode.NO_LEADER, "NoLeader", "there is no leader")
        if isinstance(request, TakeSnapshot):
            self.blocked.set()
            await self.go_on.wait()
        return Succeeded(msgspec.Raw(msgspec.json.encode(request)))


@pytest.fixture
def handler() -> Handler:
    return Handler()


@pytest.fixture
async def server(tmp_path: Path, handler: Handler) -> AsyncIterator[ControlServer]:
    started = ControlServer(tmp_path, handler, Echo)
    await started.start()
    yield started
    await started.close(0)


async def call(directory: Path, *requests: Request) -> list[bytes]:
    """Send requests over one connection, from a thread because the client blocks."""

    def work() -> list[bytes]:
        with ControlClient(directory) as client:
            return [client.call_json(request) for request in requests]

    return await anyio.to_thread.run_sync(work)


async def send(directory: Path, data: bytes) -> Failed:
    """Send raw bytes and return the response."""
    reader, writer = await asyncio.open_unix_connection(directory / "control.sock")
    writer.write(data)
    try:
        response = msgspec.json.decode(await reader.readline(), type=Response)
    finally:
        writer.close()
    assert isinstance(response, Failed)
    return response


async def test_one_connection_carries_several_requests(
    tmp_path: Path, server: ControlServer
) -> None:
    assert stat.S_IMODE((tmp_path / "control.sock").stat().st_mode) == 0o600
    requests = GetState(1, local=True), Propose(msgspec.Raw(b'{"any":["json"]}'), 1)
    assert await call(tmp_path, *requests) == [
        b'{"type":"state","timeout":1.0,"local":true}',
        b'{"type":"propose","command":{"any":["json"]},"timeout":1.0}',
    ]


async def test_a_failure_is_raised_with_its_exit_code(
    tmp_path: Path, server: ControlServer
) -> None:
    with pytest.raises(RequestFailed, match="there is no leader") as caught:
        await call(tmp_path, Transfer(1))
    assert (caught.value.code, caught.value.error) == (ExitCode.NO_LEADER, "NoLeader")


@pytest.mark.parametrize(
    "line",
    [
        b"not JSON\n",
        b'{"type":"unknown"}\n',
        b'{"type":"get"}\n',
        b'{"type":"propose","timeout":1,"command":' + b"[" * 100_000 + b"\n",
    ],
    ids=["not JSON", "unknown type", "missing fields", "too deep"],
)
async def test_an_invalid_request_is_refused(
    tmp_path: Path, server: ControlServer, line: bytes
) -> None:
    assert (await send(tmp_path, line)).error == "UnknownRequest"


async def test_a_request_that_is_too_large_is_refused(
    tmp_path: Path, handler: Handler, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(server_module, "MAX_REQUEST_BYTES", 1000)
    server = ControlServer(tmp_path, handler, Echo)
    await server.start()
    assert (await send(tmp_path, b"x" * 5000)).error == "TooLarge"
    await server.close(0)


async def test_a_client_that_disconnects_does_not_disturb_others(
    tmp_path: Path, server: ControlServer
) -> None:
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(str(tmp_path / "control.sock"))
        client.sendall(b'{"type":"sta')
    assert await call(tmp_path, GetStatus()) == [b'{"type":"status"}']


async def test_the_socket_of_a_dead_process_is_replaced(tmp_path: Path, handler: Handler) -> None:
    with socket.socket(socket.AF_UNIX) as dead:
        dead.bind(str(tmp_path / "control.sock"))
    server = ControlServer(tmp_path, handler, Echo)
    await server.start()
    assert await call(tmp_path, GetStatus()) == [b'{"type":"status"}']
    await server.close(0)
    assert not (tmp_path / "control.sock").exists()


async def test_an_open_request_is_completed_before_the_server_closes(
    tmp_path: Path, handler: Handler, server: ControlServer
) -> None:
    open_request = asyncio.create_task(call(tmp_path, TakeSnapshot(1)))
    await handler.blocked.wait()
    server.stop_listening()
    with pytest.raises(RequestFailed) as caught:
        await call(tmp_path, GetStatus())
    assert caught.value.code == ExitCode.NOT_RUNNING
    handler.go_on.set()
    await server.close(60)
    assert await open_request == [b'{"type":"snapshot","timeout":1.0}']


@pytest.mark.parametrize(
    "request_, code",
    [
        (GetStatus(), ExitCode.NOT_RUNNING),
        (GetState(1), ExitCode.NOT_RUNNING),
        (TakeSnapshot(1), ExitCode.OUTCOME_UNKNOWN),
    ],
)
async def test_without_a_response_only_the_outcome_of_a_change_is_unknown(
    tmp_path: Path, request_: Request, code: ExitCode
) -> None:
    received = asyncio.Event()

    async def never_respond(_: Request) -> Response:
        received.set()
        await asyncio.Event().wait()
        raise AssertionError

    server = ControlServer(tmp_path, never_respond, Echo)
    await server.start()
    open_request = asyncio.create_task(call(tmp_path, request_))
    await received.wait()
    await server.close(0)
    with pytest.raises(RequestFailed, match="stopped before it responded") as caught:
        await open_request
    assert caught.value.code == code


async def test_a_directory_that_cannot_have_a_socket_is_refused(
    tmp_path: Path, handler: Handler
) -> None:
    (tmp_path / "control.sock").mkdir()
    with pytest.raises(DataDirectoryRefused, match="the control socket cannot be created in"):
        await ControlServer(tmp_path, handler, Echo).start()


def test_the_client_tells_a_stopped_member_from_a_missing_one(tmp_path: Path) -> None:
    with pytest.raises(RequestFailed, match="has no member") as caught:
        ControlClient(tmp_path)
    assert caught.value.code == ExitCode.NOT_RUNNING
    identity = Identity(node_id="a", cluster_name="s", state="m:S", bootstrap=True)
    (tmp_path / "member.json").write_bytes(msgspec.json.encode(identity))
    with pytest.raises(RequestFailed, match="is not running: `wraft run --data"):
        ControlClient(tmp_path)
