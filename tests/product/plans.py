"""Plans: short lines of steps, such as `todo kept disk 7: B.open B.add server.wipe A.answer`."""

from __future__ import annotations

from collections.abc import Callable
from random import Random
from typing import NamedTuple

APPS = ("todo", "booking")
PEOPLE = "ABC"

_ALWAYS = "add add add+close open close answer wait"
FEATURES = {
    "changes": "edit tick delete delete+undo edit+undo book book+close",
    "tabs": "crash add+crash reload freeze thaw freeze+tab tab",
    "kills": "kill add+kill answer+kill own+link+kill own+link+kill+old kill+open",
    "network": "offline slow dead deaf online online",
    "storage": "wipe fill fill+add free",
    "clock": "skew",
    "links": "A.link A.kind own+link own+kind follow old",
    "forks": "A.link own+offline+wait+wait+force+add+link+add online follow old",
    "copies": "export version view",
    "recovery": "wait+force offline+wait+wait+force+add online remove answer",
    "claims": "add+trust wait+wait+trust",
    "restarts": "server.stop server.start server.start server.fill",
    "disasters": "server.wipe server.wipe+open+wait+answer server.delete+open+wait+answer answer",
    "backups": "server.backup+add server.restore close+server.restore",
    "releases": "author.release+reload author.release+reload+add author.older reload export "
    "author.fork+reload author.revert+reload "
    "author.random+reload+add+wait+reload",
    "bots": "bot.start+bot.add bot.add bot.stop bot.kill bot.older bot.newer bot.start+bot.meddle",
}
"""Each plan uses a random subset, so that rare actions also meet each other (swarm testing).

A `+` joins steps of one person that would seldom follow each other by chance.
"""


class Plan(NamedTuple):
    """A creates the list. A step that the page does not offer at its turn does nothing.

    A number after a step chooses among its targets, and a `!` starts the next step immediately.
    """

    app: str
    kind: str
    durability: str
    seed: int
    steps: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.app} {self.kind} {self.durability} {self.seed}: {' '.join(self.steps)}"

    @classmethod
    def parse(cls, text: str) -> Plan:
        app, kind, durability, seed, *steps = text.split()
        return cls(app, kind, durability, int(seed.removesuffix(":")), tuple(steps))


def generate(seed: int) -> Plan:
    rng = Random(seed)
    features = rng.sample(sorted(FEATURES), rng.randint(1, 4))
    actions = " ".join([_ALWAYS, *(FEATURES[name] for name in features)]).split()
    steps = [step for step in ("A.add", "B.open", "C.open") if rng.random() < 0.7]
    for sequence in rng.choices(actions, k=rng.randint(5, 14)):
        person = rng.choice(PEOPLE)
        for action in sequence.split("+"):
            is_complete = "." in action or action == "wait"
            step = action if is_complete else f"{person}.{action}{rng.randrange(4) or ''}"
            steps.append(step + "!" * (rng.random() < 0.2))
    kind = rng.choice(("kept", "kept", "devices"))
    return Plan(rng.choice(APPS), kind, rng.choice(("disk", "disk", "browser")), seed, tuple(steps))


def shrink(plan: Plan, fails: Callable[[Plan], bool]) -> Plan:
    """Remove steps for as long as the plan still fails."""
    for size in 4, 1, 1:
        for start in reversed(range(0, len(plan.steps), size)):
            shorter = plan._replace(steps=plan.steps[:start] + plan.steps[start + size :])
            if fails(shorter):
                plan = shorter
    return plan
