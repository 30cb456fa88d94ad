"""Packing distributions that are installed here."""

import json
import zipfile
from pathlib import Path

import pytest

from wraft.web.builder.installed import editable_source, read_installed

RECORD = """thing/__init__.py,,
thing/__pycache__/__init__.cpython-311.pyc,,
thing-2.0.dist-info/METADATA,,
thing-2.0.dist-info/RECORD,,
thing-2.0.dist-info/WHEEL,,
thing-2.0.dist-info/direct_url.json,,
../../bin/thing,,
"""


@pytest.fixture
def thing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The metadata of an installed distribution."""
    info = tmp_path / "thing-2.0.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: thing\nVersion: 2.0\n")
    (info / "WHEEL").write_text("Wheel-Version: 1.0\nTag: py3-none-any\n")
    (info / "RECORD").write_text(RECORD)
    (tmp_path / "thing").mkdir()
    (tmp_path / "thing/__init__.py").write_text("VALUE = 1\n")
    monkeypatch.syspath_prepend(tmp_path)
    return info


def test_an_installed_distribution_becomes_the_wheel_that_it_was(
    thing: Path, tmp_path: Path
) -> None:
    installed = read_installed("thing")
    assert installed is not None
    wheel = installed.write(tmp_path)
    assert wheel.name == "thing-2.0-py3-none-any.whl"
    with zipfile.ZipFile(wheel) as archive:
        assert archive.read("thing/__init__.py") == b"VALUE = 1\n"
        assert set(archive.namelist()) == {
            "thing/__init__.py",
            "thing-2.0.dist-info/METADATA",
            "thing-2.0.dist-info/WHEEL",
        }


def test_the_fingerprint_changes_with_a_file(thing: Path, tmp_path: Path) -> None:
    before = read_installed("thing")
    (tmp_path / "thing/__init__.py").write_text("VALUE = 2\n")
    after = read_installed("thing")
    assert before is not None
    assert after is not None
    assert before.fingerprint != after.fingerprint


def test_what_is_missing_or_made_for_this_machine_is_not_packed(thing: Path) -> None:
    (thing / "WHEEL").write_text("Wheel-Version: 1.0\nTag: cp311-cp311-linux_x86_64\n")
    assert read_installed("thing") is None
    assert read_installed("there-is-no-such-distribution") is None


def test_an_editable_distribution_is_built_from_its_source(thing: Path) -> None:
    assert editable_source("thing") is None
    (thing / "direct_url.json").write_text(
        json.dumps({"url": "file:///home/me/my%20thing", "dir_info": {"editable": True}})
    )
    assert editable_source("thing") == Path("/home/me/my thing")
