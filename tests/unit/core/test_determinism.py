"""The checks name each mistake of a State at its first command, and let correct code pass."""

import cProfile
import inspect
import io
import logging
import os
import random
import runpy
import secrets
import sys
import threading
import time
import uuid
import zoneinfo
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass, field, make_dataclass
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from functools import cache
from pathlib import Path
from queue import SimpleQueue
from typing import Any, ClassVar

import msgspec
import pytest
from msgspec import Struct

from tests.unit.core.state_machine.large import Large
from wraft.core import Context, RaftError, Refused, command
from wraft.core._local_state.checks import StateChecks
from wraft.core._protection.determinism.repetition import check_migrate
from wraft.core._release import rules
from wraft.core.errors import CommandFailed, InvalidState, NondeterminismError, StateFailed
from wraft.testing import Replica, check_state

imported_time = time.time

NAMES = ["ann", "ben", "cem", "dan"]
LOG: list[str] = []
GENERATOR = random.Random(1)


@pytest.fixture(autouse=True)
def _only_checks_at_run_time(monkeypatch: pytest.MonkeyPatch) -> None:
    """They are for the clocks that the source does not show, such as those in a library."""
    monkeypatch.setattr(rules, "find_effects", lambda *_: ())


class Note(Struct):
    at: float = msgspec.field(default_factory=time.time_ns)


@dataclass
class Game:
    """Each command makes one mistake, in its last line."""

    played: ClassVar[list[str]] = []
    players: set[str] = field(default_factory=lambda: set(NAMES))
    order: list[str] = field(default_factory=list)
    others: list[str] = field(default_factory=list)
    points: dict[str, int] = field(default_factory=dict)
    notes: list[Note] = field(default_factory=list)
    number: float = 0.0
    start: datetime | None = None

    @command
    def dice(self, context: Context) -> None:
        self.number = random.randint(1, 1)

    @command
    def own_dice(self, context: Context) -> None:
        self.number = random.Random().random()

    @command
    def clock(self, context: Context) -> None:
        self.number = imported_time()

    @command
    def year(self, context: Context) -> None:
        self.number = datetime.now(UTC).year

    @command
    def hour(self, context: Context) -> None:
        self.number = datetime.fromtimestamp(context.now).hour  # noqa: DTZ006 - the mistake

    @command
    def local(self, context: Context) -> None:
        self.number = datetime.fromtimestamp(context.now, UTC).astimezone().hour

    @command
    def epoch(self, context: Context) -> float:
        return time.mktime(time.gmtime(context.now))

    @command
    def stamp(self, context: Context) -> str:
        return time.strftime("%Y")

    @command
    def new_id(self, context: Context) -> str:
        return uuid.uuid4().hex

    @command
    def token(self, context: Context) -> str:
        return secrets.token_hex()

    @command
    def noise(self, context: Context) -> bytes:
        return os.urandom(4)

    @command
    def colour(self, context: Context) -> int:
        return hash(context.sender) % 6

    @command
    def zoned(self, context: Context) -> None:
        self.start = datetime.fromtimestamp(context.now, timezone(timedelta(hours=9)))

    @command
    def pop(self, context: Context) -> None:
        self.players.pop()

    @command
    def loop(self, context: Context) -> None:
        for name in self.players: self.order.append(name)  # fmt: skip  # noqa: E701

    @command
    def unique(self, context: Context) -> None:
        self.order = sorted(self.players)
        self.others = list(set(NAMES))

    @command
    def winner(self, context: Context) -> str:
        return max(set(NAMES), key=NAMES.count)

    @property
    def pairs(self) -> list[tuple[str, ...]]:
        return list(zip(*[iter(self.players)] * 2, strict=True))

    @command
    def pair(self, context: Context) -> list[tuple[str, ...]]:
        return self.pairs

    @command
    def keys(self, context: Context) -> None:
        self.points = {name: len(name) for name in self.players - {"ann"}}

    @command
    def refuse(self, context: Context) -> None:
        raise Refused(", ".join(self.players))

    @command
    def log(self, context: Context) -> None:
        LOG.append("played")

    @command
    def shared_dice(self, context: Context) -> None:
        self.number = GENERATOR.random()

    @command
    def remember(self, context: Context) -> None:
        self.played.append("once")

    @command
    def attribute(self, context: Context) -> None:
        vars(self)["turn"] = 1

    @command
    def wrong_type(self, context: Context) -> None:
        self.points["ann"] = 1.5  # type: ignore[assignment]  # the mistake

    @command
    def no_data(self, context: Context) -> None:
        self.order.append(object())  # type: ignore[arg-type]  # the mistake

    @command
    def counter(self, context: Context) -> None:
        self.points = defaultdict(int)

    @command
    def note(self, context: Context) -> None:
        self.notes.append(Note())

    @command
    def share(self, context: Context) -> None:
        self.others = self.order

    @command
    def sit(self, context: Context) -> None:
        self.order.append(context.sender)

    @command
    def on_the_class(self, context: Context) -> None:
        Game.sit()

    @command
    def later(self, context: Context) -> None:
        context.call_at(context.now + 60, Game.clock)
        self.number += 1


