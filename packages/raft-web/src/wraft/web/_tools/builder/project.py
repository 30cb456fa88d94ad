"""Finds apps and reads their settings; finds source packages."""

from __future__ import annotations

import os
import re
import shutil
import stat
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Annotated, Any, Final

import msgspec
from packaging.utils import canonicalize_name

from wraft.core.unstable import read_text
from wraft.transport.common import Durability, Kind
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.pyodide import npm_install

_NAME: Final = re.compile(r"[a-z0-9][a-z0-9_-]{0,31}")
_Origin = Annotated[str, msgspec.Meta(pattern=r"^https?://[\w.*-]+(:\d+)?$")]
_RESERVED: Final = frozenset({"check", "packages", "pyodide", "static"})

LOCALES: Final = "locales"
"""The folder of an app's `.po` files."""


class App(msgspec.Struct, frozen=True):
    """An app's project, with the table `[tool.wraft]` of its `pyproject.toml`."""

    folder: Path
    distribution: str  # normalised
    name: str
    entry: str
    title: str
    description: str
    styles: tuple[Path, ...]
    scripts: tuple[Path, ...] = ()
    picture: Path | None = None
    """What the site's front page shows of the app."""
    durability: Durability = Durability.DISK
    kind: Kind = Kind.KEPT
    noun: str = "document"
    trusted_origins: tuple[str, ...] = ()
    """Other origins from which the page may load scripts, styles, fonts and pictures."""
    state: str = ""
    """Its name in the entry point group `wraft.states`, if the package has one."""
    view: Path | None = None
    """The JavaScript module that draws the app. Its whole folder is published."""
    view_source: Path | None = None
    """The module from which Vite makes `view`."""
    language: str = ""
    """The language in which its own text is written, if it declares one."""


