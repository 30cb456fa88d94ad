"""A State that has no mirror, and counts the calls of its methods."""

from __future__ import annotations

from collections import Counter

from wraft.core import Context, Refused


class Large:
    """Counts what it is asked to do."""

    mirror = False

    def __init__(self) -> None:
        self.total = 0
        self.calls: Counter[str] = Counter()
        self.broken = ""

    def apply(self, add: int, context: Context) -> None:
        self._count("apply")
        self.total += add
        if add < 0:
            raise Refused("negative")

    def on_forced_recovery(self, forced_at: int) -> None:
        self.total += forced_at

    def snapshot(self) -> bytes:
        self._count("snapshot")
        return self.total.to_bytes(100_000)

    def restore(self, data: bytes) -> None:
        self._count("restore")
        self.total = int.from_bytes(data)

    def _count(self, name: str) -> None:
        self.calls[name] += 1
        if name == self.broken:
            raise OSError(name)
