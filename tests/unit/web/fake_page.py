"""The page around an app without a browser. Tests read and click what its views return."""

from __future__ import annotations

import asyncio
import inspect
import re
from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

from tests.fakes.localstorage import FakeArea
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.ui.document import Document
from wraft.web._view.rendering import call_handler
from wraft.web.html import Child, Element, Node, nodes
from wraft.web.testing import _check_keys, _text

MAX_WORDS = {"banner": 25, "dialog": 50}
_NOT_PROSE = ("a", "button", "label", "details", "ul")


def check_length(node: Node) -> None:
    """Fail if a banner or dialog says too much. Quoted text of the user counts as one word."""
    if isinstance(node, list):
        for child in node:
            check_length(child)
    elif isinstance(node, Element):
        is_banner = "banner" in str(node.attributes.get("class")).split()
        if limit := MAX_WORDS.get("banner" if is_banner else node.tag):
            text = re.sub("“.*?”", "…", _text(node, without=_NOT_PROSE))
            assert len(text.split()) <= limit, f"more than {limit} words: {text}"
        else:
            check_length(node.children)


class FakeRoot:
    """A `wraft.web.Root` that keeps what was drawn last."""

    def __init__(self, _element: object, view: Callable[[], Child], **callbacks: Any) -> None:
        self._view = view
        self._refresh = callbacks["refresh"]
        self.shown: list[Node] = []
        self.drawings = 0

    def draw(self) -> None:
        self.shown = nodes([self._view()])
        self.drawings += 1
        _check_keys(self.shown)
        check_length(self.shown)

    def fire(self, page: Document, element: Element, kind: str, value: object) -> None:
        result = call_handler(element, kind, value, None)
        if inspect.iscoroutine(result):
            page.spawn(result).add_done_callback(lambda _: self._refresh())
        self.draw()


class FakePage(Document):
    """The fixture `roots` gives it a `FakeRoot` for each region."""

    _roots: Any

    def __init__(self, settings: Settings, tab_area: FakeArea | None = None) -> None:
        self.app_root = Mock()
        dom = Mock(title="counter", hidden=False, getElementById=lambda _: self.app_root)
        window = SimpleNamespace(
            RTCPeerConnection=object,
            name="",
            origin="http://a.localhost",
            location=Mock(protocol="http:", hostname="a.localhost", port="", pathname="/counter/"),
            navigator=SimpleNamespace(userAgent="", onLine=True),
            document=dom,
            sessionStorage=tab_area or FakeArea(),
            JSON=Mock(),
        )
        self.screens = Mock(requestUpdate=Mock(return_value="checking"))
        super().__init__(settings, window, self.screens)

    def time_text(self, seconds: float, *, is_exact: bool = False) -> str:
        return f"{seconds:.0f}"

    def _all(self, *, hidden: bool) -> Iterator[tuple[FakeRoot, Element]]:
        def below(node: Node) -> Iterator[Element]:
            if isinstance(node, Element) and (hidden or not node.attributes.get("hidden")):
                yield node
                yield from below(node.children)
            if isinstance(node, list):
                for child in node:
                    yield from below(child)

        return ((root, element) for root in self._roots.values() for element in below(root.shown))

    def all(self, name: str, *, hidden: bool = False) -> list[Element]:
        """The visible elements with this `data-testid`."""
        found = (element for _, element in self._all(hidden=hidden))
        return [element for element in found if element.attributes.get("data-testid") == name]

    def tags(self, tag: str) -> list[Element]:
        """The visible elements of this kind."""
        return [element for _, element in self._all(hidden=False) if element.tag == tag]

    def is_shown(self, name: str) -> bool:
        return bool(self.all(name))

    def text(self, name: str) -> str:
        """The text of an element, also in the closed panel; "" if there is none."""
        return " ".join(_text(element.children) for element in self.all(name, hidden=True))

    def rows(self) -> list[str]:
        """The texts of the visible list items."""
        return [_text(element) for element in self.tags("li")]

    def fire(self, element: Element, kind: str, value: object = None) -> None:
        root = next(root for root, candidate in self._all(hidden=False) if candidate is element)
        root.fire(self, element, kind, value)

    def click(self, *names: str) -> None:
        """Click the first visible element with each `data-testid`."""
        for name in names:
            assert self.is_shown(name), f"{name} is not shown"
            element = self.all(name)[0]
            kind = "click" if "click" in element.handlers else "change"
            self.fire(element, kind, element.attributes.get("value"))

    def submit(self, **fields: object) -> None:
        (form,) = self.tags("form")
        self.fire(form, "submit", fields)

    async def finish(self) -> None:
        """Wait for the tasks of the page."""
        while self._tasks:
            await asyncio.gather(*self._tasks)
            await asyncio.sleep(0)

    @property
    def lines(self) -> list[str]:
        """The messages that are shown."""
        return [_text(element.children[0]) for element in self.tags("p") if element.key is not None]
