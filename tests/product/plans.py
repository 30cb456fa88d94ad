"""Plans: short lines of steps, such as `todo kept disk 7: B.open B.add server.wipe A.answer`."""

from __future__ import annotations

import re
from collections.abc import Callable
from random import Random
from typing import NamedTuple

APPS = ("todo", "booking")
PEOPLE = "ABC"

_ALWAYS = "add add add+close open close answer wait"
_USES = {"todo": "add+edit add+tick edit tick", "booking": "add+book book"}
_CLAIMS = "rush rush add+trust open+leave"
_NIGHT = "A.close+B.close+C.close"  # Nobody is left to compare states with.
_RESTORE = f"{_NIGHT}+server.wipe+open+wait+answer+add+add+add"
_TWO_RESTORES = "A.open+B.open+" + "+".join(
    f"{_NIGHT}+server.wipe+{name}.open+wait+{name}.answer+{name}.add+{name}.add" for name in "AB"
)
_WITH_LIBRARY = "author.library+reload+add+add"
FEATURES = {
    "changes": "edit tick delete delete+undo edit+undo book book+close",
    "tabs": "crash add+crash reload freeze thaw freeze+tab tab",
    "kills": "kill add+kill answer+kill own+link+kill own+link+kill+old kill+open",
    "network": "offline slow dead deaf online online",
    "storage": "wipe fill fill+add free",
    "clock": "skew author.release+reload+add+skew",
    "links": "A.link A.kind own+link own+kind follow old",
    "sharing": f"A.share {_NIGHT}+own+wait+resume {_NIGHT}+own+wait+add+resume+wait+answer follow",
    "forks": "A.link own+offline+wait+wait+force+add+link+add online follow old",
    "strangers": "lure lure add+lure offline+add+close+online+lure own+link+wait+lure1 plant plant",
    "copies": "export version view",
    "recovery": "wait+force offline+wait+wait+force+add online remove answer "
    "A.open+B.open+A.offline2+B.offline2+wait+wait+A.force+B.force+A.add+B.add",
    "claims": "add+trust wait+wait+trust own+kind+leave own+link+leave "
    "A.open+B.open+C.dead+rush A.open+B.dead+rush slow+rush",
    "restarts": "server.stop server.start server.start server.fill",
    "disasters": "server.wipe server.wipe+open+wait+answer server.delete+open+wait+answer answer "
    "server.wipe+open+wait+answer+leave",
    "backups": "server.backup+add server.restore close+server.restore server.restore+rush",
    "lies": f"server.lie server.start {_RESTORE} {_TWO_RESTORES}+server.lie bloat+server.lie "
    f"server.backup+add+{_NIGHT}+server.restore+C.add+server.lie own+link+add+server.lie",
    "releases": "author.release+reload author.release+reload+add author.older reload export "
    "author.fork+reload author.revert+reload "
    "author.random+reload+add+wait+reload",
    "bots": "bot.start+bot.add bot.add bot.stop bot.kill bot.older bot.newer bot.start+bot.meddle "
    "bot.worker+bot.add+wait+bot.kill+add",
    "stored bots": "bot.resume+bot.add bot.stop bot.kill bot.edited+bot.add bot.meddle2 "
    "bot.resume+bot.meddle+bot.stop bot.resume+bot.meddle1+bot.add+bot.stop "
    "bot.resume+bot.meddle2+bot.kill bot.resume+bot.meddle3+add "
    f"{_NIGHT}+bot.resume+bot.meddle+bot.resume+bot.meddle+bot.stop "
    f"{_NIGHT}+bot.resume+bot.meddle2+bot.add+bot.resume+bot.add",
    "careless pages": "author.meddle+reload+meddle author.meddle+reload+add+meddle+bloat "
    "author.meddle+reload+meddle+export author.meddle+own+reload+meddle+link meddle reload "
    f"author.meddle+{_NIGHT}+reload+meddle+bloat",
    "libraries": f"{_WITH_LIBRARY}+author.upgrade+reload {_WITH_LIBRARY}+crash+author.upgrade+open "
    f"{_WITH_LIBRARY}+{_NIGHT}+author.upgrade+wipe+open+wait+add {_WITH_LIBRARY}+author.upgrade "
    "author.upgrade+reload+add+add author.library+reload reload export view",
    "bad values": "author.slip+reload+add+add author.slip+reload+add+wait+export "
    "author.slip+reload+add+bloat author.unrelated+reload+add author.correct+reload own+link",
}
"""Each plan uses a random subset, so that rare actions also meet each other (swarm testing).

A `+` joins steps of one person that would seldom follow each other by chance.
"""

