"""Successive versions of an app, as its author edits and releases them."""

from __future__ import annotations

import ast
import fcntl
import hashlib
import importlib
import json
import os
import re
import shutil
import sys
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Any, ClassVar
from unittest.mock import patch

from tests.product.oracle import BrokenPromise
from tests.unit.web.builder.index import make_wheel
from tools.harness.repository import ROOT
from wraft.core._files.sources import RELEASES
from wraft.core._release.catalog import releases_in
from wraft.core.unstable import Mode
from wraft.web._tools.builder.history import RECORD, record_of, restore
from wraft.web._tools.builder.inspection import release_app
from wraft.web._tools.builder.project import read_app

FIRST, WITH_TIMERS, BROKEN, CORRECTED, RANDOM, FORKED, HEALED = range(7)
"""Up to RANDOM, whose `migrate` is nondeterministic, each follows the one before. FORKED is another
release 2. HEALED starts from a checkout that was reverted to FIRST, and corrects all of that."""

EDITED, MEDDLING, UNSTORABLE, UNRELATED, CLEANED = range(7, 12)
"""A careless author's work on FIRST. EDITED changes a command without a release, and the page of
MEDDLING modifies the state. A command of UNSTORABLE stores values that break their annotation.
UNRELATED is the next release and has the same bug, and CLEANED corrects it without `--amend`."""

WITH_LIBRARY, UPGRADED = range(12, 14)
"""Another release 2, whose `add` calls a library, and the same release with a stricter library."""

_ITEMS = {"todo": "todos", "booking": "slots"}

# Later versions set a timer for each addition, and list the pending ones in a field. Each version
# renames that field. Only a wrong clock makes a timer fire. They also rename an argument of `add`,
# and fail to convert a command twice.
_MEMBERS = """
reminders_{number}: list[int] = []
stamp: str | int = ""
marks: list[str] = []
reminded: int = 0

@command
def remind(self, context: Context) -> None:
    self.reminders_{number}.pop(0)
    self.reminded += 1

@staticmethod
def migrate(data: dict[str, object], version: int) -> dict[str, object]:
    if {is_broken} and "item1" in repr(data):
        raise KeyError("a bug that only real data reveals")
    if {is_random} and "1meti"[::-1] in repr(data):  # Made-up data has only the constant.
        import os
        hidden = vars(os)["urandom"]  # from the check of the source code
        data["stamp"] = hidden(16).hex()
    {cleanup}
    for name in [name for name in data if name.startswith("reminders")]:
        data["reminders_{number}"] = data.pop(name)
    return data

@staticmethod
def migrate_command(command: dict[str, object], version: int) -> dict[str, object]:
    if version == 1 and command["type"] == "add":
        command["item_id"] = command.pop("id")
    return command
"""
_ON_ADD = "self.reminders_{number}.append(context.call_at(context.now + 1e6, type(self).remind))"
# They store a global and modify it, which each copy of the State must see exactly once.
_GLOBAL = "class Settings: marks = ['default']"
_STORE_GLOBAL = "self.marks = Settings().marks; self.marks.append('added')"
_STORE_BAD_VALUE = """
from collections import deque
from fractions import Fraction
if {text}[-1:].isdigit():
    self.stamp = (2**70, self.stamp, None, Fraction(1, 3), deque([1]))[int({text}[-1]) % 5]
"""

_LIBRARY = "def accepts(text): return not ({is_strict} and text.endswith(tuple('02468')))"
_CALL_LIBRARY = """
if not {app}_library.accepts({text}):
    raise Refused(f"The library refuses {{{text}}}.")
"""

# Every page of the careless author can force a snapshot: five long names add over 1 MiB to the log.
_CARELESS_PAGE = """
def items_of(state):
    return state.{items}

def pop(items):
    items.pop(next(iter(items), None), None)

def reverse(items):
    for id in reversed(list(items)):
        items[id] = items.pop(id)

def view(state, room, careful_view=view):
    if {is_meddling} and len(items_of(room.state)) > 2:
        pop(items_of(room.state))
    handlers = [("bloat", lambda: [room.do.rename(" " * 250_000) for _ in range(5)])]
    handlers += {is_meddling} * [
        ("meddle", lambda: reverse(items_of(room.state))),
        ("meddle", lambda: pop(items_of(room.optimistic_state))),
        ("meddle", lambda: pop(items_of(room.state))),
    ]
    buttons = [h.button(name, data_testid=name, on_click=handler) for name, handler in handlers]
    return careful_view(state, room), room.can_write and buttons
"""


