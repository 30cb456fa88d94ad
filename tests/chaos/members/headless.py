"""A member without a browser: a `wraft run` process, controlled by its socket."""

from __future__ import annotations

import asyncio
import os
import platform
import shutil
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from tests.chaos.app.src.chaos.answers import Answer
from tests.chaos.app.src.chaos.link_faults import NOTHING_BLOCKED, Blocked, to_json
from tests.chaos.history import Operation, as_command
from tests.chaos.members.member import OPERATION_SECONDS, Invitation, Member, Unavailable
from tests.chaos.members.throttle import Throttle
from tests.chaos.plan import MemberKind
from tests.headless.processes import init
from tests.keyvalue import KeyValue
from tools.harness.processes import kill_tree, send_signal
from tools.harness.repository import ROOT
from wraft.core import Status
from wraft.node._client.command_connection import CommandConnection
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member import requests
from wraft.node._member.state_loader import reference_of
from wraft.node._service.control_socket import LocalConnector
from wraft.testing.linearizability import CompareAndSet, Put
from wraft.transport.common import new_key

T = TypeVar("T")

READ_SECONDS = 3.0
STOP_SECONDS = 20.0


class Headless(Member):
    """See `Member`. Its output goes to a log file beside its data directory."""

    kind = MemberKind.HEADLESS

    def __init__(
        self,
        name: str,
        invitation: Invitation,
        folder: Path,
        *,
        target_size: int,
        voter_priority: int,
    ) -> None:
        super().__init__(name, invitation)
        self._folder = folder
        self._log = folder.with_suffix(".log")
        self._target_size = target_size
        self._voter_priority = str(voter_priority)
        self._process: subprocess.Popen[bytes] | None = None
        self._throttle: Throttle | None = None
        self._blocked = NOTHING_BLOCKED
        self.version = f"Python {platform.python_version()}"

    # --- starting and stopping ------------------------------------------------------------------

    async def bootstrap(self) -> None:
        self._invitation.key = new_key(self._invitation.durability)
        await self._start()
        await asyncio.to_thread(init, self._folder, alone=True)

    async def start(self) -> None:
        if self._process is None:
            await self._start()

    async def _start(self) -> None:
        command = [sys.executable, "-m", "tests.chaos.members.headless_process", "run"]
        command += ["--introducer", self._invitation.introducer, "--data", str(self._folder)]
        command += ["--state", reference_of(KeyValue()), "--target-size", str(self._target_size)]
        command += ["--log-level", "warning"]
        self._process = self._spawn(command)
        await self.block(self._blocked)

    def _spawn(self, command: list[str]) -> subprocess.Popen[bytes]:
        with self._log.open("ab") as log:
            return subprocess.Popen(
                command,
                bufsize=0,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                cwd=ROOT,
                env={
                    **os.environ,
                    "WRAFT_KEY": self._invitation.key,
                    "VOTER_PRIORITY": self._voter_priority,
                },
                start_new_session=True,  # Ctrl-C is for the program that started it
            )

    async def kill(self) -> None:
        process, self._process = self._process, None
        await self.slow_down(1.0)
        if process is not None:
            await asyncio.to_thread(kill_tree, process)

    async def close(self) -> None:
        process, self._process = self._process, None  # so that `ended` does not report this end
        await self.slow_down(1.0)
        if process is not None:
            process.terminate()
            with suppress(subprocess.TimeoutExpired):
                await asyncio.to_thread(process.wait, STOP_SECONDS)
            await asyncio.to_thread(kill_tree, process)

    async def clear(self) -> None:
        await self.kill()
        await asyncio.to_thread(shutil.rmtree, self._folder)

    @property
    def ended(self) -> str:
        if self._process is not None and self._process.poll() is not None:
            lines = self._log.read_text().splitlines()
            return f"its process ended: {lines[-1] if lines else self._process.returncode}"
        return ""

    async def shown_error(self) -> str:
        return self.ended

    # --- faults ---------------------------------------------------------------------------------

    async def freeze(self) -> None:
        send_signal({self._require_process()}, signal.SIGSTOP)

    async def resume(self) -> None:
        if self._process is not None:
            send_signal({self._process.pid}, signal.SIGCONT)

    async def slow_down(self, factor: float) -> None:
        throttle, self._throttle = self._throttle, None
        if throttle is not None:
            await throttle.stop()
        if factor > 1:
            self._throttle = Throttle({self._require_process()}, factor)

    def _require_process(self) -> int:
        if self._process is None or self.ended:
            raise Unavailable(f"{self.name} does not run")
        return self._process.pid

    async def block(self, blocked: Blocked) -> None:
        self._blocked = blocked
        process = self._process
        if process is not None and process.stdin is not None:
            with suppress(OSError):
                process.stdin.write(to_json(blocked).encode() + b"\n")

    # --- requests -------------------------------------------------------------------------------

    async def operate(self, operation: Operation) -> Answer:
        if isinstance(operation, Put | CompareAndSet):
            command = msgspec.json.encode(as_command(operation))
            return await self._call(requests.Propose(command, OPERATION_SECONDS))
        return await self._call(requests.GetState(OPERATION_SECONDS), operation.key)

    async def replace(self, old: str, new: str) -> Answer:
        return await self._call(requests.ChangeMembers(20.0, replace={old: new}))

    async def everything(self) -> Answer:
        return await self._call(requests.GetState(OPERATION_SECONDS))

    async def _call(self, request: requests.Request[Any], key: str | None = None) -> Answer:
        """Send a request. With a key, the answer is its value in the returned state."""
        try:
            result = await self._request(request)
        except RequestFailed as error:
            unknown = error.code == ExitCode.OUTCOME_UNKNOWN or error.error == "NoAnswer"
            return Answer("unknown" if unknown else "refused", why=f"{error.error}: {error}")
        value: Any = msgspec.json.decode(result) if isinstance(result, bytes) else None
        if key is not None:
            value = value["items"].get(key)
        if isinstance(value, dict):  # the whole state
            value = msgspec.json.encode(value["items"]).decode()
        return Answer("done", value if isinstance(value, str) else None)

    async def status(self) -> Status:
        return (await self._read(requests.GetStatus())).status

    async def items(self) -> dict[str, str]:
        request = requests.GetState(READ_SECONDS, local=True)
        state = await self._read(request)
        return msgspec.json.decode(state, type=dict[str, dict[str, str]])["items"]

    async def _read(self, request: requests.Request[T]) -> T:
        try:
            async with asyncio.timeout(READ_SECONDS):
                return await self._request(request)
        except (TimeoutError, RequestFailed) as error:
            raise Unavailable(f"{self.name} does not answer: {error}") from error

    async def _request(self, request: requests.Request[T]) -> T:
        """Send a request to the control socket.

        :raises Unavailable: the process does not listen, so the request was not started
        :raises RequestFailed: it failed, or the process ended before it answered
        """
        try:
            async with CommandConnection(LocalConnector(self._folder)) as member:
                return await member.call(request)
        except RequestFailed as error:
            if error.error == "NotRunning":
                raise Unavailable(f"{self.name} does not run: {error}") from error
            raise
