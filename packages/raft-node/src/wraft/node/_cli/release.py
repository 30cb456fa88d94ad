"""`wraft release` for a State that is given by its name."""

import shutil
import subprocess
import sys
from collections.abc import Sequence
from importlib.metadata import entry_points
from pathlib import Path

import click

from wraft.core.errors import InvalidState
from wraft.core.unstable import (
    RELEASES,
    Mode,
    ReleaseError,
    importing_state,
    release_state,
    releases_of,
    restore_releases,
)
from wraft.node._errors import UnknownState
from wraft.node._member.state_loader import GROUP, load_state


def release(name: str, directories: Sequence[Path], discard: Sequence[str], mode: Mode) -> None:
    """Release a State, after restoring the code that these data directories have."""
    _check_not_a_folder(name)
    try:
        with importing_state(name):  # The checks import the other States in the folder, too.
            state = load_state(name)
            _check_nothing_private(type(state))
            restore_releases(type(state), directories, discard, print)
            release_state(state, name, print, mode)
            if mode == "check" and not releases_of(type(state)).is_released:
                raise ReleaseError(
                    f"{name} has unreleased changes: run `wraft release {name}`, and commit the "
                    f"{RELEASES} folder. If you have done so, your package omits it"
                )
    except (ReleaseError, InvalidState, UnknownState, OSError) as error:
        raise click.ClickException(str(error)) from error


def _check_not_a_folder(name: str) -> None:
    """`wraft release` passes on every name that is not a web app, even the default `.`."""
    folder = next(filter(Path.is_dir, (Path(name), Path("apps", name))), None)
    if folder is None or ":" in name or name in entry_points(group=GROUP).names:
        return
    file = folder.resolve() / "pyproject.toml"
    reason = "has no [tool.wraft] table" if file.is_file() else "does not exist"
    raise click.ClickException(
        f"{file} {reason}, so this is not a web app. To release another State, name it: "
        "wraft release module:Class"
    )


def _check_nothing_private(kind: type) -> None:
    """A release is committed, so it must not copy values from a file such as local settings."""
    code = releases_of(kind).code
    if code is None or _is_ignored_by_git(kind.__module__):  # Then its releases are ignored, too.
        return
    for file, module in code.modules().items():
        if code.files[file].strip() and _is_ignored_by_git(module):
            raise ReleaseError(
                f"The State imports {file}, which is git-ignored and must stay private. Move "
                "what the State needs into a committed file, and pass secrets to a command instead"
            )


def _is_ignored_by_git(module: str) -> bool:
    file = getattr(sys.modules.get(module), "__file__", None)
    git = shutil.which("git")
    if file is None or git is None:
        return False
    path = Path(file).resolve()
    command = [git, "check-ignore", "--quiet", "--", path.name]
    done = subprocess.run(  # noqa: S603 - only git, and no shell
        command, cwd=path.parent, capture_output=True, check=False
    )
    return done.returncode == 0
