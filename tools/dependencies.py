"""Tests the packages with the newest and the lowest versions of the dependencies that they allow.

Each set of versions gets its own environment in `build/dependencies`, so `.venv` keeps the locked
ones. To run only one, pass `highest` or `lowest-direct`.
"""

import os
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from packaging.requirements import Requirement

from tools.harness.repository import ROOT

RESOLUTIONS: Final = ("highest", "lowest-direct")
PACKAGES: Final = sorted(path.parent for path in ROOT.glob("packages/*/pyproject.toml"))
APPS: Final = sorted(path.parent for path in ROOT.glob("apps/*/pyproject.toml"))
THREE_WINDOWS: Final = "tests/browser/cluster/test_three_windows.py"


def third_party(packages: Iterable[Path]) -> Iterator[str]:
    """Yield what these packages and their extras require from other projects."""
    for package in packages:
        project = tomllib.loads((package / "pyproject.toml").read_text("utf-8"))["project"]
        for group in (project["dependencies"], *project.get("optional-dependencies", {}).values()):
            yield from (line for line in group if not Requirement(line).name.startswith("wraft"))


def uv(*arguments: str | Path) -> str:
    """Run uv in the repository, and return its output."""
    command = [sys.executable, "-m", "uv", *map(str, arguments)]
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def passes(resolution: str) -> bool:
    """Create an environment with these versions, and run the tests in it."""
    folder = ROOT / "build/dependencies" / resolution
    environment = folder / "venv"
    shutil.rmtree(folder, ignore_errors=True)
    uv("venv", "--quiet", "--seed", "--no-project", "--python", sys.executable, environment)
    install = ("pip", "install", "--quiet", "--python", str(environment))

    def pytest(*arguments: str, cwd: Path) -> bool:
        command = [str(environment / "bin/pytest"), "-q", *arguments]
        return subprocess.run(command, cwd=cwd, check=False).returncode == 0

    def install_dependencies(packages: Iterable[Path]) -> list[str]:
        # Listing them makes them direct ones. Their own dependencies stay at the highest.
        options = ("--upgrade", f"--resolution={resolution}", "--only-binary=:all:")
        uv(*install, *options, *third_party(packages))
        versions = uv("pip", "freeze", "--quiet", "--exclude-editable", "--python", environment)
        print(*versions.split(), flush=True)
        return versions.split()

    print(f"== {resolution}: running the aiortc example as a project of its own", flush=True)
    # wraft-web needs newer versions than a headless cluster does.
    install_dependencies(package for package in PACKAGES if package.name != "raft-web")
    uv(*install, "--no-deps", *(f"--editable={project}" for project in (*PACKAGES, *APPS)))
    example = shutil.copytree(ROOT / "examples/aiortc_cluster", folder / "example")
    (example / "pytest.ini").touch()  # Otherwise pytest would use our settings.
    is_example_ok = pytest(cwd=example)

    print(f"== {resolution}: running the quick tier", flush=True)
    versions = install_dependencies(PACKAGES)
    # The example has covered the lowest pytest. Our own tests need a recent one.
    pins = folder / "versions.txt"
    pins.write_text("\n".join(pin for pin in versions if not pin.startswith("pytest==")))
    uv(*install, "--group=dev", "--upgrade-package=pytest", f"--constraints={pins}")
    is_tier_ok = pytest("--ignore=tests/browser", "-n", str(os.cpu_count() or 1), cwd=ROOT)
    are_windows_ok = pytest(THREE_WINDOWS, "-m", "not slow and not nightly", cwd=ROOT)
    return is_example_ok and is_tier_ok and are_windows_ok


if __name__ == "__main__":
    failed = [resolution for resolution in sys.argv[1:] or RESOLUTIONS if not passes(resolution)]
    if failed:
        sys.exit(f"Tests failed with these versions: {', '.join(failed)}")
