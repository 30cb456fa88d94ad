"""Finding or installing the npm packages of the pages."""

import json
import os
from pathlib import Path

import pytest

from tests.unit.web.builder.conftest import REPOSITORY
from wraft.web.builder.errors import BuildError
from wraft.web.builder.npm_packages import get_mqtt_client, get_pyodide

FAKE_NPM = """#!/bin/sh
mkdir -p node_modules/pyodide
cp package-lock.json node_modules/pyodide/
echo "$@" > node_modules/pyodide/arguments
"""


@pytest.fixture
def npm(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A program `npm` that can be replaced."""
    program = tmp_path / "bin" / "npm"
    program.parent.mkdir()
    program.write_text(FAKE_NPM)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{program.parent}{os.pathsep}/usr/bin{os.pathsep}/bin")
    return program


def test_the_projects_own_pyodide_is_preferred(tmp_path: Path) -> None:
    inner = REPOSITORY / "packages" / "raft-web"
    assert get_pyodide(inner, tmp_path, print) == REPOSITORY / "node_modules" / "pyodide"
    client = get_mqtt_client(inner, tmp_path, print)
    assert client == REPOSITORY / "node_modules" / "mqtt" / "dist" / "mqtt.esm.js"


def test_without_one_npm_installs_the_pinned_version_once(npm: Path, tmp_path: Path) -> None:
    said: list[str] = []
    found = get_pyodide(tmp_path, tmp_path, said.append)
    assert (found / "arguments").read_text().startswith("ci --ignore-scripts")
    lock = json.loads((found / "package-lock.json").read_text())
    assert lock["packages"]["node_modules/pyodide"]["integrity"]
    assert get_mqtt_client(tmp_path, tmp_path, said.append).is_relative_to(found.parent / "mqtt")
    assert len(said) == 1
    npm.write_text("#!/bin/sh\nexit 1\n")
    assert get_pyodide(tmp_path, tmp_path, said.append) == found


def test_the_errors_of_npm_are_shown(
    npm: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    npm.write_text("#!/bin/sh\necho 'npm error network' >&2\nexit 1\n")
    with pytest.raises(BuildError, match=r"(?s)Is there a network\?.*npm error network"):
        get_pyodide(tmp_path, tmp_path, print)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(BuildError, match=r"npm was not found: install Node\.js 18"):
        get_pyodide(tmp_path, tmp_path, print)
