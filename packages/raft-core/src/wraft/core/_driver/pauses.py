"""Estimates how long a member with a large state can be silent without having failed.

Nothing interrupts a garbage collection, or a call of C code such as ``sorted``. Their duration
depends on a state's objects more than on its bytes, as does that of a pass over the whole state.
So each member times its own passes, and assumes that its peers are about as fast.
"""

from collections.abc import Callable
from typing import Final, Literal

_SMALL_BYTES: Final = 256 * 1024
"""A smaller state has too few objects for a long pause, so a slow pass was only interrupted."""
_MARGIN: Final = 8
"""Sorting a set takes about four times as long as saving it, and it can double between saves."""
_MAX_SECONDS: Final = 10
"""Limits the delay in replacing a leader that is frozen or unreachable."""


class Pauses:
    """Derives the pause allowance from measurements, and calls ``on_changed`` with each new one."""

    def __init__(self, on_changed: Callable[[int], None]) -> None:
        self.allowance = 0
        """In whole seconds, so that it rarely changes, and is 0 if passes are fast."""
        self._on_changed = on_changed
        self._passes: dict[str, float] = {}
        """The seconds of the latest pass of each kind. Empty while the state is small."""
        self._growth = 0.0

    def on_pass(self, kind: Literal["digest", "snapshot"], seconds: float, size: int) -> None:
        """Note a digest, or the saving or loading of a snapshot, of ``size`` bytes."""
        if size < _SMALL_BYTES:
            self._passes.clear()
        else:
            self._passes[kind] = seconds
        self._growth = 0.0
        self._update()

    def on_slow_entry(self, seconds: float) -> None:
        """Assume until the next pass that this time was spent on making the state larger."""
        if self._passes and seconds > 0:
            self._growth += seconds
            self._update()

    def _update(self) -> None:
        slowest = max(self._passes.values(), default=0.0)
        allowance = min(int(_MARGIN * slowest + self._growth), _MAX_SECONDS)
        if allowance != self.allowance:
            self.allowance = allowance
            self._on_changed(allowance)
