import sys

import pytest

from wraft.introducer import IceServers, TrustedProxies
from wraft.introducer.options import parse
from wraft.introducer.settings import Settings


@pytest.mark.parametrize(
    "options, problem",
    [
        ("--port 65536", "--port: '65536' is not a port from 0 to 65535"),
        ("--port http", "--port: 'http' is not a port"),
        ("--origin one.example", "--origin: 'one.example' is not an origin"),
        ("--rooms 0", "--rooms is 0, but must be int >= 1"),
        ("--rate inf", "--rate is inf, but must be float <= 1000000"),
        ("--turn-url turn:x", "--turn-secret is missing"),
        ("--turn-secret north", "--turn-url is missing"),
        ("--turn-url turn:x --turn-secret north", "or add --turn-for-anybody"),
        ("--stun-url x", "--stun-url has 'x'"),
        ("--turn-secret-file nowhere", "--turn-secret-file: cannot read the file: No such file"),
        ("--token-secret-file nowhere", "--token-secret-file: cannot read the file: No such file"),
        ("--token-secret-file /dev/null", "--token-secret-file: /dev/null is empty"),
        (f"--token-secret-file {sys.executable}", "is not a text file"),
        ("--client-address-header X-Real-IP:", "'X-Real-IP:' is not the name of a header"),
        ("--trusted-proxy proxy.example", "--trusted-proxy: 'proxy.example' is not an address"),
        ("--metrics-address 9101", "--metrics-address: '9101' is not an address like"),
        ("--what", "--what"),
    ],
)
def test_a_wrong_option_is_named_and_is_exit_code_2(
    options: str, problem: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit, match="2"):
        parse(options.split())
    assert problem in capsys.readouterr().err


def test_the_secrets_can_be_in_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("INTRODUCER_TURN_SECRET", "north")
    assert (
        parse(["--turn-url", "turn:x", "--turn-for-anybody"]).settings.ice_servers.turn_secret
        == "north"
    )
    assert parse([]).settings.ice_servers == IceServers()
    monkeypatch.setenv("INTRODUCER_TOKEN_SECRET", "south" * 7)
    assert parse([]).settings.token_secret == "south" * 7
    assert "south" not in repr(parse([]))


def test_a_short_secret_is_refused(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("INTRODUCER_TOKEN_SECRET", "south")
    with pytest.raises(SystemExit, match="2"):
        parse([])
    assert "--token-secret must have at least 32 bytes" in capsys.readouterr().err


def test_who_may_connect_and_what_operators_see() -> None:
    options = "--trusted-proxy 192.0.2.1 --trusted-proxy 10.1.1.1/8 --metrics-address [::1]:9101"
    options += " --client-address-header Forwarded --log-clients --origin https://one.example"
    assert parse(options.split()).settings == Settings(
        origins=frozenset({"https://one.example"}),
        proxies=TrustedProxies(networks=("192.0.2.1/32", "10.0.0.0/8"), header="Forwarded"),
        metrics_address=("::1", 9101),
        log_clients=True,
    )
