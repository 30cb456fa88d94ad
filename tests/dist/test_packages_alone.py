"""Each package can be built and imported with only the dependencies that it declares."""

import ast
import os
import subprocess
import sys
import tomllib
from importlib.metadata import distribution, packages_distributions
from pathlib import Path
from zipfile import ZipFile

import pytest
from hatchling.builders.wheel import WheelBuilder
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.documents import OURS
from tools.harness.repository import ROOT

PYODIDE = {"js", "pyodide", "pyodide_js", "_pyodide"}
PROJECTS = {name: folder for name, folder in OURS.items() if folder.parent.name != "examples"}

IMPORT_ALL = """
import importlib, pathlib, sys
name, *optional = sys.argv[1:]
package = importlib.import_module(name)
root = pathlib.Path(package.__file__).parent
for path in sorted(root.rglob("*.py")):
    parts = path.relative_to(root).with_suffix("").parts
    if parts[-1] in ("__init__", "__main__"):
        parts = parts[:-1]
    try:
        importlib.import_module(".".join((name, *parts)))
    except ModuleNotFoundError as error:
        if not any(f"{error.name}.".startswith(f"{package}.") for package in optional):
            raise
print(root)
"""


def run(*arguments: str | Path, cwd: Path, path: str = "") -> str:
    """Run Python with `path` as PYTHONPATH; return its output."""
    environment = {**os.environ, "PYTHONPATH": path}
    command = [sys.executable, *map(str, arguments)]
    result = subprocess.run(
        command, check=False, capture_output=True, text=True, cwd=cwd, env=environment
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.fixture(scope="session")
def wheels(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The wheels of all packages."""
    folder = tmp_path_factory.mktemp("wheels")
    return {
        name: Path(next(WheelBuilder(str(project)).build(directory=str(folder / name))))
        for name, project in PROJECTS.items()
    }


def import_name(name: str) -> str:
    """Return the package that a distribution has: `wraft.core` for `wraft-core`."""
    if name in PROJECTS and PROJECTS[name].parent.name == "apps":
        return PROJECTS[name].name
    return name.replace("-", ".")


def declared(name: str, *, extras: bool = False) -> list[Requirement]:
    """Return the dependencies of a distribution, or those of its extras."""
    if name in PROJECTS:
        with (PROJECTS[name] / "pyproject.toml").open("rb") as file:
            table = tomllib.load(file)["project"]
        optional = [
            requirement
            for extra in table.get("optional-dependencies", {}).values()
            for requirement in extra
        ]
        required = table.get("dependencies", [])
        if PROJECTS[name].parent.name == "apps":  # `wraft web` adds these to each page.
            required += ["wraft-core", "wraft-transport-common", "wraft-web"]
        return [Requirement(line) for line in (optional if extras else required)]
    requirements = map(Requirement, distribution(name).requires or ())
    return [
        requirement
        for requirement in requirements
        if requirement.marker is None or requirement.marker.evaluate({"extra": ""})
    ]


def needed_by(name: str) -> set[str]:
    """Return the names of all direct and indirect dependencies."""
    found: set[str] = set()
    pending = [name]
    while pending:
        needed = {canonicalize_name(requirement.name) for requirement in declared(pending.pop())}
        pending += needed - found
        found |= needed
    return found


def link(name: str, target: Path) -> None:
    """Add the installed distribution `name` to `target` by symbolic links."""
    installed = distribution(name)
    for top in {path.parts[0] for path in installed.files or ()} - {"..", "__pycache__"}:
        path = target / top
        if not path.exists():
            path.symlink_to(Path(str(installed.locate_file(top))))


@pytest.mark.parametrize("namespace", ["wraft", "wraft/transport", "wraft/storage"])
def test_no_package_owns_a_namespace(namespace: str, wheels: dict[str, Path]) -> None:
    """One such file hides all other packages of that namespace."""
    file = f"{namespace}/__init__.py"
    assert [*ROOT.glob(f"*/*/src/{file}")] == []
    for wheel in wheels.values():
        with ZipFile(wheel) as archive:
            assert file not in archive.namelist()


@pytest.mark.parametrize("name", sorted(PROJECTS.keys() - {"wraft"}))  # that one has no code
def test_a_package_can_be_imported_alone(
    name: str, wheels: dict[str, Path], tmp_path: Path
) -> None:
    target, dependencies = tmp_path / "target", tmp_path / "dependencies"
    dependencies.mkdir()
    ZipFile(wheels[name]).extractall(target)
    package = target / import_name(name).replace(".", "/")
    assert (package / "py.typed").is_file()

    for needed in sorted(needed_by(name)):
        if needed in PROJECTS:
            ZipFile(wheels[needed]).extractall(dependencies)
        else:
            link(needed, dependencies)
    optional = PYODIDE | {
        import_name(requirement.name) for requirement in declared(name, extras=True)
    }
    printed = run(
        *("-S", "-W", "error", "-c", IMPORT_ALL, import_name(name), *sorted(optional)),
        cwd=tmp_path,
        path=f"{target}{os.pathsep}{dependencies}",
    )
    assert printed.strip() == str(package)


def test_a_package_declares_what_it_imports() -> None:
    """Also in functions, and also what another dependency happens to bring."""
    owners = {top: set(map(canonicalize_name, of)) for top, of in packages_distributions().items()}
    undeclared = set()
    for name, folder in PROJECTS.items():
        needs = [
            requirement.name for requirement in (*declared(name), *declared(name, extras=True))
        ]
        known = (*sys.stdlib_module_names, *PYODIDE, *map(import_name, [name, *needs]))
        prefixes = tuple(f"{package}." for package in known)
        for file in folder.glob("src/**/*.py"):
            for node in ast.walk(ast.parse(file.read_text())):
                if isinstance(node, ast.Import | ast.ImportFrom):
                    base = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
                    undeclared |= {
                        (name, module)
                        for module in (base + alias.name for alias in node.names)
                        if not f"{module}.".startswith(prefixes)
                        and (
                            module.startswith("wraft.")
                            or owners.get(module.partition(".")[0], set()).isdisjoint(needs)
                        )
                    }
    assert undeclared == set()
