"""Saves and loads a whole State: with its own methods if it has them, and otherwise its fields."""

from collections.abc import Callable
from types import GenericAlias
from typing import Any, Final, Protocol

import msgspec

from wraft.core._concurrency.progress_meter import ProgressMeter, long_step
from wraft.core._values.coercions import ValueChanged, is_exact_number
from wraft.core._values.cycles import encode
from wraft.core._values.equality import Difference, find_difference
from wraft.core._values.exact_types import doubtful_parts
from wraft.core._values.isolation import isolated
from wraft.core._values.schema import StateDecoder
from wraft.core._values.structure import field_names
from wraft.core._values.unstorable import ENCODE_ERRORS, encoded_size, unencodable_field
from wraft.core._wire.decoding import may_be_deep, require_shallow
from wraft.core.errors import InvalidState
from wraft.core.interfaces import SnapshotState

_UINT32: Final = b"\xce"


def with_version(data: bytes, version: int) -> bytes:
    """Return a State's saved fields with this version in front, instead of any that they have."""
    fields = memoryview(data)[5 if data.startswith(_UINT32) else 0 :]
    return _UINT32 + version.to_bytes(4, "big") + fields


class Serializer(Protocol):
    """Saves one state object, and loads saved data into the same object."""

    def save(self) -> bytes:
        """Encode the state.

        :raises TypeError, ValueError: the result could not be loaded again
        """
        ...

    def size(self) -> int:
        """Return the length of what `save` encodes, or an estimate if a value cannot be stored."""
        ...

    def load(self, data: bytes, /) -> None: ...


class _OwnMethods:
    def __init__(self, state: SnapshotState) -> None:
        self.save: Callable[[], bytes] = isolated(type(state), state.snapshot)
        self.load: Callable[[bytes], None] = isolated(type(state), state.restore)

    def size(self) -> int:
        return len(self.save())


class _Fields:
    """Serializes a Struct or a dataclass with msgspec.

    A version above 0 precedes the fields, as a 32-bit msgpack integer.
    """

    def __init__(
        self, state: Any, version: int, on_progress: Callable[[], None], *, is_draft: bool
    ) -> None:
        self._on_progress = on_progress
        self._version = version
        self._is_draft = is_draft
        self._state = state
        self._names = field_names(type(state))
        self._decoder = StateDecoder(type(state), version, is_draft=is_draft)
        decoder = msgspec.msgpack.Decoder(type(state))  # noqa: TID251 - see `save`
        self._decode_own = isolated(type(state), decoder.decode)
        self._may_be_deep = may_be_deep(type(state))

    def save(self) -> bytes:
        # Python does not enforce annotations, and a value that violates them would not load.
        with long_step(self._on_progress) as meter:
            if self._is_known_to_survive(meter):
                data = msgspec.msgpack.encode(self._state)
            else:
                data = encode(self._state)
                self._verify(data, meter)
            meter.add_bytes(data)
        return with_version(data, self._version) if self._version else data

    def size(self) -> int:
        version = with_version(b"", self._version) if self._version else b""
        return len(version) + encoded_size(self._state)

    def _is_known_to_survive(self, meter: ProgressMeter) -> bool:
        if (parts := doubtful_parts(self._state, meter)) is None:
            return False
        for kind, values in parts:
            data = msgspec.msgpack.encode(values)
            try:
                if self._find_change(values, data, GenericAlias(list, kind), meter):
                    return False
            except msgspec.DecodeError:
                return False
        return True

    def _verify(self, data: bytes, meter: ProgressMeter) -> None:
        if self._may_be_deep:
            require_shallow(data, meter=meter)
        if found := self._find_change(self._state, data, type(self._state), meter):
            raise ValueChanged(f"{found.text} after a snapshot was restored. {found.remedy}")

    def _find_change(
        self, value: object, data: bytes, kind: Any, meter: ProgressMeter
    ) -> Difference | None:
        """Compare a value with its decoded data, which must not be too deep."""
        meter.add_bytes(data)
        decoder = msgspec.msgpack.Decoder(kind)  # noqa: TID251 - the depth is known
        again = isolated(type(self._state), decoder.decode)(data)
        meter.add_bytes(data)
        name = type(value).__name__
        return find_difference(value, again, name, is_exact_number, unshared=True, meter=meter)

    def load(self, data: bytes) -> None:
        written_by = 0
        if data.startswith(_UINT32):
            written_by, data = int.from_bytes(data[1:5], "big"), data[5:]
        with long_step(self._on_progress) as meter:
            self._copy_from(self._decoder.decode(data, written_by, meter))
        if self._is_draft:  # Otherwise undoing an edit and redoing it would migrate the data twice.
            self._version = max(self._version, written_by)

    def check(self) -> None:
        """Raise what `save` and `load` would raise, without changing the state."""
        self.save()
        self._copy_from(self._state)

    def _copy_from(self, other: Any) -> None:
        for name in self._names:
            setattr(self._state, name, getattr(other, name))


def serializer_of(
    state: Any,
    version: int = 1,
    on_progress: Callable[[], None] = lambda: None,
    *,
    is_draft: bool = False,
) -> Serializer:
    """Return the serializer for a State that has passed `check_class`.

    :param version: the version to record in saved data
    :param on_progress: called during a long `save` or `load`; see `Observers.on_progress`
    :param is_draft: see `StateDecoder`
    :raises InvalidState: the values that it has now cannot be saved
    """
    if isinstance(state, SnapshotState):
        return _OwnMethods(state)
    try:
        serializer = _Fields(state, version, on_progress, is_draft=is_draft)
        serializer.check()
    except ValueChanged as error:
        raise InvalidState(str(error)) from None
    except (*ENCODE_ERRORS, NotImplementedError) as error:
        raise InvalidState(
            f"{unencodable_field(state, type(state).__name__)} cannot be saved ({error}): give "
            "each field a value of the type in its annotation"
        ) from error
    return serializer
