"""Every type that msgspec has is in one table, and every walker sees through each container."""

import sys
from dataclasses import dataclass
from typing import Annotated, NamedTuple, TypedDict

import pytest
from msgspec import Meta, Struct, defstruct, inspect, msgpack

from wraft.core import command
from wraft.core._commands import state_problems
from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._values import kinds
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.copying import copy_of
from wraft.core._values.equality import difference
from wraft.core._values.repair import copy_graph, repair
from wraft.core._values.schema import SchemaMismatch
from wraft.core._values.serializer import serializer_of
from wraft.core._values.structure import parts_of
from wraft.core._values.unstorable import Origins, from_stored, to_stored


def test_the_table_has_every_kind_that_msgspec_has():
    found = {kind for kind in vars(inspect).values() if isinstance(kind, type)}
    concrete = {kind for kind in found if issubclass(kind, inspect.Type)}
    assert set(kinds.KINDS) == concrete - {inspect.Type, inspect.CollectionType}


def test_a_kind_that_the_table_lacks_is_refused(monkeypatch):
    class Shop(Struct):
        codes: list[frozenset[bytes]] = []

        @command
        def clear(self) -> None: ...

    monkeypatch.delitem(kinds.KINDS, inspect.FrozenSetType)
    [problem] = state_problems(Shop(), may_have_data=False)
    assert "Shop.codes has a type that cannot be stored" in problem.message
    assert "does not know msgspec's FrozenSetType" in problem.message


class Item(Struct):
    price: float = 0


class Renamed(Struct):
    cost: float = 0


class InStruct[T](Struct):
    item: T


@dataclass
class InDataclass[T]:
    item: T


class InNamedTuple[T](NamedTuple):
    item: T


class InTypedDict[T](TypedDict):
    item: T


HOLDERS = {
    "ListType": (lambda kind: list[kind], lambda item: [item]),
    "VarTupleType": (lambda kind: tuple[kind, ...], lambda item: (item,)),
    "TupleType": (lambda kind: tuple[kind, int], lambda item: (item, 1)),
    "DictType": (lambda kind: dict[str, kind], lambda item: {"a": item}),
    "FrozenDictType": (lambda kind: frozendict[str, kind], lambda item: frozendict(a=item)),  # noqa: F821
    "StructType": (lambda kind: InStruct[kind], InStruct),
    "DataclassType": (lambda kind: InDataclass[kind], InDataclass),
    "NamedTupleType": (lambda kind: InNamedTuple[kind], InNamedTuple),
    "TypedDictType": (lambda kind: InTypedDict[kind], lambda item: {"item": item}),
    "UnionType": (lambda kind: list[kind | int], lambda item: [item]),
    "Metadata": (lambda kind: list[Annotated[kind, Meta(title="a")]], lambda item: [item]),
}
"""The annotation and the value that hold an item, for each kind that can hold a mutable one."""


def test_every_container_is_tested():
    without_parts = kinds.Shape.SCALAR, kinds.Shape.UNTYPED
    holders = {kind.__name__ for kind, row in kinds.KINDS.items() if row.shape not in without_parts}
    assert holders - {"SetType", "FrozenSetType"} == set(HOLDERS)


@pytest.fixture(params=HOLDERS)
def shop_with(request):
    """Return a function that makes a State, with these items in its field `held`."""
    if request.param == "FrozenDictType" and sys.version_info < (3, 15):
        pytest.skip("frozendict is new in Python 3.15")
    annotate, hold = HOLDERS[request.param]
    classes = {
        kind: defstruct("Shop", [("held", list[annotate(kind)], [])]) for kind in (Item, Renamed)
    }
    return lambda *items, kind=Item: classes[kind](list(map(hold, items)))


def item_in(shop):
    return next(part for part in parts_of(shop.held[0]) if isinstance(part, Item))


def test_a_renamed_field_is_never_read_as_its_default(shop_with):
    data = serializer_of(shop_with(Item(7))).save()
    with pytest.raises(SchemaMismatch, match="no field `price`"):
        serializer_of(shop_with(kind=Renamed), 2).load(data)


def test_an_int_in_a_float_field_survives_a_snapshot(shop_with):
    serializer_of(restored := shop_with()).load(serializer_of(shop_with(Item(7))).save())
    assert repr(item_in(restored).price) == "7"


def test_an_object_in_two_places_is_found(shop_with):
    serializer = serializer_of(shop := shop_with())
    shop.held = shop_with(item := Item(), item).held
    with pytest.raises(ValueChanged, match="stored in two places"):
        serializer.save()


def test_values_are_compared_strictly(shop_with):
    assert "price is 1, but True" in difference(shop_with(Item(1)), shop_with(Item(True)), "Shop")


@pytest.mark.parametrize("how", ["copy", "graph", "repair"])
def test_a_copy_shares_nothing(shop_with, how):
    shop, copy = shop_with(Item(7)), shop_with(Item(8))
    if how == "copy":
        copy = copy_of(shop)
    elif how == "graph":
        copy_graph(copy, shop, ProgressMeter())
    else:
        repair(copy, shop, lambda: None)
    assert copy == shop
    assert item_in(copy) is not item_in(shop)


def test_an_unstorable_state_reaches_migrate_as_plain_data(shop_with):
    shop, origins = shop_with(Item(None)), Origins()
    stored = to_stored(shop, kind := inspect.type_info(type(shop)), origins)
    assert stored == msgpack.decode(msgpack.encode(shop))
    assert not difference(from_stored(stored, kind, origins), shop, "Shop")
