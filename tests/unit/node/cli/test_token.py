"""Which secret a command uses, and what it says if it gets the wrong one."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from tests.headless.processes import wraft
from wraft.node import Rights
from wraft.node._cli import credentials, subcommand
from wraft.node._errors import ExitCode
from wraft.transport.common.client_token import ClientToken, new_token

KEY, TOKEN = "f" * 32, new_token()
SERVER = ("--server", "127.0.0.1:9")


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("empty").write_text("\n")
    for name, text in ("key", KEY), ("token", TOKEN):
        Path(name).write_text(text)
        monkeypatch.delenv(f"WRAFT_{name.upper()}", raising=False)


@pytest.mark.parametrize(
    "arguments, error",
    [
        ("get a", "--server needs a token"),
        ("get a --key-file key", "takes a token, not the cluster key"),
        ("get a --token-file key", "--token-file: key: this is not a token"),
        ("put a b --token-file empty", "--token-file: empty is empty"),
        pytest.param(f"put a b --token-file {TOKEN}", "the file cannot be read", id="as a path"),
        ("status --key-file empty", "--key-file: empty is empty"),
        ("status", "or the cluster key"),
        ("status --key-file token", "--key-file: token: the cluster key is invalid"),
        ("init --token-file token", "this command cannot be run with a token"),
        ("token create --key-file key", "specify at least one right"),
        ("token create --admin --key-file key --out token", "token already exists"),
    ],
)
def test_a_wrong_secret_is_named_and_not_shown(arguments: str, error: str) -> None:
    result = wraft(*arguments.split(), *SERVER)
    assert result.code == ExitCode.USAGE
    assert error in result.error
    assert KEY not in result.error
    assert TOKEN not in result.error
    assert Path("token").read_text() == TOKEN


@pytest.mark.parametrize(
    "arguments, kind", [("status", ClientToken), ("status --key-file key", tuple), ("init", tuple)]
)
def test_with_both_variables_the_token_is_used_where_it_can_be(
    arguments: str, kind: type, monkeypatch: pytest.MonkeyPatch
) -> None:
    used: list[object] = []

    def connector(_server: str, credential: object) -> None:
        used.append(credential)
        raise ValueError("enough")

    monkeypatch.setattr(subcommand, "connector", connector)
    monkeypatch.setenv("WRAFT_KEY", KEY)
    monkeypatch.setenv("WRAFT_TOKEN", TOKEN)
    wraft(*arguments.split(), *SERVER)
    assert [type(error) for error in used] == [kind]


def test_no_file_stays_if_no_token_was_made() -> None:
    result = wraft("token", "create", "--admin", "--out", "new", "--data", "missing")
    assert result.code == ExitCode.NOT_RUNNING
    assert not Path("new").exists()


@pytest.mark.parametrize("right", ["read", "propose", "admin"])
def test_each_option_grants_only_its_right(right: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(credentials, "call_member", call := Mock(return_value=TOKEN))
    wraft("token", "create", f"--{right}", "--data", "data")
    assert call.call_args.args[1].rights == Rights(**{right: True})


@pytest.mark.parametrize("name", ["KEY", "TOKEN", "SERVER", "DATA", "INTRODUCER"])
@pytest.mark.parametrize(
    "arguments", ["status", "get a", "status --server x", "get a --server x", "run --state todo"]
)
def test_an_empty_variable_counts_as_unset(
    name: str, arguments: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    unset = wraft(*arguments.split())
    monkeypatch.setenv(f"WRAFT_{name}", "")
    empty = wraft(*arguments.split())
    assert (empty.code, empty.error) == (unset.code, unset.error)
