"""Load balancers with the configurations of `deploy/`, in front of several introducers."""

from __future__ import annotations

import shutil
import subprocess
from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.deploy.files import adapted
from tests.deploy.web_servers import PATH, Setup, nginx, wait_until_listening
from tools.harness.certificates import CertificateFiles
from tools.harness.processes import kill_tree

NAME = "localhost"
"""The host name of the balancer."""


class Balancer(ABC):
    """A load balancer that passes WebSockets on to the introducers at these ports."""

    program: str

    def __init__(self, folder: Path, certificate: CertificateFiles, port: int) -> None:
        if shutil.which(self.program, path=PATH) is None:
            pytest.skip(f"no {self.program}: `tools/prepare.sh servers` installs it")
        self.port = port
        self._folder = folder
        self._certificate = certificate
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def url(self) -> str:
        return f"wss://{NAME}:{self.port}/v1"

    def start(self, introducers: Sequence[int]) -> None:
        self._process = subprocess.Popen(
            self._configure(introducers),
            env={"HOME": str(self._folder), "PATH": PATH},
            start_new_session=True,
        )
        wait_until_listening(self._process, self.program, self.port)

    def restart(self, introducers: Sequence[int]) -> None:
        """Change the list of introducers."""
        self.kill()
        self.start(introducers)

    def kill(self) -> None:
        if self._process is not None:
            kill_tree(self._process)

    @abstractmethod
    def _configure(self, introducers: Sequence[int]) -> list[str]:
        """Write the configuration; return the command that runs the balancer."""


class Nginx(Balancer):
    """nginx with the site's configuration."""

    program = "nginx"

    def _configure(self, introducers: Sequence[int]) -> list[str]:
        command = nginx(
            self._folder, Setup(self._folder, self._certificate, self.port, introducers[0])
        )
        file = self._folder / "site.conf"
        # All members of the test have one address.
        text = file.read_text().replace("limit_conn introducer 100;", "")
        first = f"    server 127.0.0.1:{introducers[0]} "
        (line,) = (line for line in text.splitlines() if line.startswith(first))
        more = [line.replace(f":{introducers[0]} ", f":{port} ") for port in introducers]
        file.write_text(text.replace(line, "\n".join(more)))
        return command


class HAProxy(Balancer):
    """HAProxy, as master and worker like its service in Debian."""

    program = "haproxy"

    def _configure(self, introducers: Sequence[int]) -> list[str]:
        combined = self._folder / "combined.pem"
        combined.write_bytes(b"".join(file.read_bytes() for file in self._certificate))
        changes = {
            "    user haproxy\n    group haproxy\n": "",  # only root can change them
            ":443": f"127.0.0.1:{self.port}",
            "/etc/haproxy/introducer.example.org.pem": str(combined),
        }
        text = adapted("haproxy/haproxy.cfg", changes)
        head = text.partition("    server a ")[0]
        servers = [f"    server s{port} 127.0.0.1:{port}" for port in introducers]
        file = self._folder / "haproxy.cfg"
        file.write_text("\n".join([head, *servers, ""]))
        return ["haproxy", "-W", "-f", str(file)]


BALANCERS: dict[str, type[Balancer]] = {one.program: one for one in (Nginx, HAProxy)}
