"""Whoever installs one package gets all that it needs, and what its README shows."""

from __future__ import annotations

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.dist.conftest import Install
from tests.dist.environment import run
from tests.documents import OURS, blocks
from tests.headless.readme import run_commands
from tools.harness.repository import ROOT


def readme(package: str, language: str = "python") -> list[str]:
    found = blocks(OURS[package] / "README.md", language)
    assert found
    return found


@pytest.mark.parametrize(
    "packages",
    [
        "wraft-core",
        "wraft-introducer",
        "wraft-transport-tcp",
        "wraft-transport-webrtc[native] wraft-introducer",
        "wraft-storage-sqlite wraft-core",
    ],
)
def test_a_package_runs_the_programs_of_its_readme(packages: str, install: Install) -> None:
    package, *beside = packages.split()
    environment = install(package, *beside)
    for program in readme(package.partition("[")[0]):
        environment.python(program)


@pytest.mark.nightly
def test_raft_node_starts_a_cluster_and_programs_use_it(install: Install) -> None:
    environment = install("wraft")
    (commands,) = readme("wraft-node", "sh")
    commands += readme("wraft-coordination", "sh")[0].replace("--data data", "--data a")
    (program,) = readme("wraft-coordination")
    program = program.replace("db1.example:7400,db2.example:7400", "localhost:7401")
    commands += f"python -W error - <<'PROGRAM'\n{program}PROGRAM\n"
    output = run_commands(commands, environment.folder, environment.folder / "bin")
    assert "The cluster is complete.\n" in output
    assert "only one program does this, with the fencing token" in output


@pytest.mark.nightly
def test_raft_node_runs_members_in_programs_and_tests(install: Install) -> None:
    environment = install("wraft-node[pytest]")
    test, member = readme("wraft-node")
    environment.python(member)
    file = environment.folder / "test_readme.py"
    file.write_text(test)
    run(environment.folder / "bin/pytest", "-q", "-p", "no:cacheprovider", file, cwd=file.parent)


def test_the_workflow_of_the_aiortc_example_installs_all_that_it_needs(tmp_path: Path) -> None:
    """It installs the last commit, not the working tree."""
    example, folder = ROOT / "examples/aiortc_cluster", tmp_path / ".venv"
    workflow = (example / "tests.yml").read_text()
    install, test = re.findall(r"^ +run: (.*)", workflow, re.MULTILINE)
    assert install in (example / "README.md").read_text()
    _, *arguments = shlex.split(install.replace("$WRAFT", ROOT.as_uri()))
    run(sys.executable, "-m", "venv", "--without-pip", folder)
    run(sys.executable, "-m", "uv", *arguments, "--python", folder, cwd=tmp_path)
    project = shutil.copytree(example, folder / "project")
    assert "1 passed" in run("env", f"PATH={folder / 'bin'}", *shlex.split(test), cwd=project)


@pytest.mark.nightly
@pytest.mark.timeout(900)  # Brotli starts with an empty cache.
def test_raft_web_builds_the_app_of_its_readme(install: Install, archives: Path) -> None:
    environment = install("wraft-web[build]")
    app = environment.folder / "tally"
    (app / "src/tally").mkdir(parents=True)
    (app / "src/tally/__init__.py").write_text(readme("wraft-web")[0])
    (app / "pyproject.toml").write_text(readme("wraft-web", "toml")[0])
    run(environment.folder / "bin/wraft", "release", cwd=app)
    command = (environment.folder / "bin/wraft", "web", "build", app, "--out", "site")
    run("env", f"XDG_CACHE_HOME={app / 'cache'}", *command, "--wheels", archives, cwd=app)
    assert "tally" in (app / "site/tally/index.html").read_text()


