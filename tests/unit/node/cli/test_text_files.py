"""Files and standard input are UTF-8, with or without a BOM. Others are refused by name."""

import io
from pathlib import Path
from unittest.mock import Mock

import pytest

from wraft.cli import main
from wraft.node._cli import state
from wraft.node._cli.subcommand import InvalidArgument, _token, cluster_keys
from wraft.node._data_directory import read_identity
from wraft.node._errors import DataDirectoryRefused
from wraft.node._member.network import Network
from wraft.transport.common.client_token import ClientToken, new_token

TOKEN = new_token()
ADVICE = "is not UTF-8 text: save it as UTF-8"


def test_a_token_file_may_have_a_bom(tmp_path: Path) -> None:
    (file := tmp_path / "token").write_text(f"{TOKEN}\r\n", encoding="utf-8-sig")
    assert _token(file).strip() == Network(introducer_token_file=file).read_token() == TOKEN
    assert ClientToken(file.read_text("utf-8")).id == ClientToken(TOKEN).id


def test_a_secret_in_utf_16_is_refused(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    (file := tmp_path / "secret").write_text(TOKEN, encoding="utf-16")
    for read in _token, cluster_keys:
        with pytest.raises(InvalidArgument, match=f"secret {ADVICE}"):
            read(file)
    assert Network(introducer_token_file=file).read_token() == ""
    assert f"{file} {ADVICE}" in caplog.text


def test_a_members_identity_may_have_a_bom(tmp_path: Path) -> None:
    text = next(Path(__file__).parents[3].glob("compatibility/**/member.json")).read_text()
    (file := tmp_path / "member.json").write_text(text)
    identity = read_identity(tmp_path)
    file.write_text(text, encoding="utf-8-sig")
    assert read_identity(tmp_path) == identity
    file.write_text(text, encoding="utf-16")
    with pytest.raises(DataDirectoryRefused, match=f"member.json {ADVICE}"):
        read_identity(tmp_path)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_a_command_on_standard_input_is_utf_8_in_any_locale(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], encoding: str
) -> None:
    stdin = io.TextIOWrapper(io.BytesIO('"Café"'.encode(encoding)), encoding="latin-1")
    monkeypatch.setattr("sys.stdin", stdin)
    monkeypatch.setattr(state, "find_member", Mock())
    monkeypatch.setattr(state, "call_member", lambda _, request: request.command)
    code = main(["propose", "-"])
    output = capsys.readouterr()
    if encoding.startswith("utf-8"):
        assert (code, output.out) == (0, '"Café"\n')
    else:
        assert code == 2
        assert f"standard input {ADVICE}" in output.err


def test_releasing_an_app_whose_project_is_utf_16_is_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "pyproject.toml").write_text("[tool.wraft]", encoding="utf-16")
    assert main(["release", str(tmp_path)]) == 1
    assert f"pyproject.toml {ADVICE}" in capsys.readouterr().err


def test_a_folder_that_is_no_app_cannot_be_released(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    file = tmp_path / "pyproject.toml"
    assert main(["release"]) == 1
    assert f"{file} does not exist" in capsys.readouterr().err
    file.touch()
    assert main(["release"]) == 1
    assert f"{file} has no [tool.wraft] table" in capsys.readouterr().err
    Path("coordination").mkdir()
    assert main(["release", "--check", "coordination"]) == 0, "an installed State"
