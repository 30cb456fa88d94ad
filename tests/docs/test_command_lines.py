"""The real parsers accept every `wraft` command in the documents and the deployment files."""

import io
import re
import shlex
from collections.abc import Iterator
from contextlib import redirect_stderr
from pathlib import Path

import click
import pytest

from tools.harness.repository import ROOT
from wraft.cli import main
from wraft.node._cli.subcommand import Subcommand

PLACES = ("*.md", "docs/**/*.md", "*/README.md", "*/*/README.md", "packages/*/src/**/*.md")
FILES = sorted(
    {path for place in (*PLACES, "deploy/**/*", "examples/*/*.yml") for path in ROOT.glob(place)}
)
COMMAND = re.compile(
    r"(?:^|&&|\|\||\$\(|\bexec|command:|ExecStart=\S*/) *(?:\w+=\S+ +)*wraft +(?=[a-z-])(.*)",
    re.MULTILINE,
)
VARIABLES = {"WRAFT_OPTIONS": "run", "INTRODUCER_OPTIONS": "introducer", "OPTIONS": "web serve x"}
KEY_LABEL = re.compile(r"[a-z ]+ 1")  # such as `wraft view secret 1` in the protocol reference
INCOMPLETE = re.compile(r"Missing (argument|command)|requires an argument|Commands:")


def command_lines(path: Path) -> Iterator[tuple[str, bool]]:
    """Yield the arguments of each command, and whether it is complete or merely mentioned."""
    text = path.read_text().replace("\\\n", " ")
    for name, options in re.findall(r'\b(\w*OPTIONS)="?(-[^"\n]*)', text):
        yield f"{VARIABLES[name]} {options}", True
    code = text
    if path.suffix == ".md":
        fence = re.compile(r"^ *```(\w*)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
        code = "".join(block for kind, block in fence.findall(text) if kind in {"", "sh"})
        text = fence.sub("", text)
    yield from ((line, True) for line in COMMAND.findall(code))
    for span in re.findall(r"`wraft\s+([^`]+)`", text):
        if not KEY_LABEL.fullmatch(span):
            yield " ".join(span.split()), False


def arguments_of(line: str) -> list[str]:
    """Split a command as a shell would, up to the first operator."""
    line = re.sub(r"\$\{?(\w*OPTIONS|survivor)(:-})?", "", line)  # These expand to options.
    line = re.sub(r"\$\{.*?}|\$\w+|(?<=--skip )\.\.\.", "1", line)
    lexer = shlex.shlex(line, posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    words = []
    for word in lexer:
        if word[0] in lexer.punctuation_chars:
            break
        words.append(word)
    return [word for word in words if word != "..."]


def check(line: str, *, complete: bool) -> None:
    """Parse a command without running it. A mention may omit arguments, but not invent options."""
    arguments = arguments_of(line)
    if arguments[0] == "COMMAND":
        return
    with pytest.MonkeyPatch.context() as patch, redirect_stderr(io.StringIO()) as error:
        for kind in click.Command, Subcommand:
            patch.setattr(kind, "invoke", lambda *_: None)
        if main(arguments):
            assert not complete, f"wraft {line}: {error.getvalue()}"
            assert INCOMPLETE.search(error.getvalue()), f"wraft {line}: {error.getvalue()}"


def test_every_command_parses() -> None:
    for path in FILES:
        if path.is_file() and "node_modules" not in path.parts:
            for line, complete in command_lines(path):
                check(line, complete=complete)


@pytest.mark.parametrize(
    "line", ["gone", "put --gone", "token gone", "web build --gone", "web serve x --gone 1"]
)
def test_an_unknown_command_or_option_fails(line: str) -> None:
    with pytest.raises(AssertionError):
        check(line, complete=False)
