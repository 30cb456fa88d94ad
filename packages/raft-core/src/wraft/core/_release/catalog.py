"""Finds the saved releases of a State, and identifies the code that is running.

`wraft release` writes the releases into the State's package, or next to its single module::

    shop/_releases/r1_FINGERPRINT/__init__.py     APP, STATE = "shop.state:Shop", and AMENDS
    shop/_releases/r1_FINGERPRINT/shop/state.py

There is no index, so git merges two branches that each made a release 2 by keeping both.
`APP` tells apart the States that share a folder. `AMENDS` has the new fingerprints of earlier
releases that were deliberately edited. A copy is imported only when the log needs it.
"""

import re
import shlex
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache, cached_property
from hashlib import sha256
from importlib import import_module
from importlib.util import module_from_spec, spec_from_file_location
from operator import attrgetter
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from wraft.core._files.sources import RELEASES, original_module, sources_of
from wraft.core._files.text import read_text
from wraft.core._release.fingerprint import Code, extract
from wraft.core._types import DRAFT, Release
from wraft.core.errors import InvalidState

RELEASE_NAME: Final = re.compile(r"r(\d+)_([0-9a-f]{16})")
HEADER: Final = """\
# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
"""

_DECLARED: Final[dict[str, tuple[str, str]]] = {}
"""See `declare_fingerprint`."""


class Copy:
    """The folder of a saved release.

    :param home: the package or module under whose name it is imported
    """

    def __init__(self, folder: Path, home: str) -> None:
        self.folder = folder
        self.package = f"{home}.{RELEASES}.{folder.name}"
        manifest = min(folder.glob("__init__.py*"))
        spec = spec_from_file_location(self.package, manifest)
        if spec is None or spec.loader is None:
            raise InvalidState(f"{folder} lacks __init__.py: restore it from version control")
        self._module = module_from_spec(spec)
        try:
            spec.loader.exec_module(self._module)
        except (SyntaxError, ValueError) as error:
            raise InvalidState(
                f"{manifest} cannot be read ({error}): save it as UTF-8, or restore it from "
                "version control"
            ) from None
        self.app: str = self._module.APP
        self.state: str = self._module.STATE
        self.amends: Mapping[str, str] = self._module.AMENDS

    def read(self) -> Code:
        """Return the code that it has now."""
        files = read_release(self.folder)
        files.pop("__init__.py", None)
        return Code(self.state, files)

    def load(self) -> Any:
        """Import it and return its empty state. Exceptions from its code propagate."""
        sys.modules.setdefault(self.package, self._module)
        module, _, name = self.state.partition(":")
        return attrgetter(name)(import_module(f"{self.package}.{module}"))()


