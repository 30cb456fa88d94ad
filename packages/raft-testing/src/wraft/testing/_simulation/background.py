"""A stand-in for the forked children of `wraft run`."""

from collections import Counter
from collections.abc import Callable
from random import Random

from wraft.testing._simulation.schedule import Schedule

_FAILURES = 0.1


class SimulatedRunner:
    """Does the work immediately, and reports its result, or a failure, after a random delay."""

    min_bytes = 0

    def __init__(
        self, schedule: Schedule, rng: Random, counts: Counter[str], mean_seconds: float
    ) -> None:
        self._schedule = schedule
        self._rng = rng
        self._mean_seconds = mean_seconds
        self._counts = counts
        self._running: object = None

    def start(self, work: Callable[[], bytes], done: Callable[[bytes], None]) -> Callable[[], None]:
        """See `BackgroundRunner.start`."""
        result = b"" if self._rng.random() < _FAILURES else work()
        job = self._running = object()

        def finish() -> None:
            if self._running is job:
                self._counts["background result" if result else "background failure"] += 1
                done(result)

        self._schedule.after(self._rng.expovariate(1 / self._mean_seconds), finish)
        return self.cancel

    def cancel(self) -> None:
        """Forget the running job, as if its process had been killed."""
        self._running = None
