"""`wraft run` refuses invalid options before it writes anything."""

from pathlib import Path

import pytest

from wraft.cli import main
from wraft.node._errors import ExitCode
from wraft.node._process import log

KEY = ("--key-file", "cluster.key")
STATE = ("--state", "coordination")


@pytest.fixture(autouse=True)
def clean_environment(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.chdir(tmp_path)
    Path("cluster.key").write_text("f" * 32)
    Path("invalid.key").write_text("hello")
    monkeypatch.delenv("WRAFT_KEY", raising=False)
    monkeypatch.delenv("WRAFT_INTRODUCER", raising=False)
    monkeypatch.setattr(log, "configure", lambda *_, **__: None)  # it changes the root logger


@pytest.mark.parametrize(
    "options, code, message",
    [
        ([*KEY, "--state", "unknown"], ExitCode.FAILED, "unknown State"),
        (["--key-file", "invalid.key", *STATE], ExitCode.USAGE, "the cluster key is invalid"),
        ([*STATE], ExitCode.USAGE, "no cluster key: pass"),
        ([*KEY], ExitCode.USAGE, "no State specified: pass"),
        ([*KEY, *STATE], ExitCode.USAGE, "no way to reach other members: pass --join"),
        ([*KEY, *STATE, "--join", "db1"], ExitCode.USAGE, "'db1' is not an address like"),
        ([*KEY, *STATE, "--introducer", "localhost"], ExitCode.USAGE, "is not an address like"),
        (
            [*KEY, *STATE, "--introducer", "ws://localhost/v1", "--target-size", "2"],
            ExitCode.USAGE,
            "target_size",
        ),
    ],
)
def test_invalid_options_are_refused(
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    options: list[str],
    code: ExitCode,
    message: str,
) -> None:
    directory = tmp_path / "member"
    assert main(["run", "--data", str(directory), *options]) == code
    assert message in capsys.readouterr().err
    assert not directory.exists()