class Releases:
    """The identity of a State class's code, and its saved releases."""

    def __init__(self, kind: type) -> None:
        self.app = app_name_of_class(kind)
        self.is_draft = False
        self.objection = ""
        """What `check_state` has tolerated, because the code may already have data."""
        self.is_under_test = False
        """Whether the clusters that run it are discarded afterwards; see `require_number`."""
        self._converts_data = hasattr(kind, "migrate")
        self.converts_commands = hasattr(kind, "migrate_command")
        self.copies: dict[Release, Copy] = {}
        self._kind = kind
        sources = self._sources = None if original_module(kind.__module__) else sources_of(kind)
        if sources:
            copies = copies_in(sources.folder / RELEASES, sources.home)
            self.copies = {
                candidate: copy for candidate, copy in copies.items() if copy.app == self.app
            }
            if self.copies:
                sources.known.update(_modules_in(self.copies[next(reversed(self.copies))]))
        fingerprint = self._declared_fingerprint()
        if fingerprint is None and self.code is not None:
            _import_deferred(self.code, sys.modules[kind.__module__])
            fingerprint = self.code.fingerprint()
        self.all = tuple(self.copies)
        """The saved releases, oldest first."""
        self.next_number = self.all[-1].number + 1 if self.all else 1
        self.own = self._identify(fingerprint)
        """The saved release that matches the running code, or the one that it would become."""
        self.number = self.own.number if self.own else self.next_number
        self.usable: tuple[Release, ...] = (self.own,) if self.own else ()
        """What this program can run. Only released code can take over from earlier releases."""
        if self.own in self.all:
            self.usable = (
                *(candidate for candidate in self.all if candidate.number < self.number),
                *self.usable,
            )

    @cached_property
    def code(self) -> Code | None:
        """The running code, if it has source."""
        return extract(self._sources, self._kind.__qualname__) if self._sources else None

    @property
    def is_released(self) -> bool:
        """Whether this code is the latest release. If two share the highest number, neither is."""
        return bool(self.all) and self.usable == self.all

    @property
    def is_saved(self) -> bool:
        """Whether this code is one of the saved releases."""
        return self.own in self.all

    @property
    def pinned(self) -> Release | None:
        """What a cluster records if this program starts it."""
        return DRAFT if self.is_draft else self.own

    @property
    def own_folder(self) -> str:
        """Where `files` belong, relative to the folder that has the releases."""
        return f"{RELEASES}/{release_name(self.own)}" if self.own else ""

    def make_draft(self) -> None:
        """Neither pin nor verify the code, because it is being edited."""
        self.is_draft = True
        self.own = None
        self.usable = ()

    def saved_as(self, release: Release) -> Release | None:
        """Return the saved release with this code, if there is one.

        Code that ran without its folder took itself for release 1, but may have a higher number.
        """
        same = (candidate for candidate in self.all if candidate.hash == release.hash)
        return next((candidate for candidate in same if candidate.number >= release.number), None)

    def require_number(
        self, stored: Release | None, *, is_volatile: bool, data_directory: str = ""
    ) -> None:
        """Refuse to run unreleased code whose number is only a guess.

        Its folder may be missing or out of date. With too low a number, its data and its commands
        would later be converted a second time. Only a first version without hooks is safe.

        :param stored: the release in the member's journal
        :param is_volatile: the member stores nothing, so only its commands can outlast it
        :param data_directory: see `Advice`
        :raises InvalidState: the code must be released first
        """
        if self.is_draft or self.is_saved or self.is_under_test:
            return
        endangers_data = not is_volatile and (self.all or self._converts_data)
        if endangers_data or self.converts_commands:
            raise InvalidState(
                self.explain_missing(stored, data_directory)
                if stored and stored != self.own
                else f"{self._unreleased()}. For an experiment, pass draft=True or --draft"
            )

    def require_releasable(self, *, is_volatile: bool) -> None:
        """Refuse to start a real cluster with code that could not become its first release.

        That includes a State from a REPL or a notebook, which is edited all the time without any
        fingerprint noticing.

        :raises InvalidState: the State must be corrected, be in a file, or be a draft
        """
        if self.objection and not self.is_saved:
            raise InvalidState(self.objection)
        is_interactive = hasattr(sys, "ps1")  # IPython defines it too.
        if is_interactive and not (self.own or self.is_draft or self.is_under_test or is_volatile):
            raise InvalidState(
                f"{self.app} has no source file, so an edit could silently change its stored data. "
                "Move the class to a module and import it. For an experiment, pass draft=True"
            )

    def explain_missing(self, release: Release, data_directory: str = "") -> str:
        """Explain why a release is not usable, and what to do about it."""
        uses = f"the cluster uses release {release.number} of the app"
        if self.saved_as(release):
            return self._unreleased()
        if release.number > self.number:
            return f"{uses}, which this program lacks: update it, including its {RELEASES} folder"
        command, discard = self.command, ""
        if rivals := " ".join(release_name(o) for o in self.all if o.number >= release.number):
            discard = f". If no cluster has ever used {rivals}, add `--discard {rivals}`"
        if self.own and self.own.hash == release.hash:
            return (
                f"the cluster uses this code, but it is not in {RELEASES}. No data is lost: run "
                f"`{command}`{discard}. Then restart"
            )
        name = release_name(release)
        if release.number > 1:
            remedy = f"deploy the current {RELEASES} folder"
        elif data_directory and Path(data_directory, RELEASES, name).is_dir():
            remedy = f"run `{command} --from {shlex.quote(data_directory)}`{discard}. Then restart"
        else:
            remedy = (
                f"put that code back, and run `{command}`{discard}. Then redo the edit, and "
                "release again"
            )
        return (
            f"the State was edited, and its earlier code ({name}) is not in the {RELEASES} folder. "
            f"No data is lost: {remedy}. For other remedies, see "
            "docs/how_to/updates.md#if-you-edited-first"
        )

    def _unreleased(self) -> str:
        return (
            f"this State has unreleased changes, or its {RELEASES} folder is missing or out of "
            "date. No data is lost. If this code was released, deploy that folder with it. "
            f"Otherwise undo the changes, or run `{self.command}`. Then restart"
        )

    @property
    def command(self) -> str:
        """The shell command that releases this State."""
        return f"wraft release {self.code.state if self.code else 'STATE'}"

    def load(self, release: Release) -> Any:
        """Import a saved release and return its empty state. Exceptions from its code propagate.

        :raises InvalidState: it was edited
        """
        if self.code:
            self.require_unedited(release)
        return self.copies[release].load()

    def require_unedited(self, release: Release) -> None:
        """Check a release's saved code against its fingerprint.

        :raises InvalidState: a saved release was edited, and not amended
        """
        copy = self.copies[release]
        if copy.read().fingerprint() != self.fingerprint_of(release):
            raise InvalidState(
                f"{copy.folder} was edited, which could change existing data: restore it from "
                f"version control, or with `wraft release {copy.state} --from DATA_DIR`. To change "
                "the rules, edit only the State itself"
            )

    def is_amended_after(self, release: Release) -> bool:
        """Whether a later release has deliberately changed how the log replays."""
        later = [candidate for candidate in self.usable if candidate.number > release.number]
        return any(copy.amends for candidate, copy in self.copies.items() if candidate in later)

    def files(self, amends: Mapping[str, str] | None = None) -> dict[str, str]:
        """Return the files that save the running code as a release, if it has source."""
        if self.code is None:
            return {}
        if amends is None:
            amends = self.copies[self.own].amends if self.own in self.copies else {}
        manifest = f"APP = {self.app!r}\nSTATE = {self.code.state!r}\nAMENDS = {amends!r}\n"
        # The manifest comes last, because a folder counts as a release once it has one.
        files = {**self.code.files, "__init__.py": manifest}
        return {name: HEADER + text for name, text in files.items()}

    def _declared_fingerprint(self) -> str | None:
        sources = self._sources
        state = f"{self._kind.__module__}:{self._kind.__qualname__}"
        if state not in _DECLARED or not sources:
            return None
        digest, fingerprint = _DECLARED[state]
        file = sources.file_of(sources.module)
        return fingerprint if file and sha256(sources.read(file)).hexdigest() == digest else None

    def _identify(self, found: str | None) -> Release | None:
        if found is None:
            return self.all[-1] if self.all else None
        same = [
            candidate
            for candidate in self.all
            if candidate.hash == found == self.fingerprint_of(candidate)
        ]
        return same[-1] if same else Release(self.next_number, found)

    def fingerprint_of(self, release: Release) -> str:
        """Return the fingerprint that a release has, after any amendments."""
        expected = release.hash
        for copy in self.copies.values():
            expected = copy.amends.get(release_name(release), expected)
        return expected


