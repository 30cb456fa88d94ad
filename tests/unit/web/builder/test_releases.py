"""`wraft web build` saves each version of a State, and refuses one that could lose data."""

import importlib
import runpy
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from tests.unit.web.builder.conftest import REPOSITORY
from wraft.core.state_machine.releases import extract, is_same_code, read_release, releases_of
from wraft.core.state_machine.timeline import Contents, Timeline
from wraft.web.builder import BuildError
from wraft.web.builder.inspection import empty_view, release_app
from wraft.web.builder.project import read_app
from wraft.web.builder.pyodide import Pyodide
from wraft.web.builder.releases import make_release
from wraft.web.builder.wheels import Wheelhouse
from wraft.web.cli import create_app
from wraft.web.storage.data_file import decode_file, encode_file

STATE = """
from datetime import date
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
    def sell(self, context: Context, item: int, count: int = 1) -> None:
        self.items[item] = [Item("tea")] * count
"""
PAGE = """
from wraft.web import App
from store.state import Shop

app = App(Shop, lambda state, room: "a view")
"""
RENAME = 'data["things"] = data.pop("items")'
EACH_ITEM = 'for item in sum(data["items"].values(), []): '


def migrate(step: str, condition: str = "version < 2") -> str:
    return f"""# more
    @staticmethod
    def migrate(data, version):
        if {condition}:
            {step}
        return data
"""


class Project:
    """An app that is built in this process, which is much faster than in another."""

    def __init__(self, folder: Path) -> None:
        create_app(folder)
        self.folder, self.package = folder, folder / "src/store"
        self.releases = self.package / "_releases"
        (self.package / "state.py").write_text(STATE)
        (self.package / "page.py").write_text(PAGE)

    def edit(self, changes: dict[str, str], *files: str) -> None:
        for old, new in changes.items():
            paths = [self.package / name for name in files or ("state.py", "page.py")]
            assert any(old in path.read_text() for path in paths)
            for path in paths:
                path.write_text(path.read_text().replace(old, new))

    @contextmanager
    def imported(self) -> Iterator[None]:
        path = [str(self.package.parent), *sys.path]
        with patch.multiple(sys, path=path, dont_write_bytecode=True), patch.dict(sys.modules):
            importlib.invalidate_caches()
            yield

    def build(self) -> str:
        """Return what the build says."""
        said: list[str] = []
        with self.imported():
            make_release(read_app(self.folder), said.append)
        return "\n".join(said)

    def refusal(self) -> str:
        """Return why the build fails. It must leave the releases as they were."""
        before = read_release(self.releases)
        with pytest.raises(BuildError) as caught:
            self.build()
        assert read_release(self.releases) == before
        return str(caught.value)

    def hashes(self) -> list[str]:
        return [row[0] for row in index_of(self.releases)]


def index_of(releases: Path) -> Any:
    return runpy.run_path(str(releases / "__init__.py"))["RELEASES"]


@pytest.fixture
def project(tmp_path: Path) -> Project:
    """An app with release 1."""
    made = Project(tmp_path / "store")
    assert made.build() == f"made release 1 of store: commit {made.releases}"
    return made


def test_only_a_change_of_the_states_code_makes_a_release(project: Project) -> None:
    project.edit({"# more": "# a comment", "a view": "another view"})
    assert project.build() == ""
    project.edit({"tea": "coffee"})
    assert "made release 2" in project.build()
    with project.imported():
        releases = releases_of(importlib.import_module("store.state").Shop)
        assert releases.own == releases.all[1]
        assert type(releases.load(1)).__module__ == "store._releases.r1.store.state"


def test_a_hash_identifies_the_code_and_its_history(project: Project, tmp_path: Path) -> None:
    other = Project(tmp_path / "other/store")
    other.build()
    for one, drink in (project, "coffee"), (other, "milk"):
        for change in {"tea": drink}, {drink: "tea"}:
            one.edit(change)
            one.build()
    assert project.hashes()[0] == other.hashes()[0]
    assert len({*project.hashes(), *other.hashes()}) == 5


