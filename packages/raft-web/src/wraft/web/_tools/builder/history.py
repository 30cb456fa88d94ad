"""Finds the releases that an app has lost, for example to `git revert`, and restores them.

Any release that was committed or built may have been deployed, so stored data may need it.
A discard declares that it was not, which outweighs a commit, but not a site that has the release.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

from wraft.core.unstable import (
    RELEASES,
    ReleaseError,
    ReleaseFolders,
    read_text,
)
from wraft.transport.common import JsonDecoder
from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.project import App

RECORD: Final = "releases.json"
"""The file next to an app's page that has the files of its releases, by their paths in `src`."""


def record_of(app: App) -> str:
    """Return the content of `RECORD`."""
    try:
        return json.dumps(_folders(app).files())
    except ReleaseError as error:
        raise BuildError(f"{app.name}: {error}") from error


def _folders(app: App) -> ReleaseFolders:
    return ReleaseFolders(app.folder / "src")


def check_history(app: App, site: Path | None, say: Say) -> None:
    """Check that the app still has every release that may have been deployed.

    :raises BuildError: the app lacks a release that git or this site has
    """
    if site and any(map(_folders(app).is_missing, _files_in_site(app, site))):
        raise BuildError(
            f"{_explain_loss(app, site)} `{release_command(app)} --from {site}`. Only if that site "
            f"was never deployed, delete {_record_in(app, site)} instead"
        )
    if lost := _lost_in_git(app, say):
        raise BuildError(
            f"{_explain_loss(app, 'the git history')} `{release_command(app)}`. Only if they were "
            f"never deployed, add `--discard {' '.join(_names_of(lost))}`"
        )


def _explain_loss(app: App, place: Path | str) -> str:
    return (
        f"{app.name} lacks releases that {place} has, so it could not open data that uses them. "
        "To restore them, run"
    )


def _names_of(files: Iterable[str]) -> list[str]:
    """Return the names of the releases that these files belong to."""
    return sorted({file.split("/")[2] for file in files})


def release_command(app: App) -> str:
    """Return the command that releases this app from the current folder."""
    folder = app.folder.resolve()
    here = Path.cwd()
    path = folder.relative_to(here) if folder.is_relative_to(here) else folder
    return f"wraft release {path}".removesuffix(" .")


def restore(app: App, sites: Sequence[Path], discard: Sequence[str], say: Say) -> None:
    """Restore lost releases from git, discard those that match a pattern, and restore these sites'.

    The sites come last, so that a release which was deployed never ends up discarded.
    """
    deployed: dict[str, str] = {}
    for site in sites:
        if not _record_in(app, site).is_file():
            raise BuildError(f"--from {site}: neither a site of {app.name} nor its {RECORD}")
        deployed |= _files_in_site(app, site)
    _restore_missing(app, _lost_in_git(app, say), say)
    try:
        _folders(app).discard(discard, say)
    except ReleaseError as error:
        raise BuildError(f"{app.name}: {error}") from error
    finally:  # An earlier pattern may already have deleted some.
        _restore_missing(app, deployed, say)


def _restore_missing(app: App, files: Mapping[str, str], say: Say) -> None:
    folders = _folders(app)
    missing = {name: text for name, text in files.items() if folders.is_missing(name)}
    folders.restore(missing)
    for name in _names_of(missing):
        say(f"restored {name} of {app.name}")


def _record_in(app: App, site: Path) -> Path:
    return site if site.is_file() else site / app.name / RECORD


def _files_in_site(app: App, site: Path) -> dict[str, str]:
    path = _record_in(app, site)
    if not path.is_file():
        return {}
    try:
        return JsonDecoder(dict[str, str]).decode(read_text(path, BuildError))
    except ValueError as error:
        raise BuildError(f"{path} is not a {RECORD} that a build wrote: {error}") from error


def _lost_in_git(app: App, say: Say) -> dict[str, str]:
    """Search only the ancestors of HEAD, because other branches may never be merged."""
    source = app.folder.resolve() / "src"
    root = next((folder for folder in source.parents if (folder / ".git").exists()), None)
    if root is None:
        return {}

    def is_lost(name: str) -> bool:
        return _folders(app).is_missing(name) and not _folders(app).is_discarded(name)

    def is_ours(folder: Path, name: str) -> bool:
        """Whether a file is in this app, or where its package was before the app was moved."""
        package = name.partition("/")[0]
        return folder == source or (
            (source / package).is_dir() and not any((folder / package).glob("*.py"))
        )

    def git(arguments: str, *paths: str) -> str:
        command = ["git", "-c", "core.quotePath=false", *arguments.split(), *paths]
        return subprocess.check_output(command, cwd=root, encoding="utf-8")  # noqa: S603 - no shell

    try:
        if git("rev-parse --is-shallow-repository").strip() == "true":
            say("warning: a shallow clone can hide a lost release: run `git fetch --unshallow`")
        log = git(
            "log --full-history --topo-order --root -m --no-renames --no-follow --diff-filter=AM "
            f"--name-only --format=%x00%H --ignore-missing HEAD -- */{RELEASES}/*"
        )
        lost = {}
        for commit, *paths in map(str.splitlines, reversed(log.split("\0")[1:])):
            for path in paths:
                folder, _, name = f"./{path}".rpartition("/src/")
                if is_lost(name) and is_ours(root / folder / "src", name):
                    lost[name] = f"{commit}:{path}"
        return {name: git("show", blob) for name, blob in lost.items()}
    except ReleaseError as error:
        raise BuildError(f"{app.name}: {error}") from error
    except (OSError, UnicodeError, subprocess.CalledProcessError) as error:
        say(f"warning: the git history was not searched for lost releases: {error}")
        return {}
