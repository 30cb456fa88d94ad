"""Helps to run Caddy with the configurations of `deploy/`, on other ports and folders."""

from __future__ import annotations

import shutil
import socket
import subprocess
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.waiting import wait_until
from tools.harness.certificates import CertificateFiles


class Setup(NamedTuple):
    """What a web server serves, and where."""

    site: Path
    certificate: CertificateFiles
    port: int
    introducer_port: int


def require_caddy() -> None:
    if shutil.which("caddy") is None:
        pytest.skip("no caddy: `tools/prepare.sh servers` installs it")


def local_https(site: str, certificate: CertificateFiles, port: int) -> dict[str, str]:
    """Return the changes that make a Caddyfile's site use this certificate and local port."""
    options = ("auto_https off", "default_bind 127.0.0.1", f"https_port {port}")
    return {
        "\n{\n": "\n".join(["\n{", *options, ""]),
        f"{site} {{": f"{site} {{\ntls {certificate.certificate} {certificate.key}",
    }


def wait_until_listening(process: subprocess.Popen[bytes], name: str, port: int) -> None:
    """Wait until a server has started."""

    def listens() -> bool:
        assert process.poll() is None, f"{name} ended with status {process.returncode}"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    wait_until(listens, f"{name} to listen")
