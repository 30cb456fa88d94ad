"""What comes out of a command or a restore is what went in, or the author got an error first."""

import decimal
from collections import OrderedDict, abc
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass, is_dataclass
from datetime import UTC, datetime, time, timedelta, timezone
from decimal import Decimal
from enum import Enum, EnumType, IntEnum, StrEnum
from functools import partial
from itertools import repeat
from types import UnionType
from typing import (
    Annotated,
    Any,
    ClassVar,
    Generic,
    Literal,
    NamedTuple,
    TypeVar,
    Union,
    cast,
    get_args,
    get_origin,
    get_type_hints,
)
from unittest.mock import patch

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from msgspec import Struct, field

from tests.unit.core.replay import Site
from tests.unit.core.state_machine.values import KINDS, SHAPES, Kind, Shape, in_cents
from wraft.core import Context, Refused, command
from wraft.core._values.equality import difference
from wraft.core.errors import CommandFailed, InvalidState, NondeterminismError, ResultLost
from wraft.testing import Replica

T = TypeVar("T")

CONCRETE = {abc.Sequence: list, abc.Collection: list, abc.Set: set, abc.Mapping: dict}
INTERCHANGEABLE: dict[type, tuple[type, ...]] = {
    **dict.fromkeys([list, tuple], (list, tuple)),
    # Duplicates in a list still count, because `describe` keeps them.
    **dict.fromkeys([set, frozenset], (set, frozenset, list, tuple)),
    **dict.fromkeys([bytes, bytearray], (bytes, bytearray, memoryview)),
    dict: (OrderedDict,),
    int: (IntEnum,),
    str: (StrEnum,),
    Decimal: (int, str),
}
"""For an annotation, the classes that an argument or a result may have instead."""


def class_of(annotation: Any) -> Any:
    origin, arguments = get_origin(annotation) or annotation, get_args(annotation)
    if origin in (Annotated, Literal):
        return arguments[0] if origin is Annotated else type(arguments[0])
    return dict if hasattr(origin, "__total__") else CONCRETE.get(origin, origin)


def arrives_as(value: Any, target: Any, in_state: bool) -> Any:
    """Return `target` if converting the value to it is harmless, and its own class otherwise."""
    cls, is_int_enum = type(value), isinstance(value, IntEnum) and not in_state
    if target is float and (cls is int or is_int_enum) and float(value) == value:
        return float
    if in_state:
        return cls
    if isinstance(target, EnumType) and cls in (int, str):
        return target if value in target._value2member_map_ else cls
    source = cls.__base__ if isinstance(value, Enum) else cls
    return target if source in INTERCHANGEABLE.get(target, ()) else cls


def describe_scalar(value: Any, cls: Any) -> str:
    if cls in (datetime, time):
        zone = "UTC" if value.tzinfo == UTC else str(value.tzinfo)
        return f"{value.isoformat()} {zone}"
    if cls is not type(value):
        with suppress(decimal.InvalidOperation):
            value = cls(value)
    return repr(bytes(value) if cls is memoryview else value)


def is_expected(value: Any, annotation: Any) -> bool:
    """Whether the annotation names the value's own class, as it may for a NamedTuple."""
    is_union = get_origin(annotation) in (Union, UnionType)
    return type(value) in map(class_of, get_args(annotation) if is_union else [annotation])


