"""The faults of a run, drawn from a seed: the same seed gives the same plan.

A plan is an endless series of steps. It has no absolute times: a step starts some seconds after the
previous one, and only when its members have recovered from their last fault. Faults that a cluster
is not required to survive are never drawn: no member loses data while another one may still lack
some, because data that a majority has lost cannot be recovered.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import StrEnum
from random import Random
from typing import Final

import msgspec

from wraft.transport.common import Durability


class MemberKind(StrEnum):
    """What a member runs in."""

    CHROMIUM = "chromium"
    FIREFOX = "firefox"
    HEADLESS = "headless"


class FaultKind(StrEnum):
    """What happens to a member."""

    CRASH = "tab crash"
    KILL = "SIGKILL"
    FREEZE = "freeze"
    RELOAD = "reload"
    CLOSE = "closed and opened"
    PARTITION = "partition"
    ONE_WAY = "one-way loss"
    ONE_WAY_DELAY = "one-way delay"
    DELAY = "delay"
    SLOW = "slow processor"
    HIDE = "hidden"
    INTRODUCER = "introducer killed"
    QUOTA = "quota filled"
    CLEAR = "storage cleared"


class Fault(msgspec.Struct, frozen=True):
    """One fault of one member."""

    kind: FaultKind
    member: int = -1
    """The member's number; -1 for the introducer."""
    seconds: float = 0.0
    """How long it lasts. For a process that ends: how long until it is started again."""
    amount: float = 0.0
    """Milliseconds of a delay, or the factor by which a processor is slower."""
    peer: int = -1
    """The member that messages to are lost, or delayed until the end of the fault."""


class Step(msgspec.Struct, frozen=True):
    """Faults that start at the same time."""

    number: int
    pause: float
    """The shortest time since the start of the previous step, in seconds."""
    faults: tuple[Fault, ...]
    may_lose_data: bool = False
    """A member may lose acknowledged data. The step waits until all are healthy, or is skipped."""
    alone: bool = False
    """The step waits until all earlier faults have ended."""
    healthy_seconds: float = 0.0
    """How long all members must be healthy and write before the step starts, or it is skipped."""


ALL_KINDS: Final = frozenset(MemberKind)
BROWSERS: Final = frozenset({MemberKind.CHROMIUM, MemberKind.FIREFOX})
SUPPORTED: Final = {
    FaultKind.CRASH: BROWSERS,
    FaultKind.KILL: ALL_KINDS,
    FaultKind.FREEZE: ALL_KINDS,
    FaultKind.RELOAD: BROWSERS,
    FaultKind.CLOSE: ALL_KINDS,
    FaultKind.PARTITION: ALL_KINDS,
    FaultKind.ONE_WAY: ALL_KINDS,
    FaultKind.ONE_WAY_DELAY: ALL_KINDS,
    FaultKind.DELAY: frozenset({MemberKind.CHROMIUM}),
    FaultKind.SLOW: ALL_KINDS,
    FaultKind.HIDE: frozenset({MemberKind.CHROMIUM}),
    FaultKind.QUOTA: frozenset({MemberKind.CHROMIUM}),
    FaultKind.CLEAR: ALL_KINDS,
}
"""The kinds of members in which each fault can be caused."""

SECONDS: Final = {
    FaultKind.CRASH: (0.0, 3.0),
    FaultKind.KILL: (0.0, 4.0),
    FaultKind.FREEZE: (0.5, 9.0),
    FaultKind.RELOAD: (0.0, 0.0),
    FaultKind.CLOSE: (0.0, 14.0),
    FaultKind.PARTITION: (1.0, 12.0),
    FaultKind.ONE_WAY: (1.0, 9.0),
    FaultKind.ONE_WAY_DELAY: (0.5, 6.0),
    FaultKind.DELAY: (3.0, 10.0),
    FaultKind.SLOW: (3.0, 10.0),
    FaultKind.HIDE: (3.0, 12.0),
    FaultKind.INTRODUCER: (1.0, 8.0),
    FaultKind.QUOTA: (2.0, 5.0),
    FaultKind.CLEAR: (1.0, 3.0),
}
AMOUNTS: Final = {FaultKind.DELAY: (20.0, 400.0), FaultKind.SLOW: (3.0, 10.0)}

CRASHES: Final = frozenset({FaultKind.CRASH, FaultKind.KILL, FaultKind.QUOTA})
"""Faults after which a window in the mode "browser" may have lost its last seconds."""

ALL_KILLED: Final = (
    "SIGKILL of all members together: the mode “browser” does not protect the last seconds."
)

COMBINED: Final = (
    FaultKind.FREEZE,
    FaultKind.PARTITION,
    FaultKind.DELAY,
    FaultKind.SLOW,
    FaultKind.RELOAD,
)
"""Faults that different members can have at the same time."""
PAUSE: Final = (0.3, 5.0)
HEALTHY_SECONDS: Final = 3.0
"""Seconds of writes between two SIGKILLs. Without them there would be nothing to lose."""


