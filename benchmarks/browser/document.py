"""Writes results into docs/explanation/performance.md and its picture."""

from pathlib import Path
from typing import Final

from benchmarks.browser.plot import svg
from benchmarks.browser.report import Results, markdown

BEGIN: Final = "<!-- figures: written by `make bench BENCH=--write-docs`, not by hand -->"
END: Final = "<!-- end of figures -->"
PICTURE: Final = "performance.svg"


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


def write(results: Results, document: Path) -> None:
    """Replace the figures and the picture of a document.

    :raises NoMarks: a mark is missing; nothing is written
    """
    picture = f"![Rates compared with the limit]({PICTURE})\n"
    text = between_marks(document.read_text(), f"{picture}\n{markdown(results)}")
    document.write_text(text)
    document.with_name(PICTURE).write_text(svg(results.reports[0]))
