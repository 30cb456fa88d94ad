"""What holds for the repository as a whole: locks, and what every package must bring."""

import json
import re
import subprocess
import sys
import tomllib
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

ROOT = Path(__file__).resolve().parents[2]
PROJECTS = sorted(
    path.parent for glob in ("packages", "apps") for path in ROOT.glob(f"{glob}/*/pyproject.toml")
)
LOCKS = [ROOT / "requirements/dev.txt", ROOT / "package-lock.json", ROOT / "requirements/demo.txt"]
LOCKS += sorted(ROOT.glob("benchmarks/*/*/package-lock.json"))
LOCKS += sorted(ROOT.glob("examples/*/package-lock.json"))

each_project = pytest.mark.parametrize("project", PROJECTS, ids=lambda path: path.name)


def read_toml(path: Path) -> dict[str, Any]:
    with path.open("rb") as file:
        return tomllib.load(file)


def name_of(project: Path) -> str:
    return str(read_toml(project / "pyproject.toml")["project"]["name"])


@cache
def locked(lock: Path = LOCKS[0]) -> dict[str, str]:
    """Versions in the lock of the Python packages, by name."""
    lines = lock.read_text().splitlines()
    pins = [
        line.split(";")[0].strip(" \\") for line in lines if "==" in line and line[0] not in "# "
    ]
    return {canonicalize_name(name): version for name, version in (pin.split("==") for pin in pins)}


@pytest.mark.parametrize("lock", LOCKS, ids=lambda path: path.name)
def test_a_lock_names_no_host(lock: Path) -> None:
    """Everyone installs from the registry they are set up for."""
    text = re.sub(r'"url": ".*"', "", lock.read_text())  # where to fund a package
    assert "://" not in text
    assert '"resolved"' not in text
    assert "index-url" not in text


def test_every_locked_python_package_has_a_hash() -> None:
    text = LOCKS[0].read_text()
    assert len(locked()) > 20
    assert text.count(" \\\n    --hash=sha256:") >= len(locked())


@each_project
def test_the_lock_has_what_a_package_declares(project: Path) -> None:
    ours = set(map(name_of, PROJECTS))
    table = read_toml(project / "pyproject.toml")["project"]
    requirements = [*table.get("dependencies", [])]
    for extra in table.get("optional-dependencies", {}).values():
        requirements += extra
    for requirement in map(Requirement, requirements):
        name = canonicalize_name(requirement.name)
        if name not in ours:
            assert name in locked(), f"add {name} to requirements/dev.in and run `make lock`"
            assert locked()[name] in requirement.specifier
        elif project.parent.name == "packages":  # They use each other's unstable modules.
            assert requirement.specifier == f"=={table['version']}"


def test_the_demo_installs_the_versions_that_are_tested() -> None:
    assert locked(ROOT / "requirements/demo.txt").items() <= locked().items()


def test_npm_packages_are_pinned() -> None:
    package = json.loads((ROOT / "package.json").read_text())
    installed = json.loads(LOCKS[1].read_text())["packages"]
    assert package["private"] is True
    for kind in ("dependencies", "devDependencies"):
        for name, version in package[kind].items():
            assert installed[f"node_modules/{name}"]["version"] == version


@pytest.mark.parametrize("package", ["pyodide", "mqtt"])
def test_the_builder_installs_the_same_packages_elsewhere(package: str) -> None:
    lock = ROOT / "packages/raft-web/src/wraft/web/_tools/builder/npm/package-lock.json"
    theirs, ours = (
        json.loads(path.read_text())["packages"][f"node_modules/{package}"]
        for path in (lock, LOCKS[1])
    )
    assert theirs == ours, "both package.json must name the same version; then run `make lock`"
    assert '"resolved"' not in lock.read_text()


