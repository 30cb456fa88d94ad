"""A replayable history: a seed and the user's timestamped actions."""

from collections.abc import Sequence
from math import ceil, inf

from visualization.simulation.actions import TICK, Action, Timed
from visualization.simulation.world import Event, Scenario, World


class History:
    """Runs a `World`, and can go back to any earlier event.

    `world` is replaced by `rewind`.
    """

    def __init__(
        self, seed: int, scenario: Scenario | None = None, actions: Sequence[Timed] = ()
    ) -> None:
        self.seed = seed
        self.actions = list(actions)
        """All actions by time. After `rewind` some of them are still to come."""
        self.world = World(seed, scenario)
        self.count = 0
        """How many events have happened."""
        self._scenario = scenario
        self._done = 0
        """How many actions have happened."""

    def advance(self, until: float) -> Event | None:
        """Let time pass up to the next event, or to `until` if there is none before."""
        while True:
            action = self.actions[self._done] if self._done < len(self.actions) else None
            event = self.world.run(min(until, inf if action is None else action.time))
            if event is None:
                if action is None or action.time > until:
                    return None
                self._done += 1
                event = self.world.act(action.action)
            if event is not None:
                self.count += 1
                return event

    def act(self, action: Action) -> list[Event]:
        """Do something now. Actions that were still to come are forgotten.

        Returns the resulting events. Time advances by less than `TICK`.
        """
        tick = ceil(self.world.now / TICK - 1e-6)
        self.actions[self._done :] = [Timed(tick, action)]
        events = []
        while self._done < len(self.actions):
            event = self.advance(self.actions[-1].time)
            if event is not None:
                events.append(event)
        return events

    def rewind(self, count: int) -> None:
        """Return to the state after the first `count` events. Later actions happen again."""
        self.world = World(self.seed, self._scenario)
        self.count = self._done = 0
        while self.count < count:
            self.advance(inf)
