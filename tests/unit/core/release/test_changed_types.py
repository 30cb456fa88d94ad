"""A change of type that would silently drop or change data needs a hook that says how."""

import pytest

from tests.unit.core.test_releasing import Author, author
from wraft.core.unstable import ReleaseError

__all__ = ["author"]

SHOP = """
from datetime import date
from decimal import Decimal
from typing import Any, Literal, NamedTuple
from msgspec import Struct
from wraft.core import command, query

class Point(NamedTuple):
    x: int
    y: int

class Size(Struct, omit_defaults=True):
    cm: int = 5

class Other(Struct, omit_defaults=True):
    cm: int = 6

class Coded(Struct, frozen=True):
    code: str

    def __post_init__(self):
        if self.code != "x-y":
            raise ValueError("no value can be made up")

class Tags(Coded):
    names: list[str]

class TagSet(Coded):
    names: set[str]

class Shop(Struct):
    value: {field} | None = None

    @command
    def put(self, value: {parameter}) -> None: ...

    @query
    def get(self) -> {result}: ...
{hook}
"""
HOOK = """
    @staticmethod
    def {name}(data, version):
        if version < 2 and (value := data["value"]) is not None:
            data["value"] = {expression}
        return data
"""

LOSSY = [
    ("list[str]", "set[str]", "duplicates", "set(value)"),
    ("tuple[date, ...]", "frozenset[date]", "duplicates", "set(value)"),
    ("dict[str, list[list[int]]]", "dict[str, list[set[int]]]", "duplicates", "{}"),
    ("Tags", "TagSet", "duplicates", "value | {'names': set(value['names'])}"),
    ("set[str]", "list[str]", "order of a set", "sorted(value)"),
    ("set[date]", "tuple[date, ...]", "order of a set", "sorted(value)"),
    ("set[Literal['a', 'b']]", "Any", "order of a set", "sorted(value)"),
    ("set[Point]", "list[Point]", "order of a set", "sorted(value)"),
    ("set[int]", "set[float]", "round", "{float(item) for item in value}"),
    ("dict[int, str]", "dict[float, str]", "round", "{float(k): v for k, v in value.items()}"),
    ("Size", "Other", "omits values", "{'cm': 5} | value"),
    ("Size", "dict[str, int]", "omits values", "{'cm': 5} | value"),
]


def shop(hook: str = "", **types: str) -> str:
    return SHOP.format(**{"field": "str", "parameter": "str", "result": "str"} | types, hook=hook)


@pytest.mark.parametrize("place, hook", [("field", "migrate"), ("parameter", "migrate_command")])
@pytest.mark.parametrize("old, new, problem, remedy", LOSSY)
def test_a_lossy_change_needs_a_conversion(
    author: Author, *, place: str, hook: str, old: str, new: str, problem: str, remedy: str
) -> None:
    author.release(shop(**{place: old}))
    for idle in "", HOOK.format(name=hook, expression="value"):
        with pytest.raises(ReleaseError, match=f"{problem}.* in `{hook}`, under `if version < 2:`"):
            author.release(shop(idle, **{place: new}))
    converting = shop(HOOK.format(name=hook, expression=remedy), **{place: new})
    assert author.release(converting).startswith("made release 2")


def test_an_int_parameter_may_also_accept_floats(author: Author) -> None:
    author.release(shop(parameter="int"))
    with pytest.raises(ReleaseError, match=r"put\.value is a float.*int \| float"):
        author.release(shop(parameter="float"))
    assert author.release(shop(parameter="int | float")).startswith("made release 2")


@pytest.mark.parametrize(
    "old, new",
    [
        ("int", "float"),
        ("list[int]", "tuple[int, ...]"),
        ("set[Point]", "frozenset[Point]"),
        ("dict[str, set[Decimal]]", "dict[str, frozenset[Decimal] | None]"),
        ("list[Size]", "tuple[Size, ...]"),
    ],
)
def test_a_field_that_keeps_its_data_needs_none(author: Author, old: str, new: str) -> None:
    author.release(shop(field=old))
    assert author.release(shop(field=new)).startswith("made release 2")


@pytest.mark.parametrize("place", ["parameter", "result"])
@pytest.mark.parametrize(
    "kind, old, new, problem",
    [
        ("Point", "x: int\n    y: int", "y: int\n    x: int", "position of Point"),
        ("Size", "cm: int = 5", "cm: int = 7", "default"),
    ],
)
def test_what_arguments_and_results_omit_cannot_change(
    author: Author, *, place: str, kind: str, old: str, new: str, problem: str
) -> None:
    author.release(source := shop(**{place: kind}))
    with pytest.raises(ReleaseError, match=problem):
        author.release(source.replace(old, new))


