"""Finds a function's source in the loaded modules, and highlights it."""

import importlib
import inspect
import re
from collections.abc import Iterator
from functools import reduce
from typing import Final

from wraft.web import html as h

_TOKENS: Final = re.compile(
    r'(?P<text>"""[\s\S]*?"""|f?"[^"\n]*"|f?\'[^\'\n]*\')'
    r"|(?P<comment>#[^\n]*)"
    r"|\b(?P<keyword>and|as|assert|break|class|continue|def|elif|else|except|False|finally|for|from|"
    r"if|import|in|is|lambda|None|not|or|pass|raise|return|True|try|while|with|yield)\b"
    r"|\b(?P<number>\d[\d_.]*)\b"
)


def read_source(place: str) -> str:
    """Return the source of a function.

    :param place: "module:name"
    :raises LookupError: there is none
    """
    module, _, path = place.partition(":")
    try:
        found = reduce(getattr, path.split("."), importlib.import_module(module))
        return inspect.cleandoc("\n" + inspect.getsource(found))
    except (ImportError, AttributeError, OSError, TypeError) as error:
        raise LookupError(f"there is no source of {place}") from error


def highlight(source: str) -> Iterator[h.Child]:
    """Render Python source, giving classes to keywords, strings and comments."""
    end = 0
    for match in _TOKENS.finditer(source):
        yield source[end : match.start()], h.span(match[0], class_=match.lastgroup)
        end = match.end()
    yield source[end:]
