"""`wraft release` saves each version of a State, and refuses one that could lose data."""

import importlib
import os
import re
import runpy
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

import pytest

from tests.unit.web.builder.conftest import REPOSITORY
from wraft.core._files.sources import Sources
from wraft.core._release.catalog import (
    read_release,
    release_name,
    releases_in,
    releases_of,
)
from wraft.core._release.fingerprint import extract
from wraft.core._state_machine.timeline import Contents, Timeline
from wraft.core.unstable import Mode
from wraft.web._shell.storage.data_file import decode_file, encode_file
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.history import RECORD, check_history, record_of, restore
from wraft.web._tools.builder.inspection import empty_view, release_app
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.builder.pyodide import Pyodide
from wraft.web._tools.builder.releases import make_release
from wraft.web._tools.builder.wheels import Wheelhouse
from wraft.web._tools.cli import create_app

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


def convert(step: str) -> str:
    return migrate(step).replace("migrate", "migrate_command")


class Project:
    """An app that is released in this process, which is much faster than in another."""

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

    def run(self, mode: Mode = "release", *sites: Path, discard: str = "") -> str:
        """Return what the command says. With "check", these are the first steps of a build."""
        app, said = read_app(self.folder), list[str]()
        if mode == "check":
            check_history(app, self.folder / "site", said.append)
        else:
            restore(app, sites, discard.split(), said.append)
        with self.imported():
            make_release(app, said.append, mode)
        return "\n".join(said)

    def refusal(self, mode: Mode = "release") -> str:
        """Return why the command fails. It must leave the releases as they were."""
        before = read_release(self.releases)
        with pytest.raises(BuildError) as caught:
            self.run(mode)
        assert read_release(self.releases) == before
        return str(caught.value)

    def git(self, *commands: str) -> None:
        git = ["git", "-c", "user.name=Ann", "-c", "user.email=ann@example.org"]
        env = {"PATH": os.environ["PATH"]}  # without the developer's configuration
        for command in commands:
            subprocess.run([*git, *command.split()], cwd=self.folder, env=env, check=True)

    def commit(self, changes: dict[str, str]) -> None:
        self.edit(changes)
        self.run()
        self.git("init -b main", "add .", "commit -m edit")

    def numbers(self) -> list[int]:
        return [release.number for release in releases_in(self.releases)]


@pytest.fixture
def project(tmp_path: Path) -> Project:
    """An app with release 1."""
    made = Project(tmp_path / "store")
    assert made.run() == f"made release 1 of store: commit {made.releases}"
    return made


def test_only_a_change_of_the_states_code_makes_a_release(project: Project) -> None:
    project.edit({"# more": "# a comment", "a view": "another view"})
    assert project.run("check") == ""
    project.edit({"tea": "coffee"})
    assert "unreleased changes: run `wraft release" in project.refusal("check")
    assert "made release 2" in project.run()
    with project.imported():
        releases = releases_of(importlib.import_module("store.state").Shop)
        assert releases.own == releases.all[1]
        assert type(releases.load(releases.all[0])).__module__.startswith("store._releases.r1_")


@pytest.mark.parametrize("how", ["merge --no-edit main", "merge --squash main", "rebase main"])
def test_two_branches_keep_both_their_releases(project: Project, how: str) -> None:
    project.commit({})
    project.commit({"tea": "milk"})
    project.git("switch -c other HEAD~")
    project.commit({'"L"': '"L", "XL"'})
    assert project.run("check") == ""
    project.git(how)
    assert "unreleased changes" in project.refusal("check")
    project.run()
    assert (project.run("check"), project.numbers()) == ("", [1, 2, 2, 3])


@pytest.mark.parametrize("discard, numbers", [("", [1, 2, 3]), ("r2_*", [1])])
@pytest.mark.parametrize(
    "how", [["revert --no-edit HEAD"], ["switch -c other HEAD~", "merge --no-ff -s ours main -m x"]]
)
def test_a_release_that_git_lost_must_be_restored_or_discarded(
    project: Project, how: list[str], discard: str, numbers: list[int]
) -> None:
    project.commit({})
    project.commit({"tea": "milk"})
    project.git(*how)
    assert "lacks releases that the git history has" in project.refusal("check")
    project.run(discard=discard)
    assert (project.run("check"), project.numbers()) == ("", numbers)