SWAPS = {
    "enum": (
        "class Old(Enum):\n    OPEN = 1\n    PAID = 2",
        "class New(Enum):\n    OPEN = 2\n    PAID = 1",
        "Old.OPEN was 1 and is now 2",
        "3 - {}",
    ),
    "tuple": (
        "class Old(NamedTuple):\n    x: int\n    y: int\n    z: int",
        "class New(NamedTuple):\n    x: int\n    z: int\n    y: int",
        "position of Old.y",
        "[{0}[0], {0}[2], {0}[1]]",
    ),
}


def with_class(definition: str, source: str) -> str:
    return source.replace("class Point", f"from enum import Enum\n{definition}\nclass Point")


@pytest.mark.parametrize("place, hook", [("field", "migrate"), ("parameter", "migrate_command")])
@pytest.mark.parametrize("swap", SWAPS)
def test_a_renamed_class_with_another_meaning_needs_a_conversion(
    author: Author, *, place: str, hook: str, swap: str
) -> None:
    old, new, problem, conversion = SWAPS[swap]
    author.release(with_class(old, shop(**{place: "dict[str, list[Old]]"})))
    types = {place: "dict[str, tuple[New, ...]]"}
    for idle in "", HOOK.format(name=hook, expression="value"):
        with pytest.raises(ReleaseError, match=f"{problem}.* in `{hook}`, under `if version < 2:`"):
            author.release(with_class(new, shop(idle, **types)))
    expression = f"{{k: [{conversion.format('v')} for v in vs] for k, vs in value.items()}}"
    converting = with_class(new, shop(HOOK.format(name=hook, expression=expression), **types))
    assert author.release(converting).startswith("made release 2")


@pytest.mark.parametrize("place, hook", [("field", "migrate"), ("parameter", "migrate_command")])
@pytest.mark.parametrize("swap", SWAPS)
def test_converting_one_use_of_a_renamed_class_does_not_excuse_another(
    author: Author, *, place: str, hook: str, swap: str
) -> None:
    old, new, problem, conversion = SWAPS[swap]
    pair = "\nclass Pair(Struct):\n    left: {0}\n    right: {0} | None".format
    author.release(with_class(old + pair("Old"), shop(**{place: "Pair"})))

    def converting(*fields: str) -> str:
        items = f"{{k: {conversion.format('v')} for k, v in value.items() if v and k in {fields}}}"
        method = HOOK.format(name=hook, expression=f"value | {items}")
        return with_class(new + pair("New"), shop(method, **{place: "Pair"}))

    for field in "left", "right":
        with pytest.raises(ReleaseError, match=f"{problem}.* in `{hook}`"):
            author.release(converting(field))
    assert author.release(converting("left", "right")).startswith("made release 2")


@pytest.mark.parametrize("query", ["get(self) -> list[{}] | None", "get(self, like: {}) -> str"])
@pytest.mark.parametrize(
    "old, new, problem",
    [
        *(swap[:3] for swap in SWAPS.values()),
        (
            "class Old(Struct, omit_defaults=True):\n    cm: int = 5",
            "class New(Struct, omit_defaults=True):\n    cm: int = 6",
            "default of Old.cm",
        ),
    ],
)
def test_renaming_a_class_does_not_let_old_clients_misread_it(
    author: Author, *, query: str, old: str, new: str, problem: str
) -> None:
    before, after = (shop().replace("get(self) -> str", query.format(n)) for n in ("Old", "New"))
    author.release(with_class(old, before))
    with pytest.raises(ReleaseError, match=f"`get`.*{problem}.*rename the query"):
        author.release(with_class(new, after))
    assert "made release 2" in author.release(with_class(new, after).replace("get(", "fetch("))


@pytest.mark.parametrize("swap", SWAPS)
def test_a_result_with_another_meaning_needs_another_command(author: Author, swap: str) -> None:
    old, new, problem, _ = SWAPS[swap]
    command = "\n    @command\n    def {}(self) -> {}: ...\n".format
    author.release(with_class(old, shop(command("take", "Old"))))
    with pytest.raises(ReleaseError, match=f"`take`.*{problem}.*add another command"):
        author.release(with_class(new, shop(command("take", "New"))))
    followed = shop(command("take", "Old") + command("take_new", "New"))
    assert "made release 2" in author.release(with_class(f"{old}\n{new}", followed))


@pytest.mark.parametrize("swap", SWAPS)
def test_a_class_can_be_renamed_if_it_keeps_its_meaning(author: Author, swap: str) -> None:
    source = with_class(SWAPS[swap][0], shop(field="Old", parameter="Old", result="Old"))
    author.release(source)
    assert author.release(source.replace("Old", "New")).startswith("made release 2")


def test_the_advice_for_a_changed_enum_covers_each_of_its_uses(author: Author) -> None:
    old, new, _, conversion = SWAPS["enum"]
    author.release(with_class(old, shop(field="Old", parameter="Old", result="Old")))
    types = {"field": "New", "parameter": "New", "result": "New"}
    with pytest.raises(ReleaseError, match=r"rename that class.*`migrate`.*_command`.*the queries"):
        author.release(with_class(new, shop(**types)).replace("New", "Old"))
    hooks = "".join(
        HOOK.format(name=name, expression=conversion.format("value"))
        for name in ("migrate", "migrate_command")
    )
    followed = with_class(new, shop(hooks, **types)).replace("get(", "fetch(")
    assert "made release 2" in author.release(followed)


