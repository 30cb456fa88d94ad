"""The types and the files of a view in JavaScript."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import date
from enum import Enum
from importlib import resources
from pathlib import Path
from typing import Any, Literal, NamedTuple

import pytest
from msgspec import UNSET, Struct, UnsetType

from wraft.core import NEW_ID, Context, Refused, command, query
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.builder.typescript import declarations
from wraft.web._tools.builder.views import view_files
from wraft.web._tools.cli import create_app
from wraft.web._tools.template.state import Items
from wraft.web._view.javascript import answer_query, encode, make_command


class Suit(Enum):
    HEARTS = "hearts"
    CLUBS = "clubs"


class Point(NamedTuple):
    x: int
    y: float


@dataclass
class Person:
    born: date
    friends: list[Person]


class Card(Struct, tag=True, rename="camel", omit_defaults=True):
    the_suit: Suit
    rank: Literal[1, 2] = 1


class NoCards(Refused):
    suit: Suit = Suit.CLUBS

    def __init__(self, seat: int, message: str) -> None:
        super().__init__(message)
        self.seat = seat


class Table(Struct):
    cards: dict[int, list[Card | None]] = {}
    places: set[Point] = set()
    dealer: Person | UnsetType = UNSET

    @command
    def play(self, context: Context, card: Card, type: str = "", id: str = NEW_ID) -> Point:  # noqa: A002
        """Play a card."""
        return Point(0, 0)

    @command
    def skip(self, context: Context) -> None: ...

    @query
    def count(self, seat: int) -> int:
        if not self.cards[seat]:
            raise NoCards(seat, "None left.")
        return len(self.cards[seat])

    @command(timer_only=True)
    def expire(self, context: Context) -> None: ...


def test_the_types_describe_what_the_view_receives() -> None:
    text = declarations(Table)
    for expected in (
        'readonly type: "Card";\n  readonly theSuit: "hearts" | "clubs";\n  readonly rank?: 1 | 2;',
        "readonly cards: { readonly [key: string]: readonly (Card | null)[] };",
        "export type Point = readonly [number, number];",
        "readonly dealer?: Person_;",
        "readonly born: string;\n  readonly friends: readonly Person_[];",
        "/** Play a card. */\n  play(args: { card: Card; type?: string; id?: string }): ",
        "Promise<Point>;\n  skip(): Promise<null>;\n}",
        "Queries {\n  count(args: { seat: number }): number;\n}",
        'NoCards: { readonly seat: number; readonly suit: "hearts" | "clubs"; };',
    ):
        assert expected in text


def test_a_query_answers_with_a_value_a_refusal_or_an_error() -> None:
    def answer(seat: object) -> Any:
        return json.loads(answer_query(Table({1: [None], 2: []}), "count", {"seat": seat}))[0]

    assert answer(1) == {"value": 1}
    assert answer(2)["error"] == {
        "name": "Refused",
        "message": "None left.",
        "type": "NoCards",
        "details": {"seat": 2, "suit": "clubs"},
    }
    assert answer(3)["error"]["message"] == "query.count raised KeyError(3)"
    assert answer("1")["error"]["name"] == "TypeError"


class Grid(Items):
    cells: dict[tuple[int, int], str] = {}  # noqa: RUF012  (a Struct's field)


@pytest.mark.parametrize("state, advice", [(Grid, "keys of a dict"), (Card, "needs @command")])
def test_a_state_that_a_view_cannot_use_is_refused(state: type, advice: str) -> None:
    with pytest.raises(BuildError, match=advice):
        declarations(state)


def test_a_new_app_starts_with_current_types() -> None:
    file = resources.files("wraft.web._tools.template") / "react/room.d.ts"
    assert file.read_text() == declarations(Items)


def test_numbers_that_json_would_change_are_listed() -> None:
    value = {"a": [2**53 - 1, -(2**53), None], 7: {float("-inf")}, "b": "1234567890123456789"}
    assert json.loads(encode(value))[1] == [
        [[0, "a", 1], str(-(2**53))],
        [[0, "7", 0], "-Infinity"],
    ]


def test_arguments_are_converted_to_their_annotations() -> None:
    given: dict[str, Any] = {"card": {"theSuit": "clubs"}, "type": "x", "id": "1"}
    assert make_command(Table, "play", given) == Table.play(Card(Suit.CLUBS), "x", "1")


@pytest.fixture
def app(tmp_path: Path) -> Path:
    create_app(tmp_path / "notes")
    return tmp_path / "notes"


def set_view(app: Path, view: str) -> None:
    file = app / "pyproject.toml"
    file.write_text(file.read_text().replace("[tool.wraft]", f'[tool.wraft]\nview = "{view}"'))


def test_a_missing_build_is_explained_and_hidden_files_stay_private(app: Path) -> None:
    set_view(app, "dist/main.js")
    with pytest.raises(BuildError, match="Build it first"):
        view_files(read_app(app))
    (app / "dist").mkdir()
    for name in "main.js", ".env":
        (app / "dist" / name).write_text("")
    assert list(view_files(read_app(app))) == ["main.js"]


@pytest.mark.parametrize("view", ["main.js", "../main.js"])
def test_a_view_cannot_publish_the_whole_project(app: Path, view: str) -> None:
    set_view(app, view)
    with pytest.raises(BuildError, match="needs its own"):
        read_app(app)


@pytest.mark.parametrize("folder", ["src", "src/notes/view", "link", "src/link"])
def test_a_view_cannot_publish_ignored_files_in_src(app: Path, folder: str) -> None:
    (app / "link").symlink_to(app / "src/notes")
    (app / "src/link").symlink_to(app / "tests")
    set_view(app, f"{folder}/main.js")
    with pytest.raises(BuildError, match="outside src"):
        read_app(app)


@pytest.mark.parametrize("target", [".env", "local.py"])
def test_a_link_in_a_view_does_not_publish_a_private_file(app: Path, target: str) -> None:
    set_view(app, "view/main.js")
    (app / ".gitignore").write_text("local.py\n")
    (app / "src/notes" / target).write_text("SECRET = 1")
    (app / "view").mkdir()
    (app / "view/main.js").touch()
    (app / "view/words.txt").symlink_to(app / "src/notes" / target)
    assert list(view_files(read_app(app))) == ["main.js"]
