"""`wraft new` creates a cluster key, or a link that contains one."""

import json
import stat
from pathlib import Path

import pytest

from wraft.cli import main
from wraft.node.errors import ExitCode
from wraft.transport.common.cluster_key import durability_of, is_key, parse_invitation


def test_it_prints_a_key_or_the_link_of_a_site(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new"]) == ExitCode.DONE
    assert is_key(capsys.readouterr().out.strip())
    assert main(["new", "--site", "https://example.org/todo/"]) == ExitCode.DONE
    link = capsys.readouterr().out.strip()
    assert link == f"https://example.org/todo/?shared#{parse_invitation(link)}/"


@pytest.mark.parametrize("durability", ["disk", "browser"])
def test_the_key_contains_the_durability_of_browser_windows(
    durability: str, capsys: pytest.CaptureFixture[str]
) -> None:
    site = ["--site", "http://localhost:8000/todo/"]
    assert main(["new", "--json", "--durability", durability, *site]) == ExitCode.DONE
    created = json.loads(capsys.readouterr().out)
    assert durability_of(created["cluster_key"]) == created["durability"] == durability
    assert created["link"] == f"http://localhost:8000/todo/?shared#{created['cluster_key']}/"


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
    assert "File exists" in capsys.readouterr().err
    assert file.read_text() == key


@pytest.mark.parametrize("site", ["example.org/todo/", "https://example.org/#x"])
def test_an_invalid_site_is_refused(site: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", "--site", site]) == ExitCode.USAGE
    assert "is not the address of a page" in capsys.readouterr().err