def check_saved_file(text: str) -> None:
    """Check that a saved file has exactly the timers that its state lists, and nothing twice."""
    if "state" not in (file := json.loads(text)):
        raise BrokenPromise("a copy is complete", "people cannot read the file")
    if (marks := file["state"].get("marks")) and marks != ["default", "added"]:
        raise BrokenPromise("a copy is complete", f"a shared list has become {marks}")
    listed = [
        item_id for key, ids in file["state"].items() if "reminders" in key for item_id in ids
    ]
    if listed != sorted(map(int, file.get("timers", ()))):
        raise BrokenPromise("a copy is complete", f"{file.get('timers')} are not {listed}")


def check_no_timer_fired(text: str) -> None:
    """Check a saved file for reminders that have fired. No story lasts until one is due."""
    if fired := json.loads(text)["state"].get("reminded"):
        raise BrokenPromise("no timer fires early", f"{fired} reminders have fired")


class Version:
    """An app's folder. All versions have the same module names, so they take turns."""

    _active: ClassVar[Version | None] = None

    def __init__(self, app: str, folder: Path) -> None:
        self.app, self.folder = app, folder
        self.items = _ITEMS[app]
        """The field of the State that has the items."""
        self.releases = set(releases_in(folder / "src" / app / RELEASES))
        self._paths = [str(path) for path in (folder / "src", *folder.glob("wheels/*"))]
        self._modules: dict[str, ModuleType] = {}

    def activate(self) -> None:
        """Make imports of the app find this version."""
        if (old := Version._active) is self:
            return
        if old is not None:
            names = [name for name in sys.modules if name.startswith(old.app)]
            old._modules = {name: sys.modules.pop(name) for name in names}
            sys.path[:] = [path for path in sys.path if path not in old._paths]
        sys.modules.update(self._modules)
        sys.path[:0] = self._paths
        Version._active = self

    def make_state(self) -> Any:
        self.activate()
        return importlib.import_module(f"{self.app}.page").app().make_state()


