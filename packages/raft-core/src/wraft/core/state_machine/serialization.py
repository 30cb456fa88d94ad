"""Encodes a user's State for snapshots: with its own methods, or by its fields."""

from collections.abc import Callable
from dataclasses import fields, is_dataclass
from typing import Any, Final, Protocol

import msgspec

from wraft.core.errors import InvalidState
from wraft.core.interfaces import SnapshotState
from wraft.core.wire.decoding import may_be_deep, require_shallow

_OWN_METHODS: Final = "snapshot(self) -> bytes and restore(self, data: bytes) -> None"


class Serializer(Protocol):
    """Saves one state object, and loads saved data into the same object."""

    def save(self) -> bytes:
        """Encode the state.

        :raises TypeError: it could not be loaded again
        :raises ValueError: likewise
        """
        ...

    def load(self, data: bytes, /) -> None: ...


class _OwnMethods:
    def __init__(self, state: SnapshotState) -> None:
        self.save: Callable[[], bytes] = state.snapshot
        self.load: Callable[[bytes], None] = state.restore


class _Fields:
    """For a Struct or a dataclass, which msgspec encodes."""

    def __init__(self, state: Any, names: tuple[str, ...]) -> None:
        self._state = state
        self._names = names
        self._encode = msgspec.msgpack.Encoder().encode
        self._decode = msgspec.msgpack.Decoder(type(state)).decode
        self._may_be_deep = may_be_deep(type(state))

    def save(self) -> bytes:
        data = self._encode(self._state)
        # Python does not enforce annotations. A value that breaks them could not be loaded.
        if self._may_be_deep:
            require_shallow(data)
        self._decode(data)
        return data

    def load(self, data: bytes) -> None:
        require_shallow(data)
        self._copy_from(self._decode(data))

    def check(self) -> None:
        """Raise what ``save`` and ``load`` would raise, without changing the state."""
        self.save()
        self._copy_from(self._state)

    def _copy_from(self, other: Any) -> None:
        for name in self._names:
            setattr(self._state, name, getattr(other, name))


def serializer_of(state: object) -> Serializer:
    """Return the serializer for this state.

    :raises InvalidState: the state cannot be saved; the message says what to add
    """
    if isinstance(state, SnapshotState):
        return _OwnMethods(state)
    name = type(state).__name__
    if isinstance(state, msgspec.Struct):
        names = state.__struct_fields__
    elif is_dataclass(state):
        names = tuple(field.name for field in fields(state))
    else:
        raise InvalidState(
            f"{name} cannot be saved: make it a msgspec.Struct or a dataclass, or define "
            f"{_OWN_METHODS}"
        )
    others = sorted(getattr(state, "__dict__", {}).keys() - names)
    if others:
        raise InvalidState(
            f"a snapshot of {name} contains its fields, and not {', '.join(others)}: make them "
            f"fields, or define {_OWN_METHODS}"
        )
    try:
        serializer = _Fields(state, names)
        serializer.check()
    except (TypeError, ValueError, AttributeError, NotImplementedError) as error:
        raise InvalidState(
            f"{name} cannot be saved by its fields ({error}): define {_OWN_METHODS}"
        ) from error
    return serializer
