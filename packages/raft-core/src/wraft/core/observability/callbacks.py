"""Lists of callbacks. Errors of a callback are logged, and do not reach the caller."""

import logging
from collections.abc import Callable
from typing import Generic, ParamSpec

from wraft.core.checks import check_type

Arguments = ParamSpec("Arguments")

_log = logging.getLogger("wraft.core")


class Observers(Generic[Arguments]):
    """A list of callbacks. It is false while it is empty."""

    def __init__(self) -> None:
        self._callbacks: list[Callable[Arguments, None]] = []

    def __bool__(self) -> bool:
        return bool(self._callbacks)

    def add(self, callback: Callable[Arguments, None]) -> Callable[[], None]:
        """Add a callback. Returns a function that removes it.

        :raises InvalidConfig: it is not a function
        """
        check_type("callback", callback, Callable, "a function")
        self._callbacks.append(callback)

        def remove() -> None:
            if callback in self._callbacks:
                self._callbacks.remove(callback)

        return remove

    def call(self, *args: Arguments.args, **kwargs: Arguments.kwargs) -> None:
        """Call all callbacks, except those that one of them adds."""
        for callback in tuple(self._callbacks):
            try:
                callback(*args, **kwargs)
            except Exception:  # noqa: BLE001 - the user's code
                _log.exception("an observer failed")
