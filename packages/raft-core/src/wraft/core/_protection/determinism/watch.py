"""Watches which functions a State's code calls, and which variables it changes.

It uses `sys.setprofile`, so it sees only its own thread and patches nothing in `time` or
`random`. It sees no calls while another profiler is active. Python does not trace a profile
function, so coverage cannot be measured for the code that it runs.
"""

import dis
import gc
import random
import sys
from collections import deque
from contextlib import suppress
from dataclasses import is_dataclass
from datetime import tzinfo
from functools import lru_cache
from itertools import count
from math import inf
from types import CodeType, FrameType
from typing import Any, Final, Self

from msgspec import Struct

from wraft.core._commands import CommandMethod
from wraft.core._protection.clocks import Source, clock_named
from wraft.core._protection.reachable import Author, Variable, class_variables, global_variables
from wraft.core._values.cycles import encode

_CLOCK: Final = "reads the clock, which differs between members. Use context.now"
_RANDOM: Final = (
    "uses random numbers that differ between members. Use context.random, or for an id, give the "
    "command the parameter `id: str = NEW_ID`, from wraft.core"
)
_POP: Final = (
    "takes an arbitrary item with set.pop(), which differs between members. Use min(...) and remove"
)
_HASH: Final = "calls hash(), which differs between members. Use zlib.crc32 or hashlib"
_NOT_RUN: Final = (
    "creates a command without running it. Call self.{0}(context, ...), or pass the command and "
    "its arguments separately to context.call_at"
)
_ZONE: Final = (
    "uses this device's time zone, which differs between members. Name a zone: use "
    "datetime.fromtimestamp(context.now, UTC), followed by .date() for a date. Give the datetimes "
    "that you compare it with, including arguments, tzinfo=UTC too"
)
_ZONE_RULES: Final = (
    "uses this machine's time zone database, which differs between members. Pin tzdata in your "
    "dependencies, and call zoneinfo.reset_tzpath([]) at the top of the State's module"
)
_ERRORS: Final = {Source.CLOCK: _CLOCK, Source.DATE: _CLOCK, Source.ZONE: _ZONE}
"""Any other source is random. `uuid` and `secrets` ultimately call `os.urandom`."""
_PUBLIC_NAMES: Final = {
    "posix": "os",
    "nt": "os",
    "datetime": "datetime.datetime",
    "date": "datetime.date",
}
"""For the owners of C functions."""

_SHARED_RANDOM: Final = getattr(random.random, "__self__", None)
_SEED: Final = random.Random.seed.__code__
_CREATE_COMMAND: Final = CommandMethod.__call__.__code__
_CALL_INNER: Final = CommandMethod._call_method.__code__  # noqa: SLF001 - of this package
_HARMLESS: Final = frozenset(
    {"logging", "loguru", "structlog", "importlib", "_frozen_importlib", "warnings", "pdb", "bdb"}
)
"""Calls made by these packages do not affect the state."""
_VARIABLE: Final = dict | list | set | deque | bytearray | count | int | float | str | tuple


