"""The load balancer of `deploy/`, in front of several introducers."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tests.deploy.files import adapted
from tests.deploy.web_servers import local_https, require_caddy, wait_until_listening
from tools.harness.certificates import CertificateFiles
from tools.harness.processes import kill_tree

NAME = "localhost"
"""The host name of the balancer."""


class Balancer:
    """Caddy with `balancer.Caddyfile`. It logs to `caddy.log` in the folder."""

    def __init__(self, folder: Path, certificate: CertificateFiles, port: int) -> None:
        require_caddy()
        self.port = port
        self._folder = folder
        self._certificate = certificate
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        return f"wss://{NAME}:{self.port}/v1"

    def start(self, introducers: Sequence[int]) -> None:
        """Start passing WebSockets on to the introducers at these ports."""
        addresses = " ".join(f"127.0.0.1:{port}" for port in introducers)
        changes = {
            "introducer.example.org": NAME,
            "192.0.2.1:8765 192.0.2.2:8765 192.0.2.3:8765": addresses,
            **local_https(NAME, self._certificate, self.port),
        }
        file = self._folder / "Caddyfile"
        file.write_text(adapted("caddy/balancer.Caddyfile", changes))
        with (self._folder / "caddy.log").open("a") as log:
            self._process = subprocess.Popen(
                ["caddy", "run", "--adapter", "caddyfile", "--config", file],
                env={"HOME": str(self._folder), "PATH": os.environ["PATH"]},
                stderr=log,
                start_new_session=True,
            )
        wait_until_listening(self._process, "caddy", self.port)

    def restart(self, introducers: Sequence[int]) -> None:
        """Change the list of introducers."""
        self.kill()
        self.start(introducers)

    def kill(self) -> None:
        if self._process is not None:
            kill_tree(self._process)
