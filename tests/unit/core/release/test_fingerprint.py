"""A release has all the code that a State uses, and nothing that only its view uses."""

from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.releases import builds_in
from wraft.core import Node
from wraft.core._files.sources import Sources
from wraft.core._release.catalog import releases_of
from wraft.core._release.fingerprint import Code, extract
from wraft.core.errors import InvalidState
from wraft.core.unstable import release_state

ONE_FILE = '''
"""A counter."""
from wraft.web import App, html as h
from generated_app import rules

class Counter:
    """Counts."""
    def add(self, h, view):  # names that the view has, too
        return h + view + rules.STEP

def view(counter):
    return row(counter)

def row(counter):
    return h.p("a counter")

app = App(Counter, view)
'''


def write(folder: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def code_of(root: Path, module: str, name: str) -> Code:
    code = extract(Sources(module, root), name)
    assert code
    return code


@pytest.mark.parametrize(
    "old, new, is_same",
    [
        ("Counts.", "Adds up.", True),
        ("names that", "some names that", True),
        ('"a counter"', '"the counter"', True),
        ("return row(counter)", "return [row(counter)]", True),
        ("h + view", "(h\n+view)", True),
        ("h + view", "h - view", False),
        ("STEP = 1", "STEP = 2", False),
        ("UNUSED = 1", "UNUSED = 2", True),
    ],
)
def test_only_an_edit_of_the_state_is_other_code(
    tmp_path: Path, old: str, new: str, is_same: bool
) -> None:
    files = {"page.py": ONE_FILE, "rules.py": "STEP = 1", "__init__.py": "UNUSED = 1"}
    edited = {name: text.replace(old, new) for name, text in files.items()}
    assert edited != files
    before, after = (
        code_of(write(tmp_path / "generated_app", version).parent, "generated_app.page", "Counter")
        for version in (files, edited)
    )
    assert (before.fingerprint() == after.fingerprint()) == is_same


@pytest.mark.parametrize(
    "source",
    [
        "from generated_app.rules.steps import STEP as step",
        "from generated_app.rules import steps; step = steps.STEP",
        "from generated_app.rules import STEP as step",
        "from generated_app.rules.steps import *; step = STEP",
        "from .rules.steps import STEP as step",
        "from . import rules; step = rules.STEP",
        "import generated_app.rules.steps; step = generated_app.rules.steps.STEP",
        "import json, generated_app.rules.steps as steps; step = steps.STEP",
        "def late():\n    from generated_app.rules import STEP\n    return STEP\nstep = late()",
    ],
)
def test_a_copy_imports_only_copies(tmp_path: Path, source: str) -> None:
    rules = {"rules/__init__.py": "from .steps import STEP", "rules/steps.py": "STEP = 1"}
    package = write(tmp_path / "generated_app", {"state.py": source, "__init__.py": "", **rules})
    write(package / "r1", dict(code_of(tmp_path, "generated_app.state", "step").files))
    write(package, {"rules/steps.py": "STEP = 2"})
    with builds_in(tmp_path):
        assert import_module("generated_app.state").step == 2
        assert import_module("generated_app.r1.generated_app.state").step == 1


SHOP = """
import logging
from msgspec import Struct
from wraft.core import Context, command
import generated_rules as rules
from generated_rules import TABLE, Base, register

log = logging.getLogger("shop")
LIMIT = 5

class Item(Struct):
    size: int = 1

class Shop(Base):
    items: list["Item"] = []

    @command
    def sell(self, context: Context, count: int) -> str:
        log.info("selling")
        return f"é{min(count, LIMIT)!r:>{rules.width()}}" "x" f"{count=}{[n for n in (1, None)]}"
"""
RULES = """
from msgspec import Struct
TABLE = {}
PORT = 80

class Base(Struct):
    total: int = 0

def register(function):
    TABLE[len(TABLE)] = function

def width():
    return len(TABLE) + 3
"""
FILES = {
    "generated_shop.py": SHOP,
    "generated_rules.py": RULES,
    "plugin.py": "from generated_rules import register\nregister(abs)",
}
FINGERPRINT = "fcba64f3aaab5111"


def fingerprint(folder: Path, files: dict[str, str], module: str = "generated_shop") -> str:
    return code_of(write(folder, FILES | files), module, "Shop").fingerprint()


@pytest.mark.parametrize("module", ["generated_shop", "another_name"])
def test_a_fingerprint_is_the_same_on_every_python(tmp_path: Path, module: str) -> None:
    assert fingerprint(tmp_path, {f"{module}.py": SHOP}, module) == FINGERPRINT


@pytest.mark.parametrize(
    "old, new, is_same",
    [
        ("LIMIT = 5", "LIMIT = 5.0", False),
        ("size: int = 1", "size: int = 0", False),
        ("total: int", "total: float", False),
        ("+ 3", "+ 4", False),
        ("!r", "!s", False),
        ("PORT = 80", "PORT = 81", True),
        ("Context, command", "command, Node, Context", True),
    ],
)
def test_a_fingerprint_covers_what_the_state_uses(
    tmp_path: Path, old: str, new: str, is_same: bool
) -> None:
    files = {name: text.replace(old, new) for name, text in FILES.items()}
    assert files != FILES
    assert (fingerprint(tmp_path, files) == FINGERPRINT) == is_same


@pytest.mark.parametrize(
    "one, other",
    [
        ("def sell(self, *, note): ...", "def sell(self, *, note=None): ..."),
        ("prices = {**TABLE}", "prices = {None: TABLE}"),
        ("match 1:\n  case None: ...", "match 1:\n  case False: ..."),
    ],
)
def test_a_fingerprint_tells_none_from_nothing(tmp_path: Path, one: str, other: str) -> None:
    first, second = ({"generated_shop.py": f"class Shop:\n {body}"} for body in (one, other))
    assert fingerprint(tmp_path, first) != fingerprint(tmp_path, second)


@pytest.mark.parametrize(
    "statement",
    [
        "LIMIT += 1",
        "if True:\n    LIMIT = 6",
        "TABLE[1] = 2",
        "rules.TABLE.update(a=1)",
        "one = TABLE.setdefault(1, 1)",
        "Shop.tax = 1",
        "setattr(Shop, 'tax', 1)",
        "@register\ndef rule(): ...",
        "def setup():\n    global LIMIT\n    LIMIT = 6\nsetup()",
        "def fill(table):\n    table[1] = 1\nfill(TABLE)",
        "for table in [TABLE]:\n    table.clear()",
        "import plugin",
        "from decimal import getcontext\ngetcontext().prec = 3",
        "def min(*values): ...",
    ],
)
def test_a_fingerprint_covers_statements_that_modify_it(tmp_path: Path, statement: str) -> None:
    assert fingerprint(tmp_path, {"generated_shop.py": SHOP + statement}) != FINGERPRINT


@pytest.mark.parametrize(
    "script",
    [
        "async def main():\n    await Node(Shop()).propose(Shop.sell(1))\nasyncio.run(main())",
        "def main():\n    log.info(LIMIT)\n    shop = Shop()\n    shop.items.append(1)\nmain()",
        "if __name__ == '__main__':\n    print(Shop())",
        "count = n = 3\nprint(LIMIT, Shop.sell(count))",
        "logging.basicConfig()\nlog.setLevel(10)",
        "app = Flask()\n@app.get('/')\ndef index():\n    return Shop.sell(1)\napp.run()",
    ],
)
def test_a_fingerprint_ignores_the_program_around_the_state(tmp_path: Path, script: str) -> None:
    assert fingerprint(tmp_path, {"generated_shop.py": SHOP + script}) == FINGERPRINT


def test_a_fingerprint_describes_the_code_that_was_imported(tmp_path: Path) -> None:
    with builds_in(write(tmp_path, FILES)):
        shop = import_module("generated_shop").Shop
        write(tmp_path, {name: text.replace("int", "float") for name, text in FILES.items()})
        assert [release.hash for release in releases_of(shop).usable] == [FINGERPRINT]


def test_an_import_inside_a_command_gets_the_code_of_the_fingerprint(tmp_path: Path) -> None:
    shop = (
        "class Shop:\n  def limit(self):\n    from generated_rules import LIMIT\n    return LIMIT"
    )
    write(tmp_path, {"generated_shop.py": shop, "generated_rules.py": "LIMIT = 5"})
    with builds_in(tmp_path):
        kind = import_module("generated_shop").Shop
        releases_of(kind)
        write(tmp_path, {"generated_rules.py": "LIMIT = 100"})
        assert kind().limit() == 5


def test_an_edited_copy_is_not_run(tmp_path: Path) -> None:
    with builds_in(write(tmp_path, FILES)):
        shop = import_module("generated_shop").Shop
        release_state(shop(), "shop", print)
        (copy,) = tmp_path.glob("_releases/*/generated_rules.py")
        copy.write_text(copy.read_text().replace("+ 3", "+ 4"))
        with pytest.raises(InvalidState, match="was edited"):
            releases_of(shop).load(releases_of(shop).all[0])


def test_a_state_without_source_runs_unchecked(caplog: pytest.LogCaptureFixture) -> None:
    kind: Any = type("Typed", (KeyValue,), {})
    assert (releases_of(kind).own, releases_of(kind).usable) == (None, ())
    Node(kind())
    assert not caplog.text, "a draft detects no edits anyway"
    for _ in range(2):
        Node(kind(), draft=False)
    assert caplog.text.count("edits to it are not detected") == 1


@pytest.mark.parametrize("folder, is_covered", [("common", True), ("site-packages", False)])
def test_a_module_elsewhere_on_the_path_is_covered_unless_it_is_installed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, folder: str, is_covered: bool
) -> None:
    state = "import json\nfrom limits import MOST\nclass Shop:\n    most = json.loads(MOST)"
    write(tmp_path, {"app/shop.py": state, f"{folder}/limits.py": "MOST = '5'"})
    monkeypatch.syspath_prepend(tmp_path / folder)
    files = code_of(tmp_path / "app", "shop", "Shop").files
    assert set(files) == ({"shop.py", "limits.py"} if is_covered else {"shop.py"})
