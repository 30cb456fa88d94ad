"""The deterministic environment of a command: its sender, time, random numbers and timers."""

from collections.abc import Callable, MutableSequence, Sequence
from datetime import date, datetime, timedelta
from math import isfinite
from random import Random
from typing import Any, Final, ParamSpec, TypeVar, cast

P = ParamSpec("P")
T = TypeVar("T")

_BITS: Final = 53
"""`Random.random()` returns a multiple of 2**-53."""


class StableRandom:
    """Random numbers that are the same on every member, whatever its version of Python.

    The methods work like those of the `random` module. All are built on `Random.random()`, the
    only one whose sequence Python keeps stable across versions. The numbers are not secret, since
    every member computes them.
    """

    __slots__ = ("_next",)

    def __init__(self, seed: str) -> None:
        generator = Random()
        generator.seed(seed, version=2)
        self._next = generator.random

    def random(self) -> float:
        """Return a float from 0 (inclusive) to 1 (exclusive)."""
        return self._next()

    def uniform(self, a: float, b: float) -> float:
        """Return a number between `a` and `b`."""
        return a + (b - a) * self._next()

    def randrange(self, start: int, stop: int | None = None, step: int = 1) -> int:
        """Return a number from `range(start, stop, step)`.

        :raises ValueError: it is empty
        """
        numbers = range(0, start, step) if stop is None else range(start, stop, step)
        if not numbers:
            raise ValueError(f"{numbers} is empty")
        # In Pyodide, `len` overflows at 2**31.
        return numbers.start + step * self._below((numbers[-1] - numbers.start) // step + 1)

    def randint(self, a: int, b: int) -> int:
        """Return an integer from `a` to `b`, inclusive."""
        return self.randrange(a, b + 1)

    def choice(self, items: Sequence[T]) -> T:
        """Return one of the items.

        :raises IndexError: there are none
        """
        if not items:
            raise IndexError("cannot choose from an empty sequence")
        return items[self._below(_length(items))]

    def shuffle(self, items: MutableSequence[Any]) -> None:
        """Shuffle the items in place."""
        items[:] = self.sample(items, len(items))

    def sample(self, items: Sequence[T], k: int) -> list[T]:
        """Return `k` of the items in a random order.

        :raises ValueError: there are fewer
        """
        count = _length(items)
        if not 0 <= k <= count:
            raise ValueError(f"cannot take {k} of {count} items")
        moved: dict[int, int] = {}  # A Fisher-Yates shuffle that does not copy the items.
        chosen = []
        for place in range(k):
            other = place + self._below(count - place)
            chosen.append(items[moved.get(other, other)])
            moved[other] = moved.get(place, place)
        return chosen

    def _below(self, limit: int) -> int:
        bits = (limit - 1).bit_length()
        while True:
            number = 0
            for _ in range(0, bits, _BITS):
                number = number << _BITS | int(self._next() * (1 << _BITS))
            number >>= -bits % _BITS
            if number < limit:
                return number


def _length(items: object) -> int:
    if not isinstance(items, Sequence):
        kind = type(items).__name__
        raise TypeError(f"a {kind} is not a sequence: pass sorted(...) so that all members agree")
    if isinstance(items, range) and items:  # In Pyodide, `len` overflows at 2**31.
        return (items[-1] - items.start) // items.step + 1
    return len(items)


class Context:
    """The environment in which a command runs, identical on every member.

    Each command receives a new context and must not retain it. Create one yourself only to apply a
    command to a copy of the state, in which case its timers never fire. In tests, use
    `wraft.testing.Replica`.

    :param seed: its `repr` seeds `random`
    :param first_timer: the id of the first timer that is set
    """

    __slots__ = (
        "_next_timer",
        "_random",
        "_seed",
        "is_owner",
        "now",
        "sender",
        "timers",
    )

    def __init__(
        self,
        sender: str = "",
        now: float = 0.0,
        seed: object = 0,
        first_timer: int = 1,
        is_owner: bool = False,  # noqa: FBT001, FBT002
    ) -> None:
        self.sender: Final = sender
        """Who proposed the command: the member's id, unless its host names a person. It is
        "" for a timer, and "client:" for a client that is not a member, followed by the id of its
        token, if any.
        """
        self.is_owner: Final = is_owner
        """Whether the sender was an owner of the data when they proposed the command. It
        prevents accidents, not attacks: any member can claim it (`Host.enqueue`)."""
        self.now: Final = now
        """When the leader appended the command, in seconds since 1970. It never decreases."""
        self.timers: dict[int, tuple[float, Any, bool] | None] = {}
        """Each timer that this command has set (its time, its command, and whether the time is a
        duration), or None if cancelled."""
        self._seed = seed
        self._random: StableRandom | None = None
        self._next_timer = first_timer

    @property
    def random(self) -> StableRandom:
        """Random numbers. They differ for each command, and for each cluster."""
        if self._random is None:
            self._random = StableRandom(repr(self._seed))
        return self._random

    def call_at(
        self,
        when: float | datetime,
        command: Callable[P, object],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> int:
        """Apply `command(*args, **kwargs)` once, at the time `when`, with the sender "".

        For example, `context.call_at(context.now + 30, Table.score)`. The timer is part of the
        replicated state, and fires before any command whose `now` is `when` or later. Its own
        `now` is never earlier than `when`, but can be much later if no majority was available.
        After 1,000 overdue timers that were set by other timers, a command may go first.

        Returns a non-zero timer id for `cancel`.

        :param when: seconds since 1970, or a `datetime` with a time zone
        :param command: a `@command` of the State's class, or a type that `apply` accepts
        :raises ValueError: `when` has no time zone, is not finite, or is so small that it must be a
            duration
        """
        if isinstance(when, datetime):
            if when.utcoffset() is None:
                raise ValueError(
                    f"when is {when}, which members in different time zones would read "
                    "differently: give it a zone, as with .replace(tzinfo=UTC)"
                )
            when = when.timestamp()
        elif isinstance(cast("object", when), date | timedelta):
            raise TypeError(
                f"when is a {type(when).__name__}, but must be a datetime with a time zone, or "
                "seconds since 1970. For a duration, use call_later"
            )
        elif not isfinite(when) or (when < 1e8 and self.now > 1e9):  # 1973 and 2001
            raise ValueError(f"when is {when}, but must be seconds since 1970: context.now + delay")
        return self._set_timer(when, command, args, kwargs, is_duration=False)

    def call_later(
        self,
        seconds: float | timedelta,
        command: Callable[P, object],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> int:
        """Like `call_at`, but wait for at least `seconds`, whatever the wall clocks do.

        Use it for leases, which must never expire early. The leader measures the duration on its
        monotonic clock, and each new leader starts again, because nobody could renew a lease while
        there was none. The timer can therefore fire much later, and commands may overtake it.

        :raises ValueError: `seconds` is negative or not finite
        """
        if isinstance(seconds, timedelta):
            seconds = seconds.total_seconds()
        if not isfinite(seconds) or seconds < 0:
            raise ValueError(f"seconds is {seconds}, but must be 0 or more, and finite")
        return self._set_timer(seconds, command, args, kwargs, is_duration=True)

    def _set_timer(
        self,
        when: float,
        command: Callable[..., object],
        args: tuple[object, ...],
        kwargs: dict[str, object],
        *,
        is_duration: bool,
    ) -> int:
        if fill_ids := getattr(command, "fill_ids", None):
            fill_ids(args, kwargs, self)
        timer = self._next_timer
        self.timers[timer] = float(when), command(*args, **kwargs), is_duration
        self._next_timer += 1
        return timer

    def cancel(self, timer: int) -> None:
        """Cancel a timer. Has no effect if it has already fired or been cancelled."""
        if timer < self._next_timer:
            self.timers[timer] = None
