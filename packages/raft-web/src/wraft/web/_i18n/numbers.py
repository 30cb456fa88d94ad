"""Reads a number that somebody has typed, and writes one for editing.

Browsers have no parser for this, and those of libraries guess: they drop every group separator, so
that 12.50 becomes 1250 in German. This tries both decimal marks, and accepts only a clear result.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Final

from wraft.web._i18n.formats import Number, browser_language, decimal_mark
from wraft.web._i18n.language import current

_PLAIN: Final = str.maketrans(
    {
        **dict.fromkeys("\u2010\u2011\u2012\u2013\u2212\uff0d", "-"),
        **dict.fromkeys("\u00a0\u2009\u202f\u2019\u066c'_", " "),  # These can only group digits.
        **dict.fromkeys("\u061c\u200b\u200e\u200f\u2066\u2067\u2068\u2069\ufeff"),  # invisible
        "\uff0c": ",",
        "\uff0e": ".",
    }
)
_WRITTEN_BY_APP: Final = frozenset({"button", "checkbox", "hidden", "radio", "range", "submit"})
_ARABIC_MARK: Final = "\N{ARABIC DECIMAL SEPARATOR}"
_NUMBER: Final = r"""(?x)
    (?P<sign> [+-]? ) [ ]?
    (?P<whole> [0-9]* | [1-9][0-9]* (?P<group> [ .,] ) (?<! MARK )
        (?: (?: [0-9]{3} (?P=group) )* | (?<= , ) (?: [0-9]{2} , )* ) [0-9]{3} )
    (?: MARK (?P<fraction> [0-9]* ) )?
    (?P<exponent> [eE] [+-]? [0-9]{1,3} )?
"""
"""The first group has any length. The others have three digits, or two as in India's 12,34,567."""


def is_typed_in(tag: str, attributes: Mapping[str, object]) -> bool:
    """Whether users type an element's value. One that the app has written is in no language."""
    return attributes.get("type") not in _WRITTEN_BY_APP if tag == "input" else tag == "textarea"


def readings(text: str, *, takes_comma: bool = True) -> list[Decimal]:
    """Return what the user may mean: nothing, one number, or a whole one and one with a fraction.

    `1.200` is a fraction only if both the page's language and the browser's write it so.

    :param takes_comma: False to accept `12,50` only if one of these languages writes it so
    """
    text = re.sub(r"\d", lambda digit: str(int(digit[0])), text.translate(_PLAIN).strip())
    page = current().tag
    usual = {decimal_mark(page), decimal_mark(browser_language() or page)}
    found = {
        mark: number
        for mark in (".", ",", _ARABIC_MARK)
        if (number := _read(text, mark)) is not None
    }
    if len(set(found.values())) < 2:
        is_unusual = found.keys() == {","} and "," not in usual
        return [] if is_unusual and not takes_comma else list(found.values())[:1]
    mark = "." if "." in text else ","
    return [found[mark]] if usual == {mark} else [found[_ARABIC_MARK], found[mark]]


def _read(text: str, mark: str) -> Decimal | None:
    match = re.fullmatch(_NUMBER.replace("MARK", re.escape(mark)), text)
    if not match or not (match["whole"] or match["fraction"]):
        return None
    whole = re.sub("[ .,]", "", match["whole"])
    return Decimal(f"{match['sign']}{whole}.{match['fraction'] or ''}{match['exponent'] or ''}")


def editable_text(number: Number | str) -> str:
    """Write a number with the page's decimal mark, and without groups."""
    return str(number).replace(".", decimal_mark(current().tag))
