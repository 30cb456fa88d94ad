"""The command line: usage errors, exit codes and error output."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from wraft.node.cli.main import main
from wraft.node.exit_codes import ExitCode


def test_the_help_explains_every_exit_code(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as stopped:
        main(["--help"])
    assert stopped.value.code == 0
    text = " ".join(capsys.readouterr().out.split())
    for code in ExitCode:
        assert f" {code.value} " in text.partition("Exit codes:")[2]


@pytest.mark.parametrize(
    "arguments",
    [
        [],
        ["unknown"],
        ["get"],
        ["get", "k", "--data", ""],
        ["get", "k", "--timeout", "0"],
        ["get", "k", "--timeout", "soon"],
        ["get", "k", "--local", "--linearizable"],
        ["members", "replace", "a"],
        ["run", "--ice-server", "example.org"],
        ["run", "--metrics-port", "65536"],
        ["run", "--bootstrap", "--bootstrap-expect", "3"],
    ],
)
def test_wrong_usage_has_its_own_exit_code(
    arguments: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as stopped:
        main(arguments)
    assert stopped.value.code == ExitCode.USAGE
    assert "usage: wraft" in capsys.readouterr().err


def test_the_data_directory_comes_from_an_option_or_a_variable(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.delenv("WRAFT_DATA", raising=False)
    assert main(["get", "k"]) == ExitCode.USAGE
    assert "no data directory: give --data DIR" in capsys.readouterr().err
    monkeypatch.setenv("WRAFT_DATA", str(tmp_path))
    assert main(["get", "k"]) == ExitCode.NOT_RUNNING
    assert f"{tmp_path} has no member" in capsys.readouterr().err


def test_with_json_an_error_is_json_on_standard_error(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    assert main(["state", "--data", str(tmp_path), "--json"]) == ExitCode.NOT_RUNNING
    output = capsys.readouterr()
    assert output.out == ""
    error = json.loads(output.err)
    assert (error["error"], error["exit"]) == ("NotRunning", 3)


def test_the_package_can_be_run_as_a_module() -> None:
    process = subprocess.run(
        [sys.executable, "-m", "wraft", "new"], check=True, capture_output=True, text=True
    )
    assert len(process.stdout.strip()) == 32


def test_the_command_line_does_not_load_slow_modules() -> None:
    code = (
        "import sys; import wraft.node.cli.main; "
        "print([name for name in ('aiortc', 'rich') if name in sys.modules])"
    )
    process = subprocess.run(
        [sys.executable, "-c", code], check=True, capture_output=True, text=True
    )
    assert process.stdout.strip() == "[]"
