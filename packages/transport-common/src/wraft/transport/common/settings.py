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


class LinkSettings(Settings, frozen=True, kw_only=True):
    """The limits of a link, in bytes and seconds."""

    may_be_zero: ClassVar[frozenset[str]] = frozenset({"overtake_after"})

    max_payload: int = 4 * 2**20
    """The largest message that this member sends or accepts."""
    send_limit: int = 2**20
    """`send` returns False while more than this waits."""
    channel_limit: int = 256 * 2**10
    """How much of large messages is in the channel at a time. The rest waits in the link, where
    small messages can overtake it. WebRTC demands more than `LOW_THRESHOLD`."""
    overtake_after: float = 0.2
    """How long a small message waits for large ones before it overtakes them."""
    ping_interval: float = 1.0
    """The length of a round; a peer that was silent for one is pinged."""
    dead_after: float = 6.0
    """A peer that is silent for this long is dead, but not before two pings."""