@pytest.mark.parametrize(
    "changes, advice",
    [
        ({"items": "things"}, "Shop has no field `items`"),
        ({"title:": "name:"}, "if version < 2:"),
        (
            {"title:": "name:", ".items": ".things", "items:": "things:"}
            | {"# more": migrate(RENAME)},
            "no field `title`",
        ),
        ({"items": "things", "# more": migrate(RENAME, "version < 1")}, "if version < 2:"),
        ({"items": "things", "# more": migrate("data['itmes']")}, "KeyError('itmes')"),
        ({"items": "things", "# more": migrate("int('x')")}, "has raised ValueError"),
        ({"items": "things", "# more": migrate(RENAME, "True")}, "already up to date"),
        ({"# more": migrate(EACH_ITEM + 'item["title"] *= 2', "version < 3")}, "up to date"),
        ({"float |": "int |"}, "Expected `int | null`, got `float`"),
        ({"float | None": "float"}, "got `None`"),
        ({', "L"': ""}, "Invalid enum value 'L'"),
        ({"title: str": "title: date"}, "raise ValueError for them"),
        ({"Shop": "Store"}, 'app_name: ClassVar[str] = "Shop"'),
        ({"# more": "state_version: ClassVar[int] = 1"}, "Remove `state_version`"),
        ({"@command": "@command(since=1)"}, "and `since=` from Shop"),
        ({"App(Shop": "App(lambda: Shop({1: []})"}, "the same state as `Shop()`"),
        ({"App(Shop": "App(lambda: Shop({})", "]] = {}": "]]"}, "Missing required argument"),
        ({"# more": "def show(self):\n        import js"}, "uses neither wraft.web nor js"),
        ({"from datetime": "import not_installed\nfrom datetime"}, "'not_installed'"),
        ({"count: int = 1": "count=1"}, "must annotate its parameter count"),
        ({"store.state import": "wraft.web.template.state import Items as"}, "in that package"),
    ],
)
def test_a_change_that_could_lose_data_is_refused_with_advice(
    project: Project, changes: dict[str, str], advice: str
) -> None:
    project.edit(changes)
    assert advice in project.refusal()


@pytest.mark.parametrize(
    "changes",
    [
        {"Item": "Article", '"L"': '"L", "XL"'},
        {"int = 1": "int = 2, to: str = ''"},
        {"# more": "tax: int = 0"},
        {"# more": "@command\n    def close(self, context: Context) -> None: ..."},
        {"= {}": "= field(default_factory=lambda: {1: []})"},
        {"items": "things", "# more": migrate(RENAME)},
        {"items": "things", "= {}": '= field(default_factory=dict, name="items")'},
        {"Shop": "Store", "# more": 'app_name: ClassVar[str] = "Shop"'},
        {"tea": "milk", "import App": "import App\nimport js, pyodide.ffi, only_for_the_view"},
    ],
)
def test_a_safe_change_needs_nothing_else(project: Project, changes: dict[str, str]) -> None:
    project.edit(changes)
    assert project.build().startswith("made release 2")


@pytest.mark.parametrize(
    "changes, warning",
    [
        ({"def sell": "def buy"}, "Invalid value 'sell'"),
        ({"count": "number"}, "unknown field `count`"),
        ({"item: int": "item: int, to: str"}, "missing required field `to`"),
        ({"# more": migrate(EACH_ITEM + 'int(item["title"])')}, "rejects made-up values"),
    ],
)
def test_a_doubtful_change_gets_a_warning(
    project: Project, changes: dict[str, str], warning: str
) -> None:
    project.edit(changes)
    first, *_, last = project.build().splitlines()
    assert warning in first
    assert last.startswith("made release 2")


def test_the_fields_are_checked_also_where_no_valid_value_can_be_made_up(tmp_path: Path) -> None:
    project = Project(tmp_path / "store")
    project.edit({"title: str": 'title: Annotated[str, Meta(pattern="^x-y$")]'})
    project.build()
    project.edit({"tea": "milk"})
    assert project.build().startswith("made release 2")
    project.edit({"price": "cost"})
    assert "no field `price`" in project.refusal()


@pytest.mark.parametrize(
    "option, change, advice",
    [
        ("omit_defaults", {'] = "S"': '] = "L"'}, "the default of Item.size"),
        ("array_like", {"title: str": "note: str\n    title: str"}, "the position of Item.title"),
    ],
)
def test_what_is_not_stored_cannot_change(
    project: Project, option: str, change: dict[str, str], advice: str
) -> None:
    shutil.rmtree(project.releases)
    project.edit({"Item(Struct": f"Item(Struct, {option}=True"})
    project.build()
    project.edit({"\nclass Shop": "    parts: 'list[Item]' = []\n\nclass Shop"})
    assert project.build().startswith("made release 2")
    project.edit(change)
    assert advice in project.refusal()


