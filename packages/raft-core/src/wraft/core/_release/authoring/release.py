"""Saves a State's code as a release, after checking that the copy behaves like the original."""

import inspect
import pkgutil
import re
import shlex
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from importlib.util import decode_source
from pathlib import Path
from typing import Any, Literal

from wraft.core._commands import check_class, state_problems
from wraft.core._files.sources import RELEASES, sources_of
from wraft.core._release.authoring import Loaded, ReleaseError, Say, run_checks
from wraft.core._release.authoring.clients import check_clients
from wraft.core._release.authoring.compatibility import (
    check_app_name,
    check_migration,
)
from wraft.core._release.authoring.folder import (
    add_release,
    discard_releases,
    discarded_in,
    write_files,
)
from wraft.core._release.authoring.steps import Saved, check_branches
from wraft.core._release.catalog import (
    Copy,
    Releases,
    app_name_of_class,
    copies_in,
    read_release,
    release_name,
)
from wraft.core._release.fingerprint import Code
from wraft.core._release.live_globals import DIFFERS, differing_global
from wraft.core._release.rules import refusal, release_problems
from wraft.core._types import Release
from wraft.core._values.equality import difference
from wraft.core._values.serializer import serializer_of
from wraft.core.errors import InvalidState

Mode = Literal["check", "release", "amend"]
"""Whether to write nothing, to add a release if needed, or to also accept edits to earlier ones."""


def release_state(state: Any, title: str, say: Say, mode: Mode = "release") -> None:
    """Check a State's releases, and add one if its code differs from the latest.

    :param title: what messages call it
    :raises ReleaseError: the State cannot be saved, or could lose data. Nothing was written
    """
    kind = type(state)
    releases = Releases(kind)
    folder, home = _place_of(kind)
    if (code := releases.code) is None:
        raise ReleaseError(f"{title} must be a top-level class in a source file")
    problems = state_problems(state, may_have_data=True) + release_problems(releases, kind, code)
    if problems:
        raise ReleaseError(str(refusal(kind, problems)))
    _check_initial_state(state)
    _check_not_moved(kind, releases, folder, home)
    if not releases.all:
        _check_not_renamed(state, copies_in(folder, home))
    amends = _edited(releases, may_be_edited=mode == "amend")
    saved = {
        copy.folder.name: Loaded(release.number, _load(copy, f"Release {copy.folder.name}"))
        for release, copy in releases.copies.items()
    }
    earlier = list(saved.values())
    branches = {
        copy.folder.name: Saved(release.number, type(saved[copy.folder.name].state), copy.read())
        for release, copy in releases.copies.items()
    }
    check_branches(kind, branches)
    for name in amends:
        check_migration(earlier, saved[name], say)
    if releases.is_released and not amends:
        _compare_modules(kind, code, releases.copies[releases.all[-1]])
        # A merge may have added releases.
        check_migration(earlier, earlier[-1], lambda _: None, is_saved=True)
        if mode != "check":
            say(f"{title} has no changes since release {releases.number}")
    elif mode != "check":
        _check_name_is_free(kind, code, releases)
        release = Release(releases.next_number, code.fingerprint())
        files = releases.files(amends)
        _check_copy(kind, code, files)
        new = Loaded(release.number, state)
        run_checks(
            partial(check_migration, earlier, new, say), partial(check_clients, earlier, new, say)
        )
        add_release(folder / release_name(release), files)
        say(f"made release {release.number} of {title}: commit {folder}")
        if amends:
            say(
                "warning: members will replay their logs with the amended code, and refuse to "
                "serve if the result differs. Back up, and stop ALL processes cleanly before you "
                "start one with it"
            )


def restore_releases(kind: type, others: Sequence[Path], discard: Sequence[str], say: Say) -> None:
    """Discard the State's releases that match a pattern, and restore missing or edited ones.

    :raises ReleaseError: a folder has none, or a pattern matches none
    """
    folder, home = _place_of(kind)
    app = app_name_of_class(kind)
    found: dict[Release, Path] = {}
    for other in others:
        if not (copies := copies_in(other / RELEASES, home)):
            raise ReleaseError(
                f"--from {other}: it has no copy of the code. Use the data directory of a member "
                "that ran the earlier code, or check that code out and release it first"
            )
        for release, copy in copies.items():
            check_app_name(copy.app, kind)
            found[release] = copy.folder
    own = [copy.folder for copy in copies_in(folder, home).values() if copy.app == app]
    discard_releases(own, discard, say)
    releases = Releases(kind)
    edited = _edited(releases, may_be_edited=True) if found else {}
    for release, source in found.items():
        if not releases.saved_as(release) or source.name in edited:
            add_release(folder / source.name, read_release(source))
            say(f"restored {source.name}")


def _place_of(kind: type) -> tuple[Path, str]:
    """Return the folder of a State's releases, and `Sources.home`."""
    if (sources := sources_of(kind)) is None:
        raise ReleaseError(f"{kind.__name__} has no source file")
    return sources.folder / RELEASES, sources.home


def _check_initial_state(state: Any) -> None:
    name = type(state).__name__
    try:
        found = difference(state, type(state)(), name)
    except TypeError as error:
        found = str(error)
    if found:
        raise ReleaseError(
            f"The app must start with the same state as `{name}()` ({found}). Put the initial "
            "values into the defaults of its fields, and use no clock or random numbers there"
        )


