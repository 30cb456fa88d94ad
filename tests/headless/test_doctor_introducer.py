"""`wraft doctor --introducer URL` names the first step that fails on the way to that server."""

from __future__ import annotations

import json
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.headless.processes import wraft
from tools.harness.certificates import CertificateFiles, self_signed
from tools.harness.introducer import IntroducerProcess
from tools.harness.mosquitto import Mosquitto
from tools.harness.ports import free_ports

pytestmark = pytest.mark.nightly

HOST = "introducer.localhost"
STEPS = ["name", "port", "upgrade", "room"]


def examine(url: str) -> tuple[list[str], dict[str, str]]:
    """Return the steps that work, and what is said about those that fail."""
    result = wraft("doctor", "--json", "--introducer", url)
    findings = json.loads(result.out)["findings"]
    failed = {finding["subject"]: finding["text"] for finding in findings if finding["advice"]}
    assert result.code == bool(failed)
    return [finding["subject"] for finding in findings if not finding["advice"]], failed


@pytest.fixture
def introducer() -> Iterator[IntroducerProcess]:
    process = IntroducerProcess()
    yield process
    process.kill()


@contextmanager
def web_server(directory: Path, files: CertificateFiles | None = None) -> Iterator[int]:
    """Run a web server without an introducer; yield its port."""

    class Handler(SimpleHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if files is not None:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*files)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        thread = threading.Thread(target=server.serve_forever, args=(0.05,))
        thread.start()
        yield server.server_port
        server.shutdown()
        thread.join()


def test_all_steps_work(introducer: IntroducerProcess) -> None:
    introducer.start()
    assert examine(introducer.url) == (STEPS, {})
    assert "/check" in wraft("doctor", "--introducer", introducer.url).out.splitlines()[-1]


def test_an_mqtt_broker(broker: Mosquitto) -> None:
    steps = ["name", "port", "broker"]
    assert examine(broker.url) == (steps, {})


@pytest.mark.usefixtures("broker")  # skips it without mosquitto
def test_an_mqtt_broker_that_admits_only_its_users(tmp_path: Path) -> None:
    closed = Mosquitto(tmp_path, "allow_anonymous false")
    closed.start()
    _, failed = examine(closed.url)
    closed.kill()
    assert "does not admit this member" in failed["broker"]


def test_no_mqtt_broker(introducer: IntroducerProcess) -> None:
    introducer.start()
    _, failed = examine(introducer.url.replace("ws:", "mqtt:"))
    assert "not an MQTT broker" in failed["broker"]


def test_a_name_that_is_unknown() -> None:
    works, failed = examine("wss://nowhere.invalid/v1")
    assert (works, failed) == ([], {"name": "The name nowhere.invalid is unknown."})


def test_a_wrong_port() -> None:
    (port,) = free_ports(1)
    works, failed = examine(f"ws://{HOST}:{port}/v1")
    assert works == ["name"]
    assert failed == {"port": f"No program listens on port {port} of {HOST}."}


def test_a_broker_that_is_taken_for_an_introducer(broker: Mosquitto) -> None:
    result = wraft("doctor", "--introducer", broker.url.replace("mqtt:", "ws:"))
    assert "If it is an MQTT broker, use mqtt instead of ws" in result.out


def test_a_web_server_that_opens_no_websocket(tmp_path: Path) -> None:
    with web_server(tmp_path) as port:
        works, failed = examine(f"ws://{HOST}:{port}/v1")
    assert works == ["name", "port"]
    assert failed == {"upgrade": "The web server has no introducer at this path (status 404)."}


@pytest.mark.parametrize(
    "name, expired, error",
    [
        (HOST, True, "The certificate has expired."),
        (HOST, False, "The certificate is self-signed, so it cannot be verified."),
        ("other.localhost", False, "The certificate is for another name."),
    ],
)
def test_a_certificate_that_browsers_refuse(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, expired: bool, error: str
) -> None:
    files = self_signed(tmp_path, name, expired=expired)
    if "self-signed" not in error:
        monkeypatch.setenv("SSL_CERT_FILE", str(files.certificate))
    with web_server(tmp_path, files) as port:
        works, failed = examine(f"wss://{HOST}:{port}/v1")
    assert works == ["name", "port"]
    assert failed == {"certificate": error}


def test_a_port_without_tls(introducer: IntroducerProcess) -> None:
    introducer.start()
    _, failed = examine(introducer.url.replace("ws:", "wss:"))
    assert failed == {"certificate": f"Port {introducer.port} does not use TLS."}
