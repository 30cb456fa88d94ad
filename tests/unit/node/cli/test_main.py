"""The command line: usage errors, exit codes and error output."""

import importlib.metadata
import json
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from wraft import cli
from wraft.cli import main
from wraft.node._errors import ExitCode


@pytest.mark.parametrize(
    "arguments",
    [
        [],
        ["unknown"],
        ["get"],
        ["put", "k", "--jsno"],
        ["get", "k", "--data", ""],
        ["get", "k", "--timeout", "0"],
        ["get", "k", "--timeout", "soon"],
        ["members", "replace", "a"],
        ["members", "target", str(2**63)],
        ["web", "serve", "site", "--port", "65536"],
        ["run", "--metrics-address", "localhost:65536"],
        ["run", "--bootstrap"],
        ["run", "--bootstrap-expect", "3"],
    ],
)
def test_wrong_usage_has_its_own_exit_code(
    arguments: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(arguments) == ExitCode.USAGE
    assert "Usage: wraft" in capsys.readouterr().err


def test_the_data_directory_comes_from_an_option_or_a_variable(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.delenv("WRAFT_DATA", raising=False)
    assert main(["get", "k"]) == ExitCode.USAGE
    assert "no data directory: pass --data DIR" in capsys.readouterr().err
    monkeypatch.setenv("WRAFT_DATA", str(tmp_path))
    assert main(["get", "k"]) == ExitCode.NOT_RUNNING
    assert f"{tmp_path} has no member" in capsys.readouterr().err


def test_negative_numbers_and_lists_need_no_special_syntax() -> None:
    put, force = (cli.COMMANDS[name].load() for name in ("put", "force-new-cluster"))
    assert put.make_context("", ["k", "-1.5", "--json"]).params["value"] == "-1.5"
    assert force.make_context("", ["--skip", "1", "2", "--yes"]).params["skip"] == (1, 2)


def test_with_json_an_error_is_json_on_standard_error(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    assert main(["state", "--data", str(tmp_path), "--json"]) == ExitCode.NOT_RUNNING
    output = capsys.readouterr()
    assert output.out == ""
    error = json.loads(output.err)
    assert (error["error"], error["exit"]) == ("NotRunning", 3)


def test_help_and_version_need_no_subcommand(capsys: pytest.CaptureFixture[str]) -> None:
    for option in "--help", "--version":
        assert main([option]) == 0
    *lines, version = capsys.readouterr().out.splitlines()
    assert version == importlib.metadata.version("wraft-cli")
    commands = lines[lines.index("everyday:") :]
    assert [line for line in commands if line.endswith(":")] == [
        "everyday:",
        "cluster:",
        "recovery:",
        "web:",
    ]
    listed = dict(line.split(maxsplit=1) for line in commands if line.startswith(" "))
    assert listed == {name: command.short_help for name, command in cli.COMMANDS.items()}


@pytest.mark.parametrize("name", cli.COMMANDS)
def test_each_command_has_its_help(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main([name, "--help"]) == 0
    assert capsys.readouterr().out.startswith(f"Usage: wraft {name}")


def test_a_command_names_the_package_that_it_lacks(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setitem(cli.COMMANDS, "fly", cli.Lazy("wings.cli:main", ""))
    assert main(["fly"]) == 2
    assert 'pip install "./packages/wraft[wings]"' in capsys.readouterr().err


OF_MEMBERS = {"aiortc", "importlib.metadata", "sqlite3", "wraft.core._consensus.raft"}


@pytest.mark.parametrize(
    "arguments, unneeded",
    [
        (["--help"], {"asyncio", "msgspec", "wraft.core", "wraft.node", "wraft.web"}),
        (["get", "k", "--data", "missing"], {*OF_MEMBERS, "cryptography"}),
        (["get", "k", "--server", "127.0.0.1:9", "--timeout", "0.01"], OF_MEMBERS),
    ],
)
def test_a_command_imports_only_what_it_needs(arguments: list[str], unneeded: set[str]) -> None:
    code = (
        "import atexit, os, sys, wraft.cli; "
        f"os.environ['WRAFT_TOKEN'] = 'wraft_{'f' * 12}_{'f' * 64}'; "
        "atexit.register(lambda: print(*sys.modules)); sys.exit(wraft.cli.main())"
    )
    process = subprocess.run(
        [sys.executable, "-c", code, *arguments], check=False, capture_output=True, text=True
    )
    assert process.returncode in {ExitCode.DONE, ExitCode.NOT_RUNNING}, process.stderr
    assert not unneeded.intersection(process.stdout.splitlines()[-1].split())


KEY = "0123456789abcdef0123456789abcdef"


@pytest.mark.parametrize(
    "arguments",
    [
        f"status --server 127.0.0.1:9 --key-file {KEY}",
        f"status --server 127.0.0.1:9 --key-file {KEY[:-1]}",
        f"get a --server 127.0.0.1:9 --token-file wraft_{KEY[:12]}_{KEY * 2}",
        f"get a --server 127.0.0.1:9 wraft_{KEY[:12]}_{KEY * 2}",
        f"get a --server 127.0.0.1:9 --key https://example.org/todo/#{KEY}/",
        f"get a --server 127.0.0.1:9 --key https://example.org/todo/?shared%23{KEY}/",
        f"get a --server 127.0.0.1:9 {KEY}",
        f"get a --data {KEY}",
        f"force-new-cluster --data {KEY}",
        f"restore {KEY} --data data",
        f"token {KEY}",
        f"get a --timeout {KEY}",
        f"introducer --token-secret-file {KEY}",
        f"introducer --token-secret {KEY * 2}",
        f"introducer {KEY * 2}",
        f"introducer --stun-url turn://ann:{KEY[:16]}@example.org",
        f"keeper list {KEY}",
        f"doctor --data {KEY}",
        f"doctor --data data/{KEY}",
        f"doctor --introducer {KEY}",
        f"doctor --introducer ws://127.0.0.1:9/v1?token={KEY}",
        f"web dev {KEY}",
        f"web serve {KEY}",
        f"web build x --out x --introducer https://example.org/v1?token={KEY[:16]}",
        KEY,
    ],
)
def test_an_error_does_not_print_a_secret_that_was_given_in_the_wrong_place(
    arguments: str, capsys: pytest.CaptureFixture[str]
) -> None:
    main(arguments.split())
    printed = "".join(capsys.readouterr())
    assert printed
    assert KEY[:16] not in printed


@pytest.mark.parametrize("arguments", [f"--data {KEY}", f"--data data/{KEY.upper()}"])
def test_the_key_cannot_name_a_data_directory(
    arguments: str,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("WRAFT_KEY", KEY)
    assert main(["run", "--state", "coordination", *arguments.split()]) == ExitCode.USAGE
    printed = "".join(capsys.readouterr())
    assert "--data contains the cluster key" in printed
    assert KEY not in printed.lower()
    assert not any(tmp_path.iterdir())


def test_the_key_cannot_name_a_member(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """Introducers and keepers see the name, and the data directory stores it."""
    monkeypatch.setenv("WRAFT_KEY", KEY)
    main(["run", "--state", "coordination", "--data", str(tmp_path), "--name", KEY])
    assert "--name contains the cluster key" in capsys.readouterr().err


@pytest.mark.parametrize("error", [BrokenPipeError(), UnicodeEncodeError("ascii", "é", 0, 1, "")])
def test_a_write_whose_result_cannot_be_printed_does_not_claim_that_nothing_changed(
    monkeypatch: pytest.MonkeyPatch, error: Exception
) -> None:
    monkeypatch.setattr("wraft.node._cli.state.call_member", Mock(return_value=b"1"))
    monkeypatch.setattr("wraft.node._cli.state.write_json", Mock(side_effect=error))
    assert main(["propose", "1", "--data", "data"]) == ExitCode.OUTCOME_UNKNOWN


def test_a_backup_whose_result_cannot_be_printed_does_not_claim_that_nothing_changed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("wraft.node._cli.backup.call_member", Mock())
    monkeypatch.setattr("wraft.node._cli.backup.write_result", Mock(side_effect=BrokenPipeError()))
    assert main(["backup", str(tmp_path / "file"), "--data", "data"]) == ExitCode.OUTCOME_UNKNOWN
