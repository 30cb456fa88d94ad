"""`Room.optimistic_state`: a copy of the state with a window's pending changes applied."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from copy import deepcopy
from itertools import takewhile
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
    """Remembers which changes cannot be shown, because finding one costs a copy of the state."""

    def __init__(self) -> None:
        self._failed: set[Change] = set()
        self._not_optimistic: set[Change] = set()
        self._alias_guard: AliasGuard | None = None
        self._codec: Codec | None = None

    def of(
        self, copy: Callable[[], Contents], changes: Iterable[Change], guess: Callable[..., Guess]
    ) -> Contents | None:
        """Return the result of `copy` with these changes, or None if none can be shown."""
        pending = [change for change in changes if change.error is None]
        self._failed.intersection_update(pending)
        self._not_optimistic.intersection_update(pending)
        while shown := self._shown(pending):
            state, timeline, _ = contents = copy()
            self._alias_guard = self._alias_guard or AliasGuard(state)
            self._codec = self._codec or Codec(state)
            apply = self._alias_guard.apply_function(state)
            # Round-trip the command as the log would: the state may keep an argument, and an
            # int may have been passed for a float.
            kind = GenericAlias(list, self._codec.command_type)
            commands = _copy([change.command for change in shown], kind)
            for change, command in zip(shown, commands, strict=True):
                try:
                    context = guess(first_timer=timeline.next_timer)
                    apply(command, context)
                    for number, timer in context.timers.items():
                        timeline.update({number: timer and _encode_timer(timer, state)})
                except (NotOptimistic, Exception) as error:  # noqa: BLE001  (the real call reports it)
                    is_hidden = isinstance(error, NotOptimistic)
                    if is_hidden:
                        self._not_optimistic.add(change)
                    else:
                        self._failed.add(change)
                    break  # It may have changed the copy: start again.
            else:
                return contents
        return None

    def _shown(self, pending: list[Change]) -> list[Change]:
        # What follows a hidden outcome may depend on it, so any guess could be wrong.
        before = takewhile(lambda change: change not in self._not_optimistic, pending)
        return [change for change in before if change not in self._failed]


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
