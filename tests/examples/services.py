"""Runs the commands in the README of an example."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.error import HTTPError, URLError
from urllib.request import Request, urlopen

from tests.documents import blocks
from tests.headless.processes import TIMEOUT
from tests.waiting import wait_until
from tools.harness.ports import free_tens
from tools.harness.repository import ROOT


class Service:
    """A service with three workers, and the members that it uses."""

    def __init__(self, port: int, log: Path) -> None:
        self._url = f"http://127.0.0.1:{port}"
        self._log = log

    def call(self, path: str, method: str = "GET") -> Any:
        """Send a request, and return the answer."""
        with urlopen(Request(self._url + path, method=method), timeout=TIMEOUT) as answer:
            return json.loads(answer.read() or "null")

    def wait_until_it_works(self, path: str, method: str = "GET") -> None:
        """Repeat a request until it succeeds."""

        def works() -> bool:
            try:
                self.call(path, method)
            except HTTPError as error:
                error.close()
                return False
            except URLError, ConnectionError:
                return False
            return True

        try:
            wait_until(works)
        except AssertionError as error:
            error.add_note(self._log.read_text())
            raise


@contextmanager
def running(commands: str, directory: Path, **variables: str) -> Iterator[Path]:
    """Run commands in a directory, which then also has the examples; provide their output."""
    environment = {name: value for name, value in os.environ.items() if "RAFT_NODE" not in name}
    environment["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{environment['PATH']}"
    (directory / "build").mkdir()
    (directory / "examples").symlink_to(ROOT / "examples")
    log = directory / "log"
    with log.open("w") as out:
        process = subprocess.Popen(
            ["bash", "-c", commands],
            cwd=directory,
            env=environment | variables,
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=out,
            start_new_session=True,
        )
    try:
        yield log
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@contextmanager
def service(example: str, directory: Path, **variables: str) -> Iterator[Service]:
    """Run the commands of a README in a directory, with free ports."""
    (commands,) = blocks(ROOT / "examples" / example / "README.md", "sh")
    assert "740" in commands
    ports = str(free_tens())
    port = int(f"{ports}0")
    variables["GUNICORN_CMD_ARGS"] = f"--bind 127.0.0.1:{port} --no-control-socket"
    with running(commands.replace("740", ports), directory, **variables) as log:
        yield Service(port, log)
