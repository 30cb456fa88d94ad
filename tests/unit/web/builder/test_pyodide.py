"""Installing the npm packages of the pages, and running Pyodide in Node.js."""

import json
import os
from pathlib import Path

import pytest

from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.pyodide import Pyodide, open_pyodide

FAKE_NPM = """#!/bin/sh
mkdir -p node_modules/pyodide
cp package-lock.json node_modules/pyodide/
cd node_modules/pyodide
echo "$@" > arguments
echo '{"version": "1.2.3"}' > package.json
echo '{"info": {"python": "3.14.0", "abi_version": "2026_0"}}' > pyodide-lock.json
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


def install(cache: Path, say: Say = print) -> Path:
    with open_pyodide(cache, say) as pyodide:
        return pyodide.folder


def test_npm_installs_the_locked_version_once(npm: Path, tmp_path: Path) -> None:
    said: list[str] = []
    found = install(tmp_path, said.append)
    assert (found / "arguments").read_text().startswith("ci --ignore-scripts")
    lock = json.loads((found / "package-lock.json").read_text())
    assert lock["packages"]["node_modules/pyodide"]["integrity"]
    npm.write_text("#!/bin/sh\nexit 1\n")
    assert install(tmp_path, said.append) == found
    assert len(said) == 1


def test_the_errors_of_npm_are_shown(
    npm: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    npm.write_text("#!/bin/sh\necho 'npm error network' >&2\nexit 1\n")
    with pytest.raises(BuildError, match=r"(?s)Is there a network\?.*npm error network"):
        install(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(BuildError, match=r"npm was not found: install Node\.js 26"):
        install(tmp_path)


def test_a_missing_node_js_is_reported(
    pyodide: Pyodide, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(BuildError, match=r"Node\.js was not found: install it"):
        pyodide.run("compile.mjs", [])
