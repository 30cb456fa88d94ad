"""The control socket from both ends: every request gets a response or a clear error."""

from __future__ import annotations

import asyncio
import socket
import stat
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import msgspec
import pytest

from tests.unit.node.store import Store
from wraft.core import NoLeader
from wraft.node import Client, DataDirectoryRefused, NotConnected
from wraft.node._client.command_connection import CommandConnection, call_member
from wraft.node._data_directory import MemberFile
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member.requests import (
    GetState,
    GetStatus,
    Propose,
    Request,
    TakeSnapshot,
    Transfer,
    decode_request,
)
from wraft.node._service.client_server import ClientServer, Handle
from wraft.node._service.control_socket import (
    MAX_REQUEST_BYTES,
    ControlServer,
    LocalConnector,
    socket_address,
)
from wraft.node._service.messages import Hello, encode

pytestmark = pytest.mark.real_clock


def make_server(directory: Path, handle: Handle) -> ControlServer:
    return ControlServer(directory, ClientServer(handle))


class Handler:
    """Returns each request as its result. `Transfer` fails, and `TakeSnapshot` blocks."""

    def __init__(self) -> None:
        self.blocked = asyncio.Event()
        self.go_on = asyncio.Event()

    async def __call__(self, data: bytes, _caller: object) -> bytes | int:
        request = decode_request(data)
        if isinstance(request, Transfer):
            raise NoLeader("there is no leader")
        if isinstance(request, TakeSnapshot):
            self.blocked.set()
            await self.go_on.wait()
            return 7
        return msgspec.json.encode(request)


@pytest.fixture
def handler() -> Handler:
    return Handler()


@pytest.fixture
async def server(tmp_path: Path, handler: Handler) -> AsyncIterator[ControlServer]:
    started = make_server(tmp_path, handler)
    await started.start()
    yield started
    await started.close(0)


async def call(directory: Path, *requests: Any) -> list[Any]:
    """Send requests over one connection."""
    async with CommandConnection(LocalConnector(directory)) as member:
        return [await member.call(request) for request in requests]


async def test_one_connection_carries_several_requests(
    tmp_path: Path, server: ControlServer
) -> None:
    assert stat.S_IMODE((tmp_path / "control.sock").stat().st_mode) == 0o600
    requests = GetState(1, local=True), Propose(b"[1]", 1)
    assert await call(tmp_path, *requests) == [
        b'{"type":"GetState","timeout":1.0,"local":true}',
        b'{"type":"Propose","command":"WzFd","timeout":1.0}',
    ]


async def test_a_failure_is_raised_with_its_exit_code(
    tmp_path: Path, server: ControlServer
) -> None:
    with pytest.raises(RequestFailed, match="there is no leader") as caught:
        await call(tmp_path, Transfer(1))
    assert (caught.value.code, caught.value.error) == (ExitCode.NO_LEADER, "NoLeader")


async def test_a_client_that_disconnects_does_not_disturb_others(
    tmp_path: Path, server: ControlServer
) -> None:
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(str(tmp_path / "control.sock"))
        client.sendall(b'{"type":"sta')
    assert await call(tmp_path, GetState(1)) == [b'{"type":"GetState","timeout":1.0,"local":false}']


async def test_the_socket_of_a_dead_process_is_replaced(tmp_path: Path, handler: Handler) -> None:
    with socket.socket(socket.AF_UNIX) as dead:
        dead.bind(str(tmp_path / "control.sock"))
    server = make_server(tmp_path, handler)
    await server.start()
    assert await call(tmp_path, GetState(1)) == [b'{"type":"GetState","timeout":1.0,"local":false}']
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
    assert await open_request == [7]


@pytest.mark.parametrize(
    "request_, code",
    [
        (GetStatus(), ExitCode.NOT_RUNNING),
        (GetState(1), ExitCode.NOT_RUNNING),
        (TakeSnapshot(1), ExitCode.OUTCOME_UNKNOWN),
    ],
)
async def test_without_a_response_only_the_outcome_of_a_change_is_unknown(
    tmp_path: Path, request_: Request[Any], code: ExitCode
) -> None:
    received = asyncio.Event()

    async def never_respond(_request: bytes, _caller: object) -> bytes:
        received.set()
        await asyncio.Event().wait()
        raise AssertionError

    server = make_server(tmp_path, never_respond)
    await server.start()
    open_request = asyncio.create_task(call(tmp_path, request_))
    await received.wait()
    await server.close(0)
    with pytest.raises(RequestFailed, match="has closed the connection") as caught:
        await open_request
    assert caught.value.code == code


