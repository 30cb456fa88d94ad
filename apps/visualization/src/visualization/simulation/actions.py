"""What a person can do to the cluster. Actions are part of the page's URL."""

import re
from math import ceil
from typing import Final, Literal, TypeAlias, get_args

from msgspec import Struct

Kind: TypeAlias = Literal[
    "stop", "start", "cut", "join", "slow", "fast", "timeout", "write", "split", "heal", "lose",
    "members",
]  # fmt: skip

TICK: Final = 1e-5
"""Actions happen at multiples of this many seconds, so that a URL can name their exact time."""

_ACTION: Final = re.compile(r"(\d{1,12})([a-z]+)(\d{0,12})")


class Action(Struct, frozen=True):
    """One action.

    `target` is a member; for `split` and `members` several, as in "12"; for `lose` the number of a
    message. `heal` has none.
    """

    kind: Kind
    target: str = ""


class Timed(Struct, frozen=True):
    """An action with its time, in ticks."""

    tick: int
    action: Action

    @property
    def time(self) -> float:
        return self.tick * TICK


def next_tick(time: float) -> int:
    """Return the first tick that is not before `time`, in seconds."""
    tick = ceil(time / TICK) - 1  # The division may round up.
    while tick * TICK < time:
        tick += 1
    return tick


def write_actions(actions: list[Timed]) -> str:
    """Write actions as a part of a URL, such as "12000stop1.30000start1"."""
    return ".".join(
        f"{action.tick}{action.action.kind}{action.action.target}" for action in actions
    )


def read_actions(text: str) -> list[Timed]:
    """Read what `write_actions` wrote. Parts that are no action are left out."""
    found = []
    for part in text.split("."):
        match = _ACTION.fullmatch(part)
        if match is not None and match[2] in get_args(Kind):
            found.append(Timed(int(match[1]), Action(match[2], match[3])))  # type: ignore[arg-type]
    return sorted(found, key=lambda action: action.tick)