def test_a_state_with_its_own_snapshots_gets_releases(tmp_path: Path) -> None:
    project = Project(tmp_path / "store")
    methods = "def snapshot(self): return b''\n    def restore(self, data): ..."
    for change in {"Shop(Struct)": "Shop", "# more": methods}, {"items": "things"}:
        project.edit(change)
        assert project.build().startswith("made release")


def test_a_file_of_release_1_opens_in_release_3(project: Project) -> None:
    with project.imported():
        module = importlib.import_module("store.state")
        file = encode_file("store", Contents(module.Shop({7: [module.Item("tea")]}), Timeline()))
    project.edit({"items": "things", "# more": migrate(RENAME)})
    project.build()
    project.edit({"things:": "stock:", ".things": ".stock"})
    assert "if version < 3:" in project.refusal()
    step = 'if version < 3:\n            data["stock"] = data.pop("things")\n        return data'
    project.edit({"return data": step, "version < 2": "version < 1"})
    assert "the data of release 1" in project.refusal()
    project.edit({"version < 1": "version < 2"})
    project.build()
    with project.imported():
        module = importlib.import_module("store.state")
        assert decode_file(file, "store", module.Shop()).state.stock == {7: [module.Item("tea")]}


def test_a_draft_migrates_a_file_of_the_latest_release(project: Project) -> None:
    with project.imported():
        file = encode_file(
            "store", Contents(importlib.import_module("store.state").Shop({7: []}), Timeline())
        )
    project.edit({"items": "things", "# more": migrate(RENAME)})
    with project.imported():
        shop = importlib.import_module("store.state").Shop
        releases_of(shop).is_draft = True
        assert decode_file(file, "store", shop()).state.things == {7: []}


def test_an_edited_copy_is_refused_until_its_checksum_is_replaced(project: Project) -> None:
    copy, hashes = project.releases / "r1/store/state.py", project.hashes()
    copy.write_bytes(copy.read_bytes().replace(b"\n", b"\r\n"))
    assert project.build() == ""
    project.edit({"Item": "Article"}, "state.py", "_releases/r1/store/state.py")
    refusal = project.refusal()
    assert "r1 was edited" in refusal
    old, _, new, *_ = refusal.partition("the checksum ")[2].split()
    project.edit({old: new}, "_releases/__init__.py")
    assert project.build() == ""
    assert project.hashes() == hashes


def test_a_lost_copy_or_index_is_not_replaced(project: Project) -> None:
    index = project.releases / "__init__.py"
    moved = index.rename(project.folder / "index")
    assert "r1 is not listed" in project.refusal()
    moved.rename(index)
    shutil.rmtree(project.releases / "r1")
    assert "r1 is missing" in project.refusal()


def test_code_beside_the_states_package_is_refused(project: Project) -> None:
    (project.package.parent / "prices.py").write_text("TAX = 1")
    project.edit({"from datetime": "from prices import TAX\nfrom datetime"})
    assert "The State imports prices" in project.refusal()
    shutil.rmtree(project.releases)
    (project.package / "state.py").rename(project.package.parent / "shop.py")
    project.edit({"store.state": "shop"}, "page.py")
    assert "Releases need a package" in project.refusal()


@pytest.mark.parametrize(
    "expression, name",
    [
        ("open(__file__ + '.txt')", "__file__"),
        ("Shop.__doc__", "__doc__"),
        ("__name__", "__name__"),
        ("__import__('store.page')", "__import__"),
    ],
)
def test_code_that_a_copy_would_run_differently_is_refused(
    project: Project, expression: str, name: str
) -> None:
    project.edit({"from datetime": f"def lookup():\n    return {expression}\nfrom datetime"})
    assert f"store/state.py uses {name}" in project.refusal()


