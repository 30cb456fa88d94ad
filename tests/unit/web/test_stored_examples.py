"""`wraft web build` refuses a State that cannot read what an earlier build has stored."""

from pathlib import Path
from typing import Any

import pytest

from wraft.web.builder import BuildError
from wraft.web.builder.inspection import Findings, inspect_app, record_examples
from wraft.web.builder.project import read_app
from wraft.web.cli import create_app
from wraft.web.stored_examples import FILE, find_misfit, with_examples

SHOP = """
from typing import Annotated, ClassVar, Literal
from msgspec import Meta, Struct, field
from wraft.core import Context, command

class Item(Struct):
    title: str
    price: float | None = None
    size: Literal["S", "L"] = "S"

class Shop(Struct):
    items: dict[int, list[Item]] = {}
    # more

    @command
    def sell(self, context: Context, item: int, count: int = 1) -> None: ...

STATE = Shop()
"""
NEXT = "state_version: ClassVar[int] = 1"
CLOSE = "\n    def close(self, context: Context) -> None: ..."
MIGRATE = """
    @staticmethod
    def migrate(data, version):
        data["things"] = data.pop("items")
        return data
"""


def shop(changes: dict[str, str]) -> Any:
    source, namespace = SHOP, dict[str, Any]()
    for old, new in changes.items():
        assert old in source
        source = source.replace(old, new)
    exec(source, namespace)
    return namespace["STATE"]


@pytest.mark.parametrize(
    "changes, problem",
    [
        ({"items:": "things:"}, "Shop has no field `items`"),
        ({"title:": "name:", "# more": NEXT}, "Item has no field `title`"),
        ({"title:": "name:", "items:": "things:", "# more": NEXT + MIGRATE}, "no field `title`"),
        ({"# more": "tax: int = 0"}, NEXT),
        ({"float |": "int |"}, "Expected `int | null`, got `float`"),
        ({"float | None": "float"}, "got `null`"),
        ({', "L"': ""}, "Invalid enum value 'L'"),
        ({"def sell": "def buy"}, "Invalid value 'sell'"),
        ({"item: int": "number: int"}, "sell has no field `item`"),
        ({"item: int": "item: int, to: str"}, "missing required field `to`"),
        ({"count: int = 1": "count: int = 2"}, "a default has changed"),
        (
            {"= {}": "= field(default_factory=lambda: {1: []})"},
            "Shop.items has the keys [1], but []",
        ),
        ({"title:": "name:"}, 'msgspec.field(name="title")'),
        ({"# more": "@command" + CLOSE}, "the command close is new"),
        ({"# more": f"{NEXT}\n    @command{CLOSE}"}, "@command(since=1)"),
        ({"int = 1": "int = 1, to: str = ''"}, '@command(since={"to": 1})'),
        ({"Shop": "Store"}, 'app_name: ClassVar[str] = "Shop"'),
    ],
)
def test_a_change_that_would_lose_data_is_named(changes: dict[str, str], problem: str) -> None:
    assert problem in str(find_misfit(with_examples("[]", shop({})), shop(changes)))


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"Item": "Article", '"L"': '"L", "XL"'},
        {
            "int = 1": "int = 1, to: str = ''",
            "@command": "@command(since={'to': 1})",
            "# more": NEXT,
        },
        {"# more": f"{NEXT}\n    @command(since=1){CLOSE}"},
        {"# more": f"tax: int = 0; {NEXT}"},
        {"items:": "things:", "# more": NEXT + MIGRATE},
        {"items:": "things:", "= {}": '= field(default_factory=dict, name="items")'},
        {"Shop": "Store", "# more": 'app_name: ClassVar[str] = "Shop"'},
    ],
)
def test_a_safe_change_passes_and_keeps_the_earlier_examples(changes: dict[str, str]) -> None:
    first = with_examples("[]", shop({}))
    assert find_misfit(first, shop(changes)) is None
    second = with_examples(first, shop(changes))
    assert second.startswith(first[:-3])
    assert with_examples(second, shop(changes)) == second


def test_the_fields_are_checked_also_where_no_valid_value_can_be_made_up() -> None:
    strict = {"title: str": 'title: Annotated[str, Meta(pattern="^x-y$")]'}
    text = with_examples("[]", shop(strict))
    assert find_misfit(text, shop(strict)) is None
    assert "no field `price`" in str(find_misfit(text, shop({**strict, "price": "cost"})))


@pytest.mark.slow
def test_the_builder_imports_the_state_of_an_app(tmp_path: Path) -> None:
    create_app(tmp_path / "groceries")
    app, said = read_app(tmp_path / "groceries"), list[str]()
    found = inspect_app(app, said.append, compare=True, draw=True)
    assert "<h1>Groceries</h1>" in found.view
    record_examples(app, found, said.append)
    assert said.pop().endswith(f"{FILE} now has examples of what this build stores: commit it")
    with (app.folder / "pyproject.toml").open("a") as project:
        project.write('[project.entry-points."wraft.states"]\nitems = "groceries.state:Items"\n')
    (app.folder / "src/groceries/page.py").write_text("import js")
    app = read_app(app.folder)
    only_state = inspect_app(app, said.append, compare=True, draw=True)
    assert only_state == Findings(examples=found.examples)
    assert "no view was drawn (ModuleNotFoundError: No module named 'js')" in said.pop()
    state = app.folder / "src/groceries/state.py"
    state.write_text(state.read_text().replace("last", "latest"))
    with pytest.raises(BuildError, match="Items has no field `last`"):
        inspect_app(app, said.append, compare=True, draw=True)
    state.write_text("import js")
    assert inspect_app(app, said.append, compare=True, draw=False) == Findings()
    assert "No module named 'js'" in said.pop()
