"""Makes a release of an app whose State has changed: see `wraft.core._state_machine.releases`.

This imports the app, so `inspection` runs it in another process.
"""

from __future__ import annotations

import hashlib
import importlib
import json
import pkgutil
import re
import runpy
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from types import ModuleType
from typing import Any, Final, Literal
from unittest.mock import MagicMock

from wraft.core.unstable import (
    RELEASES,
    commands_of,
    difference,
    extract,
    read_release,
    release_name,
    releases_in,
    releases_of,
    serializer_of,
    types_of_apply,
)
from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.history import add_release, release_command, write_files
from wraft.web._tools.builder.migration import Loaded, check_migration
from wraft.web._tools.builder.project import App, private_in

_HEADER: Final = """\
# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
"""

_INTROSPECTION: Final = re.compile(
    r"\b(__(doc|file|import|module|package|path)__|getdoc|importlib|pkgutil|sys\.modules)\b"
    r"|__subclasses__|(?<!getLogger\()(?<!\.)__name__(?! == '__main__')"
)


Mode = Literal["check", "release", "amend"]
"""Whether to write nothing, to add a release if needed, or to also accept edits to earlier ones."""


def make_release(app: App, say: Say, mode: Mode = "release") -> None:
    """Check the app's releases, and add one if its State differs from the latest.

    :raises BuildError: the State cannot be pinned, or could lose data. Nothing was written
    """
    state = _find_state(app)
    kind, source = type(state), app.folder / "src"
    package = _package_of(kind, source)
    folder, reference = package / RELEASES, f"{kind.__module__}:{kind.__qualname__}"
    if not package.is_dir():
        if releases_of(kind).all and not releases_of(kind).own:
            raise BuildError(f"{reference} has unreleased changes: release its own app first")
        say(
            f"warning: {app.name} gets no releases, because {reference} is not in a package in "
            f"{source}. A change to its commands would also change existing data"
        )
        return
    _check_state(state)
    saved, edited = _read_releases(folder, may_be_edited=mode == "amend")
    files, earlier = extract(kind.__module__, package), list(saved.values())
    for name in edited:
        check_migration(earlier, saved[name], say)
    if (own := releases_of(kind).own) and not edited:
        _compare_modules(files, f"{package.name}.{RELEASES}.{release_name(own)}")
        check_migration(earlier, earlier[-1], lambda _: None)  # A merge may have added releases.
        if mode != "check":
            say(f"{app.name} has no changes since release {own.number}")
        return
    if mode == "check":
        raise BuildError(
            f"Its State has unreleased changes: run `{release_command(app)}`, and commit {folder}"
        )
    _check_code(files, package)
    files["__init__.py"] = f"STATE = {reference!r}\nAMENDS = {edited!r}\n"
    files = {name: _HEADER + text for name, text in files.items()}
    number = earlier[-1].number + 1 if earlier else 1
    with tempfile.TemporaryDirectory() as scratch:
        write_files(copy := Path(scratch, "_new_release"), files)
        sys.path.append(scratch)
        _load(copy.name, "The copy of the State, which has no view code,")
        _compare_modules(files, copy.name)
    check_migration(earlier, Loaded(number, state, files), say)  # Errors name the author's files.
    write_files(folder, {"__init__.py": _HEADER})
    add_release(folder / f"r{number}_{_checksum(files)}", files)
    say(f"made release {number} of {app.name}: commit {folder}")


def _package_of(kind: type, source: Path) -> Path:
    package = source / kind.__module__.partition(".")[0]
    for other in source.glob(f"*/{RELEASES}"):
        if other.parent != package and releases_in(other):
            raise BuildError(f"{other} has releases, so define the State in that package")
    if package.with_suffix(".py").is_file():
        raise BuildError(f"Releases need a package: move {package}.py to {package / '__init__.py'}")
    return package


def _find_state(app: App) -> Any:
    """Return the page's empty state, with mocks for the modules that only a browser has."""
    mocked: list[str] = []
    try:
        while True:
            try:
                return pkgutil.resolve_name(app.entry)().make_state()
            except ModuleNotFoundError as error:
                name = error.name or ""
                if name in mocked or name.partition(".")[0] == re.split("[.:]", app.entry)[0]:
                    raise
                mocked.append(name)
                sys.modules[name] = MagicMock()
    finally:
        for name in mocked:  # The State itself must work without them.
            del sys.modules[name]