@pytest.mark.parametrize(
    "view, name",
    [
        ("store.state.RULES['tax'] = abs", "RULES"),
        ("store.state.LIMIT = 2", "LIMIT"),
        ("store.state.Rule.known.append(1)", "Rule.known"),
    ],
)
def test_a_view_that_changes_the_states_module_is_refused(
    project: Project, view: str, name: str
) -> None:
    tables = "RULES = {}\nLIMIT = 1\nclass Rule:\n    known = []\n"
    project.edit({"from datetime": f"{tables}from datetime"})
    project.build()
    with (project.package / "page.py").open("a") as page:
        page.write(f"import store.state\n{view}\n")
    assert f"store.state.{name} is missing or different" in project.refusal()


def test_a_helper_that_the_copy_would_lose_with_the_view_is_refused(project: Project) -> None:
    helper = "from wraft.web import html\nclass Price:\n    def show(self):\n        html.p()\n"
    (project.package / "prices.py").write_text(helper)
    user = "from store import prices\ndef price():\n    return prices.Price()\n"
    project.edit({"from datetime": f"{user}from datetime"})
    assert "store.prices.Price is missing or different" in project.refusal()


def test_the_state_of_a_library_gets_a_warning_and_no_release(tmp_path: Path) -> None:
    project = Project(tmp_path / "store")
    project.edit({"store.state import": "wraft.core.state_machine.keyvalue import KeyValue as"})
    assert project.build().startswith("warning: store gets no releases")
    assert not project.releases.exists()


@pytest.mark.parametrize(
    "folder",
    [
        path.parent
        for pattern in ("apps/*", "examples/*", "tests/browser/shell/*")
        for path in sorted(REPOSITORY.glob(f"{pattern}/pyproject.toml"))
        if "[tool.wraft]" in path.read_text()
    ],
    ids=lambda folder: folder.name,
)
def test_our_apps_have_their_latest_release(folder: Path) -> None:
    (releases,) = folder.glob("src/*/_releases")
    index = index_of(releases)
    code = extract(index[-1][1].partition(":")[0], releases.parent)
    is_latest = is_same_code(code, read_release(releases / f"r{len(index)}"))
    assert is_latest, f"run `wraft web build {folder} --out build/site`, and commit {releases}"


@pytest.mark.slow
def test_linters_and_formatters_leave_a_release_alone(project: Project) -> None:
    before = read_release(project.releases)
    for command in "ruff format", "ruff check --fix --select=E,F,I,Q,UP,D,PGH":
        arguments = [*command.split(), "--no-cache", str(project.releases)]
        subprocess.run([sys.executable, "-m", *arguments], check=True, cwd=project.folder)
    assert read_release(project.releases) == before


@pytest.mark.slow
def test_the_builder_imports_a_new_app_in_another_process(tmp_path: Path) -> None:
    create_app(tmp_path / "groceries")
    app, said = read_app(tmp_path / "groceries"), list[str]()
    release_app(app, said.append)
    assert said.pop().startswith("made release 1 of groceries")
    assert "<h1>Groceries</h1>" in empty_view(app, said.append)
    state, page = (app.folder / f"src/groceries/{name}.py" for name in ("state", "page"))
    page.write_text(page.read_text() + "import js")
    assert empty_view(app, said.append) == ""
    assert said == []
    state.write_text(state.read_text().replace("last", "latest"))
    with pytest.raises(BuildError, match="Items has no field `last`"):
        release_app(app, said.append)
    page.write_text("1 / 0")
    assert empty_view(app, said.append) == ""
    assert "drawn in advance (ZeroDivisionError" in said.pop()
    with pytest.raises(BuildError, match=r"(?s)cannot be released.*page.py.*ZeroDivisionError"):
        release_app(app, said.append)


@pytest.mark.nightly
def test_the_page_must_get_each_release_and_what_it_imports(
    project: Project, pyodide: Pyodide
) -> None:
    def check() -> None:
        house = Wheelhouse(pyodide, {"store": project.folder})
        wheels = house.collect({project.folder / "wraft.lock": ["store"]})
        house.check_releases("store", project.package.parent, wheels)

    shutil.copy(REPOSITORY / "apps/todo/wraft.lock", project.folder)
    (project.folder / ".gitignore").write_text("r[0-9]\n")
    with pytest.raises(BuildError, match=r"The wheel of store lacks .*r1"):
        check()
    (project.folder / ".gitignore").unlink()
    check()
    for change in {"from datetime": "import pytest\nfrom datetime"}, {"import pytest\n": ""}:
        project.edit(change)
        project.build()
    with pytest.raises(BuildError, match=r"r2.* imports pytest: keep it"):
        check()
