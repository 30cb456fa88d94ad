"""A State is loaded by its name or as module:Class, and an error says what is wrong."""

import sys
from pathlib import Path

import pytest

from wraft.node import UnknownState
from wraft.node._member.state_loader import load_state

KEY_VALUE = "tests.keyvalue:KeyValue"


@pytest.fixture
def working_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", [*sys.path])
    return tmp_path


def test_modules_in_the_working_directory_are_found(working_directory: Path) -> None:
    (working_directory / "ledger_of_this_test.py").write_text(
        "class Outer:\n"
        "    class Ledger:\n"
        "        def apply(self, command, context):\n"
        "            return command\n"
    )
    assert type(load_state("ledger_of_this_test:Outer.Ledger")).__name__ == "Ledger"


@pytest.mark.parametrize(
    "name, message",
    [
        ("unknown", r"unknown State 'unknown': use module:Class, or .*coordination"),
        ("kv:", "unknown State"),
        (":KeyValue", "unknown State"),
        ("missing.module:State", "from the current directory or an .* No module named 'missing'"),
        ("wraft.core.missing:State", "No module named 'wraft.core.missing'"),
        ("wraft.core:Missing", "module 'wraft.core' has no attribute 'Missing'"),
        (f"{KEY_VALUE}.items.more", "items.more cannot be imported: .* has no attribute"),
        ("wraft.core:__doc__", "is not a class or function"),
        (
            "wraft.core._commands.methods:CommandMethod",
            "cannot be called without arguments: TypeError",
        ),
        ("wraft.core:Config", "it has no @command"),
        ("needs_another:State", "No module named 'missing_package'"),
        ("broken:State", "cannot be imported: ZeroDivisionError.*broken.py:1"),
    ],
)
def test_an_error_says_why_there_is_no_state(
    working_directory: Path, name: str, message: str
) -> None:
    (working_directory / "needs_another.py").write_text("import missing_package\n")
    (working_directory / "broken.py").write_text("1 / 0\n")
    with pytest.raises(UnknownState, match=message):
        load_state(name)