@each_project
def test_a_package_is_complete(project: Path) -> None:
    pyproject = read_toml(project / "pyproject.toml")
    table = pyproject["project"]
    assert f"{table['name']}-".startswith("wraft-")
    assert ("Private :: Do Not Upload" in table["classifiers"]) == (project.parent.name == "apps")
    assert table["license"] == "Apache-2.0"
    assert table["readme"] == "README.md"
    assert table["requires-python"] == ">=3.11"
    assert table["description"]
    assert pyproject["build-system"]["build-backend"] == "hatchling.build"
    if project.parent.name == "packages" and re.search(r"'wraft-\S+==", str(table)):
        hooks = pyproject["tool"]["hatch"]["build"]["targets"]["wheel"].get("hooks")
        assert hooks == {"custom": {"path": "../../tools/siblings.py"}}
    assert "ruff" not in pyproject.get("tool", {}), "the root's settings hold for all"
    assert len((project / "README.md").read_text().splitlines()) >= 3
    if table["name"] != "wraft":  # which has only dependencies
        inside = (
            table["name"].replace("-", "/") if project.parent.name == "packages" else project.name
        )
        assert (project / "src" / inside / "__init__.py").is_file()
        assert (project / "src" / inside / "py.typed").is_file()


def test_the_workspace_knows_every_package() -> None:
    tool = read_toml(ROOT / "pyproject.toml")["tool"]
    packages = {name_of(path) for path in PROJECTS if path.parent.name == "packages"}
    assert packages == set(tool["uv"]["sources"])
    paths = {f"$MYPY_CONFIG_FILE_DIR/{path.relative_to(ROOT)}" for path in ROOT.glob("[pa]*/*/src")}
    paths.add("$MYPY_CONFIG_FILE_DIR/examples/expenses/src")  # Its modules import each other.
    assert paths == set(tool["mypy"]["mypy_path"]) - {"$MYPY_CONFIG_FILE_DIR"}


def test_the_check_runs_the_test_commands_of_the_readme() -> None:
    script = (ROOT / ".ci/run").read_text().splitlines()
    assert script[:2] == ["#!/usr/bin/env bash", "set -euo pipefail"]
    assert script[-2:] == ["make test", "make test-integration"]


def test_a_recipe_stops_at_a_failure_even_if_make_ignores_shellflags() -> None:
    command = ["make", "-f", "Makefile", "-f", "-", ".SHELLFLAGS=-c", "probe"]
    rule = b"probe:\n\t@echo before; false | cat; echo after"
    done = subprocess.run(command, input=rule, cwd=ROOT, capture_output=True, check=False)
    assert done.returncode
    assert b"before" in done.stdout


def test_installing_the_root_says_what_to_do() -> None:
    command = [sys.executable, "-m", "pip", "install", "--dry-run", "--no-index", "."]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
    assert b"pip install ./packages/wraft" in done.stderr


def test_make_looks_for_tests_in_browsers_where_they_are() -> None:
    makefile = (ROOT / "Makefile").read_text()
    folders = " ".join(
        re.findall(r"^(?:IN_BROWSERS|ON_HOSTS) := (.*)", makefile, re.MULTILINE)
    ).split()
    assert "tests/browser" in folders  # where nothing needs the mark
    mark = "pytest.mark" + ".browser"
    tests = (ROOT / "tests").rglob("test_*.py")
    marked = [path for path in tests if mark in path.read_text(encoding="utf-8")]
    assert marked
    for path in marked:
        assert any(ROOT / folder in path.parents for folder in folders), path


def test_nothing_imports_from_a_test_module() -> None:
    """What tests share belongs in a helper module, or in a fixture."""
    statement = re.compile(r"^ *(?:from|import) tests\b(?:.*|.*\([^)]*)\btest_", re.MULTILINE)
    importers = [
        path.relative_to(ROOT)
        for folder in ("tests", "tools", "benchmarks")
        for path in (ROOT / folder).rglob("*.py")
        if statement.search(path.read_text(encoding="utf-8"))
    ]
    assert importers == []