_GUESTS = "mistap pose pose usurp"
"""What a guest does on arrival, while the page still offers the names of the others."""

_PERSONAL_LINK = "name+note+wipe+return name+note+own+link+wait+return B.name+B.note+own+link+forge"
_OVERVIEW = (
    "overview offline+add+overview+online discard offline+add+discard+online own+link+discard"
)
_EPISODES = {
    "todo": "add+add+twice A.open+B.open+add+add+add+wait+move server.limit+open+wait+cram "
    "add+A.open+B.open+B.offline+B.edit+A.edit+B.online+wait+B.trust",
    "booking": "A.add+A.add+C.open+C.book+B.own+B.link+wait+A.rule "
    "A.add+B.open+B.book+C.open+C.reload+A.evict+C.recall",
}
"""Longer sequences that `with_episodes` adds, because their steps need a certain situation."""

_OTHER_HISTORY = re.compile(r"author\.(release|older|fork|revert|random)|bot\.newer")
_CARELESS_HISTORY = re.compile(r"author\.(meddle|slip|unrelated)")


class Plan(NamedTuple):
    """A creates the list. A step that the page does not offer at its turn does nothing.

    A number after a step chooses among its targets, and a `!` starts the next step immediately.
    After the step `turns`, the story ends with people who are never online together.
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
    if {"careless pages", "bad values", "libraries"} & {*features}:  # They have another history.
        actions = [action for action in actions if not _OTHER_HISTORY.search(action)]
    if "libraries" in features:
        actions = [action for action in actions if not _CARELESS_HISTORY.search(action)]
    steps = [step for step in ("A.add", "B.open", "C.open") if rng.random() < 0.7]
    app = rng.choice(APPS)
    sequences = rng.choices(actions, k=rng.randint(5, 14))
    # These come on top, so that they do not make the rare actions rarer.
    for common, most in (_USES[app], 3), (_CLAIMS, 2):
        for sequence in rng.choices(common.split(), k=rng.randint(0, most)):
            sequences.insert(rng.randint(0, len(sequences)), sequence)
    for sequence in sequences:
        steps += _steps_of(sequence, rng)
    kind = rng.choice(("kept", "kept", "devices"))
    if "sharing" in features:
        kind, steps = "default", ["A.share"] * rng.randrange(2) + steps
    if kind == "kept" and rng.random() < 0.5:
        steps.append("turns")
    durability = rng.choice(("disk", "disk", "browser"))
    if rng.random() < 0.25:
        _add_guests(steps, rng)
    return Plan(app, kind, durability, seed, tuple(steps))


def with_episodes(plan: Plan) -> Plan:
    """Insert up to two episodes, some of which only the virtual world can perform."""
    rng = Random(f"episodes {plan.seed}")
    steps = list(plan.steps)
    for _ in range(rng.choice((0, 0, 1, 2))):
        episodes = rng.choice((_PERSONAL_LINK, _OVERVIEW, *[_EPISODES[plan.app]] * 2))
        place = min(rng.randrange(len(steps)), rng.randrange(len(steps)))
        steps[place:place] = _steps_of(rng.choice(episodes.split()), rng)
    return plan._replace(steps=tuple(steps))


def _steps_of(sequence: str, rng: Random) -> list[str]:
    person, steps = rng.choice(PEOPLE), []
    for action in sequence.split("+"):
        is_complete = "." in action or action == "wait"
        step = action if is_complete else f"{person}.{action}{rng.randrange(4) or ''}"
        steps.append(step + "!" * (rng.random() < 0.2))
    return steps


def _add_guests(steps: list[str], rng: Random) -> None:
    for guest in PEOPLE[1:]:
        other = rng.choice(PEOPLE.replace(guest, ""))
        mischief = f"{guest}.{rng.choice(_GUESTS.split())}{rng.randrange(4) or ''}"
        place = min(rng.randrange(len(steps)), rng.randrange(len(steps)))
        steps[place:place] = f"{other}.name", f"{other}.book", mischief, f"{guest}.book"
    steps.insert(rng.randrange(len(steps)), "A.keep")


def shrink(plan: Plan, fails: Callable[[Plan], bool]) -> Plan:
    """Remove steps for as long as the plan still fails."""
    for size in 4, 1, 1:
        for start in reversed(range(0, len(plan.steps), size)):
            shorter = plan._replace(steps=plan.steps[:start] + plan.steps[start + size :])
            if fails(shorter):
                plan = shorter
    return plan