releases_of: Final[Callable[[type], Releases]] = cache(Releases)
"""Returns the cached `Releases` of a State class."""


def declare_fingerprint(state: str, *, source_sha256: str, fingerprint: str) -> None:
    """Skip the analysis of a State's code, which is slow, as long as its file has this hash.

    Only for a State that uses no other module of its author. A test must verify both values.

    :param state: "module:Class"
    """
    _DECLARED[state] = source_sha256, fingerprint


def app_name_of_class(kind: type) -> str:
    """Return the State's `app_name`, or else its class name.

    The name is truncated to 32 bytes, because every message header carries it.
    """
    name = getattr(kind, "app_name", None)
    name = name if name and isinstance(name, str) else kind.__name__
    return name.encode()[:32].decode(errors="ignore")


def stored_version(state: object) -> int:
    """Return the version recorded in this State's snapshots and files, which `migrate` gets."""
    return releases_of(type(state)).number


def releases_in(folder: Path) -> list[Release]:
    """Return the releases in a `_releases` folder, oldest first."""
    names = {path.parent.name for path in folder.glob("*/__init__.py*")}
    matches = filter(None, map(RELEASE_NAME.fullmatch, sorted(names)))
    return sorted((Release(int(match[1]), match[2]) for match in matches), key=attrgetter("number"))


def copies_in(folder: Path, home: str) -> dict[Release, Copy]:
    """Like `releases_in`, with their copies."""
    return {release: Copy(folder / release_name(release), home) for release in releases_in(folder)}


def release_name(release: Release) -> str:
    """Return the name of a release's folder."""
    return f"r{release.number}_{release.hash}"


def read_release(folder: Path) -> dict[str, str]:
    """Return the files of a saved release by their paths in its folder.

    :raises InvalidState: one is not UTF-8
    """
    paths = sorted(folder.rglob("*.py"))
    return {path.relative_to(folder).as_posix(): read_text(path, InvalidState) for path in paths}


def _import_deferred(code: Code, main: ModuleType) -> None:
    """By the time a command imports a module, a deployment may have replaced its file.

    That includes a lazy import, which a keyword, `__lazy_modules__` or an option of Python makes.
    """
    for name in code.deferred:
        with suppress(Exception):  # The user's code, which then fails in that command.
            import_module(name)
    for importer, name, target in code.imports:
        module = main if importer == code.state.partition(":")[0] else sys.modules.get(importer)
        with suppress(Exception):  # As above.
            getattr(module, name)
            if target in getattr(sys, "lazy_modules", ()):  # `import a.b` has bound only `a`.
                import_module(target)


def _modules_in(copy: Copy) -> set[str]:
    return set(copy.read().modules().values())
