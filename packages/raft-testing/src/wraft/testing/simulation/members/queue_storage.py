"""The storage of a simulated member's durable queue. A crash can take back its newest changes."""

from collections.abc import Iterable


class SimulatedQueueStorage:
    """A ``QueueStorage`` in memory, which outlives its member."""

    def __init__(self) -> None:
        self.lossy = False
        self._records: dict[int, bytes] = {}
        self._changes: list[tuple[int, bytes | None]] = []
        """Each change as the number and its earlier record."""

    def items(self) -> Iterable[tuple[int, bytes]]:
        return self._records.items()

    def __setitem__(self, number: int, record: bytes) -> None:
        self._changes.append((number, self._records.get(number)))
        self._records[number] = record

    def __delitem__(self, number: int) -> None:
        self._changes.append((number, self._records.pop(number)))

    def take_back(self, count: int) -> None:
        """Take back this many of the newest changes."""
        for number, record in reversed(self._changes[len(self._changes) - count :]):
            if record is None:
                del self._records[number]
            else:
                self._records[number] = record
        self._changes.clear()
