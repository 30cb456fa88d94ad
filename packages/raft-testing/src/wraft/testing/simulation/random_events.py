"""The random events of a history: faults, and the requests of clients and operators.

Each event has a name with its kind and number (``crash.3``, ``lost.a.b.17``) and its own random
generator, which depends on the seed and that name only. An event can therefore be left out while
the others stay the same, as far as the changed history allows. ``wraft.testing.shrinking`` uses
this to find the events that a failure needs.
"""

from collections.abc import Callable, Collection
from random import Random

from wraft.testing.simulation.schedule import Schedule


class RandomEvents:
    """The random events of one history.

    :param only: names of the events that may occur; None: all
    :param on_event: called with the name of each event that occurs
    """

    def __init__(
        self,
        seed: int,
        schedule: Schedule,
        *,
        only: Collection[str] | None = None,
        on_event: Callable[[str], None] = lambda _: None,
    ) -> None:
        self._seed = seed
        self.active = True
        """False after ``stop``."""
        self.occurred: dict[str, None] = {}
        """Names of the events that occurred, in order."""
        self._schedule = schedule
        self._only = None if only is None else frozenset(only)
        self._on_event = on_event

    def occurs(self, name: str) -> bool:
        """Whether this event may occur. If so, it counts as occurred."""
        if self._only is not None and name not in self._only:
            return False
        self.occurred[name] = None
        self._on_event(name)
        return True

    def rng(self, name: str) -> Random:
        """The random generator of an event. Other events do not influence it."""
        return Random(f"{self._seed} {name}")

    def repeat(self, kind: str, mean: float, action: Callable[[Random], None]) -> None:
        """Call ``action`` at random times until ``stop``, each time with its own generator.

        :param kind: the events are called ``kind.1``, ``kind.2`` and so on
        :param mean: mean number of seconds between two events; 0: there are none
        """
        if not mean:
            return
        times = self.rng(kind)

        def run(number: int) -> None:
            if self.active:
                name = f"{kind}.{number}"
                if self.occurs(name):
                    action(self.rng(name))
                self._schedule.after(random_delay(times, mean), run, number + 1)

        self._schedule.after(random_delay(times, mean), run, 1)

    def stop(self) -> None:
        """Let no more events occur."""
        self.active = False


def random_delay(rng: Random, mean: float) -> float:
    """Draw a number of seconds from an exponential distribution with this mean."""
    return rng.expovariate(1 / mean)
