"""Mutes the repetitions of a command, so that its output and its breakpoints occur only once.

A member runs each command on three copies of its State, and the checks run it again. This replaces
the standard streams and some functions for that long, so it is used only in drafts and tests. Other
threads are not muted.
"""

import logging
import sys
from collections.abc import Callable
from threading import Lock, get_ident
from typing import Any, Final

_lock: Final = Lock()
_muted_threads: Final[list[int]] = []
_replaced: Final[list[tuple[object, str, object, object]]] = []
"""The owner, name, original and replacement of each attribute, while any thread is muted."""


def muted[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Return a function like this one, in which `print`, logging and breakpoints do nothing."""

    def run(*args: P.args, **kwargs: P.kwargs) -> T:
        with _lock:
            if not _muted_threads:
                _replace_all()
            _muted_threads.append(get_ident())
        try:
            return function(*args, **kwargs)
        finally:
            with _lock:
                _muted_threads.remove(get_ident())
                if not _muted_threads:
                    _restore_all()

    return run


class _Stream:
    """A standard stream that drops what muted threads write."""

    def __init__(self, stream: Any) -> None:
        self._stream = stream

    def write(self, text: str) -> Any:
        return len(text) if get_ident() in _muted_threads else self._stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def _unless_muted(function: Callable[..., object]) -> Callable[..., object]:
    def call(*args: object, **kwargs: object) -> object:
        return None if get_ident() in _muted_threads else function(*args, **kwargs)

    return call


def _replace_all() -> None:
    for owner, name, wrap in (
        (sys, "stdout", _Stream),
        (sys, "stderr", _Stream),
        (sys, "breakpointhook", _unless_muted),
        (sys.modules.get("pdb"), "set_trace", _unless_muted),
        (logging.Logger, "handle", _unless_muted),
    ):
        if (original := getattr(owner, name, None)) is not None:
            replacement = wrap(original)
            _replaced.append((owner, name, original, replacement))
            setattr(owner, name, replacement)


def _restore_all() -> None:
    for owner, name, original, replacement in _replaced:
        if getattr(owner, name) is replacement:  # Another thread may have redirected a stream.
            setattr(owner, name, original)
    _replaced.clear()