def test_a_lost_release_is_found_after_the_project_has_moved(project: Project) -> None:
    project.commit({})
    project.commit({"tea": "milk"})
    (project.folder / "app").mkdir()
    project.git("revert --no-edit HEAD", "mv src pyproject.toml app", "commit -m Move")
    project.folder /= "app"
    assert "lacks releases that the git history has" in project.refusal("check")


def test_without_git_the_site_has_the_lost_releases(project: Project) -> None:
    (page := project.folder / "site/store").mkdir(parents=True)
    (page / RECORD).write_text(record_of(read_app(project.folder)))
    shutil.rmtree(project.releases)
    project.edit({"tea": "milk"})
    project.run()
    assert f"--from {page.parent}`" in project.refusal("check")
    project.run("release", page.parent)
    assert (project.run("check"), project.numbers()) == ("", [1, 1, 2])


def deploy_and_discard(project: Project) -> Path:
    """Build release 1 into a site, and replace it with another. Return the site."""
    project.commit({})
    (page := project.folder / "site/store").mkdir(parents=True)
    (page / RECORD).write_text(record_of(read_app(project.folder)))
    project.edit({"tea": "milk"})
    project.run(discard="r*")
    return page.parent


@pytest.mark.parametrize("place", ["", f"store/{RECORD}"])
def test_a_site_that_has_a_discarded_release_stops_the_build_and_restores_it(
    project: Project, place: str
) -> None:
    site = deploy_and_discard(project)
    assert f"--from {site}`" in project.refusal("check")
    assert "restored r1_" in project.run("release", site / place)
    assert (project.run("check"), project.numbers()) == ("", [1, 1, 2])
    assert not (project.releases / "discarded.txt").exists()


def test_a_site_that_was_never_deployed_can_forget_a_discarded_release(project: Project) -> None:
    deploy_and_discard(project)
    (record,) = re.findall(r"never deployed, delete (\S+)", project.refusal("check"))
    Path(record).unlink()
    assert (project.run("check"), project.numbers()) == ("", [1])


def test_a_release_of_the_given_site_survives_a_discard(project: Project) -> None:
    site = deploy_and_discard(project)
    project.run("release", site, discard="r*")
    assert (project.run("check"), project.numbers()) == ("", [1, 2])
    with pytest.raises(BuildError, match="there is no release with this name"):
        project.run("release", site, discard="r1_* r9_*")
    assert project.numbers() == [1, 2]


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
        ({"items": "things", "# more": migrate("int('x')")}, "raised ValueError"),
        ({"items": "things", "# more": migrate(RENAME, "True")}, "already up to date"),
        ({"# more": migrate(EACH_ITEM + 'item["title"] *= 2', "version < 3")}, "up to date"),
        ({"# more": migrate("import time; time.time()")}, "state.py:18: Shop uses time.time"),
        ({"# more": migrate("import time; t = time; t.time()")}, "uses the module time"),
        ({"# more": migrate("import os; o = os; o.times()")}, "state.py:18 reads the clock"),
        ({"# more": migrate("import os; o = os; o.urandom(1)")}, "uses random numbers"),
        ({"# more": migrate("import os; o = os; 'xy' in repr(data) and o.urandom(1)")}, "random"),
        ({"# more": migrate(EACH_ITEM + 'item["title"] = "".join({"a", "b"})')}, "order of a set"),
        ({"float |": "int |"}, "Expected `int | null`, got `float`"),
        ({"float | None = None": "float = 0.0"}, "got `None`"),
        ({', "L"': ""}, "Invalid enum value 'L'"),
        ({"title: str": "title: date"}, "raise ValueError for them"),
        ({"Shop": "Store"}, 'app_name: ClassVar[str] = "Shop"'),
        ({"-> None": "-> int"}, "cannot read the new result of `sell`"),
        ({"def sell": "def buy"}, "Invalid value 'sell'"),
        ({"count": "number"}, "unknown field `count`"),
        ({"item: int": "item: int, to: str"}, "missing required field `to`"),
        ({"count": "number", "# more": convert("pass")}, "def migrate_command"),
        ({"# more": convert("data['count']")}, "`migrate_command` raised KeyError"),
        (
            {"# more": convert("import os; o = os; data['item'] = hash(o.urandom(8))")},
            "not deterministic",
        ),
        ({"App(Shop": "App(lambda: Shop({1: []})"}, "the same state as `Shop()`"),
        ({"App(Shop": "App(lambda: Shop({})", "]] = {}": "]]"}, "missing a required argument"),
        ({"# more": "def show(self):\n        import js"}, "uses neither wraft.web nor js"),
        (
            {"from datetime": "import not_installed\nfrom datetime", '"tea"': "not_installed"},
            "'not_installed'",
        ),
        ({"count: int = 1": "count=1"}, "must annotate its parameter count"),
        (
            {"store.state import": "wraft.web._tools.template.state import Items as"},
            "in that package",
        ),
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
        {"int = 1": "int = 1, to: str = ''"},
        {"# more": "tax: int = 0"},
        {"count": "number", "# more": convert('data["number"] = data.pop("count", 1)')},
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
    assert project.run().startswith("made release 2")