def describe(
    value: Any, annotation: Any, seen: dict[int, int] | None = None, *, is_result: bool = False
) -> Any:
    """Return everything that a program can observe of a value, after the harmless conversions.

    :param seen: for a value in the State, the mutable objects found so far
    :param is_result: a subclass of a collection, such as a Counter, may arrive as its base
    """
    in_state, part = seen is not None, partial(describe, seen=seen, is_result=is_result)
    if is_result and not is_expected(value, annotation):
        bases = (base for base in (dict, list, tuple, set, frozenset) if isinstance(value, base))
        value = next((base(value) for base in bases), value)
    if get_origin(annotation) in (Union, UnionType):
        own = int if isinstance(value, IntEnum) and int in get_args(annotation) else type(value)
        arms = sorted(get_args(annotation), key=lambda arm: class_of(arm) is not own)
        fitting = (a for a in arms if arrives_as(value, class_of(a), in_state) is class_of(a))
        annotation = next(fitting, arms[0])
    cls = arrives_as(value, class_of(annotation), in_state)
    is_record = isinstance(value, Struct) or is_dataclass(value)
    if seen is not None and (is_record or isinstance(value, list | dict | set | bytearray)):
        if id(value) in seen:
            return "shared", seen[id(value)]
        seen[id(value)] = len(seen)
    first, second, *_ = *get_args(annotation), Any, Any
    if is_record:
        names = sorted({*getattr(value, "__struct_fields__", ()), *getattr(value, "__dict__", ())})
        hints = get_type_hints(cls) if annotation is not Any else {}
        return cls, [(n, part(getattr(value, n), hints.get(n, Any))) for n in names]
    hints = getattr(annotation, "__annotations__", {})  # of a TypedDict or a NamedTuple
    if isinstance(value, dict):
        return cls, [
            (part(key, first), part(item, hints.get(key, second))) for key, item in value.items()
        ]
    if isinstance(value, list | tuple | set | frozenset):
        items = [part(item, hints.get("value", first)) for item in value]
        return cls, sorted(items, key=repr) if cls in (set, frozenset) else items
    return cls, describe_scalar(value, cls)


@dataclass
class Case:
    kind: Kind
    value: Any
    defaults: tuple[Any, ...] = ()
    """The parameter's default, if it has one."""
    is_keyword_only: bool = False
    state: Shape = Shape()  # noqa: RUF009 - frozen


@st.composite
def cases(draw: st.DrawFn) -> Case:
    kind = draw(KINDS)
    defaults = draw(st.just(()) | st.tuples(kind.values))
    state = draw(st.sampled_from([Shape(), Shape({})]) | SHAPES)
    return Case(kind, draw(kind.values), defaults, draw(st.booleans()), state)


class Rejected(Exception):
    """The author got the error that is documented for this route."""


def source_of(value: Any) -> abc.Callable[[], Any]:
    """Hide a value from the search for globals, which would give the State a copy of it."""
    return repeat(value).__next__


def replica_of(cls: Any) -> Replica[Any]:
    try:
        # A generated class has no source, and finding that out would take most of the test's time.
        with patch("wraft.core._release.catalog.sources_of", lambda _: None):
            return Replica(cls(None), check_seconds=None)
    except InvalidState as error:
        raise Rejected from error


def state_with_parameter(case: Case, received: list[Any]) -> Any:
    source, annotation = source_of(case.value), case.kind.annotation

    def positional(self: Any, context: Context, payload: Any) -> None:
        received.append(describe(payload, annotation))

    def keyword_only(self: Any, context: Context, *, payload: Any) -> None:
        positional(self, context, payload)

    def schedule(self: Any, context: Context) -> None:
        context.call_at(context.now + 1, type(self).take, payload=source())

    take: Any = keyword_only if case.is_keyword_only else positional
    take.__name__, take.__annotations__["payload"] = "take", annotation
    if case.defaults and case.is_keyword_only:
        take.__kwdefaults__ = {"payload": case.defaults[0]}
    elif case.defaults:
        take.__defaults__ = case.defaults
    return Shape({}).define(None, take=command(take), schedule=command(schedule))


def as_argument(case: Case) -> tuple[Any, Any]:
    sent, received = describe(case.value, case.kind.annotation), list[Any]()
    cls = state_with_parameter(case, received)
    replica = replica_of(cls)
    try:
        replica.propose(cls.take(payload=case.value))
    except TypeError as error:
        if received or "payload" not in str(error):
            raise
        raise Rejected from error
    return [sent] * 3, received  # for the State, its spare and its mirror


def as_timer_argument(case: Case) -> tuple[Any, Any]:
    sent, received = describe(case.value, case.kind.annotation), list[Any]()
    cls = state_with_parameter(case, received)
    replica = replica_of(cls)
    try:
        replica.propose(cls.schedule())
    except CommandFailed as error:
        replica.advance(1)
        assert not received
        raise Rejected from error
    replica.advance(1)
    return [sent] * 3, received  # for the State, its spare and its mirror


def as_result(case: Case) -> tuple[Any, Any]:
    source = source_of(case.value)

    def give(self: Any, context: Context) -> Any:
        return source()

    annotation = give.__annotations__["return"] = case.kind.annotation
    sent = describe(case.value, annotation, is_result=True)
    cls = Shape({}).define(None, give=command(give))
    try:
        return sent, describe(replica_of(cls).propose(cls.give()), annotation)
    except (CommandFailed, ResultLost) as error:
        raise Rejected from error