def last_line(name: str) -> str:
    lines, first = inspect.getsourcelines(getattr(Game, name).function)
    return f"{__file__}:{first + len(lines) - 1}"


def error_of(name: str) -> str:
    with pytest.raises(NondeterminismError, match=f"at the command {name}") as raised:
        Replica(Game()).propose(getattr(Game, name)())
    return str(raised.value)


@pytest.mark.parametrize(
    "names, error",
    [
        ("dice own_dice new_id token noise", " uses random numbers"),
        ("on_the_class", " creates a command without running it. Call self.sit(context"),
        ("colour", " calls hash()"),
        ("clock year stamp", " reads the clock"),
        ("hour local epoch", " uses this device's time zone"),
        ("pop", " takes an arbitrary item with set.pop()"),
        ("loop unique winner keys refuse", " depends on the order of a set"),
        ("log", ": the global variable `LOG` has changed"),
        ("shared_dice", ": the global variable `GENERATOR` has changed"),
    ],
)
def test_nondeterminism_is_reported_by_its_line(names: str, error: str) -> None:
    for name in names.split():
        assert error_of(name).startswith(last_line(name) + error)


@pytest.mark.parametrize(
    "name, error",
    [
        ("pair", "depends on the order of a set"),
        ("remember", "the class variable Game.played has changed"),
        ("share", "is stored in two places, Game."),
        ("wrong_type", "breaks its annotation, so it cannot be stored: Expected `int`"),
        ("wrong_type", "$.points"),
        ("no_data", "a value in Game.order breaks its annotation"),
        ("counter", "Game.points is a defaultdict, but a dict after a snapshot was restored"),
        ("zoned", "Game.start is in the time zone UTC+09:00, but in UTC after a snapshot"),
        ("note", "Game.notes[0].at is "),
    ],
)
def test_nondeterminism_is_reported_by_its_field(name: str, error: str) -> None:
    assert error in error_of(name)


def test_a_command_that_creates_an_attribute_fails_even_without_checks() -> None:
    game = Replica(Game(), check_seconds=None)
    with pytest.raises(CommandFailed, match=r"Game.turn is not a field"):
        game.propose(Game.attribute())
    assert vars(game.state) == vars(Game())


def test_a_command_named_restore_cannot_create_an_attribute_either() -> None:
    @dataclass
    class Bin:
        count: int = 0

        @command
        def restore(self, context: Context) -> None:
            vars(self)["latest"] = 1

    with pytest.raises(CommandFailed, match=r"Bin.latest is not a field"):
        Replica(Bin(), check_seconds=None).propose(Bin.restore())


@pytest.mark.parametrize(
    "mirror, error",
    [
        (True, "Game.order was changed"),
        (False, r"Game.order\[0\] is 'you', but 'me': it was changed"),
    ],
)
def test_a_change_outside_a_command_is_found(
    mirror: bool, error: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Game, "mirror", mirror, raising=False)
    game = Replica(Game())
    game.propose(Game.sit())
    game.state.order[0] = "you"
    with pytest.raises(NondeterminismError, match=error):
        game.propose(Game.sit())


def test_the_suite_runs_the_timers() -> None:
    with pytest.raises(NondeterminismError, match=r"reads the clock.*at a timer"):
        check_state(Game, Game.later())


@dataclass
class Score:
    points: float = 0.0


class Scores(Struct):
    best: float | None = None
    by_name: dict[str, float] = {}
    by_points: dict[float, str] = {}
    seen: set[float] = set()
    rounds: list[Score] = []
    either: int | float = 0

    @command
    def put(self, context: Context, name: str, *, whole: bool) -> None:
        one = 1 if whole else 1.0
        values = {"by_name": {"ann": one}, "by_points": {one: "ann"}, "seen": {one}}
        setattr(self, name, {**values, "rounds": [Score(one)]}.get(name, one))


