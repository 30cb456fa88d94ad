"""An introducer in its own process, which can be killed and restarted."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tools.harness.ports import free_ports
from tools.harness.processes import kill_tree


def introducer_url(port: int) -> str:
    """Return the address of an introducer for `site.json`: pages have different host names."""
    return f"ws://{{hostname}}:{port}/v1"


def turn_secret_options(folder: Path, secret: str) -> tuple[str, ...]:
    """Return the options with which an introducer gives everyone credentials for a TURN server."""
    file = folder / "introducer-turn-secret"
    file.write_text(secret)
    return "--turn-for-anybody", "--turn-secret-file", str(file)


class IntroducerProcess:
    """An introducer that listens on the same port after each start."""

    def __init__(self) -> None:
        self.port = 0
        self._process: subprocess.Popen[str] | None = None

    @property
    def url(self) -> str:
        """Its address for members on this machine."""
        return f"ws://127.0.0.1:{self.port}/v1"

    @property
    def page_url(self) -> str:
        """Its address for `site.json`."""
        return introducer_url(self.port)

    @property
    def page_keeper_url(self) -> str:
        """The address of its keeper for `site.json`."""
        return f"ws://{{hostname}}:{self.port}/keeper/v1"

    @property
    def pid(self) -> int:
        """The id of the running process."""
        if self._process is None:
            raise RuntimeError("it does not run")
        return self._process.pid

    def start(self, *options: str) -> None:
        """Start it unless it is running, and wait until it is listening.

        :raises RuntimeError: it exited before listening
        """
        if self._process is not None:
            return
        # An ephemeral port could be assigned to another program before a restart.
        self.port = self.port or free_ports(1)[0]
        command = [
            sys.executable,
            "-u",
            "-m",
            "wraft",
            "introducer",
            "--port",
            str(self.port),
            *options,
        ]
        self._process = subprocess.Popen(
            [*command, "--log-level", "error"],
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,  # Ctrl-C is for the program that started it
        )
        line = self._process.stdout.readline() if self._process.stdout else ""
        if not line:
            raise RuntimeError(f"the introducer ended with status {self._process.wait()}")

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Suspend it during the block. Its connections stay open."""
        os.kill(self.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pid, signal.SIGCONT)

    def kill(self) -> None:
        """Kill it; its clients are not notified. Do nothing if it is not running."""
        process, self._process = self._process, None
        if process is not None:
            kill_tree(process)
