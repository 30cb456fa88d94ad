"""A parsed Python file, with the comments that extraction reads."""

from __future__ import annotations

import ast
import re
from importlib.util import decode_source
from pathlib import Path
from typing import Final

from babel.messages import Message

from wraft.web._tools.builder import BuildError

COMMENT_TAG: Final = "Translators:"


class Source:
    """A Python file.

    :param name: its path in `.po` files
    :raises BuildError: it has a syntax error
    """

    def __init__(self, path: Path, name: str) -> None:
        self.path = path
        self.name = name
        content = path.read_bytes()
        try:
            tree = ast.parse(content)
        except SyntaxError as error:
            raise BuildError(f"{path}, line {error.lineno or 1}: {error.msg}") from None
        self.tree = tree
        self.nodes = list(ast.walk(tree))
        self.lines = decode_source(content).split("\n")

    def comments_at(self, line: int) -> list[str]:
        """Return the comment lines directly above a line, and the comment at its end."""
        comments = re.findall(r"\s#\s*(.*)", self.lines[line - 1])
        while line > 1 and (above := self.lines[line - 2].strip()).startswith("#"):
            comments.insert(0, above[1:].strip())
            line -= 1
        return comments

    def message(self, text: str | tuple[str, str], context: str | None, *lines: int) -> Message:
        """Return a message, with the first comment for translators that one of its lines has."""
        texts = (" ".join(self.comments_at(line)).partition(COMMENT_TAG)[2] for line in lines)
        comments = [found.removesuffix(" i18n").strip() for found in texts if found]
        location = (self.name, lines[0])
        return Message(text, locations=[location], auto_comments=comments[:1], context=context)


def name_in(node: ast.AST) -> str:
    """Return the last part of a dotted name, or "" for any other expression."""
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name
    return ""