def _check_state(state: Any) -> None:
    kind, name = type(state), type(state).__name__
    methods = commands_of(kind).values()
    if getattr(kind, "state_version", 0) or any(method.latest_version for method in methods):
        raise BuildError(
            f"Remove `state_version` and `since=` from {name}: a page has releases instead"
        )
    try:
        found = difference(state, kind(), name)
    except TypeError as error:
        found = str(error)
    if found:
        raise BuildError(
            f"The app must start with the same state as `{name}()` ({found}). Put the initial "
            "values into the defaults of its fields, and use no clock or random numbers there"
        )


def _check_code(files: Mapping[str, str], package: Path) -> None:
    """Reject code that would behave differently in the copy, or import code that is not copied."""
    for file in filter(private_in(package.parents[1]), map(package.parent.joinpath, files)):
        raise BuildError(f"The State imports {file}, which is git-ignored and must stay private")
    for path, text in files.items():
        for name in re.findall(r"^ *(?:from|import) (\w+)", text, re.MULTILINE):
            if (package.parent / name).is_dir() or (package.parent / f"{name}.py").is_file():
                raise BuildError(
                    f"The State imports {name}: move that into {package} to have it saved"
                )
        if found := _INTROSPECTION.search(text):
            raise BuildError(
                f"{path} uses {found[0]}, which would behave differently in the saved copy of the "
                "State. Write data and text as Python constants, and use `import` statements. If "
                "only the view needs it, move it to another module"
            )


def _compare_modules(files: Mapping[str, str], prefix: str) -> None:
    """Reject a copy that lacks something which view code adds to the State's modules."""
    for path, text in files.items():
        name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
        if not text.removeprefix(_HEADER) or name not in sys.modules:
            continue
        module, copy = sys.modules[name], importlib.import_module(f"{prefix}.{name}")
        ours, saved = _variables(module), _variables(copy)
        others = "".join(files[other] for other in files if other != path)
        lost = [key for key in saved if ours.get(key, saved[key]) != saved[key]]
        lost += [
            key
            for key, value in vars(module).items()
            if not (hasattr(copy, key) or isinstance(value, ModuleType))
            and re.search(rf"(\w\.|\.{name} import .*\b){key}\b", others)
        ]
        if lost:
            raise BuildError(
                f"{name}.{lost[0]} is missing or different in the saved copy of the State, which "
                "has only the modules that the State imports, without view code. Define it "
                "completely in those modules, and move whatever uses wraft.web or js elsewhere"
            )


def _variables(module: ModuleType) -> dict[str, object]:
    """Return the constants and the sizes of the tables in a module and in its classes."""
    found = dict(vars(module))
    for name, value in vars(module).items():
        if isinstance(value, type) and value.__module__ == module.__name__:
            found |= {f"{name}.{key}": one for key, one in vars(value).items()}
    return {
        key: len(value) if isinstance(value, dict | list | set) else repr(value)
        for key, value in found.items()
        if "__" not in key and isinstance(value, dict | list | set | str | int | float | None)
    }


def _read_releases(
    folder: Path, *, may_be_edited: bool
) -> tuple[dict[str, Loaded], dict[str, str]]:
    """Return the releases, oldest first, and the checksums of the edited ones, both by name."""
    releases = {release_name(one): one for one in releases_in(folder)}
    checksums = {name: one.hash for name, one in releases.items()}
    for name in releases:
        checksums |= runpy.run_path(str(folder / name / "__init__.py")).get("AMENDS", {})
    saved, edited = {}, {}
    for name, release in releases.items():
        files = read_release(folder / name)
        if (found := _checksum(files)) != checksums[name]:
            if not may_be_edited:
                raise BuildError(
                    f"{folder / name} was edited, which could change existing data: restore it "
                    "from version control. If the edit is deliberate, run `wraft web release "
                    "--amend`"
                )
            edited[name] = found
        state = _load(f"{folder.parent.name}.{RELEASES}.{name}", f"Release {name}")
        saved[name] = Loaded(release.number, state, files)
    return saved, edited


def _load(copy: str, title: str) -> Any:
    """Return the empty state of the copy in this package."""
    try:
        state = pkgutil.resolve_name(f"{copy}.{importlib.import_module(copy).STATE}")()
        types_of_apply(state)
        serializer_of(state, 0)
    except Exception as error:
        raise BuildError(
            f"{title} cannot be loaded: {error!r}. The State must be a top-level class that uses "
            "neither wraft.web nor js, and all that its module imports must be installed here"
        ) from error
    return state


def _checksum(files: Mapping[str, str]) -> str:
    """Leading comments do not count, because tools insert licence headers there."""
    code = [(name, re.sub(r"\A(#.*\n|\n)*", "", files[name]).rstrip()) for name in sorted(files)]
    return hashlib.sha256(json.dumps(code).encode()).hexdigest()[:16]
