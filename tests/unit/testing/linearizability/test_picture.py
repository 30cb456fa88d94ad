"""The picture is parsed with the standard library."""

from html.parser import HTMLParser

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
