"""coturn relays with the configuration in `deploy/`, over UDP, TCP and TLS."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.deploy.files import adapted
from tests.headless.coturn import listening, needs_coturn, run_coturn
from tests.headless.processes import wraft
from tests.unit.transport.tcp.ports import free_ports
from tools.harness.certificates import self_signed
from tools.harness.introducer import IntroducerProcess

pytestmark = [needs_coturn, pytest.mark.slow]


def test_members_use_the_turn_server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    port, tls_port = free_ports(2)
    certificate, key = self_signed(tmp_path, "localhost")
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    changes = {
        "REPLACE-THIS-SECRET": "secret",
        "external-ip=192.0.2.1": listening(tmp_path, port),
        "allowed-peer-ip=192.0.2.1": "allowed-peer-ip=127.0.0.1",
        "=5349": f"={tls_port}",
        "/etc/letsencrypt/live/turn.example.org/fullchain.pem": str(certificate),
        "/etc/letsencrypt/live/turn.example.org/privkey.pem": str(key),
        "syslog": "",
    }
    urls = [
        f"turn:localhost:{port}",
        f"turn:localhost:{port}?transport=tcp",
        f"turns:localhost:{tls_port}?transport=tcp",
    ]
    introducer = IntroducerProcess()
    try:
        with run_coturn(tmp_path, adapted("coturn/turnserver.conf", changes)):
            options = [option for url in urls for option in ("--turn-url", url)]
            introducer.start(*options, "--turn-secret", "secret")
            result = wraft("doctor", "--json", "--introducer", introducer.url)
    finally:
        introducer.kill()
    findings = json.loads(result.out)["findings"]
    relays = [one["text"] for one in findings if one["subject"] == "TURN"]
    assert relays == [f"{url} relays." for url in urls]