PROGRAMS = {
    "wraft-coordination": """
import asyncio
from wraft.coordination import Cluster, Coordination
from wraft.core import Node
from wraft.core.memory import MemoryNetwork, MemoryStorage

async def main():
    transport = MemoryNetwork().transport()
    async with Node(
        Coordination(), node_id="a", storage=MemoryStorage(), transport=transport, bootstrap=True
    ) as node:
        cluster = Cluster(node)
        await cluster.put("colour", "red")
        async with cluster.lock("job"):
            assert await cluster.get("colour") == "red"

asyncio.run(main())
""",
    "wraft-storage-indexeddb": """
import asyncio
from wraft.storage.indexeddb import IndexedDbStorage, journal_name
from tests.fakes.indexeddb import FakeIndexedDb, fake_browser

async def main():
    browser = fake_browser(FakeIndexedDb())
    name = journal_name("todo", "0123456789abcdef", "00000000000000aa")
    storage = IndexedDbStorage(browser, name)
    await storage.load()
    written = asyncio.get_running_loop().create_future()
    storage.append(b"record", written.set_result)
    assert await written is None
    await storage.close()
    assert (await IndexedDbStorage(browser, name).load()).records == [b"record"]

asyncio.run(main())
""",
    "wraft-storage-localstorage": """
import asyncio
from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from wraft.storage.localstorage import LocalStorage
from tests.fakes.localstorage import FakeArea

async def main():
    area, browser = FakeArea(), fake_browser(FakeIndexedDb())
    names = ("todo", "0123456789abcdef", "00000000000000aa")
    storage = LocalStorage(area, browser, *names)
    await storage.load()
    storage.append(b"record", print)
    await storage.close()
    assert (await LocalStorage(area, browser, *names).load()).records == [b"record"]

asyncio.run(main())
""",
    "wraft-transport-common": """
from wraft.transport.common import Durability, new_key
from wraft.transport.common.cluster_key import durability_of

assert durability_of(new_key(Durability.DISK)) is Durability.DISK
""",
}


@pytest.mark.parametrize("packages", PROGRAMS)
def test_a_package_works_alone(packages: str, install: Install) -> None:
    find_fakes = f"import sys; sys.path.append({str(ROOT)!r})\n"
    install(*packages.split()).python(find_fakes + PROGRAMS[packages])


@pytest.mark.parametrize(
    "folder, module",
    [
        ("raft-core", "wraft.core"),
        ("transport-webrtc", "wraft.transport.webrtc"),
        ("storage-localstorage", "wraft.storage.localstorage"),
        ("introducer", "wraft.introducer"),
    ],
)
def test_pip_installs_a_package_from_its_folder(folder: str, module: str, install: Install) -> None:
    install(str(ROOT / "packages" / folder)).python(f"from {module} import *")


def test_the_msgspec_of_pyodide_is_refused(install: Install, tmp_path: Path) -> None:
    environment = install("wraft-core")
    uv = (sys.executable, "-m", "uv", "pip", "install", f"--python={environment.folder}")
    run(*uv, "msgspec==0.20.0", cwd=tmp_path)
    with pytest.raises(AssertionError, match=r'msgspec 0\.20\.0.*Install "msgspec>=0\.22"'):
        environment.python("import wraft.core")
    run(*uv, "msgspec>=0.22", cwd=tmp_path)
    environment.python("import wraft.core")


def test_the_extras_of_wraft_bring_their_commands_and_modules(install: Install) -> None:
    environment = install("wraft[introducer,keeper,mqtt,testing,web,webrtc]")
    for command in ("run", "web", "introducer"):
        run(environment.folder / "bin/wraft", command, "--help")
    environment.python("import aiomqtt, aiortc, pytest, uv, wraft.testing")


@pytest.mark.parametrize(
    "versions", [("pytest==7.4.4", "pluggy==1.0.0"), ("pytest==7.4.4",), ("pytest==8.0.0",)]
)
def test_the_plugin_breaks_no_test_that_does_not_use_it(
    versions: tuple[str, ...], install: Install, tmp_path: Path
) -> None:
    environment = install("wraft")
    python = environment.folder / "bin/python"
    run(sys.executable, "-m", "uv", "pip", "install", "--python", python, *versions, cwd=tmp_path)
    (tmp_path / "test_other.py").write_text("def test_other(): pass")
    assert "1 passed" in run(python, "-m", "pytest", "test_other.py", cwd=tmp_path)
    if versions[0].startswith("pytest==7"):
        (tmp_path / "test_ours.py").write_text("def test_ours(raft_cluster): pass")
        with pytest.raises(AssertionError, match='install "pytest>=8"'):
            run(python, "-m", "pytest", "test_ours.py", cwd=tmp_path)


@pytest.mark.parametrize(
    "source, pattern",
    [
        ("deploy/containers/Containerfile", r"wraft\[([a-z,]+)\]"),
        ("docs/how_to/host_a_page.md", r"WRaft with the `(\w+)` extra"),
    ],
)
def test_what_is_installed_for_hosting_serves_a_site_with_a_keeper(
    source: str, pattern: str, install: Install, tmp_path: Path
) -> None:
    (extras,) = re.findall(pattern, (ROOT / source).read_text())
    (tmp_path / "site").mkdir()
    (tmp_path / "site/index.html").touch()
    program = install(f"wraft[{extras}]").folder / "bin/wraft"
    command = [str(program), "web", "serve", "site", "--port", "0", "--keep", "kept"]
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        first = process.stdout.readline()
        process.terminate()
    assert "serving site" in first
