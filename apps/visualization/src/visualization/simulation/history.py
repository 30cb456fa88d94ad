"""A replayable history: a seed and the user's timestamped actions."""

from collections.abc import Sequence
from math import inf

from visualization.simulation.actions import Action, Timed, next_tick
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

    @property
    def has_pending_actions(self) -> bool:
        return self._done < len(self.actions)

    def advance(self, until: float) -> Event | None:
        """Let time pass up to the next event, or to `until` if there is none before."""
        while True:
            action = self.actions[self._done] if self.has_pending_actions else None
            event = self.world.run(min(until, inf if action is None else action.time))
            if event is None:
                if action is None or action.time > until:
                    return None
                self._done += 1
                event = self.world.act(action.action)
            if event is not None:
                self.count += 1
                return event

    def wait(self, until: float) -> None:
        """Let time pass up to `until`, but stop short of the next event or action."""
        if self.has_pending_actions:
            until = min(until, self.actions[self._done].time)
        self.world.now = max(self.world.now, min(until, self.world.next_time()))

    def schedule(self, action: Action) -> float:
        """Do something at the next tick, and return its time. Pending actions are forgotten."""
        self.actions[self._done :] = [Timed(next_tick(self.world.now), action)]
        return self.actions[-1].time

    def act(self, action: Action) -> None:
        """Schedule an action, and advance until it has happened."""
        time = self.schedule(action)
        while self.has_pending_actions:
            self.advance(time)

    def rewind(self, count: int) -> None:
        """Return to the state after the first `count` events. Later actions happen again."""
        self.world = World(self.seed, self._scenario)
        self.count = self._done = 0
        while self.count < count:
            self.advance(inf)