@pytest.mark.parametrize(
    "name, place",
    [
        ("by_points", "a key of Scores.by_points"),
        ("seen", "an item of Scores.seen"),
    ],
)
def test_an_int_instead_of_a_float_is_named(name: str, place: str) -> None:
    check_state(Scores, Scores.put(name, whole=False), Scores.put("either", whole=True))
    with pytest.raises(NondeterminismError, match=r"0\.0 or float\(n\)") as raised:
        Replica(Scores()).propose(Scores.put(name, whole=True))
    assert str(raised.value).startswith(f"{place} is 1, but 1.0 after a snapshot")


@pytest.mark.parametrize(
    "kind, default, right",
    [
        (list[float], (0, 0.5), "[0.0, 0.5]"),
        (Decimal, 0, "Decimal('0')"),
    ],
)
@pytest.mark.parametrize("make", [msgspec.defstruct, make_dataclass])
def test_a_default_that_a_snapshot_would_change_is_refused_without_checks(
    make: Any, kind: Any, default: object, right: str
) -> None:
    player = make("Player", [("score", kind, default)])
    state = msgspec.defstruct("More", [("players", list[player], [])], bases=(Scores,))  # type: ignore[valid-type]  # made at run time
    with pytest.raises(InvalidState, match="score of Player has the default") as raised:
        Replica(state(), check_seconds=None)
    assert str(raised.value).endswith(f"write {right}")


@pytest.mark.parametrize("name", ["best", "by_name", "rounds"])
def test_a_command_may_store_an_int_for_a_float(name: str) -> None:
    Replica(Scores()).propose(Scores.put(name, whole=True))


def test_such_a_default_of_a_parameter_is_refused() -> None:
    class Bonus(Scores):
        @command
        def add(self, context: Context, points: Decimal = 1) -> None: ...  # type: ignore[assignment]  # the mistake

    with pytest.raises(InvalidState, match=r"points of add has the default 1,.* write Decimal"):
        Replica(Bonus(), check_seconds=None)


class Seats(Struct):
    taken: set[int] = set()

    @command
    def toggle(self, _context: Context, seat: int) -> None:
        self.taken ^= {seat}

    @command
    def first(self, _context: Context) -> int:
        return next(iter(self.taken))


@pytest.mark.slow
def test_the_suite_accepts_a_set_that_a_snapshot_gives_another_order() -> None:
    check_state(Seats, *(Seats.toggle(seat) for seat in (*range(40), *range(7), *range(9, 40))))


def test_a_set_is_named_also_if_a_snapshot_reverses_it() -> None:
    """Both numbers want the last slot of the set. So each copy has the opposite order."""
    seats = Replica(Seats())
    for seat in (7, 15):
        seats.propose(Seats.toggle(seat))
    with pytest.raises(NondeterminismError, match="depends on the order of a set"):
        seats.propose(Seats.first())


@cache
def length(name: str) -> int:
    return len(name)


@dataclass(frozen=True)
class Seat:
    name: str


class Careful(Struct, dict=True):
    players: set[str] = set()
    order: list[str] = []
    total: float = 0.0

    @property
    def rules(self) -> str:
        return "none"

    def join(self, names: set[str]) -> None:
        """It has the name of a method that iterates."""
        self.players = self.players | names

    @command
    def play(self, context: Context, names: set[str]) -> set[str]:
        logging.getLogger("game").warning("the rules are: %s", self.rules)
        self.join(names)
        self.total += len({Seat(name) for name in names})
        self.total += datetime.fromtimestamp(context.now, UTC).astimezone(UTC).hour
        self.total += datetime.fromtimestamp(context.now, tz=UTC).hour
        self.total += int(time.strftime("%H", time.gmtime(context.now)))
        self.order = sorted(self.players, key=lambda name: (len(name), name))
        for name in self.players:
            self.total += length(name)
        if "ann" in self.players and any(name < "b" for name in self.players):
            self.total += len(self.players) + random.Random(7).random() + context.random.random()
        self.order += [min(self.players), {"only"}.pop(), uuid.UUID(int=1).hex]
        context.call_at(context.now + 5, Careful.rest, {*self.players})
        return {name.upper() for name in self.players}

    @command
    def rest(self, context: Context, names: set[str]) -> None:
        self.total = float("nan")


