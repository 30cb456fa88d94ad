"""No documented command and no build of a page takes a stranger's package instead of ours."""

from __future__ import annotations

import json
import re
import shlex
import shutil
import sysconfig
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.dist.conftest import THIS, Install
from tests.dist.decoys import NAMES, add_decoys
from tests.dist.environment import Installer, run
from tests.documents import install_commands
from tests.unit.web.builder.index import Index, make_wheel, serve_index
from tools.harness.repository import ROOT
from wraft.web import __version__

pytestmark = pytest.mark.nightly


@pytest.fixture
def index(tmp_path: Path) -> Iterator[Index]:
    with serve_index(tmp_path / "index") as served:
        add_decoys(served)
        yield served


def would_install(line: str, folder: Path, index: Index, installer: Installer) -> dict[str, str]:
    """Run a command of pip up to its last step; return where it takes each of our names from."""
    report = index.folder / "report.json"
    # hatchling comes from this environment. To download it for each package takes minutes.
    settings = (f"PYTHONPATH={sysconfig.get_path('purelib')}", f"PIP_INDEX_URL={index.url}")
    (pip,) = installer.pip.glob("lib/*/site-packages/pip")
    options = ("--dry-run", "--ignore-installed", "--no-build-isolation", f"--report={report}")
    arguments = shlex.split(line.partition("pip install")[2])
    command = [str(installer.pip / "bin/python"), str(pip / "__pip-runner__.py"), "install"]
    command += [*arguments, *options, f"--find-links={installer.downloads}"]
    run("env", *settings, *command, cwd=folder)
    chosen = json.loads(report.read_text())["install"]
    places = {one["metadata"]["name"]: one["download_info"]["url"] for one in chosen}
    return {name: url for name, url in places.items() if name in NAMES}


@pytest.mark.parametrize(
    "line, source",
    [(line, "folder") for line in install_commands() if re.search("wraft|packages", line)]
    + [(line, "archives") for line in install_commands() if " -c " in line],
)
def test_a_documented_command_takes_only_ours(
    line: str, source: str, archives: Path, index: Index, installer_for: Callable[[str], Installer]
) -> None:
    folder = ROOT if source == "folder" else archives
    if source == "archives":
        line = line.replace(" wraft-todo", "")  # apps have no archives
    places = would_install(line, folder, index, installer_for(THIS))
    assert places
    assert all(url.startswith(folder.as_uri()) for url in places.values()), places
    assert NAMES.isdisjoint(index.asked)


@pytest.mark.parametrize("line", ["pip install --find-links . wraft-node", "pip install wraft"])
def test_a_naive_command_takes_a_decoy(
    line: str, archives: Path, index: Index, installer_for: Callable[[str], Installer]
) -> None:
    places = would_install(line, archives, index, installer_for(THIS))
    assert any(url.startswith(index.url) for url in places.values())


@pytest.mark.parametrize(
    "package", ["wraft-web[build]", f"{ROOT}/packages/raft-web[build]"], ids=["wheel", "folder"]
)
def test_a_page_gets_only_ours(
    package: str, install: Install, index: Index, tmp_path: Path
) -> None:
    """With installed wheels, outside of the repository, and with a lock that must be renewed."""
    wraft = install(package).folder / "bin/wraft"
    run(wraft, "web", "new", "tally", cwd=tmp_path)
    app = tmp_path / "tally"
    (app / "node_modules").symlink_to(ROOT / "node_modules")
    shutil.copy(ROOT / "apps/todo/wraft.lock", app)
    build = ("env", f"XDG_CACHE_HOME={tmp_path / 'cache'}", wraft, "web", "build", "--no-brotli")
    run(wraft, "release", cwd=app)
    run(*build, cwd=app)

    pyproject = app / "pyproject.toml"
    pyproject.write_text(pyproject.read_text().replace('"msgspec"', '"msgspec", "mid"'))
    make_wheel(tmp_path / "others", "mid", "1", "wraft-core")
    for wheel in (tmp_path / "cache").glob("wraft-web/downloads-*/*/*.whl"):
        shutil.copy(wheel, tmp_path / "others")
    settings = (f"UV_DEFAULT_INDEX={index.url}", f"UV_FIND_LINKS={tmp_path / 'others'}")
    run("env", *settings, *build, cwd=app)
    assert "mid" in index.asked
    assert NAMES.isdisjoint(index.asked)
    assert f"wraft-core {__version__}: Apache-2.0" in (app / "site/licences.txt").read_text()
