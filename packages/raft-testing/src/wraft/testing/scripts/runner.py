"""Runs a script, and compares a file with the results."""

from collections.abc import Iterator
from difflib import unified_diff
from inspect import getdoc
from pathlib import Path

from wraft.core.errors import RaftError
from wraft.testing.scripts.commands import COMMANDS
from wraft.testing.scripts.context import ScriptContext

INDENT = "  "


class ScriptFailed(AssertionError):
    """A script has an invalid command, or other results than its file."""


def run(text: str) -> str:
    """Run the commands of a script, and return the script with their results.

    Results that ``text`` already has are ignored.

    :raises ScriptFailed: a command is invalid; the message names its line
    """
    context = ScriptContext()
    lines = []
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith(INDENT):
            continue
        lines.append(line.rstrip())
        if not line.strip() or line.startswith("#"):
            continue
        try:
            lines += [INDENT + each for each in _run_command(context, line)]
        except (ValueError, LookupError) as error:
            usage = getdoc(COMMANDS.get(line.split()[0])) or ""
            raise ScriptFailed(f"line {number}, {line!r}: {error}. {usage}".rstrip()) from error
    return "\n".join(lines) + "\n"


def _run_command(context: ScriptContext, line: str) -> Iterator[str]:
    """Run one command. An error of the algorithm is a result like any other."""
    name, *arguments = line.split()
    command = COMMANDS.get(name)
    if command is None:
        raise ValueError(f"there is no command {name!r}, but {', '.join(COMMANDS)}")
    try:
        yield from command(context, arguments)
    except RaftError as error:
        yield f"! {type(error).__name__}: {error}"
    yield from context.changes()


def check(path: Path, *, rewrite: bool = False) -> None:
    """Compare the results in a script's file with those of its commands.

    :param rewrite: write the results to the file instead
    :raises ScriptFailed: they differ, or a command is invalid
    """
    before = path.read_text(encoding="utf-8")
    try:
        after = run(before)
    except ScriptFailed as error:
        raise ScriptFailed(f"{path.name}, {error}") from error.__cause__
    if before == after:
        return
    if rewrite:
        path.write_text(after, encoding="utf-8")
        return
    difference = unified_diff(
        before.splitlines(), after.splitlines(), "expected", "actual", lineterm=""
    )
    raise ScriptFailed(
        f"{path.name} has other results than expected. If they are correct, run this test with "
        "--rewrite, and read what changes.\n" + "\n".join(difference)
    )