class _Table(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    entry: str
    title: str
    name: str | None = None
    description: str | None = None
    styles: tuple[str, ...] = ()
    scripts: tuple[str, ...] = ()
    picture: str = ""
    durability: str = str(Durability.DISK)
    kind: str = str(Kind.KEPT)
    noun: str = "document"
    trusted_origins: tuple[_Origin, ...] = ()
    view: str = ""
    view_source: str = ""
    language: str = ""


def read_app(folder: Path) -> App:
    """Read the settings of the app in `folder`, and install the npm packages that they name.

    :raises BuildError: there is no app, or a setting is not allowed
    """
    pyproject = _read_pyproject(folder)
    tables = pyproject.get("tool", {})
    if "wraft" not in tables:
        raise BuildError(
            f"{folder} is not an app: its pyproject.toml needs a [tool.wraft] table with "
            'entry = "module:app" and title = "..."'
        )
    try:
        table = msgspec.convert(tables["wraft"], _Table)
    except msgspec.ValidationError as error:
        raise BuildError(f"{folder}/pyproject.toml, table [tool.wraft]: {error}") from None
    project = pyproject.get("project", {})
    distribution = project.get("name", folder.name)
    name = table.name or distribution
    if not _NAME.fullmatch(name) or name in _RESERVED:
        raise BuildError(
            f"{folder}/pyproject.toml: the app's name {name!r} is not allowed. It must have 1 to "
            "32 of a-z, 0-9, '-' and '_', start with a letter or digit, and be none of "
            f"{', '.join(sorted(_RESERVED))}. Set `name` in the table [tool.wraft]"
        )
    if not re.fullmatch(r"[\w.]+:\w+", table.entry):
        raise BuildError(
            f'{folder}/pyproject.toml: entry must be "module:app", not {table.entry!r}'
        )
    for setting, choices in ("durability", Durability), ("kind", Kind):
        if (value := getattr(table, setting)) not in set(choices):
            allowed = " or ".join(f'"{choice}"' for choice in choices)
            raise BuildError(f"{folder}/pyproject.toml: {setting} must be {allowed}, not {value!r}")
    published = (folder / Path(table.view).parent).resolve()
    if (table.view or table.view_source) and folder.resolve().is_relative_to(published):
        raise BuildError(
            f"{folder}/pyproject.toml: the whole folder of `view` is published, so it needs its "
            'own, as in view = "view/main.js"'
        )
    if Path(table.view).is_relative_to("src") or published.is_relative_to(folder.resolve() / "src"):
        raise BuildError(
            f"{folder}/pyproject.toml: the folder of `view` is published even if git ignores its "
            'files, so it must be outside src, as in view = "view/main.js"'
        )
    for file in filter(None, (*table.styles, *table.scripts, table.picture, table.view_source)):
        if private_in(folder)(folder / os.path.relpath(folder / file, folder)):
            raise BuildError(f"{folder / file} is hidden or git-ignored, so it cannot be published")
    states = project.get("entry-points", {}).get("wraft.states", {})
    return App(
        folder=folder,
        distribution=str(canonicalize_name(distribution)),
        name=name,
        entry=table.entry,
        title=table.title,
        description=table.description or project.get("description", ""),
        styles=tuple(_find_file(folder, "style", style) for style in table.styles),
        scripts=tuple(_find_file(folder, "script", script) for script in table.scripts),
        picture=_find_file(folder, "picture", table.picture) if table.picture else None,
        durability=Durability(table.durability),
        kind=Kind(table.kind),
        noun=table.noun,
        trusted_origins=table.trusted_origins,
        state=next(iter(states), ""),
        view=folder / table.view if table.view else None,
        view_source=_find_file(folder, "view", table.view_source) if table.view_source else None,
        language=table.language,
    )


def find_app(given: str, root: Path) -> Path:
    """Return the folder of an app, given as a path or as the name of a folder in `root`/apps.

    :raises BuildError: there is none
    """
    for folder in (Path(given), root / "apps" / given):
        if (folder / "pyproject.toml").is_file():
            return folder.resolve()
    known = ", ".join(sorted(path.parent.name for path in root.glob("apps/*/pyproject.toml")))
    raise BuildError(
        f"There is no app {given!r}: pass the path of a folder with a pyproject.toml"
        + (f", or one of these names: {known}" if known else "")
    )


def find_root(*starts: Path) -> Path:
    """Return the nearest folder with a package.json above one of `starts`, or else the first."""
    for start in map(Path.resolve, starts):
        for folder in _upwards(start):
            if (folder / "package.json").is_file():
                return folder
    return starts[0].resolve()


def _upwards(start: Path) -> Iterator[Path]:
    """Yield a folder and its parents, stopping before one that users share, such as /tmp."""
    yield start
    for parent in start.parents:
        if parent.stat().st_mode & stat.S_ISVTX:
            return
        yield parent


def _is_checkout(root: Path) -> bool:
    """Whether this code runs from `root`. A folder that only looks like ours is not trusted."""
    return Path(__file__).resolve().is_relative_to(root.resolve() / "packages")


def default_cache(root: Path) -> Path:
    """Return the build cache's folder.

    It is inside `root` if WRaft runs from there. Otherwise the user's projects share one cache.
    """
    if _is_checkout(root):
        return root / "build" / "wraft-web"
    if sys.platform == "win32":
        caches = os.environ.get("LOCALAPPDATA")
    else:
        caches = os.environ.get("XDG_CACHE_HOME")
    return (Path(caches) if caches else Path.home() / ".cache") / "wraft-web"


def sources(root: Path) -> dict[str, Path]:
    """Return WRaft's packages and apps by name, if it runs from `root`. Their wheels are built."""
    if not _is_checkout(root):
        return {}
    found = {}
    for pattern in ("packages/*/pyproject.toml", "apps/*/pyproject.toml"):
        for path in sorted(root.glob(pattern)):
            name = _read_pyproject(path.parent).get("project", {}).get("name")
            if name is not None:
                found[str(canonicalize_name(name))] = path.parent
    return found


def files_of(folder: Path) -> Iterator[Path]:
    """Yield the files that a project's wheel is made of, in the same order on every machine."""
    yield folder / "pyproject.toml"
    for extra in ("README.md", "LICENSE", ".gitignore"):
        if (folder / extra).is_file():
            yield folder / extra
    for path in sources_of(folder):
        name = path.relative_to(folder).as_posix()
        if path.is_file() and "__pycache__" not in path.parts and not is_hidden(name):
            yield path


def translation_files(folder: Path) -> list[Path]:
    """Return an app's `.po` files, without the hidden copies that editors make."""
    return sorted(path for path in (folder / LOCALES).glob("*.po") if not is_hidden(path.name))


def sources_of(folder: Path) -> list[Path]:
    """Return everything in a project's `src`. Like a build backend, it enters linked folders."""
    found = os.walk(folder / "src", followlinks=True)
    return sorted(Path(top, name) for top, folders, files in found for name in (*folders, *files))


def is_hidden(name: str) -> bool:
    """Whether a part of a relative path begins with a dot, as in `.env`."""
    return "/." in f"/{name}"


def private_in(folder: Path) -> Callable[[Path], bool]:
    """Return a test for a project's hidden and git-ignored files in `src`, and for links to them.

    :raises BuildError: git is needed but not installed, or cannot read the repository
    """
    source = folder / "src"
    paths = sources_of(folder)
    hidden = (path for path in paths if is_hidden(path.relative_to(source).as_posix()))
    private = _ignored_by_git(folder, "src").union(hidden)
    for link in source, *paths:
        if link.is_symlink() and link.is_dir():  # git does not look into it.
            private |= _ignored_by_git(link.resolve().parent, link.resolve().name)
    targets = set(map(os.path.realpath, private))
    top = folder.resolve()

    def is_private(path: Path) -> bool:
        target = os.path.realpath(path)  # The target of a private link can itself be public.
        return path in private or (
            target in targets and Path(target) != top / os.path.relpath(path, folder)
        )

    return is_private


_GIT_LOCATION = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE")


def _ignored_by_git(folder: Path, child: str) -> set[Path]:
    """Return the files in a subfolder that git ignores."""

    def git(*arguments: str | Path) -> subprocess.CompletedProcess[bytes]:
        # In a hook, these variables would hide the rules of the parent folders.
        env = {k: v for k, v in os.environ.items() if k not in _GIT_LOCATION}
        command = ["git", *arguments]
        done = subprocess.run(command, cwd=folder, env=env, capture_output=True, check=False)  # noqa: S603 - no shell
        if done.returncode > 1:  # For example, the repository belongs to another user.
            raise BuildError(f"git cannot list the files to leave out: {os.fsdecode(done.stderr)}")
        return done

    def ignored(top: Path, within: str, *options: str) -> Iterator[Path]:
        listing = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", within]
        for name in filter(None, git("-C", top.absolute(), *options, *listing).stdout.split(b"\0")):
            path = top / os.fsdecode(name)
            yield path
            # git names only the top of a linked folder or of another repository.
            for parent, _, files in os.walk(path, followlinks=True):
                yield from (Path(parent, file) for file in files)

    places = (parent / ".git" for parent in (folder.resolve() / child).parents)
    repository = next(filter(Path.exists, places), None)
    if shutil.which("git") is None:
        if rules := repository or next((folder / child).rglob(".gitignore"), None):
            raise BuildError(f"Install git, so that the page leaves out what {rules} ignores")
        return set()
    with tempfile.TemporaryDirectory() as scratch:
        options = []
        if repository is None or git("check-ignore", "pyproject.toml").returncode == 0:
            # The project belongs to no repository, but its .gitignore files still apply.
            git("init", "--bare", scratch)
            options = [f"--git-dir={scratch}", "--work-tree=."]
        nested = (ignored(marker.parent, ".") for marker in (folder / child).rglob(".git"))
        return set(ignored(folder, child, *options)).union(*nested)


def _read_pyproject(folder: Path) -> dict[str, Any]:
    path = folder / "pyproject.toml"
    try:
        return tomllib.loads(read_text(path, BuildError))
    except FileNotFoundError:
        raise BuildError(f"{folder} is not a project: it has no pyproject.toml") from None
    except tomllib.TOMLDecodeError as error:
        raise BuildError(f"{path} cannot be read: {error}") from None


def _find_file(folder: Path, kind: str, name: str) -> Path:
    """Find a file in the app's folder, or in the nearest `node_modules` upwards."""
    if not name.startswith("node_modules/"):
        if (folder / name).is_file():
            return folder / name
        raise BuildError(f"The app's {kind} {name} does not exist: {folder / name}")
    root = find_root(folder)
    # An existing folder is left alone, because `npm ci` would delete what the user put there.
    if (root / "package-lock.json").is_file() and not (root / "node_modules").exists():
        npm_install(root)
    for parent in _upwards(folder):
        if (parent / name).is_file():
            return parent / name
    package = "/".join(name.split("/")[1 : 3 if name.split("/")[1].startswith("@") else 2])
    raise BuildError(
        f"The app's {kind} {name} does not exist: run `npm ci` in {root}. If "
        f"package.json does not have it yet, run `npm install {package}`"
    )
