"""Collecting the wheels of a page, and its lock file."""

import shutil
import subprocess
import tomllib
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.web.builder.conftest import PYPROJECT, REPOSITORY, MakeApp
from tests.unit.web.builder.index import Index, make_wheel, serve_index
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.project import sources
from wraft.web._tools.builder.pyodide import Pyodide, open_pyodide
from wraft.web._tools.builder.wheels import LOCK, Wheelhouse

ALONE = PYPROJECT.replace('dependencies = ["wraft-web"]\n', "")


class Build:
    """Collects wheels with an empty cache."""

    def __init__(self, folder: Path, pyodide: Pyodide) -> None:
        self.said: list[str] = []
        self.lock = folder / LOCK
        self.pyodide = pyodide._replace(cache=folder / "cache", say=self.said.append)

    def collect(self, *wanted: str, **folders: Path) -> list[Path]:
        return Wheelhouse(self.pyodide, folders).collect({self.lock: wanted})

    def versions(self, *wanted: str) -> list[str]:
        return versions(self.collect(*wanted))


def versions(wheels: list[Path]) -> list[str]:
    return [wheel.name.removesuffix("-py3-none-any.whl") for wheel in wheels]


@pytest.fixture
def build(tmp_path: Path, pyodide: Pyodide) -> Build:
    return Build(tmp_path, pyodide)


@pytest.fixture
def index(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Index]:
    with serve_index(tmp_path / "index") as served:
        monkeypatch.setenv("UV_DEFAULT_INDEX", served.url)
        monkeypatch.setenv("UV_NO_CACHE", "1")
        served.add("lib", "1", 'helper; extra == "more"', 'never; sys_platform != "emscripten"')
        served.add("helper", "1")
        yield served


def test_an_extra_that_only_a_dependency_needs_is_in_the_page(build: Build, index: Index) -> None:
    index.add("mid", "1", "lib[more]")
    assert build.versions("lib", "mid") == ["helper-1", "lib-1", "mid-1"]


def test_a_version_must_fit_what_a_dependency_needs(build: Build, index: Index) -> None:
    assert build.versions("lib") == ["lib-1"]
    index.add("mid", "1", "lib>=2")
    with pytest.raises(BuildError, match=r"(?s)No packages fit lib, mid.*lib>=2"):
        build.collect("lib", "mid")
    index.add("lib", "2")
    assert build.versions("lib", "mid") == ["lib-2", "mid-1"]


def test_a_lock_keeps_its_versions_and_follows_the_requirements(build: Build, index: Index) -> None:
    build.collect("lib")
    first = build.lock.read_text()
    assert "lib==1 \\\n    --hash=sha256:" in first
    assert "/" not in first, "no address and no path"
    index.add("lib", "2")
    assert build.versions("lib", "helper") == ["helper-1", "lib-1"]
    index.asked.clear()
    assert build.versions("lib", "helper") == ["helper-1", "lib-1"]
    assert build.versions("lib") == ["lib-1"]
    assert build.lock.read_text() == first
    assert index.asked == []


def test_a_download_must_have_the_hash_in_the_lock(build: Build, index: Index) -> None:
    build.collect("lib")
    locked = build.lock.read_text()
    shutil.rmtree(build.pyodide.cache)
    index.add("lib", "1", code="changed = True")
    with pytest.raises(BuildError, match=r"(?s)cannot be downloaded.*Hash mismatch"):
        build.collect("lib")
    assert build.lock.read_text() == locked


def test_the_apps_of_a_site_get_a_version_that_fits_all(build: Build, index: Index) -> None:
    index.add("lib", "2")
    house, other = Wheelhouse(build.pyodide, {}), build.lock.with_name("other.lock")
    assert versions(house.collect({build.lock: ["lib"], other: ["lib<2"]})) == ["lib-1"]
    with pytest.raises(BuildError, match="No packages fit lib>=2, lib<2"):
        house.collect({build.lock: ["lib>=2"], other: ["lib<2"]})


def test_the_installed_version_is_preferred(build: Build, index: Index) -> None:
    index.add("pytest", pytest.__version__)
    index.add("pytest", "999")
    assert build.versions("pytest") == [f"pytest-{pytest.__version__}"]