def test_correct_code_passes() -> None:
    game = Replica(Careful())
    game.machine.observers.on_applied = lambda *_: LOG.append(time.ctime(time.time()))
    for count in (4, 40):
        game.propose(Careful.play({*NAMES, *map(str, range(count))}))
    game.advance(5)
    game.check_unchanged()


@pytest.mark.skipif(sys.platform == "emscripten", reason="a page has no threads")
def test_other_threads_and_profilers_are_left_alone() -> None:
    asked, answers = threading.Semaphore(0), SimpleQueue[list[str]]()
    names = set(NAMES)
    expected = list(names)

    def other_thread() -> None:
        while asked.acquire() and not done.is_set():
            time.time()
            answers.put(Waits.listed(names))

    class Waits(Struct):
        @staticmethod
        def listed(items: set[str]) -> list[str]:
            return list(items)

        @command
        def wait(self, context: Context) -> list[str]:
            asked.release()
            assert answers.get() == expected
            return sorted(self.listed(names))

    done, thread = threading.Event(), threading.Thread(target=other_thread)
    thread.start()
    code = Waits.listed.__code__
    try:
        Replica(Waits()).propose(Waits.wait())
        assert (Waits.listed.__code__, sys.getprofile()) == (code, None)
        with cProfile.Profile():
            profiler = sys.getprofile()
            Replica(Waits()).propose(Waits.wait())
            assert sys.getprofile() is profiler
    finally:
        done.set()
        asked.release()
        thread.join()


def test_without_time_left_only_the_first_command_of_a_type_is_checked() -> None:
    game = Replica(Game(), check_seconds=0)
    game.propose(Game.sit())
    game.state.others = game.state.order
    game.propose(Game.sit())
    game.state.others = []
    with pytest.raises(NondeterminismError):
        game.propose(Game.clock())


class Till(Struct):
    prices: dict[int, int] = {}

    @command
    def sell(self, context: Context, item: int) -> None:
        del self.prices[item]


def test_a_wrong_argument_and_a_command_that_only_fails_are_named() -> None:
    with pytest.raises(TypeError, match=r"an argument of sell has the wrong type.*\$.item"):
        Replica(Till()).propose(Till.sell("1"))  # type: ignore[arg-type]  # the mistake
    with pytest.raises(AssertionError, match="no effect; one raised KeyError: 1"):
        check_state(Till, Till.sell(1))


# A zone's file with one rule, so that these tests need no database.
ZONE = zoneinfo.ZoneInfo.from_file(
    io.BytesIO(b"TZif" + bytes(35) + b"\1\0\0\0\4" + bytes(6) + b"UTC\0"), "Etc/Test"
)
ZONES = {"office": ZONE}


class Diary(Struct):
    hour: int = 0

    @command
    def by_name(self, context: Context) -> None:
        with suppress(zoneinfo.ZoneInfoNotFoundError):
            self.hour = datetime.fromtimestamp(context.now, zoneinfo.ZoneInfo("Asia/Tokyo")).hour

    @command
    def by_constant(self, context: Context) -> None:
        self.hour = datetime.fromtimestamp(context.now, ZONE).hour

    @command
    def by_table(self, context: Context) -> None:
        self.hour = datetime.fromtimestamp(context.now, ZONES["office"]).hour


@pytest.mark.parametrize("name", ["by_name", "by_constant", "by_table"])
def test_a_command_must_not_use_the_machines_time_zone_database(name: str) -> None:
    before = zoneinfo.TZPATH
    try:
        zoneinfo.reset_tzpath(["/usr/share/zoneinfo"])
        with pytest.raises(
            NondeterminismError, match=r"test_determinism.py:\d+.*Pin tzdata.*reset_tzpath"
        ):
            Replica(Diary()).propose(getattr(Diary, name)())
        zoneinfo.reset_tzpath([])
        Replica(Diary()).propose(getattr(Diary, name)())
    finally:
        zoneinfo.reset_tzpath(before)


