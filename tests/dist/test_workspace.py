"""A checkout installs on any machine, with versions that the packages accept."""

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
LOCKS += [ROOT / "requirements/server.txt"]
LOCKS += sorted(ROOT.glob("benchmarks/*/*/package-lock.json"))
LOCKS += sorted(ROOT.glob("examples/*/package-lock.json"))

each_project = pytest.mark.parametrize("project", PROJECTS, ids=lambda path: path.name)


def read_toml(path: Path) -> dict[str, Any]:
    with path.open("rb") as file:
        return tomllib.load(file)


def name_of(project: Path) -> str:
    return str(read_toml(project / "pyproject.toml")["project"]["name"])


@cache
def locked() -> dict[str, str]:
    """Versions in the lock of the Python packages, by name."""
    lines = LOCKS[0].read_text().splitlines()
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
            assert name in locked(), f"add {name} to the group dev and run `make lock`"
            assert locked()[name] in requirement.specifier
        elif project.parent.name == "packages":  # They use each other's unstable modules.
            assert requirement.specifier == f"=={table['version']}"


@pytest.mark.parametrize("package", ["pyodide", "mqtt", "preact"])
def test_the_builder_installs_the_same_packages_elsewhere(package: str) -> None:
    lock = ROOT / "packages/raft-web/src/wraft/web/_tools/builder/npm/package-lock.json"
    theirs, ours = (
        json.loads(path.read_text())["packages"][f"node_modules/{package}"]
        for path in (lock, LOCKS[1])
    )
    assert theirs == ours, "both package.json must name the same version; then run `make lock`"
    assert '"resolved"' not in lock.read_text()


def test_installing_the_root_says_what_to_do() -> None:
    command = [sys.executable, "-m", "pip", "install", "--dry-run", "--no-index", "."]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
    assert b"pip install ./packages/wraft" in done.stderr
