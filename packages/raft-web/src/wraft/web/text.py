"""Reads the text that users type and paste."""

import re
from collections import Counter
from itertools import pairwise
from typing import Final, NamedTuple

__all__ = ["ListItem", "is_blank", "split_list"]

# White space, control characters, Unicode's Default_Ignorable_Code_Point, the empty Braille cell,
# and U+FFFC, which stands for a picture. Many of them change their visible neighbours, as in emoji
# and Persian, so they are not removed from a text that has any.
_INVISIBLE: Final = (
    r"[\s\x00-\x1f\x7f-\x9f\xad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f"
    r"\u202a-\u202e\u2060-\u206f\u2800\u3164\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufffc"
    r"\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e0fff]"
)
_BLANK: Final = re.compile(f"{_INVISIBLE}*")

_SPACES: Final = (
    " \xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u200b"
    "\u202f\u205f\u2060\u3000\ufeff"
)
"""What can be removed from the ends of a text without changing the rest."""

_MARKER: Final = re.compile(
    rf"""
    {_INVISIBLE}*
    (?:
        (?P<bullet>[•◦‣∙▪▫■□●○・\u2043\uf0a7\uf0b7]) (?!(?P=bullet)) \ufe0f?
      | (?P<sign>[-*\u2013\u2014]) (?=\s|$)      # also a minus, or "born"
      | [·\uf020-\uf0ff] (?=\s|$)                # U+F0xx: Word's symbol fonts
      | o (?=\t|[ \xa0]{{2}})                    # Word's second level, but also a word
      | \+ (?=\s\[[ xX]\])
    )?
    [\s\u200b\u2060]*
    (?: \[[ ]\] (?=\s|$) | ☐ | (?P<tick> \[[xX]\] (?=\s|$) | [☑☒]\ufe0f? ) )?
    """,
    re.VERBOSE,
)
_AMOUNT: Final = re.compile(r"[^\S\t]+[$€£]?\d")
_RULE: Final = re.compile(r"([-*_=])(?: ?\1){2,}")

# A further tab shows a table. A capital letter may be somebody's initial.
_NUMBERED: Final = re.compile(r"(?P<indent>\s*)(?P<number>[0-9]{1,4})[.)]\t(?P<text>\S[^\t]*)")
_LETTERED: Final = re.compile(r"\s*\(?(?:[a-z]|[ivx]{2,5})[.)]\t(?P<text>\S[^\t]*)")

# `csv` cannot read a text that may not be a table: it drops the quotes of `"Dune" by Herbert`, and
# after a quote that is never closed, it joins all the remaining lines.
_QUOTED_CELL: Final = re.compile(r'(?<![^\t\n])"([^"]*(?:""[^"]*)*)"(?![^\t\n])')


class ListItem(NamedTuple):
    """An item of a pasted list."""

    text: str
    """One line, which is not blank."""
    checked: bool = False
    """Whether it had a ticked box, such as `[x]`."""


def is_blank(text: str) -> bool:
    """Return whether a text shows nothing. Unlike `isspace`, this knows U+200B and its kind."""
    return _BLANK.fullmatch(text) is not None


def split_list(text: str) -> list[ListItem]:
    """Split a text that was copied from a document, a chat or a spreadsheet into its items.

    Each line or spreadsheet row is an item, unless it is blank or a rule such as ``---``. Its
    bullet, number and tick box are removed. The cells of a row, and the lines of a cell, are joined
    with spaces. Any text is accepted, and takes time in proportion to its length.

    What may be data stays:

    - A dash or ``*`` before a number, as in ``- 5 °C``, unless another line starts with it too.
    - Numbers, as in the date ``1. Mai``, unless they count from 1, end in ``.`` or ``)`` and Word's
      tab, and precede different texts.
    - Letters, except lowercase ones before a tab.
    """
    table = _QUOTED_CELL.sub(_unquote, "\n".join(text.removeprefix("\ufeff").splitlines()))
    rows = [row for row in table.split("\n") if not _RULE.fullmatch(row.strip())]
    rows = _without_numbering(rows)
    signs = Counter(marker["sign"] for marker in map(_MARKER.match, rows) if marker)
    return [item for row in rows if (item := _item(row, signs)).text]


def _unquote(cell: re.Match[str]) -> str:
    if not any(special in cell[1] for special in '"\t\n'):
        return cell[0]  # A spreadsheet would not have quoted this, so the quotes are the user's.
    return cell[1].replace('""', '"').replace("\n", "\t\t")  # One tab could look like numbering.


def _without_numbering(rows: list[str]) -> list[str]:
    numbered = list(map(_NUMBERED.fullmatch, rows))
    is_list = _is_numbering([match for match in numbered if match])
    return [
        match["text"] if (match := (is_list and number) or _LETTERED.fullmatch(row)) else row
        for row, number in zip(rows, numbered, strict=True)
    ]


def _is_numbering(lines: list[re.Match[str]]) -> bool:
    """Whether the numbers of these lines only count them."""
    levels: dict[str, list[int]] = {}
    for line in lines:
        levels.setdefault(line["indent"], [0]).append(int(line["number"]))
    steps = (step for numbers in levels.values() for step in pairwise(numbers))
    if not all(number == before + 1 or number == 1 < before for before, number in steps):
        return False
    return len({line["text"] for line in lines}) == len(lines)


def _item(row: str, signs: Counter[str]) -> ListItem:
    """:param signs: how many rows start with each dash or asterisk"""
    checked = False
    if (marker := _MARKER.match(row)) and not is_blank(marker[0]):
        is_alone = marker["sign"] and signs[marker["sign"]] < 2
        if not (is_alone and _AMOUNT.match(row, marker.end("sign"))):
            row, checked = row[marker.end() :], bool(marker["tick"])
    cells = (cell.strip(_SPACES) for cell in row.split("\t") if not is_blank(cell))
    return ListItem(" ".join(cells), checked)
