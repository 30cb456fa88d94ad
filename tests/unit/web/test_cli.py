"""The command `wraft web`."""

import sys
from pathlib import Path

import pytest

from wraft.cli import main


def test_a_failed_build_prints_a_message_and_returns_1(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["web", "build", "nothing", "--out", str(tmp_path / "site")]) == 1
    output = capsys.readouterr()
    assert output.err.startswith("wraft web: There is no app 'nothing': pass the path")
    assert not (tmp_path / "site").exists()


@pytest.mark.parametrize(
    "option, value, message",
    [
        (
            "--introducer",
            "http://a.example.org",
            "--introducer: 'http://a.example.org' must be a path",
        ),
        (
            "--hosts",
            "https://a.example.org",
            "--hosts: 'https://a.example.org' must be a host name",
        ),
        ("--keepers", "keeper", "--keepers: 'keeper' must be a path"),
    ],
)
def test_wrong_options_are_refused_before_the_build(
    option: str, value: str, message: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["web", "build", "todo", "--out", str(tmp_path / "site"), option, value]) == 1
    assert capsys.readouterr().err.startswith(f"wraft web: {message}")
    assert not (tmp_path / "site").exists()


def test_missing_packages_of_the_builder_are_named(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    for name in [name for name in sys.modules if name.startswith("wraft.web._tools.builder.")]:
        monkeypatch.delitem(sys.modules, name)
    monkeypatch.setitem(sys.modules, "packaging.utils", None)
    assert main(["web", "build", "todo", "--out", str(tmp_path / "site")]) == 1
    assert 'pip install "./packages/wraft[web]"' in capsys.readouterr().err


def test_a_folder_without_a_site_is_not_served(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["web", "serve", str(tmp_path)]) == 1
    assert "has no site" in capsys.readouterr().err