@pytest.mark.parametrize(
    "changes, warning",
    [
        ({"def sell": "def buy", "# more": convert("return None")}, "drops commands such as"),
        ({"# more": migrate(EACH_ITEM + 'int(item["title"])')}, "rejects made-up values"),
    ],
)
def test_a_doubtful_change_gets_a_warning(
    project: Project, changes: dict[str, str], warning: str
) -> None:
    project.edit(changes)
    first, *_, last = project.run().splitlines()
    assert warning in first
    assert last.startswith("made release 2")


RECEIPT = {
    "import Context, command": "import Context, command, query",
    "class Item": "class Receipt(Struct):\n    total: int = 0\n\nclass Item",
}
RESULT_OF_A_QUERY = {"# more": "# more\n    @query\n    def last(self) -> list[Receipt]: return []"}
ARGUMENT = {"# more": "# more\n    @query\n    def last(self, like: Receipt) -> int: return 0"}
RESULT_OF_A_COMMAND = {"-> None": "-> Receipt | None"}
AS_BUY = {"def sell": "def buy", "# more": convert('data["type"] = "buy"')}


@pytest.mark.parametrize(
    "use, change, advice, remedy",
    [
        (RESULT_OF_A_QUERY, {}, "rename the query", {"def last": "def latest"}),
        (RESULT_OF_A_QUERY, {"Receipt": "Bill"}, "rename the query", {"def last": "def latest"}),
        (ARGUMENT, {}, "rename the query", {"def last": "def latest"}),
        (RESULT_OF_A_COMMAND, {}, "Keep that field", {"amount": "total: int = 0\n    amount"}),
        (RESULT_OF_A_COMMAND, AS_BUY, "Keep that field", {"amount": "total: int = 0\n    amount"}),
    ],
)
def test_old_clients_cannot_lose_a_field_without_noticing(
    project: Project,
    use: dict[str, str],
    change: dict[str, str],
    advice: str,
    remedy: dict[str, str],
) -> None:
    shutil.rmtree(project.releases)
    project.edit(RECEIPT | use)
    project.run()
    project.edit({"total": "amount", **change})
    refusal = project.refusal()
    assert "Receipt.total" in refusal
    assert advice in refusal
    project.edit(remedy)
    assert "made release 2" in project.run()


def test_the_fields_are_checked_also_where_no_valid_value_can_be_made_up(tmp_path: Path) -> None:
    project = Project(tmp_path / "store")
    rejects = "\n    def __post_init__(self): raise ValueError\n\nclass Shop"
    project.edit({"Item(Struct)": "Item(Struct, frozen=True)", "\n\nclass Shop": rejects})
    project.run()
    project.edit({"tea": "milk"})
    assert project.run().startswith("made release 2")
    project.edit({"price": "cost"})
    assert "no field `price`" in project.refusal()


