import sys
from pathlib import Path

import pytest

from tests.unit.introducer.options import parse
from wraft.cli import main
from wraft.introducer import IceServers
from wraft.introducer._settings import Settings


@pytest.mark.parametrize(
    "options, error",
    [
        ("--port 65536", "'--port': 65536 is not in the range 0<=x<=65535"),
        ("--port http", "'--port': 'http' is not a valid int"),
        ("--origin one.example", "'--origin': 'one.example' is not an origin"),
        ("--connections 0", "--connections is 0, but must be int >= 1"),
        ("--turn-url turn:x", "--turn-secret-file is missing"),
        (f"--turn-secret-file {__file__}", "--turn-url is missing"),
        (f"--turn-url turn:x --turn-secret-file {__file__}", "or add --turn-for-anybody"),
        ("--stun-url x", "--stun-url has 'x'"),
        ("--turn-secret-file nowhere", "--turn-secret-file: cannot read the file: No such file"),
        ("--token-secret-file nowhere", "--token-secret-file: cannot read the file: No such file"),
        ("--token-secret-file /dev/null", "--token-secret-file: /dev/null is empty"),
        (f"--token-secret-file {sys.executable}", "is not UTF-8 text"),
        ("--trusted-proxy proxy.example", "'--trusted-proxy': 'proxy.example' is not an address"),
        ("--metrics-address 9101", "'--metrics-address': '9101' is not an address like"),
        ("--what", "--what"),
    ],
)
def test_a_wrong_option_is_named_and_is_exit_code_2(
    options: str, error: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["introducer", *options.split()]) == 2
    assert error in capsys.readouterr().err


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
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    (file := tmp_path / "secret").write_text("south")
    assert main(["introducer", "--token-secret-file", str(file)]) == 2
    assert f"--token-secret-file: the secret in {file} must have" in capsys.readouterr().err
    monkeypatch.setenv("INTRODUCER_TOKEN_SECRET", "south")
    assert main(["introducer"]) == 2
    assert "INTRODUCER_TOKEN_SECRET must have at least 32 bytes" in capsys.readouterr().err


def test_who_may_connect_and_what_operators_see() -> None:
    options = "--trusted-proxy 192.0.2.1 --trusted-proxy 10.1.1.1/8 --metrics-address [::1]:9101"
    options += " --log-clients --origin https://one.example"
    assert parse(options.split()).settings == Settings(
        origins=frozenset({"https://one.example"}),
        trusted_proxies=("192.0.2.1/32", "10.0.0.0/8"),
        metrics_address=("::1", 9101),
        log_clients=True,
    )


def test_an_empty_value_does_not_remove_a_protection(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["introducer", "--host", ""]) == 2
    assert "the address is empty" in capsys.readouterr().err
    monkeypatch.setenv("INTRODUCER_TOKEN_SECRET", "")
    assert main(["introducer"]) == 2
    assert "INTRODUCER_TOKEN_SECRET is empty" in capsys.readouterr().err


def test_secrets_with_a_bom_match_those_of_the_other_side(tmp_path: Path) -> None:
    (file := tmp_path / "secret").write_text("south" * 7 + "\r\n", encoding="utf-8-sig")
    options = f"--turn-url turn:x --turn-secret-file {file} --token-secret-file {file}"
    settings = parse(options.split()).settings
    assert settings.ice_servers.turn_secret == "south" * 7
    assert settings.token_secret == file.read_text("utf-8").strip(), "as the guide's server does"
