"""Finds the source files of a State's author, and remembers them as they were imported.

The author's modules are those of the State's package, and whatever lies next to that package or
single module or elsewhere on `sys.path`, unless an installer put it there. Unlike
`reachable.Author`, this covers modules that were never imported, and fingerprints depend on it.
"""

import sys
from contextlib import suppress
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Final
from weakref import WeakKeyDictionary

RELEASES: Final = "_releases"
"""The folder with the saved copies of these sources."""


_IMPORTED: Final[WeakKeyDictionary[ModuleType, tuple[object, Path, bytes]]] = WeakKeyDictionary()
"""Each module's `__spec__`, which a reload replaces, and its file and source."""


class Sources:
    """The author's modules.

    :param module: the name of the State's module
    :param root: the folder from which that name is imported
    """

    def __init__(self, module: str, root: Path) -> None:
        self.module, self.root = module, root
        parts = module.split(".")
        names = (".".join(parts[: end + 1]) for end in range(len(parts)))
        package = next((name for name in names if any(self._path(name).glob("__init__.py*"))), None)
        self.home = package or module
        """The outermost package that is not a namespace package, or else the single module."""
        self.folder = self._path(package) if package else self._path(module).parent
        self.known: set[str] = set()
        """Other modules that count as the author's even if they are installed."""
        self._all_roots = [root, *(Path(entry).absolute() for entry in sys.path)]
        self._own_roots: list[Path] = []
        if not _is_installed(root):
            self._own_roots = [root for root in self._all_roots if not _is_installed(root)]
        self._imported: dict[Path, bytes] = {}

    def file_of(self, module: str) -> Path | None:
        """Return the file of a module, if it is the author's."""
        for root in self._roots_for(module):
            path = root.joinpath(*module.split("."))
            for file in path / "__init__.py", path.with_name(f"{path.name}.py"):
                if file in self._imported or _is_file(file):
                    return file
        return None

    def read(self, file: Path) -> bytes:
        """Return what a file had when it was imported, or else what it has now."""
        return self._imported[file] if file in self._imported else file.read_bytes()

    def remember(self, main: ModuleType) -> None:
        """Read the State's module and the author's other imported modules, once each."""
        roots = {root.as_posix() for root in self._own_roots}
        for name, module in list(sys.modules.items()):
            file = vars(module).get("__file__") if type(module) is ModuleType else None
            if not file or not file.endswith(".py"):
                continue
            is_in_home = f"{name}.".startswith(f"{self.home}.")
            root = file.replace("\\", "/").rpartition("/" + name.replace(".", "/"))[0]
            if module is main or is_in_home or (root in roots and self._roots_for(name)):
                with suppress(OSError):
                    if not _is_remembered(module):
                        path = Path(file).absolute()
                        _IMPORTED[module] = module.__spec__, path, path.read_bytes()
                    _, path, source = _IMPORTED[module]
                    self._imported[path] = source

    def _roots_for(self, module: str) -> list[Path]:
        """Return the folders in which a module of this name would be the author's."""
        top = module.partition(".")[0]
        if f"{module}.".startswith(f"{self.home}."):
            return [self.root]
        if module in self.known:
            return self._all_roots
        if top in {"wraft", "msgspec"}:
            return []
        return self._own_roots

    def _path(self, module: str) -> Path:
        return self.root.joinpath(*module.split("."))


def sources_of(kind: type) -> Sources | None:
    """Return the modules around a class, or None if its own has no file."""
    module = sys.modules.get(kind.__module__)
    if module is None or not (file := getattr(module, "__file__", None)):
        return None
    path = Path(file).absolute().with_suffix("")
    if path.name == "__init__":
        path = path.parent
    parts = tuple(getattr(module.__spec__, "name", "").split("."))
    if path.parts[-len(parts) :] != parts:  # a script
        parts = (path.name,)
    sources = Sources(".".join(parts), path.parents[len(parts) - 1])
    sources.remember(module)
    return sources


def remember_sources(kind: type) -> None:
    """Call this during the import, because a deployment may replace the files afterwards."""
    if (module := sys.modules.get(kind.__module__)) and not _is_remembered(module):
        sources_of(kind)


def imported_source(module: ModuleType) -> bytes | None:
    """Return what a module's file had when it was imported, if that was remembered."""
    return _IMPORTED[module][2] if _is_remembered(module) else None


def is_in_archive(kind: type) -> bool:
    """Whether a class was imported from a zip file or a similar bundle, instead of a folder."""
    spec = getattr(sys.modules.get(kind.__module__), "__spec__", None)
    return bool(spec and spec.has_location and not Path(spec.origin).exists())


def root_of(module: str, file: Path) -> Path:
    """Return the folder from which the module in this file is imported."""
    path = file.parent if file.stem == "__init__" else file
    return path.parents[module.count(".")]


@cache
def _is_installed(root: Path) -> bool:
    if (root / "os.py").exists():  # the standard library
        return True
    return root.name.endswith("-packages") or any(root.glob("*.dist-info"))


def _is_remembered(module: ModuleType) -> bool:
    return module in _IMPORTED and _IMPORTED[module][0] is module.__spec__


def _is_file(path: Path) -> bool:
    """Compare the case on every file system, so that the class `Item` is not `item.py`."""
    named = path.parent if path.stem == "__init__" else path
    return path.is_file() and any(path.name == named.name for path in named.parent.iterdir())


def original_module(name: str) -> str | None:
    """Return the module of which a module in a saved release is a copy, or None for any other."""
    _, _, inside = name.partition(f".{RELEASES}.")
    return inside.partition(".")[2] or None
