"""The default names of members."""

import socket
from pathlib import Path

import pytest

from wraft.node.data_directory import default_name
from wraft.transport.common import is_member_name


def test_the_same_directory_on_the_same_host_gives_the_same_name(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(socket, "gethostname", lambda: "DB_1.example.org")
    monkeypatch.chdir(tmp_path)
    name = default_name(Path("a"))
    assert name.startswith("db-1-")
    assert name == default_name(tmp_path / "b" / ".." / "a")
    assert name != default_name(tmp_path / "b")


@pytest.mark.parametrize("host", ["", "-", "ä", "x" * 63])
def test_every_host_name_gives_a_valid_name(monkeypatch: pytest.MonkeyPatch, host: str) -> None:
    monkeypatch.setattr(socket, "gethostname", lambda: host)
    assert is_member_name(default_name(Path("a")))
