"""`wraft new` creates a cluster key."""

import json
import stat
from pathlib import Path

import pytest

from wraft.cli import main
from wraft.node._errors import ExitCode
from wraft.transport.common.cluster_key import durability_of, is_key


def test_it_prints_a_key(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new"]) == ExitCode.DONE
    assert is_key(capsys.readouterr().out.strip())
    assert main(["new", "--json"]) == ExitCode.DONE
    assert durability_of(json.loads(capsys.readouterr().out)["cluster_key"]) == "disk"


def test_a_file_is_readable_only_by_its_owner_and_never_replaced(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "cluster.key"
    assert main(["new", "--out", str(file)]) == ExitCode.DONE
    assert capsys.readouterr().out == ""
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    key = file.read_text()
    assert is_key(key.strip())

    assert main(["new", "--out", str(file)]) == ExitCode.USAGE
    assert "already exists" in capsys.readouterr().err
    assert file.read_text() == key