class Watch:
    """Watches a `with` block. Afterwards, `error` is the first nondeterminism found, or None.

    :param kind: the class of the State
    """

    def __init__(self, kind: type) -> None:
        self.error: str | None = None
        self.kind = kind
        self.partial: str | None = None
        """Names a command that changed the state and then raised, inside another command."""
        self._nested: list[bytes | None] = []
        """The state at the start of each inner command."""
        self.ran: dict[CodeType, dict[str, Any]] = {}
        """The user's code that has run, with its global variables."""
        self._author = Author.of(kind)
        self._seen: set[CodeType] = set()
        self._variables: dict[str, tuple[Variable, object]] = {}
        """Each variable with its initial value, by its description."""

    def __enter__(self) -> Self:
        self._note_class(self.kind)
        self._outside = sys._getframe(1)  # noqa: SLF001 - documented
        self._is_active = sys.getprofile() is None
        self._gc_was_enabled = gc.isenabled()
        gc.disable()  # A collection would run unrelated finalizers in this thread.
        if self._is_active:
            sys.setprofile(self._on_event)
        return self

    def __exit__(self, *_: object) -> None:
        if self._is_active:
            sys.setprofile(None)
        if self._gc_was_enabled:
            gc.enable()
        del self._outside
        for what, (variable, before) in self._variables.items():
            if self.error is None and _fingerprint(variable.value) != before:
                self.error = (
                    f"{what} has changed. Snapshots omit it, so members differ after a restart. "
                    "Make it a field of the State"
                )
        # A profile function does not see calls to a class, so look for its name instead.
        places = [
            what
            for what, (_, before) in self._variables.items()
            if "zoneinfo.ZoneInfo" in str(before)
        ]
        places += [
            f"{c.co_filename}:{c.co_firstlineno}" for c in self.ran if "ZoneInfo" in c.co_names
        ]
        if places and getattr(sys.modules.get("zoneinfo"), "TZPATH", None):
            self.error = self.error or f"{places[0]} {_ZONE_RULES}"

    def _on_event(self, frame: FrameType, event: str, called: Any) -> None:  # pragma: no cover
        if event == "c_call":
            owner = getattr(called, "__self__", None)
            if owner is _SHARED_RANDOM:
                self._found(frame, _RANDOM)
            elif called is hash:
                if frame.f_code.co_name != "__hash__" and self._is_own(frame):
                    self._found(frame, _HASH)
            elif isinstance(owner, set):
                if called.__name__ == "pop" and len(owner) > 1:
                    self._found(frame, _POP)
            elif error := _error_for(called, frame):
                self._found(frame, error)
        elif frame.f_code is _CALL_INNER and event in {"call", "return"}:
            self._on_inner_command(frame, event)
        elif event == "call":
            self._on_call(frame)

    def _on_inner_command(self, frame: FrameType, event: str) -> None:  # pragma: no cover
        encoded = None
        with suppress(Exception):  # The user's values.
            encoded = encode(frame.f_locals["state"])
        if event == "call":
            self._nested.append(encoded)
            return
        has_raised = not dis.opname[frame.f_code.co_code[frame.f_lasti]].endswith("RETURN_VALUE")
        if self._nested.pop() != encoded and has_raised:
            self.partial = frame.f_locals["self"].name

    def _on_call(self, frame: FrameType) -> None:  # pragma: no cover
        code = frame.f_code
        if code is _SEED and frame.f_locals["a"] is None:
            self._found(frame, _RANDOM)
        elif code is _CREATE_COMMAND and (caller := frame.f_back):
            if caller.f_code.co_name != "grows_with":  # It may compare commands.
                self._found(caller, _NOT_RUN.format(frame.f_locals["self"].name))
        elif code not in self._seen:
            self._seen.add(code)
            if self._is_own(frame) and self._caller(frame) is not None:
                self._note_code(frame)

    def _found(self, frame: FrameType, error: str) -> None:  # pragma: no cover
        if self.error is None and (caller := self._caller(frame)) is not None:
            self.error = f"{caller.f_code.co_filename}:{caller.f_lineno} {error}"

    def _caller(self, innermost: FrameType) -> FrameType | None:  # pragma: no cover
        """Return the user's frame that led to this call, or None if the user is not to blame.

        A library may read the clock for its own purposes. If that affects the state, the second run
        of the command reveals it.
        """
        found = None
        frame: FrameType | None = innermost
        while frame is not None and frame is not self._outside:
            module = _module_of(frame)
            package = module.partition(".")[0]
            if self._is_own(frame):
                if found is None or found.f_code.co_filename == "<string>":  # In a dataclass.
                    found = frame
            elif package in _HARMLESS or (found is None and package not in sys.stdlib_module_names):
                return None
            frame = frame.f_back
        return found

    def _is_own(self, frame: FrameType) -> bool:  # pragma: no cover
        return self._author.wrote(_module_of(frame))

    def _note_code(self, frame: FrameType) -> None:  # pragma: no cover
        code = frame.f_code
        self.ran[code] = frame.f_globals
        for name, line in _globals_of(code):
            for variable in global_variables(code, frame.f_globals, [name]):
                self._note_global(variable, f"{code.co_filename}:{line}")

    def _note_global(self, variable: Variable, place: str) -> None:  # pragma: no cover
        module = variable.namespace.get("__name__", "")
        if not self._author.wrote(module):
            return
        if not isinstance(variable.value, type):
            self._note(variable, f"{place}: the global variable `{variable.name}`")
        elif variable.value.__module__ == module:
            self._note_class(variable.value)

    def _note_class(self, kind: type) -> None:
        for base in kind.__mro__[:-1]:  # without `object`
            for variable in class_variables(base):
                self._note(variable, f"the class variable {base.__name__}.{variable.name}")

    def _note(self, variable: Variable, description: str) -> None:
        if description not in self._variables:
            self._variables[description] = variable, _fingerprint(variable.value)


def _module_of(frame: FrameType) -> str:  # pragma: no cover
    return str(frame.f_globals.get("__name__", ""))


def _error_for(function: Any, caller: FrameType) -> str | None:  # pragma: no cover
    module, name = getattr(function, "__module__", None), getattr(function, "__qualname__", "")
    owner, _, name = (f"{module}.{name}" if module else name).rpartition(".")
    clock = clock_named(f"{_PUBLIC_NAMES.get(owner, owner)}.{name}", _count_arguments(caller))
    return _ERRORS.get(clock.source, _RANDOM) if clock else None


def _count_arguments(frame: FrameType) -> float:  # pragma: no cover
    """Inspect the current call in `frame`, because profile functions get no arguments."""
    operation, number = frame.f_code.co_code[frame.f_lasti : frame.f_lasti + 2]
    return number if dis.opname[operation] == "CALL" else inf


@lru_cache(maxsize=1024)
def _globals_of(code: CodeType) -> tuple[tuple[str, int | None], ...]:  # pragma: no cover
    """Return the global variables that this code uses, each with its first line."""
    lines: dict[str, int | None] = {}
    for instruction in dis.get_instructions(code):
        if instruction.opname.endswith("_GLOBAL") and instruction.positions is not None:
            lines.setdefault(instruction.argval, instruction.positions.lineno)
    return tuple(lines.items())


def _fingerprint(value: Any) -> object:
    """Return a value that changes whenever `value` does, or None for functions and the like."""
    if isinstance(value, random.Random):
        return None if isinstance(value, random.SystemRandom) else value.getstate()
    if isinstance(value, _VARIABLE | Struct | tzinfo) or is_dataclass(type(value)):
        return repr(value)
    return None
