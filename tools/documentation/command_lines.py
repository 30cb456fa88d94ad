"""Writes the reference of a command from its argument parser.

It replaces the line `<!-- command MODULE:FUNCTION -->` of a page. The function returns the parser.
The line `<!-- subcommands wraft-node -->` becomes the exit codes and all subcommands for members.
"""

import argparse
import importlib
import re
from collections.abc import Iterator
from pkgutil import resolve_name

from sphinx.application import Sphinx

from wraft.cli import COMMANDS
from wraft.node.cli.subcommand import EXIT_CODES

MARK = re.compile(r"^<!-- command ([\w.]+):(\w+) -->$", re.MULTILINE)
SUBCOMMANDS_MARK = "<!-- subcommands wraft-node -->"


def write_commands(_app: Sphinx, _page: str, source: list[str]) -> None:
    """Replace the marks in a page."""

    def text(mark: re.Match[str]) -> str:
        make_parser = getattr(importlib.import_module(mark[1]), mark[2])
        return "\n".join(describe(make_parser()))

    source[0] = MARK.sub(text, source[0])
    if SUBCOMMANDS_MARK in source[0]:
        source[0] = source[0].replace(SUBCOMMANDS_MARK, "\n".join(describe_subcommands()))


def describe_subcommands() -> Iterator[str]:
    """Make the Markdown of the subcommands for members."""
    yield from (_escape(EXIT_CODES), "")
    for name, command in COMMANDS.items():
        if command.function.startswith("node."):
            yield from (f"## {name}", "")
            yield from describe(resolve_name(f"wraft.{command.function}").parser(), "###")


def describe(parser: argparse.ArgumentParser, heading: str = "##") -> Iterator[str]:
    """Make the Markdown of a parser and its subparsers."""
    usage = parser.format_usage().removeprefix("usage: ").rstrip()
    yield from ("```text", re.sub(r"\n {7}", "\n", usage), "```", "")
    if parser.description:
        yield from (_escape(parser.description), "")
    subparsers = {}
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            subparsers = action.choices
        elif action.help != argparse.SUPPRESS and "--help" not in action.option_strings:
            yield from _describe_argument(parser, action)
    if parser.epilog:
        yield from (_escape(parser.epilog), "")
    for name, subparser in subparsers.items():
        yield from (f"{heading} {name}", "")
        yield from describe(subparser, heading + "#")


def _describe_argument(parser: argparse.ArgumentParser, action: argparse.Action) -> Iterator[str]:
    formatter = parser._get_formatter()
    if action.option_strings:
        default = formatter._get_default_metavar_for_optional(action)
        values = formatter._format_args(action, default)
        name = f"{', '.join(action.option_strings)} {values}".strip()
    else:
        default = formatter._get_default_metavar_for_positional(action)
        name = formatter._format_args(action, default)
    text = formatter._expand_help(action) if action.help else "see above"
    yield from (f"`{name}`", f": {_escape(text)}", "")


def _escape(text: str) -> str:
    """Escape what Markdown would interpret, but not code. Options become code."""
    text = re.sub(r"(?<![\w`-])(--[a-z][\w-]*)(?![^`]*`[^`]*$)", r"`\1`", " ".join(text.split()))
    parts = re.split(r"(`[^`]*`)", text)
    return "".join(
        part if part.startswith("`") else re.sub(r"([*_<>{}\[\]#])", r"\\\1", part)
        for part in parts
    )


def setup(app: Sphinx) -> dict[str, bool]:
    """Read the sources of all pages."""
    app.connect("source-read", write_commands)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
