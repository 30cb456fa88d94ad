"""The demo: one process that serves the site and runs an introducer."""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
COMMAND = [sys.executable, "-m", "tools.demo", "--site"]
READY = "Ctrl-C ends the demo"
Start = Callable[[object], "Demo"]


class Demo:
    """A demo as a child process."""

    def __init__(self, site: Path, port: object) -> None:
        self.process = subprocess.Popen(
            [*COMMAND, str(site), "--keep", str(site / "kept")],
            cwd=ROOT,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env={**os.environ, "PORT": str(port)},
            text=True,
        )

    def read_until(self, text: str) -> str:
        """Read lines until one has this text. Return all of them."""
        assert self.process.stdout is not None
        output = ""
        for line in self.process.stdout:
            output += line
            if text in line:
                return output
        pytest.fail(f"it ended without {text!r}:\n{output}")

    def end(self, number: int) -> tuple[int, str]:
        """Send a signal. Return the exit status and the remaining output."""
        self.process.send_signal(number)
        rest, _ = self.process.communicate(timeout=30)
        return self.process.returncode, rest


@pytest.fixture
def site(tmp_path: Path) -> Path:
    for name in ("index.html", "todo/index.html", "bench/index.html"):
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(name)
    return tmp_path


@pytest.fixture
def start(site: Path) -> Iterator[Start]:
    demos: list[Demo] = []

    def start_one(port: object) -> Demo:
        demos.append(Demo(site, port))
        return demos[-1]

    yield start_one
    for demo in demos:
        demo.process.kill()
        demo.process.wait()
        assert demo.process.stdout is not None
        demo.process.stdout.close()


def get(port: int, path: str) -> bytes:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=10) as response:
        content: bytes = response.read()
        return content


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_the_demo_serves_a_site_until_a_signal(start: Start, number: int) -> None:
    demo = start(0)
    output = demo.read_until(READY)
    links = re.findall(r"http://(wraft\d\.localhost):(\d+)/(\w+)/", output)
    hosts = [f"wraft{host}.localhost" for host in range(3)]
    assert [(host, app) for host, _, app in links] == [(hosts[0], "todo"), (hosts[0], "bench")]
    port = int(links[0][1])
    assert get(port, "/todo/") == b"todo/index.html"
    settings = json.loads(get(port, "/site.json"))
    assert settings["hosts"] == [f"{host}:{port}" for host in hosts]
    assert settings["target_size"] == 3
    match = re.fullmatch(r"ws://\{hostname\}:(\d+)/v1", settings["introducer"])
    assert match is not None
    assert get(int(match.group(1)), "/healthz")
    assert settings["keepers"] == [settings["introducer"].replace("/v1", "/keeper/v1")]

    status, rest = demo.end(number)
    assert status == 0
    assert "The demo has ended" in rest
    for listener in (port, int(match.group(1))):
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", listener), timeout=10)


def test_another_port_is_used_if_the_requested_one_is_in_use(start: Start) -> None:
    with socket.socket() as other:
        other.bind(("127.0.0.1", 0))
        other.listen()
        port = other.getsockname()[1]
        output = start(port).read_until(READY)
        assert f"Port {port} is in use" in output
        used = int(re.findall(r"wraft0\.localhost:(\d+)/todo/", output)[0])
        assert used != port
        assert get(used, "/") == b"index.html"
