"""Writes results into docs/explanation/performance.md, its picture and the front page."""

import re
import textwrap
from pathlib import Path
from typing import Final

from benchmarks.browser.loads import MANY_WRITES, ONE, ONE_DISK
from benchmarks.browser.plot import svg
from benchmarks.browser.report import Results, markdown

BEGIN: Final = "<!-- figures: written by `make bench BENCH=--write-docs`, not by hand -->"
END: Final = "<!-- end of figures -->"
PICTURE: Final = "performance.svg"

_SENTENCES: Final = {
    ONE.name: "Three Chromium windows using localStorage commit {} writes per second, one at a "
    "time. That is {} of the rate of plain JavaScript that only sends and stores the same bytes.",
    MANY_WRITES.name: "With 256 writes in flight they commit {}, or {} of its rate.",
    ONE_DISK.name: "With IndexedDB, the default, they commit {} one at a time, or {} of its rate.",
}


class NoMarks(Exception):
    """The document has no marks between which figures could be written."""


def between_marks(document: str, text: str) -> str:
    """Replace the text between the marks of a document.

    :raises NoMarks: one of the marks is missing
    """
    head, begin, rest = document.partition(BEGIN)
    _, end, foot = rest.partition(END)
    if not begin or not end:
        raise NoMarks(f"the document needs the line {BEGIN!r}, and {END!r} after it")
    return f"{head}{BEGIN}\n\n{text}\n{END}{foot}"


def summary(document: str) -> str:
    """Return the sentences of the front page, from the first table of figures in a document."""
    rows = re.findall(r"^\| (.*?) \| ours \| (\S+) \|.* (\S+) \|$", document, re.MULTILINE)
    ours = {load: (rate, ratio) for load, rate, ratio in reversed(rows)}
    sentences = [text.format(*ours[load]) for load, text in _SENTENCES.items() if load in ours]
    return textwrap.fill(" ".join(sentences), 120) + "\n"


def write(results: Results, document: Path, front_page: Path) -> None:
    """Replace the figures and the picture of a document, and their summary on the front page.

    :raises NoMarks: a mark is missing; nothing is written
    """
    picture = f"![Rates compared with the limit]({PICTURE})\n"
    text = between_marks(document.read_text(), f"{picture}\n{markdown(results)}")
    front_page.write_text(between_marks(front_page.read_text(), summary(text)))
    document.write_text(text)
    document.with_name(PICTURE).write_text(svg(results.reports[0]))
