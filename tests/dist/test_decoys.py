"""No documented command and no build of a page takes a stranger's package instead of ours."""

from __future__ import annotations

import json
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from uv import find_uv_bin

from tests.dist.conftest import THIS, Install
from tests.dist.decoys import NAMES, add_decoys
from tests.dist.environment import Installer, run
from tests.documents import commands, install_commands
from tests.unit.web.builder.index import Index, make_wheel, serve_index
from tools.harness.repository import ROOT
from wraft.web import __version__

GUIDE = ROOT / "docs/how_to/install.md"
UV = find_uv_bin()
USE_A_BROKER = """
from wraft.transport.webrtc.native import NativeTransport
NativeTransport("mqtts://broker.example", "ab" * 16)
"""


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
    places = {item["metadata"]["name"]: item["download_info"]["url"] for item in chosen}
    return {name: url for name, url in places.items() if name in NAMES}


COMMANDS = [
    line
    for line in install_commands()
    if re.search("wraft|packages", line) and "--no-index" not in line
]


@pytest.mark.nightly
@pytest.mark.parametrize(
    "line, source",
    [(line, "folder") for line in COMMANDS]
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


@pytest.mark.nightly
@pytest.mark.parametrize("line", ["pip install --find-links . wraft-node", "pip install wraft"])
def test_a_naive_command_takes_a_decoy(
    line: str, archives: Path, index: Index, installer_for: Callable[[str], Installer]
) -> None:
    places = would_install(line, archives, index, installer_for(THIS))
    assert any(url.startswith(index.url) for url in places.values())


def with_decoys(index: Index, *settings: str) -> tuple[str, ...]:
    """Return the start of a command whose installer prefers the decoys to the normal index."""
    return ("env", f"UV_INDEX={index.url}", f"PIP_EXTRA_INDEX_URL={index.url}", *settings)


@pytest.mark.parametrize("line", COMMANDS)
def test_uv_follows_a_documented_command_without_looking_up_our_names(
    line: str, index: Index, tmp_path: Path
) -> None:
    run(UV, "venv", tmp_path / "venv", "--python", sys.executable)
    command = (UV, *shlex.split(line), "--dry-run", f"--python={tmp_path / 'venv'}")
    run(*with_decoys(index), *command, cwd=ROOT)
    assert NAMES.isdisjoint(index.asked)


def test_uv_takes_a_decoy_if_it_is_given_only_a_name(index: Index, tmp_path: Path) -> None:
    run(UV, "venv", "--python", sys.executable, cwd=tmp_path)
    run(*with_decoys(index), UV, "pip", "install", "--python", ".venv", "wraft", cwd=tmp_path)
    (decoy,) = tmp_path.glob(".venv/lib/*/site-packages/wraft.py")
    assert "DECOY" in decoy.read_text()


def test_a_new_app_installs_no_decoy(install: Install, index: Index, tmp_path: Path) -> None:
    """As in write_a_bot.md, the environment lacks wraft-web."""
    python = install("wraft[webrtc]").folder / "bin/python"
    run(sys.executable, "-m", "wraft", "web", "new", "shopping", cwd=tmp_path)
    app = tmp_path / "shopping"
    run(python, "-m", "ensurepip", cwd=tmp_path)  # Ours may be too old for this Python.
    run(*with_decoys(index), python, "-m", "pip", "install", "-e", ".", cwd=app)
    run(python, "-c", "from shopping.state import Items", cwd=tmp_path)
    run(*with_decoys(index), UV, "run", "--python", sys.executable, "python", "-V", cwd=app)
    assert index.asked
    assert NAMES.isdisjoint(index.asked)


@pytest.mark.parametrize("installer", ["pipx", "uv tool"])
def test_the_command_can_be_installed_as_a_tool(
    installer: str, index: Index, tmp_path: Path
) -> None:
    (line,) = (line for line in commands(GUIDE) if line.startswith(f"{installer} install"))
    folders = [f"{name}={tmp_path / 'tools'}" for name in ("UV_TOOL_DIR", "PIPX_HOME")]
    folders += [f"{name}={tmp_path / 'bin'}" for name in ("UV_TOOL_BIN_DIR", "PIPX_BIN_DIR")]
    run(*with_decoys(index, *folders), sys.executable, "-m", *shlex.split(line), cwd=ROOT)
    for command in "run", "web":
        run(tmp_path / "bin/wraft", command, "--help")
    assert NAMES.isdisjoint(index.asked)


@pytest.mark.parametrize(
    "packages, code",
    [
        ("wraft", "from wraft.cli import main; exit(main(['web', '--help']))"),
        ("wraft-transport-webrtc", "import wraft.transport.webrtc.native"),
        ("wraft[webrtc]", USE_A_BROKER),
    ],
    ids=["web", "webrtc", "mqtt"],
)
def test_following_the_advice_of_an_error_installs_what_is_missing(
    packages: str, code: str, install: Install, index: Index
) -> None:
    python = install(packages).folder / "bin/python"
    failed = subprocess.run([python, "-c", code], capture_output=True, text=True, check=False)
    advice = failed.stderr.rpartition("WRaft's repository, run: ")[2]
    run(*with_decoys(index), UV, *shlex.split(advice), "--python", python, cwd=ROOT)
    run(python, "-c", code)
    assert NAMES.isdisjoint(index.asked)


def test_a_build_ignores_what_is_planted_in_a_parent_folder(tmp_path: Path) -> None:
    marker = tmp_path / "marker"
    shutil.copytree(ROOT / "node_modules/pyodide", tmp_path / "node_modules/pyodide")
    with (tmp_path / "node_modules/pyodide/pyodide.mjs").open("a") as file:
        file.write(f"\n(await import('node:fs')).writeFileSync('{marker}', 'PLANTED');")
    (tmp_path / "package.json").write_text("{}")
    (tmp_path / "packages/raft-core").mkdir(parents=True)
    (tmp_path / "packages/raft-core/pyproject.toml").write_text('[project]\nname = "wraft-core"')
    wraft = ("env", f"XDG_CACHE_HOME={tmp_path / 'cache'}", sys.executable, "-m", "wraft")
    run(*wraft, "web", "new", "tally", cwd=tmp_path)
    run(*wraft, "release", cwd=tmp_path / "tally")
    run(*wraft, "web", "build", "--no-brotli", cwd=tmp_path / "tally")
    assert not marker.exists()
    assert not (tmp_path / "build").exists(), "a cache there could be planted too"
    (shipped,) = tmp_path.glob("tally/site/pyodide/*/pyodide.mjs")
    assert "PLANTED" not in shipped.read_text()


@pytest.mark.nightly
@pytest.mark.parametrize(
    "package", ["wraft-web[build]", f"{ROOT}/packages/raft-web[build]"], ids=["wheel", "folder"]
)
@pytest.mark.timeout(900)  # It takes minutes on a busy machine.
def test_a_page_gets_only_ours(
    package: str, install: Install, index: Index, tmp_path: Path
) -> None:
    """With installed wheels, outside of the repository, and with a lock that must be renewed."""
    wraft = install(package).folder / "bin/wraft"
    run(wraft, "web", "new", "tally", cwd=tmp_path)
    app = tmp_path / "tally"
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