def in_snapshot(case: Case) -> tuple[Any, Any]:
    source, shape = source_of(case.value), case.state

    def store(self: Any, context: Context) -> None:
        shape.fill(self, source())

    cls = shape.define(Union[case.kind.annotation, None], store=command(store))  # noqa: UP007
    replica, restarted = replica_of(cls), replica_of(cls)
    # All copies share the hidden value on purpose, because copying it could alter it.
    vars(replica.machine.programs.active)["_check_aliases"] = lambda: None
    try:
        replica.propose(cls.store())
    except CommandFailed as error:
        assert describe(replica.state, cls, {}) == describe(restarted.state, cls, {})
        raise Rejected from error
    stored = describe(replica.state, cls, {})
    try:
        data = replica.machine.snapshot()
    except Exception as error:
        raise Rejected from error
    finally:
        assert describe(replica.state, cls, {}) == stored, "the snapshot has changed the state"
    restarted.machine.restore(data)
    return stored, describe(restarted.state, cls, {})


def record_case(shape: Shape, *, as_base: bool = False) -> Case:
    cls = shape.define(int)
    return Case(Kind(cls.__base__ if as_base else cls, st.none(), False), shape.fill(cls(1), 1))


def default_case() -> Case:
    """The argument equals the default, but a copy of the default lacks one of its attributes."""
    inner, named_tuple = record_case(Shape({}, note="attribute")), cast("Any", NamedTuple)
    row = named_tuple("Row", [("value", inner.kind.annotation)])
    return Case(Kind(row, st.none(), False), row(inner.value), defaults=(row(inner.value),))


TUESDAY = datetime(2030, 1, 1, 10, tzinfo=timezone(timedelta(hours=11)))


@pytest.mark.slow
@pytest.mark.parametrize("route", [as_argument, as_timer_argument, as_result, in_snapshot])
@given(case=cases())
@example(case=record_case(Shape({}, note="absent"), as_base=True))
@example(case=record_case(Shape({}, hook=in_cents)))
@example(case=Case(Kind(datetime, st.none(), False), TUESDAY))
@example(case=Case(Kind(list[list[int]], st.none(), False), [[1]] * 2))
@example(case=Case(Kind(float, st.none()), -0.0, defaults=(0.0,)))
@example(case=default_case())
@example(case=Case(Kind(int, st.none()), 1, state=Shape(note="undecorated")))
def test_a_value_arrives_unchanged_or_is_rejected(route: Any, case: Case) -> None:
    try:
        sent, received = route(case)
    except Rejected:
        if case.kind.is_exact and (route is not in_snapshot or case.state.is_exact):
            raise
    else:
        assert received == sent


class Account(Struct):
    share: Decimal = Decimal(0)

    @command
    def halve(self, context: Context, amount: Decimal) -> None:
        self.share = (amount / 2).quantize(Decimal("0.01"))


class HalfUp(Account):
    decimal_context: ClassVar = decimal.Context(rounding=decimal.ROUND_HALF_UP)

    @command
    def meddle(self, context: Context) -> None:
        decimal.getcontext().rounding = decimal.ROUND_DOWN


def test_commands_use_the_decimal_context_of_their_state() -> None:
    account = Replica(HalfUp(), check_seconds=None)
    with decimal.localcontext(rounding=decimal.ROUND_FLOOR):
        account.propose(HalfUp.meddle())
        account.propose(HalfUp.halve(Decimal("0.25")))
        assert decimal.getcontext().rounding == decimal.ROUND_FLOOR
    assert account.state.share == Decimal("0.13")


def test_an_author_whose_decimal_settings_would_be_ignored_is_told() -> None:
    account = Replica(Account(), check_seconds=None)
    with decimal.localcontext(rounding=decimal.ROUND_HALF_UP):
        for attempt in (
            lambda: Replica(Account()),
            lambda: account.propose(Account.halve(Decimal(1))),
        ):
            with pytest.raises(InvalidState, match=r"decimal_context: .*decimal.ROUND_HALF_UP"):
                attempt()


