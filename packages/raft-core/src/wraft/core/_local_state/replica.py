"""A member's State as its program sees it: `Node.state`, and queries on it."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from functools import cached_property
from operator import call
from threading import get_ident
from typing import TYPE_CHECKING, Any, Final, Generic, TypeVar, cast

from msgspec import DecodeError, msgpack

from wraft.core._commands import Query, command_failure, encode_failure, relies_on_changed_default
from wraft.core._concurrency.threads import NodeThread
from wraft.core._driver.health import StateHealth
from wraft.core._protection import Mirror
from wraft.core._state_machine import StateMachine
from wraft.core._values import export_json, has_same_fields, to_json
from wraft.core.errors import Refused, StateFailed, UnsupportedVersion
from wraft.core.interfaces import S_co

if TYPE_CHECKING:
    from wraft.core._local_state.query_guard import QueryGuard

T = TypeVar("T")

_CHECK_DELAY: Final = 1.0
"""Seconds from an access to `state` until the node looks for a modification."""


class LocalReplica(Generic[S_co]):
    """Migrates the State before it is read, and undoes what its readers change.

    :param state: the object that the program holds, which is the mirror of a private one
    :param on_undone: called when a change was undone that no access has noticed
    """

    def __init__(
        self,
        state: S_co,
        machine: StateMachine,
        health: StateHealth,
        clock: Callable[[], float],
        on_undone: Callable[[], None],
    ) -> None:
        self.is_closed = False
        """Whether the node's block has exited, so that another node may use its storages."""
        self._state = state
        self._machine = machine
        self._programs = machine.programs
        self._health = health
        self._clock = clock
        self._on_undone = on_undone
        self._thread_ident = 0
        self._loop: asyncio.AbstractEventLoop | None = None
        self._next_check: asyncio.TimerHandle | None = None

    def start(self, thread: NodeThread) -> None:
        """Migrate and check only in this thread, because another could see half of a command."""
        self._thread_ident = thread.ident
        self._loop = thread.loop

    def stop_checking(self) -> None:
        """Set no more timers, because the member has stopped."""
        self._loop = None

    def close(self) -> None:
        """Cancel the timer."""
        self.is_closed = True
        self._loop = None
        if self._next_check is not None:
            self._next_check.cancel()

    @property
    def state(self) -> S_co:
        """See `Node.state`."""
        programs = self._programs
        if programs.active is not programs.own and get_ident() == self._thread_ident:
            self.migrate()
        if (mirror := programs.own.mirror) is not None and get_ident() == self._thread_ident:
            if self._health.blocked is None:
                mirror.check_if_due(self._clock())
            if self._next_check is None:  # The caller may be about to modify it.
                self._check_later(mirror)
        return self._state

    @property
    def active_state(self) -> Any:
        """See `Host.active_state`."""
        program = self._programs.readable
        if program is self._programs.own:
            return self.state
        if program.mirror is None:
            return program.state
        program.mirror.check_if_due(self._clock())
        return program.mirror.state

    def query(
        self, query: Callable[[Any], T], call_slow: Callable[[Callable[[], Any]], Any] = call
    ) -> T:
        """See `Host.query`."""
        active = self._programs.readable
        if active is self._programs.own:
            return query(self.state)
        if isinstance(query, Query) and type(query).__name__ in active.codec.queries:
            with suppress(DecodeError):
                asked = msgpack.encode(query)
                earlier = active.codec.decode_query(type(query).__name__, asked)
                if relies_on_changed_default(asked, type(query), type(earlier)):
                    raise DecodeError("that release has another default")
                try:
                    data = msgpack.encode(active.codec.run(earlier, self.active_state))
                except Refused as error:  # Its class is that of the earlier release.
                    raise command_failure(encode_failure(error)) from None
                result: T = query.__command__.decode_result(data)
                if has_same_fields(data, query.__command__.result_type):
                    return result
        return query(call_slow(lambda: self.state))

    def export_json(self) -> bytes:
        """See `Admin.export_json`."""
        state = self._programs.readable.state
        try:
            return export_json(state, to_json)
        except Exception as error:  # The user's values.
            name = type(state).__name__
            raise StateFailed(f"a state of {name} cannot be converted to JSON: {error}") from error

    def of_copy(self, machine: StateMachine, *, is_private: bool = False) -> LocalReplica[S_co]:
        """Return the same interface to a copy of the state, which has no mirror.

        :param is_private: copy it again, because the caller may modify it
        """
        machine = machine.copy() if is_private else machine
        state = cast("S_co", machine.state)
        copy = LocalReplica(state, machine, StateHealth(), self._clock, lambda: None)
        copy._thread_ident = self._thread_ident
        return copy

    def migrate(self) -> None:
        """Migrate the data to the State's own release.

        :raises StateFailed: the data of the active release cannot be migrated
        """
        if self._health.blocked is None:
            try:
                self._programs.update_own()
            except UnsupportedVersion as error:
                raise StateFailed(str(error)) from error

    def undo_changes(self) -> bool:
        """See `Host.undo_changes`."""
        if self._health.blocked is not None:
            return False
        undone = [mirror.check() for mirror in self._programs.mirrors]
        return any(undone)

    @cached_property
    def query_guard(self) -> QueryGuard:
        """See `Host.query_guard`."""
        from wraft.core._local_state.query_guard import QueryGuard  # noqa: PLC0415 - not for pages

        return QueryGuard(self._machine, self._health)

    def _check_later(self, mirror: Mirror) -> None:
        def check() -> None:
            self._next_check = None
            if self._health.blocked is None and self._clock() < mirror.due:
                self._check_later(mirror)
            elif self._health.blocked is None and mirror.check_if_due(self._clock()):
                self._on_undone()

        if self._loop is not None:
            delay = max(_CHECK_DELAY, mirror.due - self._clock())
            self._next_check = self._loop.call_later(delay, check)
