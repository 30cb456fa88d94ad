"""Decides which release's code applies the log, and moves the data from one release to the next."""

import logging
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from copy import copy
from functools import partial
from typing import Any, Final

import msgspec

from wraft.core._commands import Outcome
from wraft.core._protection import Mirror, Wrapper, private_copy
from wraft.core._release import DROPPED, Runtime, releases_of, runtime_of
from wraft.core._state_machine.observers import Observers
from wraft.core._state_machine.program import Program, unsupported_command
from wraft.core._state_machine.sessions import SessionCommands
from wraft.core._state_machine.timeline import Timer
from wraft.core._types import Release
from wraft.core._wire.messages import APPLIED
from wraft.core.errors import (
    MissingRelease,
    StateFailed,
    UnsupportedVersion,
)
from wraft.core.interfaces import State

_log = logging.getLogger("wraft.core")
_encode: Final = msgspec.msgpack.Encoder().encode

UNREADABLE: Final = msgspec.msgpack.Ext(0, b"")
"""A placeholder for a command that the active release cannot decode."""


class Programs:
    """This member's own program, and the one that is active at this point in the log.

    Usually they are the same. While the log names an earlier release, a saved copy of that release
    is active, and the state of `own` is only a migrated copy; see `update_own`.

    The parameters and errors are those of `StateMachine`.
    """

    def __init__(
        self,
        state: State,
        observers: Observers,
        *,
        is_shared: bool,
        is_lazy: bool,
        is_draft: bool,
        wrap_repeats: Wrapper,
    ) -> None:
        private = private_copy(state) if is_shared else state
        shown = None if private is state else state
        self.releases = releases_of(type(state))
        if is_draft:
            self.releases = copy(self.releases)  # Other members in this process may be real.
            self.releases.make_draft()
        self._new_program = partial(Program, observers=observers, wrap_repeats=wrap_repeats)
        self.own = self._new_program(
            private,
            self.releases.own,
            shown=shown,
            checks_restore=shown is not None,
            is_draft=self.releases.is_draft,
        )
        """The code that this member was started with."""
        self.active = self.own
        """The code that applies the next command."""
        self.release: Release | None = None
        """The release that the log named most recently, or None in a draft or without source."""
        self.is_lazy = is_lazy
        self.data_directory = ""
        """See `Advice.data_directory`."""

    @property
    def readable(self) -> Program:
        """The program whose state is up to date without another migration."""
        return self.active if self.is_lazy else self.own

    @property
    def mirrors(self) -> list[Mirror]:
        """The mirrors that readers may hold."""
        mirrors = dict.fromkeys([self.own.mirror, self.active.mirror])
        return [mirror for mirror in mirrors if mirror is not None]

    @property
    def runtime(self) -> Runtime:
        """What the active release runs on."""
        return runtime_of(self.releases, self.active.release)

    @property
    def written_by(self) -> Release | None:
        """The release whose form the data has: `release`, unless its migration failed."""
        if self.release is None:
            return None
        return self.active.release or self.release

    @property
    def migration_error(self) -> str | None:
        """A message if the cluster's release could not take over the state; otherwise None."""
        if self.release is None or self.active.release in (None, self.release):
            return None
        return (
            f"`migrate` of release {self.release.number} failed at the switch, so release "
            f"{self.active.version} still applies the commands"
        )

    # --- switching -----------------------------------------------------------------------------

    def switch_to(self, release: Release | None) -> None:
        """Switch to this release, which takes over the state through its `migrate`.

        If that fails, the earlier code stays active, so that a later release can still take over.

        :raises UnsupportedVersion: this member lacks the release, or is not lazy and its own
            release failed, so that it has nothing to show
        """
        if release is None or release == self.release or self.releases.is_draft:
            return
        program = self._program_of(release)
        try:
            # Without an earlier release, the cluster begins with this one.
            if self.release is not None and program is not self.active:
                self._migrate_to(program)
        except UnsupportedVersion as error:
            is_fatal = program is self.own and not self.is_lazy
            if is_fatal or isinstance(error.__cause__, MemoryError):
                raise
            _log.warning("release %d is skipped, because %s", release.number, error)
            program = self.active
        self.release = release
        self.active = program
        program.has_changed = True

    def update_own(self) -> None:
        """Bring the state of `own` up to date, after an earlier release has applied entries.

        :raises UnsupportedVersion: `migrate` has failed
        """
        if self.active is not self.own and self.active.has_changed:
            self._migrate_to(self.own)
            self.active.has_changed = False

    def load(self, data: bytes, release: Release | None, written_by: Release | None) -> None:
        """Continue from a saved state. Exceptions from the State's code propagate.

        :raises UnsupportedVersion: this member lacks one of the two releases
        """
        if self.releases.is_draft:
            release = written_by = None
        self._program_of(release)  # Raises if this member lacks it.
        program = self._program_of(written_by)
        program.load(data)
        self.release = release
        self.active = program

    def copy_from(self, other: Programs) -> None:
        """Adopt the release and the data of `other`, even if its state cannot be stored."""
        self.release = other.release
        self.active = self._program_of(other.active.release)
        self.active.take_over(other.active, other.active.version)
        self.update_own()

    def _program_of(self, release: Release | None) -> Program:
        if release is None or self.own.release in (release, None):
            return self.own
        saved = self.releases.saved_as(release)
        if saved is None or saved not in self.releases.usable:
            message = self.releases.explain_missing(release, self.data_directory)
            raise MissingRelease(message, release.number)
        try:
            state = self.releases.load(saved)
            # Queries run on an earlier release only if it is `readable`.
            needs_mirror = self.is_lazy and self.own.mirror is not None
            shown = self.releases.load(saved) if needs_mirror else None
            return self._new_program(state, release, shown=shown)
        except Exception as error:
            raise UnsupportedVersion(
                f"release {release.number} of the app cannot be loaded ({error!r}): restore its "
                "files, and keep the packages that it imports"
            ) from error

    def _migrate_to(self, program: Program) -> None:
        old = self.active
        saved = old.release and self.releases.saved_as(old.release)
        try:
            program.take_over(old, saved.number if saved else old.version)
        except Exception as error:
            raise UnsupportedVersion(
                f"the data of an earlier release cannot be migrated: {error}"
            ) from error

    # --- commands across releases --------------------------------------------------------------

    def decode(self, encoded: Collection[bytes]) -> list[Any]:
        """Decode commands that are in the form of the active release.

        All members run the same release, so they can all refuse a command that it lacks, for which
        this returns `UNREADABLE`.

        :raises UnsupportedVersion: a command is unreadable, and the cluster has no release
        """
        try:
            return self.active.codec.commands.decode_all(encoded)
        except msgspec.DecodeError as error:
            if self.release is None and DROPPED not in encoded:
                raise unsupported_command(error) from error
        if len(encoded) == 1:
            return [UNREADABLE]
        return [self.decode((data,))[0] for data in encoded]

    def decode_batch(self, batch: SessionCommands) -> list[Any]:
        """Convert a batch's commands for the active release, and `decode` them."""
        return self.decode(self.active.convert(batch.commands, batch.version))

    def decode_timers(self, timers: Iterable[Timer]) -> list[Any]:
        """Convert the commands of timers for the active release, and `decode` them."""
        return self.decode([self.active.command_of(timer) for timer in timers])

    def as_own(self, applied: Iterable[tuple[Any, Any]]) -> Iterator[tuple[Any, Any]]:
        """Give applied commands and their results the types that this member's observers know."""
        own = self.own
        if self.active is own:
            yield from applied
            return
        for earlier, result in applied:
            try:
                data = own.converter.convert(_encode(earlier), self.active.version)
                command = own.decode_command(data)
            except UnsupportedVersion, StateFailed:
                continue
            converted = None
            with suppress(Exception):  # The user's values, whose type may have changed.
                converted = own.codec.decode_outcome(Outcome(APPLIED, _encode(result)), command)
            yield command, converted
