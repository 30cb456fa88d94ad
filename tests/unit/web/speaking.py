"""Sets the page's language for a part of a test."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import patch

from wraft.web._i18n import numbers
from wraft.web._i18n.language import Language, current, use


@contextmanager
def speaking(tag: str, *, browser: str = "", **fields: Any) -> Iterator[None]:
    """:param browser: the language that the user prefers, if it is not the page's"""
    before = current()
    use(Language(tag, **fields))
    try:
        with patch.object(numbers, "browser_language", lambda: browser):
            yield
    finally:
        use(before)
