"""Releases: saved copies of a State's code, so that an update cannot rewrite history.

``wraft web release`` writes them into the app's package::

    shop/_releases/r1_HASH/__init__.py     STATE = "shop.state:Shop", and AMENDS
    shop/_releases/r1_HASH/shop/state.py

There is no index, so git merges two branches that each made a release 2 by keeping both.
``AMENDS`` has the new checksums of earlier releases that were deliberately edited.
A copy is imported only when the log needs it. ``StateMachine.use_release`` switches between them.
"""

import ast
import re
import sys
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from importlib import import_module
from importlib.util import resolve_name
from operator import attrgetter
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from wraft.core._types import Release

RELEASES: Final = "_releases"
RELEASE_NAME: Final = re.compile(r"r(\d+)_([0-9a-f]{16})")

_VIEW_PACKAGES: Final = ("wraft.web.", "js.", "pyodide.", "pyscript.")


class Releases:
    """The releases of a State class. Only the State of a built app has any."""

    def __init__(self, kind: type) -> None:
        self.is_draft = False
        """Set by ``wraft web dev``, where the code is being edited and is not pinned or
        verified."""
        self._package = kind.__module__.partition(".")[0]
        paths = getattr(sys.modules.get(self._package), "__path__", ())
        self.all = tuple(one for path in paths for one in releases_in(Path(path, RELEASES)))
        """Oldest first."""
        reference = f"{kind.__module__}:{kind.__qualname__}"
        if self.all and reference != self._import(self.all[-1]).STATE:
            self.all = ()
        self._is_edited = bool(self.all) and not self._is_latest(kind.__module__)

    @property
    def usable(self) -> tuple[Release, ...]:
        """All releases if the running code is the latest one, otherwise none."""
        return () if self.is_draft or self._is_edited else self.all

    @property
    def own(self) -> Release | None:
        """The release that matches the running code."""
        return self.usable[-1] if self.usable else None

    def explain_missing(self, release: Release) -> str:
        """Explain why a release is not usable, and what to do about it."""
        uses = f"the cluster uses release {release.number} of the app"
        if release in self.all:
            return f"{uses}, and this State is not a release: run the code that was released last"
        return (
            f"{uses}, which this program lacks: update it, or restore {release_name(release)} with "
            "`wraft web release`"
        )

    def load(self, release: Release) -> Any:
        """Import a release and return its empty state. Exceptions from its code propagate."""
        copy = self._import(release)
        module, _, name = copy.STATE.partition(":")
        return attrgetter(name)(import_module(f"{copy.__name__}.{module}"))()

    def is_amended_after(self, release: Release) -> bool:
        """Whether a later release has deliberately changed how the log replays."""
        return any(self._import(one).AMENDS for one in self.usable if one.number > release.number)

    def _import(self, release: Release) -> ModuleType:
        return import_module(f"{self._package}.{RELEASES}.{release_name(release)}")

    def _is_latest(self, module: str) -> bool:
        folder = Path(next(iter(sys.modules[self._package].__path__)))
        if sys.platform == "emscripten" or _file_of(module, folder) is None:
            return True  # The build has already compared them, or only bytecode is available.
        return is_released(extract(module, folder), folder / RELEASES)


releases_of: Final[Callable[[type], Releases]] = cache(Releases)
"""Returns the cached ``Releases`` of a State class."""


def stored_version(state: object) -> int:
    """Return the version recorded in this State's snapshots and files, which ``migrate`` gets."""
    releases = releases_of(type(state))
    if not releases.all:
        return getattr(state, "state_version", 0)
    return releases.all[-1].number + releases.is_draft  # A draft will become the next release.


def releases_in(folder: Path) -> list[Release]:
    """Return the releases in a ``_releases`` folder, oldest first."""
    names = {path.parent.name for path in folder.glob("*/__init__.py*")}
    matches = filter(None, map(RELEASE_NAME.fullmatch, sorted(names)))
    return sorted((Release(int(one[1]), one[2]) for one in matches), key=attrgetter("number"))


def release_name(release: Release) -> str:
    """Return the name of a release's folder."""
    return f"r{release.number}_{release.hash}"


def is_released(files: Mapping[str, str], folder: Path) -> bool:
    """Whether this code is the latest release. If two share the highest number, neither is."""
    releases = releases_in(folder)
    latest = [release_name(one) for one in releases if one.number == releases[-1].number]
    return len(latest) == 1 and is_same_code(
        files, read_release(folder / latest[0]) | {"__init__.py": ""}
    )


# --- the code of a release ------------------------------------------------------------------------


