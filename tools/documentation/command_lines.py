"""Writes the reference of a command from its click declaration.

It replaces the line `<!-- command NAME -->` of a page.
The line `<!-- subcommands wraft-node -->` becomes the exit codes and all subcommands for members.
"""

import re
from collections.abc import Iterator

import click
from sphinx.application import Sphinx

from wraft.cli import COMMANDS, Lazy
from wraft.node._cli.subcommand import EXIT_CODES

MARK = re.compile(r"^<!-- command (\w+) -->$", re.MULTILINE)
SUBCOMMANDS_MARK = "<!-- subcommands wraft-node -->"


def write_commands(_app: Sphinx, _page: str, source: list[str]) -> None:
    """Replace the marks in a page."""

    def text(mark: re.Match[str]) -> str:
        return "\n".join(describe(COMMANDS[mark[1]].load(), f"wraft {mark[1]}"))

    source[0] = MARK.sub(text, source[0])
    if SUBCOMMANDS_MARK in source[0]:
        source[0] = source[0].replace(SUBCOMMANDS_MARK, "\n".join(describe_subcommands()))


def describe_subcommands() -> Iterator[str]:
    """Yield the Markdown for the subcommands for members."""
    yield from (_escape(EXIT_CODES), "")
    for name, command in COMMANDS.items():
        if command.reference.startswith("node."):
            yield from (f"## {name}", "")
            yield from describe(command.load(), f"wraft {name}", "###")


def describe(command: click.Command, path: str, heading: str = "##") -> Iterator[str]:
    """Yield the Markdown for a command and its subcommands. A lazy one gets only its summary."""
    context = click.Context(command)
    if not isinstance(command, Lazy):
        yield from ("```text", " ".join([path, *command.collect_usage_pieces(context)]), "```", "")
    for paragraph in (command.help or command.short_help or "").split("\n\n"):
        yield from (_escape(paragraph), "")
    for parameter in command.params:
        if isinstance(parameter, click.Option) and (record := parameter.get_help_record(context)):
            yield from (f"`{record[0]}`", f": {_escape(record[1])}", "")
    if isinstance(command, click.Group):
        for name, subcommand in sorted(command.commands.items()):
            yield from (f"{heading} {name}", "")
            yield from describe(subcommand, f"{path} {name}", heading + "#")


def _escape(text: str) -> str:
    """Escape what Markdown would interpret, but not code. Options become code."""
    text = re.sub(r"(?<![\w`-])(--[a-z][\w-]*)(?![^`]*`[^`]*$)", r"`\1`", " ".join(text.split()))
    parts = re.split(r"(`[^`]*`)", text)
    return "".join(
        part if part.startswith("`") else re.sub(r"([*_<>{}\[\]#])", r"\\\1", part)
        for part in parts
    )


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.connect("source-read", write_commands)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
