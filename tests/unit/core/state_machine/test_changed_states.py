"""A State whose fields or commands have changed reads all stored data, or refuses it."""

from dataclasses import dataclass
from typing import Annotated, Any, NamedTuple, NotRequired, TypedDict

import msgspec
import pytest
from msgspec import UNSET, DecodeError, Meta, Struct, UnsetType, defstruct

from wraft.core import Context
from wraft.core._release.catalog import releases_of
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values.schema import CommandDecoder, StateDecoder
from wraft.core._values.serializer import serializer_of
from wraft.core.errors import UnsupportedVersion


def load(old: Any, new: Any) -> Any:
    saver, loader = (serializer_of(data, releases_of(type(data)).number) for data in (old, new))
    loader.load(saver.save())
    return new


def state(version: int = 1, migrate: Any = None, **fields: tuple[Any, Any]) -> Any:
    """Return a State with these fields, each with its type and its value."""
    namespace = {} if migrate is None else {"migrate": migrate}
    kinds = [(name, kind, None) for name, (kind, _) in fields.items()]
    kind = defstruct("Shop", kinds, namespace=namespace)
    releases_of(kind).number = version
    return kind(*(value for _, value in fields.values()))


class Old(Struct, frozen=True, tag="item"):
    title: str = ""


class New(Struct, frozen=True, tag="item"):
    text: str = ""


class Other(Struct, frozen=True, tag="other"):
    number: int = 0


@dataclass
class OldData:
    title: str = ""


@dataclass
class NewData:
    text: str = ""


@pytest.mark.parametrize("version", [0, 1])
@pytest.mark.parametrize(
    "old, new, value",
    [
        (Old, New, Old("a")),
        (OldData, NewData, OldData("a")),
        (list[Old], list[New], [Old("a")]),
        (set[Old], set[New], {Old("a")}),
        (tuple[int, Old], tuple[int, New], (1, Old("a"))),
        (dict[int, list[Old | None]], dict[int, list[New | None]], {1: [None, Old("a")]}),
        (list[Other | Old], list[Other | New], [Other(), Old("a")]),
        (Old, Annotated[New, Meta(title="An item")], Old("a")),
    ],
)
def test_a_renamed_field_is_an_error_at_any_depth(
    old: Any, new: Any, value: Any, version: int
) -> None:
    decoder = StateDecoder(type(state(items=(new, None))), version)
    stored = msgspec.msgpack.encode(state(items=(old, value)))
    with pytest.raises(DecodeError, match=r"has no field `title`.*`Shop\.migrate`"):
        decoder.decode(stored)


def test_a_new_field_gets_its_default_only_with_a_new_version() -> None:
    old = state(3, count=(int, 7))
    with pytest.raises(DecodeError, match=r"`tax` of Shop .* `wraft release`"):
        load(old, state(3, count=(int, 0), tax=(int | None, 5)))
    new = load(old, state(4, count=(int, 0), tax=(int | None, 5)))
    assert (new.count, new.tax) == (7, None)


def test_older_code_refuses_data_with_new_or_renamed_fields() -> None:
    with pytest.raises(DecodeError, match=r"no field `tax`.*update this program"):
        load(state(2, count=(int, 7), tax=(int, 0)), state(1, count=(int, 0)))
    with pytest.raises(DecodeError, match=r"`count` of Shop is not stored.*update this program"):
        load(state(2, total=(int, 7)), state(1, count=(int, 0)))


def test_migrate_gets_builtins_and_the_version_that_wrote_them() -> None:
    calls = []

    def migrate(data: Any, version: int) -> Any:
        calls.append((data, version))
        return {"things": {key: New(item["title"]) for key, item in data["items"].items()}}

    old = state(1, items=(dict[int, Old], {5: Old("a")}))
    new = load(old, state(3, migrate, things=(dict[int, New], {})))
    assert load(new, type(new)({})).things == {5: New("a")}
    assert calls == [({"items": {5: {"type": "item", "title": "a"}}}, 1)]


@pytest.mark.parametrize(
    "migrate, error",
    [
        (lambda data, _: data, "has no field `count`"),
        (lambda data, _: {"totl": data["count"]}, "has no field `totl`"),
        (lambda data, _: {"total": str(data["count"])}, r"Expected `int`.*\$\.total"),
        (lambda data, _: data["sum"], r"migrate\(data, 1\) raised KeyError\('sum'\)"),
        (lambda _data, _: None, "must return the data"),
    ],
)
def test_a_wrong_migration_is_an_error_and_changes_nothing(migrate: Any, error: str) -> None:
    new = state(2, migrate, total=(int, 1))
    with pytest.raises(DecodeError, match=error):
        load(state(count=(int, 7)), new)
    assert new.total == 1


class Sparse(Struct, omit_defaults=True):
    number: int = 0


class Unset(Struct):
    number: int | UnsetType = UNSET


class Optional(TypedDict):
    number: NotRequired[int]


class Pair(NamedTuple):
    left: int
    right: int = 0


class Single(Struct, array_like=True):
    left: int


def test_fields_that_are_not_stored_on_purpose_are_not_missing() -> None:
    kind = tuple[Sparse, Unset, Optional, Pair, Any, float]
    value: Any = (Sparse(), Unset(), {}, Pair(1), {"any": 1}, 1)  # 1.0 gives other bytes.
    old = state(parts=(kind, value))
    assert load(old, type(old)(value)) == old


def test_fields_without_names_are_counted() -> None:
    with pytest.raises(DecodeError, match="Single has no field `number 2`"):
        load(state(at=(Pair, Pair(1, 2))), state(at=(Single, Single(0))))
    with pytest.raises(DecodeError, match="`right` of Pair is not stored"):
        load(state(at=(Single, Single(1))), state(at=(Pair, Pair(0))))


class Larger(Old, frozen=True, tag="item"):
    size: int = 0


def test_a_subclass_with_more_fields_is_not_saved() -> None:
    shop = state(item=(Old, Old()))
    serializer = serializer_of(shop)
    shop.item = Larger()
    with pytest.raises(ValueError, match=r"item is a Larger, but a Old after a snapshot"):
        serializer.save()


def test_a_command_with_a_renamed_field_is_refused_and_one_without_a_new_field_is_not() -> None:
    stored = [msgspec.msgpack.encode(command) for command in (Other(), Old("a"), Other())]
    with pytest.raises(DecodeError, match=r"New has no field `title`.*commands stay in the log"):
        CommandDecoder(New | Other).decode_all(stored)
    assert CommandDecoder(Larger | Other).decode_all(stored) == [Other(), Larger("a"), Other()]


class Notes(Struct):
    items: list[str] = []

    def apply(self, command: Old, context: Context) -> None:
        self.items.append(command.title)


def test_a_command_that_no_member_could_read_is_not_proposed() -> None:
    machine = StateMachine(Notes())
    with pytest.raises(TypeError, match="is a Larger, but a Old when it arrives"):
        machine.codec.encode_command(Larger())
    with pytest.raises(UnsupportedVersion, match="has no field `size`"):
        machine.programs.own.decode_command(msgspec.msgpack.encode(Larger()))
