"""The picture is parsed with the standard library."""

import re
from html.parser import HTMLParser

import pytest

from tests.unit.testing.linearizability.diagrams import history
from wraft.testing.linearizability import KeyValueModel, check, picture_of

STALE_READ = """
alice |put <1>| |put 2 = <1>|        |get = <1>| |put 4 = 2|
bob        |put 3
carol                  |get = 2|
"""


class Reader(HTMLParser):
    """Collects texts by the tag and class around them, and the classes of bars."""

    def __init__(self, picture: str) -> None:
        super().__init__()
        self.texts: dict[str, list[str]] = {}
        self.bars: list[str] = []
        self.links: list[str] = []
        self._inside = ""
        self.feed(picture)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(attrs)
        self._inside = f"{tag} {attributes.get('class', '')}".strip()
        if tag == "g":
            self.bars.append(attributes["class"] or "")
        self.links += [value or "" for name, value in attrs if name in ("src", "href")]

    def handle_data(self, data: str) -> None:
        if data.strip():
            self.texts.setdefault(self._inside, []).append(data.strip())


def draw(diagram: str = STALE_READ, most: int = 60) -> str:
    return picture_of(check(KeyValueModel(), history(diagram)), most=most)


def test_a_picture_has_a_row_per_client_and_a_bar_per_operation() -> None:
    reader = Reader(draw())
    assert reader.texts["text client"] == ["alice", "bob", "carol"]
    assert sorted(reader.bars) == ["placed", "placed", "placed", "stuck", "unplaced open"]
    assert reader.texts["text stuck"] == ["Get → '<1>'"]
    assert "has a place for Get → '<1>' of alice" in " ".join(reader.texts["p"])
    assert reader.links == ["#stuck"], "it needs no other files"


def test_the_longest_order_goes_from_left_to_right_through_its_bars() -> None:
    picture = draw(
        """
        a |-----put 1-----|
        b |-------put 2 = 1----|
        c |--get--|               |get = 9|
        """
    )
    bars = re.findall(r'class="placed".*?<rect x="([\d.]+)" y="(\d+)" width="([\d.]+)"', picture)
    dots = re.findall(r'cx="([\d.]+)" cy="(\d+)"', picture)
    assert Reader(picture).texts["text number"] == ["1", "2", "3"]
    assert dots == sorted(dots, key=lambda dot: float(dot[0]))
    for x, y in dots:
        assert any(
            y == top and float(left) <= float(x) <= float(left) + float(width)
            for left, top, width in bars
        )


def test_only_the_latest_operations_are_drawn() -> None:
    writes = " ".join(f"|put {n} = {n - 1}|" for n in range(20)).replace(" = -1", "")
    reader = Reader(draw(f"a {writes} |get = 3|", most=5))
    assert len(reader.bars) == 5
    assert "16 earlier operations are not drawn" in " ".join(reader.texts["p"])


def test_overlapping_operations_of_one_client_have_their_own_rows() -> None:
    rows = re.findall(r'<rect x="[\d.]+" y="(\d+)"', draw("a |put 1\na     |get = 2|"))
    assert len(set(rows)) == 2


def test_only_a_failure_can_be_drawn() -> None:
    with pytest.raises(ValueError, match="no failure"):
        draw("a |put 1|")
