"""The outcome of a command, and the error that its proposer gets if it has failed.

An exception is encoded as its name and message. For a subclass of `Refused`, a byte that UTF-8
never uses follows, and then its `_Details`. An outcome that only lacks its result begins with
words that cannot be an exception's name. Snapshots store outcomes, so none of this can change.
"""

from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from inspect import getmodule
from traceback import clear_frames
from typing import Any, Final

from msgspec import Struct

from wraft.core._files.sources import original_module
from wraft.core._values.coercions import is_exact_number
from wraft.core._values.cycles import encode
from wraft.core._values.equality import find_difference
from wraft.core._values.hints import field_hints, parameter_hints, require_supported
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core._wire.messages import EXPIRED, FAILED, AnswerStatus
from wraft.core.errors import (
    CommandFailed,
    OutcomeUnknown,
    QuotaExceeded,
    RaftError,
    Refused,
    ResultLost,
    UnstorableValue,
)

MAX_ERROR_CHARACTERS: Final = 1000
"""The maximum length of an exception's message in a reply, as it may quote a whole command."""

ALREADY_ANSWERED: Final = b"a repeated command whose result its client had received already"

_REFUSED: Final = b"Refused: "
_LOST_RESULT: Final = b"applied, but its result "
_SEPARATOR: Final = b"\xff"


class Outcome(Struct, frozen=True, array_like=True, gc=False):
    """APPLIED with the encoded result, FAILED with a message in UTF-8, or EXPIRED."""

    status: AnswerStatus
    data: bytes

    @classmethod
    def failure(cls, data: bytes) -> Outcome:
        """Return the outcome of a command that has failed with this message."""
        return cls(FAILED, data)

    @property
    def has_failed(self) -> bool:
        return self.status == FAILED

    @property
    def has_expired(self) -> bool:
        """Whether the client's session has expired, so that the command was not applied."""
        return self.status == EXPIRED


class _Details(Struct, array_like=True):
    classes: list[tuple[str, str]]
    """The module and name of the class, and of its bases up to `Refused`."""
    attributes: dict[str, bytes]


_decode_details: Final = MsgpackDecoder(_Details).decode


def message_of(error: BaseException) -> str:
    """Return `str(error)`, whatever the user's code does."""
    with suppress(Exception):
        return str(error)
    return "(its __str__ has failed)"


def encode_failure(error: Exception) -> bytes:
    """Return the data of a FAILED outcome."""
    kind = type(error)
    name = Refused.__name__ if isinstance(error, Refused) else kind.__name__
    if name == Refused.__name__ and not isinstance(error, Refused):
        name = f"{kind.__module__}.{name}"
    data = f"{name}: {message_of(error)}"[:MAX_ERROR_CHARACTERS].encode(errors="backslashreplace")
    if kind is Refused or not isinstance(error, Refused):
        return data
    bases = [base for base in kind.__mro__ if issubclass(base, Refused)][:-1]
    classes = [(base.__module__, base.__qualname__) for base in bases]
    return data + _SEPARATOR + encode(_Details(classes, dict(_attributes(error))))


def encode_lost_result(reason: str) -> bytes:
    """Return the data for a command that succeeded. `reason` continues "its result"."""
    reason = reason[: MAX_ERROR_CHARACTERS - len(_LOST_RESULT)]
    return _LOST_RESULT + reason.encode(errors="backslashreplace")


def is_lost_result(data: bytes) -> bool:
    """Return whether the command succeeded, although its outcome is FAILED."""
    return data.startswith(_LOST_RESULT)


def _attributes(error: Refused) -> Iterator[tuple[str, bytes]]:
    """Yield the attributes. Those that are large or would change on the way are empty."""
    for name, value in {"args": list(error.args), **vars(error)}.items():
        sent = b""
        with suppress(Exception):  # The user's values.
            again = _decode_attribute(type(error), name, data := encode(value))
            is_small = len(data) <= MAX_ERROR_CHARACTERS
            if is_small and not find_difference(value, again, name, is_exact_number):
                sent = data
        yield name, sent


def _decode_attribute(kind: type[Refused], name: str, data: bytes) -> Any:
    hint = (parameter_hints(kind.__init__) | field_hints(kind)).get(name, Any)
    if name == "args" or isinstance(hint, NameError):
        hint = Any
    require_supported(hint)
    return MsgpackDecoder(hint).decode(data)


def command_failure(data: bytes) -> RaftError:
    """Return the error of a failed command."""
    if data.startswith(_REFUSED):
        message, _, details = data.removeprefix(_REFUSED).partition(_SEPARATOR)
        text = message.decode(errors="backslashreplace")
        with suppress(Exception):  # This program may have another version of the class.
            return _recreate(_decode_details(details), text) if details else Refused(text)
        return Refused(text)
    text = data.decode(errors="backslashreplace")
    if is_lost_result(data):
        return ResultLost(text)
    if data == ALREADY_ANSWERED:
        return OutcomeUnknown(text)
    name, _, rest = text.partition(": ")
    own = {kind.__name__: kind for kind in (QuotaExceeded, UnstorableValue)}
    return own[name](rest) if name in own else CommandFailed(text)


def _recreate(details: _Details, message: str) -> Refused:
    known = [Refused]
    for kind in known:
        # An `except` clause names this program's class, and never its copy in a release.
        known += [
            subclass
            for subclass in kind.__subclasses__()
            if not original_module(subclass.__module__)
        ]
    # The module may be `__main__` here or there. Among equals, the newest class wins.
    named = (
        max(matches, key=partial(_preference, original_module(module) or module))
        for module, name in details.classes
        if (matches := [subclass for subclass in reversed(known) if subclass.__qualname__ == name])
    )
    kind = next(named, Refused)
    error = kind.__new__(kind, message)  # Its constructor may take any arguments.
    overrides: dict[str, object] = {}
    for name, data in details.attributes.items():
        if not data and name != "args":
            overrides[name] = property(partial(_raise_lost, name))  # Hides a default in the class.
        elif data:
            object.__setattr__(error, name, _decode_attribute(kind, name, data))
    if overrides or not message_of(error).startswith(message):
        overrides |= {"__str__": lambda _: message, "__qualname__": ""}
        error.__class__ = type(kind.__name__, (kind,), overrides)
    return error


def _preference(module: str, kind: type) -> tuple[bool, bool]:
    """A module that has been imported several times has several classes with one name."""
    return kind.__module__ == module, getattr(getmodule(kind), kind.__name__, None) is kind


def _raise_lost(name: str, error: Refused) -> None:
    raise AttributeError(
        f"{type(error).__name__}.{name} did not reach the proposer: annotate it with a type that "
        "arrives unchanged, and keep it small"
    )


def clear_locals(error: BaseException) -> None:
    """Drop the references that a traceback holds, which would look like those of the State."""
    errors = [error]
    for link in errors:
        clear_frames(link.__traceback__)
        if link.__context__ is not None and link.__context__ not in errors:
            errors.append(link.__context__)
