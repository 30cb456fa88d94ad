"""A member without a browser, controlled by the command `wraft`."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

from tests.browser.browsers import TIMEOUT
from tests.waiting import wait_until

COMMAND = (sys.executable, "-m", "wraft")


def new_cluster_key() -> str:
    """Return a new cluster key, from `wraft new`."""
    return subprocess.run(
        [*COMMAND, "new"], check=True, stdout=subprocess.PIPE, text=True
    ).stdout.strip()


class Headless:
    """A member with its data directory. It can be killed and started again with its data."""

    def __init__(self, folder: Path, introducer: str) -> None:
        self.directory = folder
        self._introducer = introducer
        self._cluster_key = ""
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, cluster_key: str = "", *options: str) -> None:
        """Start it, without waiting until it is ready.

        :param cluster_key: the cluster key or a link, required for the first start
        """
        assert self._process is None
        self._cluster_key = cluster_key or self._cluster_key
        command = [*COMMAND, "run", "--state", "todo", "--introducer", self._introducer]
        self.directory.parent.mkdir(exist_ok=True)
        with self._log.open("ab") as log:
            self._process = subprocess.Popen(
                [*command, "--data", str(self.directory), *options],
                stdout=log,
                stderr=log,
                env={**os.environ, "WRAFT_KEY": self._cluster_key},
            )

    @property
    def is_started(self) -> bool:
        return self._process is not None

    @property
    def _log(self) -> Path:
        return self.directory.with_suffix(".log")

    def kill(self) -> None:
        """Kill it with SIGKILL."""
        self._end(signal.SIGKILL)

    def stop(self) -> int:
        """Stop it with SIGTERM; return its exit code."""
        return self._end(signal.SIGTERM)

    def _end(self, number: signal.Signals) -> int:
        process, self._process = self._process, None
        if process is None:
            return 0
        process.send_signal(number)
        try:
            return process.wait(TIMEOUT / 1000)
        finally:
            process.kill()
            process.wait()

    def command(self, *arguments: str) -> Any:
        """Run a `wraft` command for this member; return the JSON that it prints."""
        done = self.run(*arguments)
        assert done.returncode == 0, (arguments, done.stderr, self._log.read_text())
        return json.loads(done.stdout)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run a `wraft` command for this member, which may fail."""
        return subprocess.run(
            [*COMMAND, *arguments, "--data", str(self.directory), "--json"],
            check=False,
            capture_output=True,
            text=True,
        )

    @property
    def status(self) -> dict[str, Any]:
        """Its status; empty while it does not answer."""
        done = self.run("status")
        status: dict[str, Any] = json.loads(done.stdout)["status"] if done.stdout else {}
        return status

    @property
    def titles(self) -> list[str]:
        """The titles in the list, from a linearizable read."""
        return [todo["title"] for todo in self.command("state")["todos"].values()]

    def add(self, number: int, title: str) -> None:
        """Add an item to the list."""
        todo = {"type": "add", "id": f"{number:016x}", "title": title}
        self.command("propose", json.dumps(todo))

    def wait_for(self, **facts: object) -> dict[str, Any]:
        """Wait until its status, or a group of fields in it, has these values; return it."""

        def matches(status: dict[str, Any]) -> bool:
            fields: dict[str, Any] = status["configuration"] | status["state"] | status
            return facts.items() <= fields.items()

        return wait_until(
            lambda: status if (status := self.status) and matches(status) else None,
            lambda: f"{facts} in {self.status}\n{self._log.read_text()}",
        )