class _AllMembers(StrEnum):
    """Steps that affect all members together."""

    KILLED = "SIGKILL of all"
    CLOSED = "all closed and opened"
    COMBINED = "a fault in each"


class Setting(msgspec.Struct, frozen=True):
    """The cluster for which faults are drawn."""

    members: tuple[MemberKind, ...]
    durability: Durability
    display: bool = True
    """Whether browsers have an X display, on which a window can be hidden."""

    def may_lose_data(self, fault: Fault) -> bool:
        """Return whether the member may lose acknowledged data by this fault."""
        if fault.kind is FaultKind.CLEAR:
            return True
        return (
            fault.kind in CRASHES
            and self.durability is Durability.BROWSER
            and self.members[fault.member] is not MemberKind.HEADLESS
        )

    def members_for(self, kind: FaultKind) -> list[int]:
        """Return the members in which this fault can be caused."""
        if kind is FaultKind.HIDE and not self.display:
            return []
        return [number for number, member in enumerate(self.members) if member in SUPPORTED[kind]]

    @property
    def survives_kill_of_all(self) -> bool:
        """Whether no data may be lost when all members are killed together."""
        return self.durability is Durability.DISK or set(self.members) == {MemberKind.HEADLESS}


def steps(setting: Setting, seed: int) -> Iterator[Step]:
    """Draw steps without end. All faults occur once, in random order, before any occurs again."""
    rng = Random(seed)
    bag: list[FaultKind | _AllMembers] = []
    number = 0
    while True:
        if not bag:
            bag = _make_bag(setting)
            rng.shuffle(bag)
        number += 1
        yield _step(setting, rng, number, bag.pop())


def kills(setting: Setting, rounds: int, *, everyone: bool) -> Iterator[Step]:
    """Return `rounds` steps with SIGKILL only, of one member after the other or of all together.

    Kill all together only if `setting.survives_kill_of_all`.
    """
    members = range(len(setting.members))
    for number in range(rounds):
        killed = members if everyone else (number % len(members),)
        faults = tuple(Fault(FaultKind.KILL, member, 1.0) for member in killed)
        may_lose_data = any(setting.may_lose_data(fault) for fault in faults)
        yield Step(number + 1, 2.0, faults, may_lose_data, True, HEALTHY_SECONDS)


def _make_bag(setting: Setting) -> list[FaultKind | _AllMembers]:
    bag: list[FaultKind | _AllMembers] = [kind for kind in SUPPORTED if setting.members_for(kind)]
    bag += [FaultKind.INTRODUCER, _AllMembers.CLOSED, _AllMembers.COMBINED]
    # These find the most bugs, so they occur twice.
    bag += [FaultKind.KILL, FaultKind.PARTITION, FaultKind.ONE_WAY, FaultKind.FREEZE]
    if setting.survives_kill_of_all:
        bag.append(_AllMembers.KILLED)
    return bag


def _step(setting: Setting, rng: Random, number: int, drawn: FaultKind | _AllMembers) -> Step:
    pause = rng.uniform(*PAUSE)
    everyone = range(len(setting.members))
    match drawn:
        case _AllMembers.KILLED:
            seconds = _seconds(rng, FaultKind.KILL)
            faults = tuple(Fault(FaultKind.KILL, member, seconds) for member in everyone)
        case _AllMembers.CLOSED:
            faults = tuple(
                Fault(FaultKind.CLOSE, member, _seconds(rng, FaultKind.CLOSE))
                for member in everyone
            )
        case _AllMembers.COMBINED:
            faults = tuple(_combined(setting, rng, member) for member in everyone)
        case FaultKind.INTRODUCER:
            seconds = _seconds(rng, FaultKind.INTRODUCER)
            faults = (Fault(FaultKind.INTRODUCER, seconds=seconds),)
        case _:
            faults = (_fault(setting, rng, drawn, rng.choice(setting.members_for(drawn))),)
    may_lose_data = any(setting.may_lose_data(fault) for fault in faults)
    return Step(number, round(pause, 2), faults, may_lose_data, may_lose_data or len(faults) > 1)


def _combined(setting: Setting, rng: Random, member: int) -> Fault:
    possible = [kind for kind in COMBINED if member in setting.members_for(kind)]
    return _fault(setting, rng, rng.choice(possible), member)


def _fault(setting: Setting, rng: Random, kind: FaultKind, member: int) -> Fault:
    amount = round(rng.uniform(*AMOUNTS[kind]), 1) if kind in AMOUNTS else 0.0
    peer = -1
    if kind in {FaultKind.ONE_WAY, FaultKind.ONE_WAY_DELAY}:
        peer = rng.choice([other for other in range(len(setting.members)) if other != member])
    return Fault(kind, member, _seconds(rng, kind), amount, peer)


def _seconds(rng: Random, kind: FaultKind) -> float:
    return round(rng.uniform(*SECONDS[kind]), 2)
