"""Argument validation for the public API, so that a bad value fails where it is passed."""

from collections.abc import Collection, Iterator
from contextlib import contextmanager
from inspect import iscoroutinefunction
from math import isnan
from typing import Any, Final

from wraft.core._redaction import hide_tokens
from wraft.core._types import MAX_COUNT, MAX_NAME, MAX_REQUESTER
from wraft.core.errors import InvalidConfig

_importing: Final[list[str]] = []


@contextmanager
def importing_state(name: str) -> Iterator[None]:
    """Keep members and clients from starting in any thread, while a tool imports a State."""
    _importing.append(name)
    try:
        yield
    finally:
        _importing.pop()


def check_not_importing(what: str) -> None:
    """Check that no State's module is being imported.

    :raises InvalidConfig: see `importing_state`
    """
    if _importing:
        raise InvalidConfig(
            f"importing {_importing[-1]} would start a {what}, which could change real data. Put "
            'the code that starts it under `if __name__ == "__main__":`'
        )


def check_number(name: str, value: Any, *, whole: bool = False, may_be_zero: bool = False) -> None:
    """Check a numeric argument.

    :raises InvalidConfig: `value` is not a positive number or, with `whole`, integer
    """
    is_number = isinstance(value, int if whole else int | float) and not isinstance(value, bool)
    if is_number and whole and value > MAX_COUNT:  # It would not fit in a message.
        raise InvalidConfig(f"{name} is {value!r}, but must be at most {MAX_COUNT}")
    if is_number and (value > 0 or (may_be_zero and value == 0)):
        return
    kind = "a whole number" if whole else "a number"
    least = "of 0 or more" if may_be_zero else "above 0"
    raise InvalidConfig(f"{name} is {value!r}, but must be {kind} {least}")


def checked_timeout(value: float) -> float:
    """Return a valid timeout.

    :raises InvalidConfig: `value` is not a number of seconds. It may have run out already
    """
    given: object = value
    if not isinstance(given, int | float) or isnan(given):
        raise InvalidConfig(f"timeout is {given!r}, but must be a number of seconds")
    return value


def check_type(name: str, value: object, expected: Any, description: str) -> None:
    """Check an argument's type.

    :raises InvalidConfig: `value` is not an instance of `expected`, a type or a union
    """
    if not isinstance(value, expected):
        raise InvalidConfig(f"{name} is {value!r:.200}, but must be {description}")


def check_no_token(**arguments: object) -> None:
    """Check that no token was passed as another argument by mistake.

    :raises InvalidConfig: an argument contains a token, which paths or logs would reveal
    """
    for name, value in arguments.items():
        if hide_tokens(str(value)) != str(value):
            raise InvalidConfig(f"{name} contains a client token, which does not belong there")


def check_flag(name: str, value: object) -> None:
    """Check a boolean argument.

    :raises InvalidConfig: `value` is neither True nor False
    """
    check_type(name, value, bool, "True or False")


def check_methods(name: str, value: object, methods: tuple[str, ...]) -> None:
    """Check that an argument implements a protocol.

    :raises InvalidConfig: `value` lacks one of these methods, or is a class
    """
    missing = [method for method in methods if not callable(getattr(value, method, None))]
    if missing or isinstance(value, type):
        needed = ", ".join(methods)
        raise InvalidConfig(f"{name} is {value!r}, but must be an object with {needed}")


def check_plain(name: str, value: object, methods: tuple[str, ...]) -> None:
    """Check that methods are synchronous.

    :raises InvalidConfig: one of these methods is `async`, so a call would do nothing
    """
    for method in methods:
        if iscoroutinefunction(getattr(value, method, None)):
            raise InvalidConfig(not_plain(name, method))


def not_plain(name: str, method: str) -> str:
    """Describe the mistake of an `async` method that nobody awaits."""
    return (
        f"the {name}'s {method} is async, but must be a plain def that returns immediately. Hand "
        "slow work to a task or a thread"
    )


def check_optional(name: str, value: object, *protocols: type) -> None:
    """Check that each optional protocol is implemented fully or not at all.

    :raises InvalidConfig: `value` has a part of a protocol, which would be ignored
    """
    for protocol in protocols:
        methods = [method for method in vars(protocol) if not method.startswith("_")]
        has_any = any(callable(getattr(value, method, None)) for method in methods)
        if has_any and not isinstance(value, protocol):
            raise InvalidConfig(
                f"{name} is an incomplete {protocol.__name__}: define {' and '.join(methods)} "
                "in its class, not through __getattr__"
            )


def check_node_id(value: object, name: str = "node_id") -> None:
    """Check an argument that is a member's id.

    :raises InvalidConfig: `value` is not a non-empty UTF-8 string, or is too long
    """
    if isinstance(value, str) and len(value) > MAX_NAME:
        raise InvalidConfig(f"{name} has {len(value)} characters, but the limit is {MAX_NAME}")
    if isinstance(value, str) and value:
        try:
            value.encode()
        except UnicodeEncodeError:
            pass
        else:
            return
    raise InvalidConfig(f"{name} is {value!r}, but must be a non-empty string")


def printable(text: str) -> str:
    """Escape line breaks and other control characters."""
    if text.isprintable():
        return text
    return "".join(
        character if character.isprintable() else ascii(character)[1:-1] for character in text
    )


def requester(by: str) -> str:
    """Escape and truncate the name of a requester, which may be untrusted input.

    :raises InvalidConfig: it is not a string
    """
    check_type("by", by, str, "a string that names the requester")
    return printable(hide_tokens(by))[:MAX_REQUESTER]


def check_names(name: str, values: object) -> None:
    """Check an argument that lists ids or names.

    :raises InvalidConfig: `values` is not a collection of strings (a bare string is not)
    """
    if isinstance(values, str | bytes) or not isinstance(values, Collection):
        raise InvalidConfig(f"{name} is {values!r}, but must be a list of strings")
    for value in values:
        check_node_id(value, f"an item of {name}")
