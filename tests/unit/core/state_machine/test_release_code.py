"""A release has all the code that a State uses, and nothing that only its view uses."""

from importlib import import_module
from pathlib import Path

import pytest

from tests.unit.core.releases import builds_in
from wraft.core._state_machine.releases import extract, is_same_code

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
        extract("generated_app.page", write(tmp_path / "generated_app", one))
        for one in (files, edited)
    )
    assert is_same_code(before, after) == is_same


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
    write(package / "r1", extract("generated_app.state", package))
    write(package, {"rules/steps.py": "STEP = 2"})
    with builds_in(tmp_path):
        assert import_module("generated_app.state").step == 2
        assert import_module("generated_app.r1.generated_app.state").step == 1
