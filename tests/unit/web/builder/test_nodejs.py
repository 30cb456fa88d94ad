"""Running scripts in Node.js."""

from pathlib import Path

import pytest

from wraft.web.builder.errors import BuildError
from wraft.web.builder.nodejs import Runtime


def test_a_missing_node_js_is_reported(
    runtime: Runtime, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(BuildError, match=r"Node\.js was not found: install it"):
        runtime.run("compile.mjs", [])


def test_a_pyodide_that_does_not_run_is_reported(runtime: Runtime, tmp_path: Path) -> None:
    with pytest.raises(BuildError, match=r"(?s)nowhere does not run in Node\.js.*pyodide\.mjs"):
        runtime._replace(pyodide=tmp_path / "nowhere").run("compile.mjs", [])