@pytest.mark.parametrize(
    "option, change, advice",
    [
        ("omit_defaults", {'] = "S"': '] = "L"'}, "the default of Item.size"),
        ("omit_defaults", {"= []": "= field(default_factory=lambda: [Item('a')])"}, "Item.parts"),
        ("array_like", {"title: str": "note: str\n    title: str"}, "the position of Item.title"),
    ],
)
def test_what_is_not_stored_cannot_change(
    project: Project, option: str, change: dict[str, str], advice: str
) -> None:
    shutil.rmtree(project.releases)
    project.edit({"Item(Struct": f"Item(Struct, {option}=True"})
    project.run()
    project.edit({"\nclass Shop": "    parts: 'list[Item]' = []\n\nclass Shop"})
    assert project.run().startswith("made release 2")
    project.edit(change)
    assert advice in project.refusal()


@pytest.mark.parametrize(
    "use", [{'Literal["S", "L"] = "S"': "Size = Size.S"}, {"item: int,": "item: int, size: Size,"}]
)
@pytest.mark.parametrize(
    "members, problem",
    [
        ("S M L", "Size.L was 2 and is now"),
        ("L S", "Size.L was 2 and is now"),
        ("S XL", "2 was Size.L and is now XL"),
        ("S L XL", None),
        ({"S": 1, "LARGE": 2, "L": 2}, None),
    ],
)
def test_a_stored_value_cannot_pass_to_another_member_of_an_enum(
    tmp_path: Path, use: dict[str, str], members: object, problem: str | None
) -> None:
    project = Project(tmp_path / "store")
    size = "from enum import Enum\nSize = Enum('Size', 'S L')\n"
    project.edit({"class Item": f"{size}class Item", **use})
    project.run()
    project.edit({"'S L'": repr(members)})
    if problem:
        assert problem in project.refusal()
    else:
        assert project.run().startswith("made release 2")


def test_a_state_with_its_own_snapshots_gets_releases(tmp_path: Path) -> None:
    project = Project(tmp_path / "store")
    methods = "def snapshot(self): return b''\n    def restore(self, data): ..."
    plain = {"Shop(Struct)": "Shop", "items: dict": "def __init__(self): self.items: dict"}
    for change in plain | {"# more": methods}, {"items": "things"}:
        project.edit(change)
        assert project.run().startswith("made release")


def test_a_file_of_release_1_opens_in_release_3(project: Project) -> None:
    with project.imported():
        module = importlib.import_module("store.state")
        file = encode_file("store", Contents(module.Shop({7: [module.Item("tea")]}), Timeline()))
    project.edit({"items": "things", "# more": migrate(RENAME)})
    project.run()
    project.edit({"things:": "stock:", ".things": ".stock"})
    assert "if version < 3:" in project.refusal()
    step = 'if version < 3:\n            data["stock"] = data.pop("things")\n        return data'
    project.edit({"return data": step, "version < 2": "version < 1"})
    assert "the data of release 1" in project.refusal()
    project.edit({"version < 1": "version < 2"})
    project.run()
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
        releases_of(shop).make_draft()
        assert decode_file(file, "store", shop()).state.things == {7: []}


def test_an_edited_copy_is_refused_until_it_is_amended(project: Project) -> None:
    (copy,) = project.releases.glob("r1_*/store/state.py")
    copy.write_bytes(b"# A licence\n\n" + copy.read_bytes().replace(b"\n", b"\r\n"))
    assert project.run("check") == ""
    project.edit({"Item": "Article"}, str(copy))
    assert "was edited" in project.refusal()
    project.run("amend")
    assert (project.run("check"), project.numbers()) == ("", [1, 2])


def test_code_beside_the_states_package_is_refused(project: Project) -> None:
    (project.package.parent / "prices.py").write_text("TAX = 1")
    project.edit({"from datetime": "from prices import TAX\nfrom datetime", "* count": "* TAX"})
    assert "The State imports prices" in project.refusal()
    shutil.rmtree(project.releases)
    (project.package / "state.py").rename(project.package.parent / "shop.py")
    project.edit({"store.state": "shop"}, "page.py")
    assert "Releases need a package" in project.refusal()


