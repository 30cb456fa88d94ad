"""One error says how to rename a field at any depth, and pasting its advice keeps the data."""

import re
import sys

import pytest
from msgspec import convert, msgpack, to_builtins

from tests.unit.core.test_releasing import author
from wraft.core._release.conversion import Converter
from wraft.core._values.serializer import serializer_of
from wraft.core.unstable import ReleaseError

__all__ = ["author"]

SHOP = """
from dataclasses import dataclass
from msgspec import Struct, field
from wraft.core import command, query

class Item(Struct, frozen=True, tag=True{options}):
    name: str
    qty: int = 0

class Gift(Struct, tag=True):
    qty: int

@dataclass
class Folder:
    item: Item
    inner: "list[Folder]"

class Shop(Struct):
    held: {kind} | None = None

    @command
    def put(self, held: {kind}) -> None:
        self.held = held

    @command
    def clear(self) -> None: ...
"""
ITEM = {"type": "Item", "name": "tea", "qty": 7}
PLACES = {
    "Item": ITEM,
    "dict[str, Item]": {"a": ITEM},
    "dict[int, list[Item | None]]": {1: [None, ITEM]},
    "tuple[int, Item]": (1, ITEM),
    "frozenset[Item]": [ITEM],
    "list[Item | Gift | str]": [{"type": "Gift", "qty": 1}, "a", ITEM],
    "Folder": {"item": ITEM, "inner": [{"item": ITEM, "inner": []}]},
}
if sys.version_info >= (3, 15):
    PLACES["frozendict[str, Item]"] = {"a": ITEM}


def renamed(source):
    return source.replace("    qty: int = 0", "    count: int = 0")


def refusal_for(author, source):
    """Release a State, and return the error for renaming its field."""
    author.release(source)
    with pytest.raises(ReleaseError) as refusal:
        author.release(renamed(source))
    assert "put the field back" not in str(refusal.value)
    return str(refusal.value)


def hooks_in(advice):
    return "".join(re.findall(r"(?m)^    @staticmethod\n(?:    .*\n?)+", advice + "\n"))


@pytest.mark.parametrize("options", ["", ", omit_defaults=True"])
@pytest.mark.parametrize("kind", PLACES)
def test_the_advised_hooks_keep_the_data_and_the_commands(author, kind, options):
    old = author.load(source := SHOP.format(kind=kind, options=options))
    state = convert({"held": PLACES[kind]}, old)
    data, command = serializer_of(state).save(), msgpack.encode(old.put(state.held))
    corrected = renamed(source) + hooks_in(refusal_for(author, source))
    assert author.release(corrected).startswith("made release 2")
    new = author.load(corrected)
    serializer_of(migrated := new(), 2).load(data)
    expected = repr(state.held).replace("qty=7", "count=7")
    assert repr(migrated.held) == expected
    converted = msgpack.decode(Converter(new, 2).convert(command, 1), type=new.put.call_type)
    assert repr(converted.held) == expected


def test_a_key_is_converted_in_place(author):
    source = SHOP.format(kind="dict[Item, int]", options="")
    corrected = renamed(source) + hooks_in(refusal_for(author, source))
    assert author.release(corrected).startswith("made release 2")


def test_keeping_the_stored_name_also_suits_old_clients(author):
    source = SHOP.format(kind="Item", options="") + "\n    @query\n    def get(self) -> Item: ..."
    advice = refusal_for(author, source)
    assert "would be misread by clients" in advice
    default = re.search(r"give Item\.count the default `(.*)`", advice)[1]
    corrected = source.replace("    qty: int = 0", f"    count: int = {default}")
    assert author.release(corrected).startswith("made release 2")
    assert to_builtins(convert({"held": ITEM}, author.load(corrected))) == {"held": ITEM}


def test_a_removed_field_is_named_as_a_loss(author):
    author.release(source := SHOP.format(kind="list[Item]", options=""))
    with pytest.raises(ReleaseError, match=r'del item\["qty"\]  # This discards') as refusal:
        author.release(shorter := source.replace("    qty: int = 0\n", ""))
    assert "no hook" not in str(refusal.value)
    assert author.release(shorter + hooks_in(str(refusal.value))).startswith("made release 2")


def test_the_advised_hook_suits_data_from_before_the_field_existed(author):
    source = SHOP.format(kind="list[Item]", options="")
    author.release(source.replace("    qty: int = 0\n", ""))
    corrected = renamed(source) + hooks_in(refusal_for(author, source))
    assert author.release(corrected).startswith("made release 3")


def test_a_field_that_may_be_unset_stays_optional(author):
    source = "from msgspec import UNSET, UnsetType" + SHOP.format(kind="Item", options="")
    author.release(source := source.replace("qty: int = 0", "qty: int | UnsetType = UNSET"))
    with pytest.raises(ReleaseError, match=r'`field\(name="qty", default=UNSET\)`'):
        author.release(source.replace("qty: int | ", "count: int | "))
    with pytest.raises(ReleaseError, match="cannot load the data of release 1"):
        author.release(source.replace(" = UNSET", ""))


def test_several_renamed_fields_are_paired_by_name_and_called_a_guess(author):
    source = SHOP.format(kind="Item", options="")
    author.release(source.replace("name: str", "first: str\n    last: str"))
    with pytest.raises(ReleaseError, match="these pairs are a guess") as refusal:
        author.release(source.replace("name: str", "last_name: str\n    first_name: str"))
    assert '["first_name"] = data["held"].pop("first")' in str(refusal.value)
