"""`Room.optimistic_state`: a copy of the state with a window's pending changes applied."""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import suppress
from copy import deepcopy
from types import GenericAlias
from typing import Any

import msgspec
from msgspec.msgpack import encode

from wraft.core.host import Contents, Timer
from wraft.core.unstable import (
    AliasGuard,
    Codec,
    Guess,
    NotOptimistic,
    copy_of,
    releases_of,
)
from wraft.web.app import Change


class OptimisticState:
    """Keeps its last result, so that a new change costs the same however many are pending.

    It also remembers which changes cannot be shown, because finding one costs a copy of the state.
    """

    def __init__(self) -> None:
        self._failed: set[Change] = set()
        self._not_optimistic: set[Change] = set()
        self._alias_guard: AliasGuard | None = None
        self._codec: Codec | None = None
        self._revision: object = None
        self._result: Contents | None = None
        self._count = 0
        """How many changes `_result` accounts for."""
        self._is_blocked = False
        """Whether one of them is not optimistic. Any guess about what follows could be wrong."""
        self._is_lent = False
        """Whether `_result` was returned in this turn of the event loop."""

    def of(
        self,
        copy: Callable[[], Contents],
        changes: Sequence[Change],
        guess: Callable[..., Guess],
        revision: object = None,
        is_shown: Callable[[Any], bool] = lambda _: True,
    ) -> Contents | None:
        """Return the result of `copy` with these changes, or None if none can be shown.

        :param revision: equal to that of the last call if nothing has changed except that
            `changes` has grown. The last result is then updated in place, as the real state would
            be, unless the handler that got it may still be running
        :param is_shown: selects among the pending changes
        """
        if revision is None or revision != self._revision:
            self._failed.intersection_update(changes)
            self._not_optimistic.intersection_update(changes)
            self._start_over()
        self._revision = None  # An exception may leave the result half updated.
        while not self._extend(copy, [*filter(is_shown, changes[self._count :])], guess):
            self._start_over()  # The change that failed may have altered the copy.
        self._revision = revision
        self._count = len(changes)
        if revision is not None and not self._is_lent:
            self._is_lent = True
            asyncio.get_running_loop().call_soon(setattr, self, "_is_lent", False)
        return self._result

    def _start_over(self) -> None:
        self._result = None
        self._count = 0
        self._is_blocked = False

    def _extend(
        self, copy: Callable[[], Contents], changes: list[Change], guess: Callable[..., Guess]
    ) -> bool:
        """Apply further changes to the result. Return False if one turns out not to be shown."""
        if not (shown := self._select(changes)):
            return True
        if self._result is None:
            self._result = copy()
        elif self._is_lent:
            self._result = copy_contents(self._result)
        state, timeline, _ = self._result
        self._alias_guard = self._alias_guard or AliasGuard(state)
        self._codec = self._codec or Codec(state)
        apply = self._alias_guard.apply_function(state)
        # Round-trip the command as the log would: the state may keep an argument, and an int may
        # have been passed for a float.
        kind = GenericAlias(list, self._codec.command_type)
        commands = _copy([change.command for change in shown], kind)
        for change, command in zip(shown, commands, strict=True):
            try:
                context = guess(first_timer=timeline.next_timer)
                apply(command, context)
                for number, timer in context.timers.items():
                    timeline.update({number: timer and _encode_timer(timer, state)})
            except NotOptimistic:
                self._not_optimistic.add(change)
                return False
            except Exception:  # noqa: BLE001  (the real call reports it)
                self._failed.add(change)
                return False
        return True

    def _select(self, changes: list[Change]) -> list[Change]:
        shown = []
        for change in changes:
            if change.error is None:
                self._is_blocked |= change in self._not_optimistic
                if not (self._is_blocked or change in self._failed):
                    shown.append(change)
        return shown


def copy_contents(contents: Contents) -> Contents:
    """Return a copy that can be modified."""
    return contents._replace(state=copy_of(contents.state), timeline=contents.timeline.copy())


def _encode_timer(timer: tuple[float, Any, bool], state: object) -> Timer:
    when, command, is_duration = timer
    return Timer(when, encode(command), is_duration, releases_of(type(state)).number)


def _copy(value: Any, kind: Any) -> Any:
    with suppress(TypeError, msgspec.MsgspecError):  # A value may break its annotation.
        data = encode(value)
        return msgspec.msgpack.decode(data, type=kind)  # noqa: TID251  (our own data)
    return deepcopy(value)