@pytest.mark.parametrize(
    "expression, name",
    [
        ("__file__ + '.txt'", "__file__"),
        ("Shop.__doc__", "__doc__"),
        ("__name__", "__name__"),
        ("__import__('store.page')", "__import__"),
    ],
)
def test_code_that_a_copy_would_run_differently_is_refused(
    project: Project, expression: str, name: str
) -> None:
    project.edit({'"tea"': expression})
    assert re.search(rf"store/state.py:\d+: .* uses {name}", project.refusal())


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
    project.edit({"from datetime": f"{tables}from datetime", '"tea"': "RULES, LIMIT, Rule"})
    project.run()
    with (project.package / "page.py").open("a") as page:
        page.write(f"import store.state\n{view}\n")
    assert f"store.state.{name} is missing or different" in project.refusal()


RULES = """
class Rules:
    def __init__(self):
        self.all, self.itself = [], self
    def __call__(self, rule):
        self.all.append(rule)
RULES = Rules()
"""


@pytest.mark.parametrize(
    "setup",
    [
        f"{RULES}\nresult = RULES(1)",
        f"{RULES}\n@RULES\ndef tax(): ...",
        "RULES = {'prices': {'tea': 1}}\nprices = RULES['prices']\nprices['tea'] = 2",
        "from store.prices import *\nfrom store.report import *",
    ],
    ids=["a method", "a decorator", "an alias", "a star import"],
)
def test_setup_that_a_copy_would_lack_is_refused(project: Project, setup: str) -> None:
    (project.package / "prices.py").write_text("def RULES(): return 1")
    (project.package / "report.py").write_text("__all__ = []\ndef RULES(): return 2")
    project.edit({"class Item": f"{setup}\nclass Item", '"tea"': "RULES"})
    assert "store.state.RULES" in project.refusal()


def test_tables_that_a_copy_builds_alike_are_accepted(project: Project) -> None:
    table = (
        "import enum, logging, threading\nKind = enum.Flag('Kind', 'A B')\n"
        "TABLE = {Kind.A: [RULES, Item('a'), {Item, 1}, logging.getLogger(), threading.Lock()]}\n"
        "for row in range(3):\n    TABLE[row] = (lambda: 1, float('nan'), date(2000, 1, 1))\n"
    )
    project.edit({"class Shop": f"{RULES}{table}class Shop", '"tea"': "TABLE"})
    assert project.run().startswith("made release 2")


def test_a_state_that_pickles_is_refused(project: Project) -> None:
    project.edit({"class Item": "import pickle\nclass Item", '"tea"': "pickle.dumps(1).hex()"})
    assert re.search(r"store/state.py:\d+: .* uses pickle", project.refusal())


def test_a_helper_that_needs_the_view_is_refused(project: Project) -> None:
    helper = "from wraft.web import html\nclass Price:\n    def show(self):\n        html.p()\n"
    (project.package / "prices.py").write_text(helper)
    user = "from store import prices\ndef price():\n    return prices.Price()\n"
    project.edit({"from datetime": f"{user}from datetime", '"tea"': "price()"})
    assert re.search(r"store/prices.py:\d+: .* uses wraft.web", project.refusal())


def test_the_state_of_a_library_gets_a_warning_and_no_release(tmp_path: Path) -> None:
    project = Project(tmp_path / "store")
    project.edit({"store.state import": "tests.keyvalue import KeyValue as"})
    assert project.run().startswith("warning: store gets no releases")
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
    check_history(read_app(folder), folder / "site", print)
    latest = runpy.run_path(str(releases / release_name(releases_in(releases)[-1]) / "__init__.py"))
    module, _, name = latest["STATE"].partition(":")
    code = extract(Sources(module, folder / "src"), name)
    assert code
    assert code.fingerprint() == releases_in(releases)[-1].hash, (
        f"run `wraft release {folder.relative_to(REPOSITORY)}`, and commit the result"
    )