@pytest.mark.parametrize("mirror", [True, False])
def test_a_restored_snapshot_is_no_change_outside_a_command_but_an_unstorable_value_is(
    mirror: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Game, "mirror", mirror, raising=False)
    game = Replica(Game())
    empty = game.machine.snapshot()
    game.propose(Game.sit())
    game.machine.restore(empty)
    game.check_unchanged()
    game.state.order.append(object())  # type: ignore[arg-type]  # the mistake
    with pytest.raises(NondeterminismError, match="changed outside a command"):
        game.check_unchanged()


def test_a_restore_that_fails_halfway_is_no_change_outside_a_command() -> None:
    class Picky(Large):
        def restore(self, data: bytes) -> None:
            super().restore(data)
            if self.total == 1:
                raise ValueError("damaged")

    source, picky = Replica(Picky(), check_seconds=None), Replica(Picky())
    source.propose(1)
    with pytest.raises(RaftError, match="damaged"):
        picky.machine.restore(source.machine.snapshot())
    picky.check_unchanged()


def test_an_interruption_of_a_repeated_command_is_no_nondeterminism() -> None:
    runs: list[None] = []

    class Interrupted(Struct):
        rollback: ClassVar[bool] = False
        mirror: ClassVar[bool] = False

        def apply(self, command: int, context: Context) -> None:
            runs.append(None)
            if len(runs) > 1:
                raise SystemExit

    with pytest.raises(StateFailed, match="SystemExit"):
        Replica(Interrupted()).propose(1)


def test_a_state_with_its_own_snapshot_may_have_caches_and_locks_but_must_restore_it() -> None:
    large, locked = Replica(Large()), type("Locked", (Large,), {"mirror": False})()
    vars(locked)["lock"] = threading.Lock()
    for replica in large, Replica(locked):
        replica.propose(1)
        replica.machine.on_forced_recovery(7)
        replica.propose(1)
        assert replica.state.total == 9
    broken = Large()
    broken.broken = "restore"
    with pytest.raises(NondeterminismError, match="cannot restore its own snapshot"):
        Replica(broken).propose(1)


class Unique:
    @staticmethod
    def migrate(data: dict[str, Any], version: int) -> list[str]:
        return list(set(data["names"]))


def test_a_migration_may_fail_but_not_depend_on_the_order_of_a_set() -> None:
    assert check_migrate(Unique, {}, 0) is None
    assert "depends on the order of a set" in str(check_migrate(Unique, {"names": NAMES}, 0))


def test_an_attribute_that_a_snapshot_loses_is_named_once() -> None:
    class Forgetful(Large):
        def restore(self, data: bytes) -> None:
            """Lose the total."""

        def _count(self, name: str) -> None:
            """Change no other attribute."""

    forgetful = Replica(Forgetful())
    with pytest.raises(NondeterminismError, match=r"Forgetful\.total is 1, but 0 after a snapshot"):
        forgetful.propose(1)
    forgetful.propose(0)


def test_a_node_reports_a_change_to_its_shared_state() -> None:
    errors: list[NondeterminismError] = []
    checks, till = StateChecks(errors.append), Till()
    checks.machine(till, is_shared=True)
    till.prices[1] = 5
    checks.check_unchanged()
    assert till.prices == {}
    assert ["changed outside a command" in str(error) for error in errors] == [True]


def test_a_command_must_not_fail_on_only_some_members() -> None:
    runs: list[None] = []

    class Once(Struct):
        rollback: ClassVar[bool] = False

        def apply(self, command: int, context: Context) -> None:
            runs.append(None)
            if len(runs) > 1:
                raise MemoryError

    with pytest.raises(NondeterminismError, match="on a member that applies the same command"):
        Replica(Once()).propose(1)


def test_a_migration_is_checked_even_if_its_file_has_changed(tmp_path: Path) -> None:
    file = tmp_path / "edited.py"
    file.write_text("class Edited:\n    def migrate(data, version):\n        return sorted(data)\n")
    edited = runpy.run_path(str(file))["Edited"]
    file.write_text("class Edited(\n")
    assert check_migrate(edited, set(NAMES), 0) is None


def test_a_mistake_is_reported_once_although_the_shared_state_ran_the_command_too() -> None:
    class Stamp(Struct):
        code: str = ""

        def apply(self, command: int, context: Context) -> None:
            self.code = uuid.uuid4().hex

    errors: list[NondeterminismError] = []
    checks, replica = StateChecks(errors.append), Replica(Stamp())
    replica.machine = checks.machine(Stamp(), is_shared=True)
    replica.propose(1)
    checks.check_unchanged()
    assert len(errors) == 1