def extract(module: str, package: Path) -> dict[str, str]:
    """Return the files of a release by their paths in its folder, such as "shop/state.py".

    These are the State's module and everything it imports from its package, without comments,
    docstrings and view code. Their imports of each other are relative.

    :param package: the folder of the top-level package of ``module``
    :raises SyntaxError: a file is not valid Python
    """
    files: dict[str, str] = {}
    wanted = [module]
    while wanted:
        path = _file_of(wanted.pop(), package)
        if path is not None and (name := path.relative_to(package.parent).as_posix()) not in files:
            statements = ast.parse(path.read_bytes(), path).body
            copier = _Copier(name.split("/")[:-1], package)
            tree = copier.visit(ast.Module(list(_without_view(statements)), []))
            files[name] = ast.unparse(tree) + "\n"
            wanted += copier.imported
    for name in list(files):
        for parent in Path(name).parents:
            files.setdefault((parent / "__init__.py").as_posix(), "")
    return dict(sorted(files.items()))


def read_release(folder: Path) -> dict[str, str]:
    """Return the files of a saved release, as ``extract`` does."""
    paths = sorted(folder.rglob("*.py"))
    return {one.relative_to(folder).as_posix(): one.read_text(encoding="utf-8") for one in paths}


def is_same_code(one: Mapping[str, str], other: Mapping[str, str]) -> bool:
    """Whether the files are equal apart from comments and layout, which varies between Pythons."""
    return one.keys() == other.keys() and all(
        ast.dump(ast.parse(one[name])) == ast.dump(ast.parse(other[name])) for name in one
    )


def _file_of(module: str, package: Path) -> Path | None:
    top, *parts = module.split(".")
    path = package.joinpath(*parts)
    files = [path / "__init__.py"] + [path.with_suffix(".py")] * bool(parts)
    return next((one for one in files if top == package.name and one.is_file()), None)


def _without_view(statements: list[ast.stmt]) -> Iterator[ast.stmt]:
    """Omit statements that use the browser or the view layer, even indirectly."""
    names = {statement: _names_in(statement) for statement in statements}
    view = set(filter(_imports_view, statements))
    while True:
        defined = {name for statement in view for name in names[statement][0]}
        more = {statement for statement in statements if names[statement][1] & defined}
        if more <= view:
            return (statement for statement in statements if statement not in view)
        view |= more


def _imports_view(statement: ast.stmt) -> bool:
    return any(
        f"{getattr(node, 'module', None) or ''}.{alias.name}.".lstrip(".").startswith(
            _VIEW_PACKAGES
        )
        for node in ast.walk(statement)
        if isinstance(node, ast.Import) or (isinstance(node, ast.ImportFrom) and not node.level)
        for alias in node.names
    )


def _names_in(statement: ast.stmt) -> tuple[set[str], set[str]]:
    """Return the global names that a statement defines, and those that it uses."""
    nodes = list(ast.walk(statement))
    names = [node for node in nodes if isinstance(node, ast.Name)]
    local = {node.id for node in names if isinstance(node.ctx, ast.Store)}
    local |= {node.arg for node in nodes if isinstance(node, ast.arg)}
    match statement:
        case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name) | ast.ClassDef(name=name):
            defined = {name}
        case ast.Assign(targets=[ast.Name(name)]) | ast.AnnAssign(target=ast.Name(name)):
            defined = {name}
        case _:
            aliases = [node for node in nodes if isinstance(node, ast.alias)]
            defined = {alias.asname or alias.name.partition(".")[0] for alias in aliases}
    return defined, {node.id for node in names} - local


class _Copier(ast.NodeTransformer):
    """Drops docstrings, and points the imports of the app's modules at their copies.

    :param folders: the module's parent folders, starting with its top-level package
    """

    def __init__(self, folders: list[str], package: Path) -> None:
        self.imported: list[str] = []
        self._folders = folders
        self._package = package
        self._level = len(folders) + 1

    def generic_visit(self, node: ast.AST) -> ast.AST:
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef):
            node.body = [
                one
                for one in node.body
                if not (isinstance(one, ast.Expr) and isinstance(one.value, ast.Constant))
            ] or [ast.Pass()]
        return super().generic_visit(node)

    def visit_ImportFrom(self, node: ast.ImportFrom) -> ast.AST:
        module = resolve_name("." * node.level + (node.module or ""), ".".join(self._folders))
        if module.partition(".")[0] != self._package.name:
            return node
        for alias in node.names:
            inner = f"{module}.{alias.name}"
            self.imported.append(inner if _file_of(inner, self._package) else module)
        return ast.ImportFrom(module, node.names, self._level)

    def visit_Import(self, node: ast.Import) -> list[ast.AST]:
        made: list[ast.AST] = []
        for alias in node.names:
            parts = alias.name.split(".")
            if parts[0] != self._package.name:
                made.append(ast.Import([alias]))
                continue
            # `import a.b` binds `a`, which gets the attribute `b` when that is imported.
            steps = [(parts, alias.asname)] if alias.asname else [(parts, "_"), (parts[:1], None)]
            for (*above, last), asname in steps:
                self.imported.append(".".join([*above, last]))
                names = [ast.alias(last, asname)]
                made.append(ast.ImportFrom(".".join(above) or None, names, self._level))
        return made
