"""pip installs from a git URL as docs/how_to/install.md describes, beside an index of decoys."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.dist.conftest import THIS
from tests.dist.decoys import NAMES, add_decoys
from tests.dist.environment import Installer, run
from tests.unit.web.builder.index import serve_index
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

GUIDE = ROOT / "docs/how_to/install.md"


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    """A git repository with the packages as they are in the working tree."""
    folder = tmp_path / "repository"
    shutil.copytree(ROOT / "packages", folder / "packages")
    (folder / "tools").mkdir()
    shutil.copy(ROOT / "tools/siblings.py", folder / "tools")
    run("git", "init", "--quiet", cwd=folder)
    commit(folder)
    return folder


def commit(repository: Path) -> str:
    run("git", "add", ".", cwd=repository)
    author = ("-c", "user.name=A", "-c", "user.email=a@example.org")
    run("git", *author, "commit", "--quiet", "--allow-empty", "--message=Edit", cwd=repository)
    return run("git", "rev-parse", "HEAD", cwd=repository).strip()


def test_pinned_packages_can_be_installed_again_frozen_and_built_into_wheels(
    repository: Path, installer_for: Callable[[str], Installer], tmp_path: Path
) -> None:
    installer = installer_for(THIS)
    pinned = commit(repository)
    core = repository / "packages/raft-core/src/wraft/core/__init__.py"
    core.write_text("raise SystemExit('this commit is not the pinned one')")
    commit(repository)
    url = f"git+file://localhost{repository}@{pinned}#subdirectory=packages"
    requirements = tmp_path / "requirements.txt"
    requirements.write_text(
        f"wraft-storage-localstorage @ {url}/storage-localstorage\n"
        f"wraft-storage-indexeddb @ {url}/storage-indexeddb\n"
    )
    documented = r"^(?:RUN )?(pip .*(?:requirements\.txt|/wheels).*)"
    install, build, unpack = re.findall(documented, GUIDE.read_text(), re.MULTILINE)

    with serve_index(tmp_path / "index") as index:
        add_decoys(index)

        def pip(environment: str, line: str) -> str:
            python = tmp_path / environment / "bin/python"
            if not python.exists():
                run(installer.python, "-m", "venv", "--without-pip", tmp_path / environment)
            settings = [f"PIP_INDEX_URL={index.url}", f"PIP_FIND_LINKS={installer.downloads}"]
            settings += [f"PIP_CACHE_DIR={tmp_path / 'cache'}", f"PIP_PYTHON={python}"]
            script = f"{installer.pip}/bin/{line.replace('/wheels', 'wheels')}"
            return run("env", *settings, "sh", "-c", script, cwd=tmp_path)

        pip("first", install)
        pip("first", install)
        requirements.write_text(frozen := pip("first", "pip freeze"))
        assert f"wraft-core @ {url}/raft-core\n" in frozen
        pip("second", install)
        assert pip("second", "pip freeze") == frozen
        pip("second", build)
        repository.rename(tmp_path / "unreachable")
        pip("image", unpack)
        pip("image", "pip check")
    assert NAMES.isdisjoint(index.asked)
    for environment in ("first", "second", "image"):
        run(tmp_path / environment / "bin/python", "-c", "import wraft.storage.localstorage")


@pytest.mark.parametrize("source", ["archive", "token"])
def test_a_source_that_wheels_cannot_refer_to_is_refused_with_advice(
    source: str, repository: Path, installer_for: Callable[[str], Installer], tmp_path: Path
) -> None:
    installer = installer_for(THIS)
    run("git", "archive", "--prefix=wraft/", "--output", tmp_path / "a.zip", "HEAD", cwd=repository)
    secret = "https://s3cret@example.org/wraft.git"
    url, advice = {
        "archive": ((tmp_path / "a.zip").as_uri(), "Use a git URL"),
        "token": (f"git+{secret}", "credential helper"),
    }[source]
    settings = ["GIT_CONFIG_COUNT=1", f"GIT_CONFIG_KEY_0=url.{repository.as_uri()}.insteadOf"]
    settings += [f"GIT_CONFIG_VALUE_0={secret}"]
    pip = (installer.pip / "bin/pip", "wheel", "--no-index", f"--find-links={installer.downloads}")
    requirement = f"wraft @ {url}#subdirectory=packages/wraft"
    with pytest.raises(AssertionError, match=advice):
        run("env", *settings, *pip, "--no-deps", requirement, cwd=tmp_path)
