"""Any State can be saved as a file and opened again. Other files are refused."""

import json
from dataclasses import dataclass, field
from math import inf
from typing import Any

import msgspec
import pytest
from msgspec import Struct

from booking.state import Plan, Slot
from wraft.core._state_machine.timeline import Contents, Timeline
from wraft.core.unstable import releases_of
from wraft.web._shell.storage.data_file import BadFile, decode_file, encode_file, file_name


class Todo(Struct):
    title: str
    completed: bool = False


class TodoState(Struct):
    todos: dict[str, Todo] = {}
    revision: int = 0
    name: str = ""


@dataclass
class Numbers:
    values: list[float] = field(default_factory=list)


class Limit(Struct):
    value: float | None = None


class Grid(Struct):
    cells: dict[tuple[int, int], str] = {}


@dataclass
class OwnSnapshots:
    data: bytes = b""

    def snapshot(self) -> bytes:
        return self.data[::-1]

    def restore(self, data: bytes) -> None:
        self.data = data[::-1]


@pytest.mark.parametrize(
    "state, parts",
    [
        (TodoState({"b": Todo("Käse", completed=True), "a": Todo("🥛")}, 7, "Shop"), "state"),
        (Plan("Tools", {"3": Slot("Saw", "a", "Ada")}), "state"),
        (Numbers([0.1]), "state"),
        (Numbers([inf]), "state snapshot"),
        (Limit(inf), "state snapshot"),  # JSON makes it null, which is also valid here.
        (Grid({(1, 2): "x"}), "state snapshot"),
        (OwnSnapshots(b"\xff\x00"), "snapshot"),
    ],
)
def test_a_file_gives_back_its_state(state: Any, parts: str) -> None:
    text = encode_file("app", Contents(state, Timeline()))
    assert json.loads(text).keys() == {"app", "release", "now", *parts.split()}
    assert repr(decode_file(text, "app", type(state)()).state) == repr(state)


FIELDS = msgspec.to_builtins(TodoState(name="Shop"))


def file(**changes: object) -> str:
    return json.dumps({"app": "todo", "release": 2, "state": FIELDS, **changes})


def test_a_file_of_an_older_version_gets_the_defaults_of_new_fields() -> None:
    assert decode_file(file(release=0, state={}), "todo", TodoState()).state == TodoState()


class Renamed(Struct):
    numbers: list[float] = []


class Migrated(Renamed):
    @staticmethod
    def migrate(data: dict[str, Any], version: int) -> dict[str, Any]:
        return {"numbers": data["values"]}


releases_of(TodoState).number = releases_of(Migrated).number = 2


@pytest.mark.parametrize("number", [0.5, inf], ids=["state", "snapshot"])
def test_a_file_with_a_renamed_field_is_refused_or_migrated(
    number: float, caplog: pytest.LogCaptureFixture
) -> None:
    text = encode_file("app", Contents(Numbers([number]), Timeline()))
    with pytest.raises(BadFile, match="does not fit") as raised:
        decode_file(text, "app", Renamed())
    assert "migrate" not in str(raised.value)
    assert "Renamed has no field `values`" in caplog.text
    assert decode_file(text, "app", Migrated()).state == Migrated([number])


@pytest.mark.parametrize(
    "text, sentence",
    [
        ("", "is empty"),
        (" \r\n", "is empty"),
        ("milk, bread", "not saved by this page"),
        ('{\r\n "app": "é",}', "line 2, column 13"),
        ('{"app": "todo", "release": 2,\n"state": {"name": "é",}}', "line 2, column 23"),
        ("\ud800", "not saved by this page"),
        ('{"name": "other"}', "not saved by this page"),
        (file()[:-5], "a part of it is missing"),
        pytest.param(file().replace('"Shop"', "[" * 30_000), "not saved by this", id="deep"),
        (file(app="booking"), "another app, “booking”"),
        pytest.param(file(app="x" * 10_000), "another app", id="long"),
        (file(release=3), "A newer version"),
        ('{"app": "todo", "release": 2}', "damaged"),
        (
            file(state={**FIELDS, "todos": []}),
            "^This file is damaged at “todos”.$",
        ),
        (file(state={**FIELDS, "revision": 2**64}), "damaged"),
        (file(timers={1: [0, ""]}), "damaged"),
        (file(people={"link/earlier": ["", 0]}), "damaged"),
        pytest.param(file(people={"person:a": ["x" * 10**5, 0]}), "damaged", id="people"),
        pytest.param(file(people={"person:" * 99: ["", 0]}), "not saved by", id="long id"),
        (file(now=1e308), "not saved by this page"),
        (file(snapshot="AAAA"), "damaged"),
    ],
)
def test_another_file_gets_a_short_sentence(text: str, sentence: str) -> None:
    with pytest.raises(BadFile, match=sentence) as raised:
        decode_file(text, "todo", TodoState())
    assert len(str(raised.value)) < 200


@pytest.mark.parametrize(
    "title, name",
    [
        ("खरीदारी", "खरीदारी.json"),
        ("Cafe\u0301 / ซื้อของ", "Cafe\u0301-ซื้อของ.json"),
        ("❤\ufe0f Our list", "Our-list.json"),
        ("../", "data.json"),
    ],
)
def test_a_file_is_named_after_the_words_of_the_title(title: str, name: str) -> None:
    assert file_name(title) == name
