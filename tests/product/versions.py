"""Successive versions of an app, as its author edits and releases them. The first is in `apps`."""

from __future__ import annotations

import ast
import fcntl
import hashlib
import importlib
import json
import shutil
import sys
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Any, ClassVar

from tests.product.oracle import BrokenPromise
from tools.harness.repository import ROOT
from wraft.web.builder.inspection import release_app
from wraft.web.builder.project import read_app

FIRST, WITH_TIMERS, BROKEN, CORRECTED = range(4)

# Later versions set a timer for each addition, and list the pending ones in a field. Each version
# renames that field. Only a wrong clock makes a timer fire.
_MEMBERS = """
reminders_{number}: list[int] = []

@command
def remind(self, context: Context) -> None:
    self.reminders_{number}.pop(0)

@staticmethod
def migrate(data: dict[str, object], version: int) -> dict[str, object]:
    if {is_broken} and "item1" in repr(data):
        raise KeyError("a bug that only real data reveals")
    if version > 1:
        data["reminders_{number}"] = data.pop(f"reminders_{{version - 1}}")
    return data
"""
_ON_ADD = "self.reminders_{number}.append(context.call_at(context.now + 1e6, type(self).remind))"


def check_timers(text: str) -> None:
    """Check that a saved file has exactly the timers that its state lists."""
    file = json.loads(text)
    listed = file["state"].get(f"reminders_{file['state_version'] - 1}", [])
    if listed != sorted(map(int, file.get("timers", ()))):
        raise BrokenPromise("a copy is complete", f"{file.get('timers')} are not {listed}")


class Version:
    """An app's folder. All versions have the same module names, so they take turns."""

    _active: ClassVar[Version | None] = None

    def __init__(self, app: str, folder: Path) -> None:
        self.app, self.folder = app, folder
        self._modules: dict[str, ModuleType] = {}

    def activate(self) -> None:
        """Make imports of the app find this version."""
        if (old := Version._active) is self:
            return
        if old is not None:
            names = [name for name in sys.modules if name.startswith(old.app)]
            old._modules = {name: sys.modules.pop(name) for name in names}
            sys.path.remove(str(old.folder / "src"))
        sys.modules.update(self._modules)
        sys.path.insert(0, str(self.folder / "src"))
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
    folders = [first]
    with (parent / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for number in WITH_TIMERS, BROKEN, CORRECTED:
            if not (folder := parent / str(number)).exists():
                shutil.rmtree(draft := parent / "draft", ignore_errors=True)
                shutil.copytree(folders[-1], draft)
                state = Path("src", app, "state.py")
                (draft / state).write_text(_edit((first / state).read_text(), number))
                release_app(read_app(draft), lambda _: None)
                draft.rename(folder)
            folders.append(folder)
    return [Version(app, folder) for folder in folders]


def _edit(source: str, number: int) -> str:
    module = ast.parse(source)
    state = [node for node in module.body if isinstance(node, ast.ClassDef)][-1]
    (add,) = (one for one in state.body if isinstance(one, ast.FunctionDef) and one.name == "add")
    add.body[:0] = ast.parse(_ON_ADD.format(number=number)).body
    state.body += ast.parse(_MEMBERS.format(number=number, is_broken=number == BROKEN)).body
    return ast.unparse(module)