@pytest.mark.anyio
async def test_a_member_does_not_inherit_the_context_of_the_task_that_wakes_it() -> None:
    site = Site()
    async with site.run(Account()) as ann:
        with decimal.localcontext(rounding=decimal.ROUND_HALF_UP):
            ben = await (stack := AsyncExitStack()).enter_async_context(site.run(HalfEven(), "ben"))
            half = await ben.read(lambda _: round(Decimal("0.125"), 2))
        async with stack:
            await ann.propose(Account.halve(Decimal("0.25")))
            assert await ben.read(lambda account: account.share) == half == Decimal("0.12")


class HalfEven(Account):
    app_name: ClassVar[str] = "Account"
    decimal_context: ClassVar = decimal.Context()


class SoldOut(Refused):
    def __init__(self, seat: str, price: Decimal, *, unannotated: Any = None) -> None:
        super().__init__(f"{seat} is sold.")
        self.seat, self.price, self.unannotated = seat, price, unannotated


class Reserved(SoldOut):
    def __str__(self) -> str:
        return f"It costs {self.unannotated}."


class Theatre(Struct):
    @command
    def buy(self, context: Context, *, is_reserved: bool) -> None:
        raise (Reserved if is_reserved else SoldOut)("A", Decimal("9.50"), unannotated=Decimal(1))


@pytest.mark.parametrize("kind, message", [(SoldOut, "A is sold."), (Reserved, "It costs 1.")])
def test_the_proposer_gets_the_same_kind_of_refusal(kind: type[SoldOut], message: str) -> None:
    with pytest.raises(kind) as raised:
        Replica(Theatre()).propose(Theatre.buy(is_reserved=kind is Reserved))
    error = raised.value
    assert (str(error), error.seat, error.price) == (message, "A", Decimal("9.50"))
    assert not hasattr(error, "unannotated"), "it would have arrived as a string"


def test_a_decorator_above_a_command_is_explained() -> None:
    def logged(method: Any) -> Any:
        return lambda *arguments: method(*arguments)  # noqa: PLW0108 - the slip

    class Logged(Theatre):
        @logged
        @command
        def sell(self, context: Context) -> None: ...

    with pytest.raises(InvalidState, match=r"Logged.sell has a decorator above @command"):
        Replica(Logged())


def test_a_default_does_not_stand_in_for_an_attribute_that_did_not_arrive() -> None:
    class TooLate(Refused):
        when: datetime | None = None

    class Door(Theatre):
        @command
        def enter(self, context: Context) -> None:
            error = TooLate("Closed.")
            error.when = TUESDAY
            raise error

    with pytest.raises(TooLate) as raised:
        Replica(Door()).propose(Door.enter())
    with pytest.raises(AttributeError, match="when did not reach the proposer"):
        _ = raised.value.when


class Box(Struct, Generic[T]):
    value: T


CHART = {"cash": [0]}


class Bank(Struct):
    accounts: dict[str, list[int]] = field(default_factory=CHART.copy)

    @command
    def pay(self, context: Context, amount: Box[Decimal], *, checks_first: bool) -> Box[Decimal]:
        if checks_first and amount.value < 0:
            raise Refused("It is negative.")
        self.accounts["cash"].append(int(amount.value))
        if amount.value < 0:
            raise Refused("It is negative.")
        return amount

    @command
    def try_to_pay(self, context: Context, amount: int, *, checks_first: bool) -> None:
        with suppress(Refused):
            self.pay(context, Box(Decimal(amount)), checks_first=checks_first)


def test_generic_structs_arrive_and_templates_stay_unchanged() -> None:
    amount = Box(Decimal(1))
    assert Replica(Bank()).propose(Bank.pay(amount, checks_first=True)) == amount
    assert CHART == {"cash": [0]}


def test_a_caught_refusal_that_leaves_a_change_behind_is_reported() -> None:
    bank = Replica(Bank())
    bank.propose(Bank.try_to_pay(1, checks_first=False))
    bank.propose(Bank.try_to_pay(-1, checks_first=True))
    with pytest.raises(NondeterminismError, match="pay changed the state and then raised"):
        bank.propose(Bank.try_to_pay(-1, checks_first=False))


def test_the_items_of_unequal_sets_are_paired_to_name_the_one_that_differs() -> None:
    assert (
        difference({(1, 1), (2, 3)}, {(2, 4), (1, 1)}, "cells") == "an item of cells[1] is 3, but 4"
    )
