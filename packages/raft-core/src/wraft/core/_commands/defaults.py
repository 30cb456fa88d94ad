"""The defaults that two programs must agree on, because a value that equals one is not sent.

That holds for the parameters of commands and queries, and for the fields of a Struct with
`omit_defaults`. The receiver fills in its own default.
"""

from collections.abc import Mapping
from functools import cache
from typing import Any, Final

from msgspec import NODEFAULT, Raw, inspect, msgpack

from wraft.core._values.annotations import omits_defaults, omitted_default, types_in
from wraft.core._wire.decoding import MsgpackDecoder

_decode_arguments: Final = MsgpackDecoder(dict[str, Raw]).decode


@cache
def defaults_in(kind: Any) -> Mapping[str, bytes]:
    """Return the encoded defaults in a type, by "method.parameter" or "Class.field".

    A default from a factory is empty, because such a value is always sent.
    """
    return {
        f"{owner.cls.__name__}.{field.encode_name}": _encode_default(field)
        for owner in types_in(kind)
        if isinstance(owner, inspect.StructType) and omits_defaults(owner)
        for field in owner.fields
        if not field.required
    }


def changed_defaults(sender: Mapping[str, bytes], receiver: Mapping[str, bytes]) -> list[str]:
    """Name the defaults that the sender omits, and for which the receiver has another value."""
    return [name for name, data in sender.items() if data and receiver.get(name, data) != data]


def relies_on_changed_default(data: bytes, sender: Any, receiver: Any) -> bool:
    """Whether a command or a query may mean something else if it is decoded as another type."""
    changed = set(changed_defaults(defaults_in(sender), defaults_in(receiver)))
    if changed and hasattr(sender, "__command__"):
        changed -= {f"{sender.__name__}.{name}" for name in _decode_arguments(data)}
    return bool(changed)


def with_defaults(data: bytes, defaults: Mapping[str, bytes]) -> bytes:
    """Return an encoded call with these encoded values for the arguments that it omits.

    :raises msgspec.DecodeError: it is not a call
    """
    omitted = {name: Raw(value) for name, value in defaults.items()}
    return msgpack.encode(omitted | _decode_arguments(data))


def _encode_default(field: inspect.Field) -> bytes:
    if (default := omitted_default(field)) is NODEFAULT:
        return b""
    try:
        return msgpack.encode(default, order="deterministic")
    except TypeError, ValueError, OverflowError:
        return b""