def test_no_name_of_ours_comes_from_an_index(build: Build, index: Index) -> None:
    index.add("wraft-other", "1")
    index.add("mid", "1", "wraft-other")
    with pytest.raises(BuildError, match="wraft-other, which must not come from an index"):
        build.collect("mid")
    assert not build.lock.exists()


def test_given_and_installed_packages_are_not_looked_up(
    build: Build, index: Index, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with zipfile.ZipFile(make_wheel(tmp_path, "wraft-other", "1", "lib", code="OURS = 1")) as wheel:
        wheel.extractall(tmp_path / "site-packages")
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    index.add("wraft-other", "2")
    index.add("mid", "1", "wraft-other")
    house = Wheelhouse(build.pyodide, {}, [make_wheel(tmp_path, "lib", "0.5")])
    wheels = house.collect({build.lock: ["mid"]})
    assert versions(wheels) == ["lib-0.5", "mid-1", "wraft_other-1"]
    assert set(index.asked) == {"mid"}
    with zipfile.ZipFile(wheels[-1]) as wheel:
        assert wheel.read("wraft_other.py") == b"OURS = 1"


def test_the_committed_locks_fit_their_apps(pyodide: Pyodide, tmp_path: Path) -> None:
    """If this fails, run `make lock`. Else each build changes a committed file."""
    places = ("apps/*", "examples/*", "tests/browser/shell/counter", "tests/chaos/app")
    for path in (path for place in places for path in REPOSITORY.glob(f"{place}/pyproject.toml")):
        name = tomllib.loads(path.read_text())["project"]["name"]
        lock = Path(shutil.copy(path.with_name(LOCK), tmp_path))
        with open_pyodide(pyodide.cache, print):
            house = Wheelhouse(pyodide, {**sources(REPOSITORY), name: path.parent})
            house._lock(lock, [name, "wraft-web"])
        assert lock.read_text() == path.with_name(LOCK).read_text()


def test_a_wheel_is_built_again_only_if_its_source_changed(build: Build, make_app: MakeApp) -> None:
    folder = make_app(pyproject=ALONE)
    (first,) = build.collect("tiny", tiny=folder)
    assert first.name == "tiny-0.1.0-py3-none-any.whl"
    assert build.collect("tiny", tiny=folder) == [first]
    assert build.said == ["building the wheel of tiny"]

    (folder / "src/tiny/page.py").write_text("class TinyPage:\n    name = 'changed'\n")
    (second,) = build.collect("tiny", tiny=folder)
    assert not first.exists(), "the old wheel is removed"
    with zipfile.ZipFile(second) as archive:
        assert b"changed" in archive.read("tiny/page.py")


def test_the_build_backend_may_compute_the_version(build: Build, make_app: MakeApp) -> None:
    pyproject = ALONE.replace('version = "0.1.0"', 'dynamic = ["version"]')
    folder = make_app('[tool.hatch.version]\npath = "src/tiny/version.py"\n', pyproject)
    (folder / "src/tiny/version.py").write_text('__version__ = "3"\n')
    assert versions(build.collect("tiny", tiny=folder)) == ["tiny-3"]


def test_a_failed_build_is_reported_and_leaves_no_wheel(build: Build, make_app: MakeApp) -> None:
    folder = make_app(pyproject=ALONE.replace("[project]", '[project]\nreadme = "none.md"'))
    with pytest.raises(
        BuildError, match=r"(?s)wheel of tiny .* cannot be built:.*none.md.*hatchling.build"
    ):
        build.collect("tiny", tiny=folder)
    assert list(build.pyodide.cache.rglob("tiny*.whl")) == []


@pytest.mark.parametrize("repository", [None, "apps/tiny", ".", "ignores the app"])
def test_hidden_and_ignored_files_are_left_out(
    build: Build, make_app: MakeApp, tmp_path: Path, repository: str | None
) -> None:
    def contents() -> dict[str, bytes]:
        with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
            return {name: wheel.read(name) for name in wheel.namelist()}

    app = make_app(pyproject=ALONE)
    if repository == "ignores the app":
        (tmp_path / ".gitignore").write_text("apps/\n")
        repository = "."
    if repository:
        subprocess.run(["git", "init", "--quiet", tmp_path / repository], check=True)
    (app / "src/tiny/.aws").mkdir()
    for name in ".env", ".aws/credentials", "local.py":
        (app / "src/tiny" / name).write_text("SECRET = 1")
    assert [name for name, data in contents().items() if b"SECRET" in data] == ["tiny/local.py"]
    assert any("tiny/.env" in line for line in build.said)

    (app / "src/tiny/.gitignore").write_text("local.py\n")  # hatchling reads only the top one
    files = contents()
    assert "tiny/page.py" in files
    assert not any(b"SECRET" in data or b"local.py" in data for data in files.values())


def test_an_ignored_file_is_left_out_wherever_the_wheel_puts_it(
    build: Build, make_app: MakeApp
) -> None:
    app = make_app(pyproject=ALONE.replace('"src/tiny"', '"src/python/tiny"'))
    (app / "src/python").mkdir()
    package = (app / "src/tiny").rename(app / "src/python/tiny")
    (package / ".gitignore").write_text("local.py\n*.old\n")
    (package / "local.py").write_text("SECRET = 1")
    shutil.copy(package / "page.py", package / "page.old")
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert "tiny/page.py" in wheel.namelist()
        assert "tiny/local.py" not in wheel.namelist()


def test_a_link_does_not_publish_a_hidden_or_ignored_file(build: Build, make_app: MakeApp) -> None:
    app = make_app(pyproject=ALONE)
    package = app / "src/tiny"
    (app / ".gitignore").write_text("local.py\n")
    (package / ".aws").mkdir()
    for name in ".env", ".aws/credentials", "local.py":
        (package / name).write_text("SECRET = 1")
    links = {"a": ".env", "b": ".aws", "c": "local.py", ".d": "page.py", "public": "__init__.py"}
    for name, target in links.items():
        (package / name).symlink_to(target)
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert {"tiny/page.py", "tiny/public"} <= set(wheel.namelist())
        assert not [name for name in wheel.namelist() if b"SECRET" in wheel.read(name)]


@pytest.mark.parametrize("rules", ["shared", "."])
def test_what_git_ignores_in_a_linked_folder_is_left_out(
    build: Build, make_app: MakeApp, tmp_path: Path, rules: str
) -> None:
    app, shared = make_app(pyproject=ALONE), tmp_path / "shared"
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    shared.mkdir()
    (shared / "public.py").write_text("PUBLIC = 1")
    (shared / "local.py").write_text("SECRET = 1")
    (app / "src/tiny/shared").symlink_to(shared)
    build.collect("tiny", tiny=app)  # It must not be served from the cache.
    (tmp_path / rules / ".gitignore").write_text("local.py\n")
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert [name for name in wheel.namelist() if "shared" in name] == ["tiny/shared/public.py"]


@pytest.mark.parametrize("case", ["in a git hook", "src is a link"])
def test_the_rules_of_the_repository_always_apply(
    build: Build, make_app: MakeApp, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, case: str
) -> None:
    app = make_app(pyproject=ALONE)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("local.py\n")
    (app / ".gitignore").write_text("dist\n")
    (app / "src/tiny/local.py").write_text("SECRET = 1")
    if case == "in a git hook":
        monkeypatch.setenv("GIT_DIR", str(tmp_path / ".git"))
    else:
        (app / "src").symlink_to((app / "src").rename(tmp_path / "sources"))
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert "tiny/page.py" in wheel.namelist()
        assert "tiny/local.py" not in wheel.namelist()


def test_a_hidden_file_is_left_out_under_any_name(build: Build, make_app: MakeApp) -> None:
    renaming = '[tool.hatch.build.targets.wheel.force-include]\n"src/tiny/.conf" = "tiny/conf"\n'
    app = make_app(pyproject=ALONE + renaming)
    (app / "src/tiny/.conf").write_text("SECRET = 1")
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert "tiny/conf" not in wheel.namelist()


@pytest.mark.parametrize("kind", ["repository", "link", "repository that ignores it"])
def test_an_ignored_file_is_left_out_of_any_folder(
    build: Build, make_app: MakeApp, tmp_path: Path, kind: str
) -> None:
    app = make_app(pyproject=ALONE)
    folder = app / "src/tiny/private"
    subprocess.run(["git", "init", "--quiet", app], check=True)
    if kind == "link":
        (tmp_path / "keys").mkdir()
        folder.symlink_to(tmp_path / "keys")
    else:
        subprocess.run(["git", "init", "--quiet", folder], check=True)
    (folder / "key.txt").write_text("SECRET")
    (folder / "other.txt").touch()
    ignoring = folder if kind == "repository that ignores it" else folder.parent
    (ignoring / ".gitignore").write_text("private\nkey.txt\n")
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert "tiny/page.py" in wheel.namelist()
        assert "tiny/private/key.txt" not in wheel.namelist()
        assert ("tiny/private/other.txt" in wheel.namelist()) == (ignoring == folder)


def test_a_gitignore_in_the_sources_needs_git(
    build: Build, make_app: MakeApp, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = make_app(pyproject=ALONE)
    monkeypatch.setenv("PATH", "")
    build.collect("tiny", tiny=app)
    (app / "src/tiny/.gitignore").write_text("key.txt\n")
    with pytest.raises(BuildError, match="Install git"):
        build.collect("tiny", tiny=app)


@pytest.mark.parametrize("rules", [".gitignore", ".git/info/exclude"])
def test_a_repository_needs_git(
    build: Build, make_app: MakeApp, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, rules: str
) -> None:
    app = make_app(pyproject=ALONE)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / rules).write_text("local.py\n")
    (app / ".gitignore").write_text("site/\n")  # hatchling reads only the nearest one
    (app / "src/tiny/local.py").write_text("SECRET = 1")
    monkeypatch.setenv("PATH", "")
    with pytest.raises(BuildError, match="Install git"):
        build.collect("tiny", tiny=app)


def test_a_repository_that_git_refuses_to_read_stops_the_build(
    build: Build, make_app: MakeApp, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """This happens in a container, where the checkout belongs to another user."""
    app = make_app(pyproject=ALONE)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text("local.py\n")
    (app / ".gitignore").write_text("site/\n")  # hatchling reads only the nearest one
    (app / "src/tiny/local.py").write_text("SECRET = 1")
    monkeypatch.setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    with pytest.raises(BuildError, match=r"safe\.directory"):
        build.collect("tiny", tiny=app)


@pytest.mark.parametrize("damaged", [".git", ".git/index", ".git/config"])
def test_a_repository_that_git_cannot_read_stops_the_build(
    build: Build, make_app: MakeApp, tmp_path: Path, damaged: str
) -> None:
    """The first is a worktree or submodule that is mounted without its main repository."""
    app = make_app(pyproject=ALONE)
    if damaged != ".git":
        subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / damaged).write_text("gitdir: /elsewhere\n")
    (tmp_path / ".gitignore").write_text("local.py\n")
    (app / ".gitignore").write_text("site/\n")
    (app / "src/tiny/local.py").write_text("SECRET = 1")
    with pytest.raises(BuildError, match="git cannot list"):
        build.collect("tiny", tiny=app)


def test_a_generated_file_can_be_included(build: Build, make_app: MakeApp) -> None:
    app = make_app(pyproject=f'{ALONE}\n[tool.hatch.build]\nartifacts = ["generated.py"]\n')
    (app / ".gitignore").write_text("generated.py\n")
    (app / "src/tiny/generated.py").touch()
    for command in ["init", "--quiet"], ["add", "--force", "src/tiny/generated.py"]:
        subprocess.run(["git", *command], cwd=app, check=True)
    with zipfile.ZipFile(build.collect("tiny", tiny=app)[0]) as wheel:
        assert "tiny/generated.py" in wheel.namelist()


def test_a_project_with_a_bom_is_built(build: Build, make_app: MakeApp) -> None:
    folder = make_app(pyproject=ALONE)
    settings = folder / "pyproject.toml"
    settings.write_text(settings.read_text(), encoding="utf-8-sig")
    (wheel,) = build.collect("tiny", tiny=folder)
    assert zipfile.Path(wheel, "tiny/page.py").exists()


def test_a_lock_in_another_encoding_is_refused_by_name(build: Build) -> None:
    build.lock.write_text("lib==1\n", encoding="utf-16")
    with pytest.raises(BuildError, match=r"wraft\.lock is not UTF-8 text: save it as UTF-8"):
        build.collect("lib")