def test_another_type_of_an_optional_parameter_of_a_query_gets_a_warning(author: Author) -> None:
    author.release(shop().replace("get(self)", "get(self, first: int = 1)"))
    said = author.release(shop().replace("get(self)", "get(self, first: str = 'a')"))
    assert "can no longer call the query `get`" in said


STATUS = "class Old(Enum):\n    OPEN = 1\n    PAID = 2"


@pytest.mark.parametrize("place", ["field", "parameter", "result"])
@pytest.mark.parametrize("name", ["Old", "New"])
def test_a_new_member_of_an_enum_cannot_take_the_number_of_a_removed_one(
    author: Author, place: str, name: str
) -> None:
    author.release(source := with_class(STATUS, shop(**{place: "Old"})))
    source = source.replace("Old", name)
    with pytest.raises(ReleaseError, match=r"2 was Old.PAID and is now DONE.*`PAID = DONE`"):
        author.release(source.replace("PAID", "DONE"))
    assert "made release 2" in author.release(source.replace("PAID = 2", "DONE = 2; PAID = DONE"))


def test_a_member_of_an_enum_can_be_replaced_with_a_new_number(author: Author) -> None:
    author.release(with_class(STATUS, shop(field="Old")))
    hook = HOOK.format(name="migrate", expression="1")
    replaced = with_class(STATUS.replace("PAID = 2", "DONE = 3"), shop(hook, field="Old"))
    assert "made release 2" in author.release(replaced)


def test_a_member_of_an_enum_can_be_renamed_if_its_value_is_a_string(author: Author) -> None:
    words = STATUS.replace("1", "'open'").replace("2", "'paid'")
    author.release(source := with_class(words, shop(field="Old", parameter="Old", result="Old")))
    assert "made release 2" in author.release(source.replace("PAID", "DONE"))


STATS = "class Old(Struct):\n    price: int\n    sold: int = 0"
RENAMED = "class New(Struct):\n    price: {}\n    count: int = 0"
SHIFTED = "class New(Enum):\n    DRAFT = 1\n    OPEN = 2\n    PAID = 3"


@pytest.mark.parametrize(
    "old, new, result, problem",
    [
        (STATUS, SHIFTED, "New", "Old.OPEN was 1"),
        (STATS, RENAMED.format("int"), "New | None", "Old.sold"),
        (STATS, RENAMED.format("int | None"), "New", "Old.sold"),
        (STATS, RENAMED.format("float"), "New", "Old.sold"),
        (STATS, "", "dict[str, int]", "the class Old"),
        (STATS, "", "Any", "the class Old"),
        (STATUS, "", "int", "the class Old"),
        (SWAPS["tuple"][0], "", "list[int]", "the class Old"),
    ],
)
def test_a_result_is_refused_if_old_clients_could_misread_any_value(
    author: Author, *, old: str, new: str, result: str, problem: str
) -> None:
    author.release(with_class(old, shop(result="Old")))
    changed = with_class(new, shop(result=result))
    with pytest.raises(ReleaseError, match=f"`get`.*{problem}.*rename the query"):
        author.release(changed)
    assert "made release 2" in author.release(changed.replace("get(", "fetch("))


@pytest.mark.parametrize(
    "old, new",
    [
        (STATS, "class New(Struct):\n    cost: int"),
        (SWAPS["tuple"][0], "class New(NamedTuple):\n    x: int\n    y: int"),
    ],
)
def test_a_result_that_old_clients_can_never_read_gets_a_warning(
    author: Author, old: str, new: str
) -> None:
    author.release(with_class(old, shop(result="Old")))
    assert "cannot read the result" in author.release(with_class(new, shop(result="New")))


def test_a_removed_parameter_does_not_excuse_a_misread_one(author: Author) -> None:
    before = shop().replace("get(self)", "get(self, like: Old, first: int = 1)")
    author.release(with_class(STATS, before))
    after = shop().replace("get(self)", "get(self, like: New)")
    with pytest.raises(ReleaseError, match=r"misread the arguments.*Old.sold"):
        author.release(with_class(RENAMED.format("int"), after))
    said = author.release(with_class(STATS, after.replace("New", "Old")))
    assert "can no longer call the query `get`" in said


def test_the_advice_for_a_changed_enum_in_the_result_of_a_command_works(author: Author) -> None:
    old, new, _, _ = SWAPS["enum"]
    source = shop("\n    @command\n    def take(self) -> Old: ...\n")
    author.release(with_class(old, source))
    with pytest.raises(ReleaseError, match="rename that class and keep the earlier class for"):
        author.release(with_class(new.replace("New", "Old"), source))
    source += "    @command\n    def take_new(self) -> New: ...\n"
    assert "made release 2" in author.release(with_class(f"{old}\n{new}", source))