def test_the_client_tells_a_stopped_member_from_a_missing_one(tmp_path: Path) -> None:
    with pytest.raises(RequestFailed, match="has no member") as caught:
        call_member(LocalConnector(tmp_path), GetStatus())
    assert caught.value.code == ExitCode.NOT_RUNNING
    identity = MemberFile(node_id="a", cluster_name="s", state="m:S")
    (tmp_path / "member.json").write_bytes(msgspec.json.encode(identity))
    with pytest.raises(RequestFailed, match="is not running: start it with its usual `wraft run`"):
        call_member(LocalConnector(tmp_path), GetStatus())


@pytest.mark.parametrize("request_", ["no map", {"type": "unknown"}, {"type": "GetState"}])
async def test_an_invalid_request_is_refused(
    tmp_path: Path, server: ControlServer, request_: object
) -> None:
    with pytest.raises(RequestFailed) as caught:
        await call(tmp_path, request_)
    assert caught.value.error == "UnknownRequest"


async def test_requests_have_a_limit_and_results_have_none(
    tmp_path: Path, server: ControlServer
) -> None:
    (result,) = await call(tmp_path, Propose(bytes(MAX_REQUEST_BYTES - 100), 1))
    assert len(result) > MAX_REQUEST_BYTES
    with pytest.raises(RequestFailed, match="the request is too large"):
        await call(tmp_path, Propose(bytes(MAX_REQUEST_BYTES), 1))


@pytest.mark.parametrize(
    "message",
    [
        b"",
        b"nonsense",
        b"\x93\x05\x00" + b"\x91" * 100_000,
        encode(Hello("client", "Store")),
        None,
    ],
    ids=["empty", "malformed", "too deep", "a client without a node", "too large"],
)
async def test_a_message_that_the_member_cannot_take_ends_the_link(
    tmp_path: Path, server: ControlServer, message: bytes | None
) -> None:
    ended: asyncio.Future[str] = asyncio.get_running_loop().create_future()
    link = await LocalConnector(tmp_path).connect(lambda _: None, ended.set_result)
    link.send(bytes(MAX_REQUEST_BYTES + 1) if message is None else message)
    assert await ended == "the member has closed the connection"
    assert not link.send(b"late")


async def test_a_member_that_stops_closes_idle_links(tmp_path: Path, server: ControlServer) -> None:
    async with CommandConnection(LocalConnector(tmp_path)) as member:
        await member.call(GetState(1))
        await server.close(3600)
        with pytest.raises(RequestFailed, match="connection"):
            await member.call(GetState(1))


async def test_a_damaged_data_directory_fails_immediately(tmp_path: Path) -> None:
    (tmp_path / "member.json").write_text("nonsense")
    with pytest.raises(NotConnected, match="damaged"):
        async with Client(Store, data_directory=tmp_path, timeout=1):
            pass
    with pytest.raises(DataDirectoryRefused, match="damaged"):
        await call(tmp_path, GetStatus())


@pytest.mark.parametrize("depth", [0, 8])
@pytest.mark.parametrize("system", ["with /proc", "without /proc"])
def test_a_socket_can_be_bound_and_connected(
    tmp_path: Path, depth: int, system: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if system == "without /proc":
        monkeypatch.setattr("wraft.node._service.control_socket._DESCRIPTORS", tmp_path / "none")
    monkeypatch.chdir(tmp_path)
    directory = Path(*["directory-of-20-char"] * depth)
    directory.mkdir(parents=True, exist_ok=True)
    with socket.socket(socket.AF_UNIX) as server, socket.socket(socket.AF_UNIX) as client:
        with socket_address(directory) as address:
            server.bind(address)
        server.listen()
        assert (directory / "control.sock").is_socket()
        with socket_address(directory) as address:
            client.connect(address)
    assert (directory / "control.sock").is_socket()
    assert depth == 0 or not Path(address).parent.is_symlink()
