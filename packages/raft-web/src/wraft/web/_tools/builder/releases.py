"""Makes a release of an app whose State has changed: see `wraft.core._release.catalog`.

This imports the app, so `inspection` runs it in another process.
"""

from __future__ import annotations

import pkgutil
import re
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

from wraft.core.errors import InvalidState
from wraft.core.unstable import (
    RELEASES,
    Mode,
    ReleaseError,
    ReleaseFolders,
    release_state,
    releases_of,
)
from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.history import release_command
from wraft.web._tools.builder.project import App, private_in


def make_release(app: App, say: Say, mode: Mode = "release") -> None:
    """Check the app's releases, and add one if its State differs from the latest.

    :raises BuildError: the State cannot be pinned, or could lose data. Nothing was written
    """
    state = _find_state(app)
    kind = type(state)
    source = app.folder / "src"
    package = _package_of(kind, source)
    try:
        releases = releases_of(kind)
    except InvalidState as error:
        raise BuildError(str(error)) from error
    reference = f"{kind.__module__}:{kind.__qualname__}"
    if not package.is_dir():
        if not releases.all:
            say(
                f"warning: {app.name} gets no releases, because {reference} is not in a package in "
                f"{source}. Run `wraft release {reference}` before you edit it"
            )
        elif not releases.is_released:
            raise BuildError(f"{reference} has unreleased changes: run `wraft release {reference}`")
        return
    _check_files(releases.code.files if releases.code else (), package)
    try:
        release_state(state, app.name, say, mode)
    except (ReleaseError, InvalidState) as error:
        raise BuildError(str(error)) from error
    if mode == "check" and not releases.is_released:
        raise BuildError(
            f"Its State has unreleased changes: run `{release_command(app)}`, and commit "
            f"{package / RELEASES}"
        )


def _package_of(kind: type, source: Path) -> Path:
    package = source / kind.__module__.partition(".")[0]
    for other in ReleaseFolders(source).packages():
        if other != package:
            raise BuildError(
                f"{other / RELEASES} has releases, so define the State in that package"
            )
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


def _check_files(files: Iterable[str], package: Path) -> None:
    """Reject code that the page would lack, or that a copy would publish."""
    paths = [package.parent / name for name in files]
    for file in filter(private_in(package.parents[1]), paths):
        raise BuildError(f"The State imports {file}, which is git-ignored and must stay private")
    for file in paths:
        if not file.is_relative_to(package):
            name = file.relative_to(package.parent)
            raise BuildError(f"The State imports {name}: move that into {package}")