def test_linters_and_formatters_leave_a_release_alone(project: Project) -> None:
    before = read_release(project.releases)
    for command in "ruff format", "ruff check --fix --select=E,F,I,Q,UP,D,PGH":
        arguments = [*command.split(), "--no-cache", str(project.releases)]
        subprocess.run([sys.executable, "-m", *arguments], check=True, cwd=project.folder)
    assert read_release(project.releases) == before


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
    state.write_text(state.read_text().replace("items", "things"))
    with pytest.raises(BuildError, match="Items has no field `items`"):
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
        wheels = house.collect({project.folder / "wraft.lock": ["store", "wraft-web"]})
        house.check_releases("store", project.package.parent, wheels)

    shutil.copy(REPOSITORY / "apps/todo/wraft.lock", project.folder)
    (project.folder / ".gitignore").write_text("r[0-9]_*\n")
    with pytest.raises(BuildError, match=r"The wheel of store lacks .*r1"):
        check()
    (project.folder / ".gitignore").unlink()
    check()
    for change in (
        {"from datetime": "import pytest\nfrom datetime", '"tea"': "pytest.mark"},
        {"pytest.mark": "'tea'"},
    ):
        project.edit(change)
        project.run()
    with pytest.raises(BuildError, match=r"r2.* imports pytest: keep it"):
        check()


def test_a_release_does_not_copy_an_ignored_module(project: Project) -> None:
    """git would not ignore the copy, so builds would publish it."""
    (project.package / "local.py").write_text("KEY = 'SECRET'\n")
    (project.folder / ".gitignore").write_text("src/store/local.py\n")
    optional = "try:\n    from store.local import KEY\nexcept ImportError:\n    KEY = ''\n\n"
    project.edit({"class Item": f"{optional}class Item", '"tea"': "KEY"}, "state.py")
    assert "git-ignored" in project.refusal()


SHOUT = migrate(EACH_ITEM + 'item["title"] += "!"')


def test_reverting_a_migration_needs_a_step_back(project: Project) -> None:
    project.run()
    project.edit({"# more": SHOUT})
    project.run()
    project.edit({SHOUT: "# more"})
    assert "`migrate` was removed" in project.refusal()
    back = migrate(EACH_ITEM + 'item["title"] = item["title"][:-1]', "version == 2")
    project.edit({"# more": back})
    assert "warning" not in project.run()


def test_a_migration_that_misses_the_previous_release_is_refused(project: Project) -> None:
    project.run()
    project.edit({"tea": "milk"})
    project.run()
    project.edit({"# more": SHOUT})
    with pytest.raises(BuildError, match="skips release 2"):
        project.run()
    project.edit({"version < 2": "version < 3"})
    assert "warning" not in project.run()


def test_a_changed_default_of_a_query_needs_nothing_else(project: Project) -> None:
    query = "@query\n    def count(self, least: int = 0) -> int: return least"
    project.edit({"Context, command": "Context, command, query", "# more": query})
    project.run()
    project.edit({"least: int = 0": "least: int = 2"})
    assert project.run().startswith("made release")


def test_a_bom_in_any_file_changes_nothing(project: Project) -> None:
    record = record_of(read_app(project.folder))
    for path in project.folder / "pyproject.toml", *project.package.rglob("*.py"):
        path.write_text(path.read_text(), encoding="utf-8-sig")
    assert project.run("check") == ""
    assert record_of(read_app(project.folder)) == record
    project.edit({"tea": "coffee"})
    assert "made release 2" in project.run()


@pytest.mark.parametrize(
    "pattern", ["pyproject.toml", "**/r1_*/__init__.py", "**/r1_*/store/state.py"]
)
def test_a_file_in_another_encoding_is_refused_by_name(project: Project, pattern: str) -> None:
    (path,) = project.folder.glob(pattern)
    path.write_text(path.read_text(), encoding="utf-16")
    with pytest.raises(BuildError, match="save it as UTF-8") as caught:
        project.run("check")
    assert str(path) in str(caught.value)