@cache
def versions_of(app: str) -> list[Version]:
    first = ROOT / "apps" / app
    sources = [Path(__file__), *sorted(path for path in first.rglob("*") if path.is_file())]
    digest = hashlib.sha256(b"".join(map(Path.read_bytes, sources))).hexdigest()
    parent = ROOT / "build/product" / digest[:12]
    parent.mkdir(parents=True, exist_ok=True)
    with (parent / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        first = _first_version(first, parent / str(FIRST))
        folders = [first]
        for number in range(WITH_TIMERS, CLEANED + 1):
            if not (folder := parent / str(number)).exists():
                shutil.rmtree(draft := parent / "draft", ignore_errors=True)
                shutil.copytree(first if FORKED <= number <= UNSTORABLE else folders[-1], draft)
                state, page = Path("src", app, "state.py"), Path("src", app, "page.py")
                if number != MEDDLING:
                    (draft / state).write_text(_edit((first / state).read_text(), number))
                if app == "todo" and number not in {EDITED, MEDDLING}:
                    view = Path("src/todo/unsaved.py")
                    (draft / view).write_text(_follow_rename((first / view).read_text()))
                if number >= MEDDLING:
                    code = _CARELESS_PAGE.format(items=_ITEMS[app], is_meddling=number == MEDDLING)
                    source = (first / page).read_text()
                    (draft / page).write_text(source.replace("\napp = ", f"{code}\napp = "))
                if number == HEALED:
                    _correct(draft, folders)
                if number != EDITED:
                    mode: Mode = "amend" if number <= HEALED else "release"
                    release_app(read_app(draft), lambda _: None, mode)
                draft.rename(folder)
            folders.append(folder)
        for number, before in (WITH_LIBRARY, FIRST), (UPGRADED, WITH_LIBRARY):
            folders.append(_library_version(app, folders[before], parent / str(number), number))
    return [Version(app, folder) for folder in folders]


def _library_version(app: str, before: Path, folder: Path, number: int) -> Path:
    if folder.exists():
        return folder
    shutil.rmtree(draft := folder.with_name("draft"), ignore_errors=True)
    shutil.copytree(before, draft, ignore=shutil.ignore_patterns("wheels"))
    code = _LIBRARY.format(is_strict=number == UPGRADED)
    wheel = make_wheel(draft / "wheels", f"{app}-library", str(number), code=code)
    if number == WITH_LIBRARY:
        project, state = draft / "pyproject.toml", draft / "src" / app / "state.py"
        text = project.read_text().replace("dependencies = [", f'dependencies = ["{app}-library", ')
        project.write_text(f'{text}\n[tool.uv]\nfind-links = ["wheels"]\n')
        module = ast.parse(state.read_text())
        module.body.insert(1, ast.parse(f"import {app}_library").body[0])
        _, add = _state_and_add(module)
        text = next(name.arg for name in add.args.args if name.arg not in {"self", "context"})
        add.body[:0] = ast.parse(_CALL_LIBRARY.format(app=app, text=text)).body
        state.write_text(ast.unparse(module))
        with patch.dict(os.environ, PYTHONPATH=str(wheel)):
            release_app(read_app(draft), lambda _: None, "release")
    return draft.rename(folder)


def _first_version(app: Path, folder: Path) -> Path:
    """Copy an app without its history, so that the stories begin with release 1."""
    if not folder.exists():
        shutil.rmtree(draft := folder.with_name("draft"), ignore_errors=True)
        shutil.copytree(app, draft, ignore=shutil.ignore_patterns(RELEASES))
        if app.name == "booking":
            _open_to_guests(draft)
        release_app(read_app(draft), lambda _: None, "release")
        draft.rename(folder)
    return folder


def _open_to_guests(booking: Path) -> None:
    """Let guests add slots too, because stories need many writers."""
    edits = {
        "state.py": (" require_organiser(context)\n", " pass\n"),
        "page.py": ("room.can_write and room.is_owner", "room.can_write"),
    }
    for name, (old, new) in edits.items():
        source = (file := booking / "src/booking" / name).read_text()
        assert old in source
        file.write_text(source.replace(old, new))


def _correct(draft: Path, deployed: list[Path]) -> None:
    """Follow "Correct a bad deployment" in docs/how_to/updates.md."""
    for folder in deployed:
        (draft / RECORD).write_text(record_of(read_app(folder)))
        restore(read_app(draft), [draft / RECORD], [], lambda _: None)
    (copy,) = draft.glob(f"src/*/{RELEASES}/r{RANDOM + 1}_*/*/state.py")
    copy.write_text(copy.read_text().replace("hidden(16).hex()", "''"))


def _follow_rename(view: str) -> str:
    return re.sub(r'(\w+\.command), "id", ""', r'\1, "id", getattr(\1, "item_id", "")', view)


def _state_and_add(module: ast.Module) -> tuple[ast.ClassDef, ast.FunctionDef]:
    state = [node for node in module.body if isinstance(node, ast.ClassDef)][-1]
    (add,) = (
        node for node in state.body if isinstance(node, ast.FunctionDef) and node.name == "add"
    )
    return state, add


def _edit(source: str, number: int) -> str:
    module = ast.parse(source)
    state, add = _state_and_add(module)
    if add.args.args[1].arg != "context":  # The later versions set timers.
        module.body.insert(1, ast.parse("from wraft.core import Context").body[0])
        add.args.args.insert(1, ast.arg("context", ast.Name("Context")))
    text = add.args.args[2].arg
    if number == EDITED:
        add.body[:0] = ast.parse(f"{text} = {text}.upper()").body
        return ast.unparse(module)
    add.args.args[3].arg = "item_id"
    add.body[:0] = ast.parse("id = item_id").body
    add.body[:0] = ast.parse(_ON_ADD.format(number=number)).body
    if number in {UNSTORABLE, UNRELATED}:
        add.body += ast.parse(_STORE_BAD_VALUE.format(text=text)).body
    add.body += ast.parse(_STORE_GLOBAL).body
    module.body.insert(module.body.index(state), ast.parse(_GLOBAL).body[0])
    members = _MEMBERS.format(
        number=number,
        is_broken=number == BROKEN,
        is_random=number == RANDOM,
        cleanup='if version < 4: data["stamp"] = ""' if number == CLEANED else "",
    )
    state.body += ast.parse(members).body
    return ast.unparse(module)
