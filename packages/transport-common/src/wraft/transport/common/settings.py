"""The base of all settings: a wrong value fails where it is given, not later in a running link."""

from typing import ClassVar

import msgspec


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """Settings that are all numbers above 0: seconds, or whole numbers of bytes.

    :raises ValueError: a value is not such a number.
    """

    may_be_zero: ClassVar[frozenset[str]] = frozenset()

    def __post_init__(self) -> None:
        for name in self.__struct_fields__:
            value = getattr(self, name)
            is_whole = type(self).__annotations__[name] is int
            is_number = isinstance(value, int if is_whole else int | float)
            is_number = is_number and not isinstance(value, bool)
            if is_number and (
                0 < value < float("inf") or (value == 0 and name in self.may_be_zero)
            ):
                continue
            kind = "whole" if is_whole else "finite"
            least = "0 or more" if name in self.may_be_zero else "above 0"
            raise ValueError(f"{name} is {value!r}, but must be a {kind} number {least}")
