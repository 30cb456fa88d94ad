"""The command `wraft introducer`, in a process."""

import asyncio
import json
import os
import re
import signal
import socket
import subprocess
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

import anyio
import pytest
from websockets.asyncio.client import connect
from websockets.exceptions import ConnectionClosed
from websockets.typing import Origin

from tests.unit.introducer.clients import TIMEOUT
from tests.unit.introducer.simulated_server import ANN, join
from wraft.cli import main
from wraft.introducer._ice_servers import turn_password

pytestmark = pytest.mark.real_clock

COMMAND = (sys.executable, "-W", "error", "-m", "wraft", "introducer")


@asynccontextmanager
async def running(
    *options: str, ulimit: str | None = None
) -> AsyncIterator[tuple[asyncio.subprocess.Process, str]]:
    """Run the command on a free port. Yields the process and the URL that it prints."""
    shell = () if ulimit is None else ("sh", "-c", f'ulimit {ulimit}; exec "$@"', "sh")
    process = await asyncio.create_subprocess_exec(
        *shell, *COMMAND, "--port", "0", *options, stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    assert process.stdout is not None
    try:
        with anyio.fail_after(TIMEOUT):
            line = (await process.stdout.readline()).decode()
        match = re.search(r"ws://127\.0\.0\.1:\d+/v1", line)
        assert match is not None, line
        yield process, match[0]
    finally:
        if process.returncode is None:
            process.kill()
            await process.communicate()


async def stop(
    process: asyncio.subprocess.Process, number: signal.Signals = signal.SIGTERM
) -> tuple[str, str]:
    """Stop the command with a signal. Returns the rest of its output, and its errors."""
    process.send_signal(number)
    with anyio.fail_after(TIMEOUT):
        output, errors = await process.communicate()
    assert process.returncode == 0
    return output.decode(), errors.decode()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
async def test_a_signal_stops_it_in_order(number: signal.Signals) -> None:
    async with running("--log-clients") as (process, url), connect(url) as websocket:
        output, errors = await stop(process, number)
        with pytest.raises(ConnectionClosed) as caught:
            await websocket.recv()
        assert caught.value.rcvd is not None
        assert caught.value.rcvd.code == 1001
    assert output == "The introducer has stopped." + os.linesep
    (line,) = errors.splitlines()
    assert "closed client=1 address=- by=introducer code=1001" in line


async def test_options_reach_the_server(tmp_path: Path) -> None:
    secret = tmp_path / "secret"
    secret.write_text("north\n")
    async with running(
        *("--log-level", "warning", "--origin", "https://one.example"),
        *(
            "--turn-url",
            "turn:turn.example.org",
            "--turn-for-anybody",
            "--turn-secret-file",
            str(secret),
        ),
        *("--stun-url", "stun:stun.example.org"),
    ) as (process, url):
        async with connect(url, origin=Origin("https://one.example")) as websocket:
            await websocket.send(json.dumps(join(ANN)))
            with anyio.fail_after(TIMEOUT):
                welcome = json.loads(await websocket.recv())
        _, errors = await stop(process)
    stun, turn = welcome["ice_servers"]
    assert stun == {"urls": ["stun:stun.example.org"]}
    assert turn["credential"] == turn_password("north", turn["username"])
    assert errors == ""


@pytest.mark.slow
async def test_it_raises_its_limit_of_open_files() -> None:
    options = ("--connections", "80", "--log-level", "warning")
    async with running(*options, ulimit="-Sn 40") as (process, url):
        async with AsyncExitStack() as stack:
            for _ in range(80):
                await stack.enter_async_context(connect(url))
            async with connect(url) as one_too_many:
                with anyio.fail_after(TIMEOUT):
                    assert "too_many_connections" in str(await one_too_many.recv())
        assert await stop(process) == ("The introducer has stopped." + os.linesep, "")


async def test_it_warns_if_the_limit_of_open_files_is_too_low() -> None:
    async with running(ulimit="-n 100") as (process, _):
        _, errors = await stop(process)
    assert "4000 connections need more than the 100 open files" in errors
    assert "--connections 36" in errors


@pytest.mark.slow
async def test_a_lack_of_open_files_is_logged_once() -> None:
    async with running(ulimit="-n 100") as (process, url):
        port = int(url.split(":")[2].partition("/")[0])
        idle = [socket.create_connection(("127.0.0.1", port)) for _ in range(200)]
        assert process.stderr is not None
        with anyio.fail_after(TIMEOUT):
            errors = (await process.stderr.readuntil(b"has too many open files")).decode()
        for connection in idle:
            connection.close()
        async with connect(url, open_timeout=TIMEOUT) as silent:
            silent.transport.pause_reading()  # The shutdown must outlast asyncio's retries.
            idle = [socket.create_connection(("127.0.0.1", port)) for _ in range(200)]
            errors += (await stop(process))[1]
            silent.transport.abort()
        for connection in idle:
            connection.close()
    assert errors.count("has too many open files") == 1
    assert "Traceback" not in errors


@pytest.mark.parametrize("option", ["--port", "--metrics-address"])
def test_a_used_port_is_exit_code_1(option: str, capsys: pytest.CaptureFixture[str]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        value = str(port) if option == "--port" else f"127.0.0.1:{port}"
        assert main(["introducer", "--port", "0", option, value]) == 1
    error = capsys.readouterr().err
    assert f"port {port} on 127.0.0.1 is already in use. " in error
    assert f"choose another port with {option}" in error