def _check_not_renamed(state: Any, others: Mapping[Release, Copy]) -> None:
    """If the class of another app in the folder is gone, this one is taken to replace it."""
    for app, reference in {copy.app: copy.state for copy in others.values()}.items():
        try:
            exists = app_name_of_class(pkgutil.resolve_name(reference)) == app
        except ImportError, AttributeError:
            exists = False
        if not exists:
            check_app_name(app, type(state))


def _check_name_is_free(kind: type, code: Code, releases: Releases) -> None:
    """Refuse to become the next release of another State, whose data this one would take over."""
    if not releases.all or (reference := releases.copies[releases.all[-1]].state) == code.state:
        return
    try:
        other = pkgutil.resolve_name(reference)
    except ImportError, AttributeError:
        return  # It was moved or renamed.
    is_same = (inspect.getfile(other), other.__qualname__) == (
        inspect.getfile(kind),
        kind.__qualname__,
    )
    if not is_same and app_name_of_class(other) == releases.app:
        raise ReleaseError(
            f'{code.state} and {reference} are both named "{releases.app}", so they would share '
            f"their releases. If {code.state} is a new State, add a line such as "
            f'`app_name = "Other{releases.app}"` to its class. If it replaces {reference}, delete '
            "that class"
        )


def _check_not_moved(kind: type, releases: Releases, folder: Path, home: str) -> None:
    """Refuse to start again at release 1 if the State has left its releases behind."""
    file = Path(inspect.getfile(kind)).resolve()
    root = file.parents[kind.__module__.count(".") + (file.stem == "__init__")]
    is_project = (root / "pyproject.toml").exists() or (root / ".git").exists()
    roots = {root, root / "src", root.parent if root.name == "src" and not is_project else root}
    nearby = {
        other for place in roots for other in (place / RELEASES, *place.glob(f"*/{RELEASES}"))
    }
    known = {*map(release_name, releases.all), *discarded_in(folder)}
    for other in sorted(nearby - {folder.resolve()}):
        left = [
            copy.folder
            for copy in copies_in(other, home).values()
            if copy.app == releases.app and copy.folder.name not in known
        ]
        if left and not _still_defines(other, copies_in(other, home).values(), releases.app):
            paths = " ".join(shlex.quote(str(path)) for path in left)
            raise ReleaseError(
                f"{releases.app} has moved, but its earlier releases are still in {other}, and "
                f"existing data needs them. Move them too: mkdir -p {shlex.quote(str(folder))} && "
                f"mv {paths} {shlex.quote(str(folder))}"
            )


def _still_defines(folder: Path, copies: Iterable[Copy], app: str) -> bool:
    """Whether these releases belong to another State with the same name, which is still there."""
    module, _, name = [copy.state for copy in copies if copy.app == app][-1].partition(":")
    definition = re.compile(rf"^class {name.partition('.')[0]}\b", re.MULTILINE)
    paths = (root.joinpath(*module.split(".")) for root in folder.parents[:3])
    files = (file for path in paths for file in (path / "__init__.py", Path(f"{path}.py")))
    return any(
        file.is_file() and definition.search(decode_source(file.read_bytes())) for file in files
    )


def _edited(releases: Releases, *, may_be_edited: bool) -> dict[str, str]:
    """Return the new fingerprints of the edited releases, by name."""
    edited = {}
    for release, copy in releases.copies.items():
        try:
            releases.require_unedited(release)
        except InvalidState as error:
            if not may_be_edited:
                raise ReleaseError(str(error)) from error
            edited[copy.folder.name] = copy.read().fingerprint()
    return edited


def check_releasable(kind: type) -> None:
    """Check that a saved copy of a State's code would work, without saving one.

    :raises ReleaseError: it would not
    """
    releases = Releases(kind)
    if releases.code is not None:
        if problems := release_problems(releases, kind, releases.code):
            raise ReleaseError(str(refusal(kind, problems)))
        _check_copy(kind, releases.code, releases.files())


def _check_copy(kind: type, code: Code, files: Mapping[str, str]) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        write_files(Path(scratch), files)
        copy = Copy(Path(scratch), _place_of(kind)[1])
        _load(copy, "The copy of the State")
        _compare_modules(kind, code, copy)


def _compare_modules(kind: type, code: Code, copy: Copy) -> None:
    if name := differing_global(kind, code, copy):
        raise ReleaseError(DIFFERS.format(name=name))


def _load(copy: Copy, title: str) -> Any:
    """Return the empty state of a copy."""
    try:
        state = copy.load()
        check_class(state)
        serializer_of(state)
    except Exception as error:
        raise ReleaseError(
            f"{title} cannot be loaded: {error!r}. {_why_not_loaded(error)}"
        ) from error
    return state


def _why_not_loaded(error: Exception) -> str:
    if isinstance(error, ImportError | AttributeError | NameError):
        return "The State must be a top-level class, and all that it imports must be installed here"
    return (
        "Each release imports its own copy of the State's code, so that code must not create or "
        "register anything outside itself. Do that in your program, with `node.observe_applied`"
    )
