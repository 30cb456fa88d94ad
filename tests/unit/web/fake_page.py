"""The elements of `page.html` without a browser."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from html.parser import HTMLParser
from types import SimpleNamespace
from typing import Any

from wraft.web.builder.pages import static_part
from wraft.web.page.document import ShellDocument

_EMPTY = {"img", "input", "link", "meta"}
_SELECTOR = re.compile(r"(\w+)?(?:#([\w-]+))?(?:\[([\w-]+)(?:=\"([^\"]*)\")?\])?")


class Element:
    """An element as far as the shell uses it."""

    def __init__(self, tag: str, **attributes: str) -> None:
        self.tagName = tag.upper()
        self.attributes = attributes
        self.hidden = "hidden" in attributes
        self.checked = "checked" in attributes
        self.disabled = self.focused = self.open = False
        self.value = self.media = ""
        self.nodes: list[Element | str] = []
        self.listeners: dict[str, Callable[[Any], None]] = {}
        self.dataset = SimpleNamespace(
            **{name[5:]: value for name, value in attributes.items() if name.startswith("data-")}
        )

    @property
    def className(self) -> str:
        return self.attributes.get("class", "")

    @className.setter
    def className(self, value: str) -> None:
        self.attributes["class"] = value

    @property
    def textContent(self) -> str:
        return "".join(one if isinstance(one, str) else one.textContent for one in self.nodes)

    @textContent.setter
    def textContent(self, text: str) -> None:
        self.nodes = [text]

    def setAttribute(self, name: str, value: str) -> None:
        self.attributes[name] = value

    def removeAttribute(self, name: str) -> None:
        self.attributes.pop(name, None)

    def append(self, *nodes: Element | str) -> None:
        self.nodes += nodes

    def replaceChildren(self, *nodes: Element | str) -> None:
        self.nodes = [*nodes]

    def focus(self) -> None:
        self.focused = True

    def select(self) -> None:
        self.focused = True

    def showModal(self) -> None:
        self.open = True

    def close(self) -> None:
        self.open = False

    def all(self) -> Iterator[Element]:
        """This element and all below it."""
        yield self
        for node in self.nodes:
            if isinstance(node, Element):
                yield from node.all()

    def querySelectorAll(self, selector: str) -> list[Element]:
        match = _SELECTOR.fullmatch(selector)
        assert match is not None, selector
        tag, name, attribute, value = match.groups()
        return [
            one
            for one in self.all()
            if (tag is None or one.tagName == tag.upper())
            and (name is None or one.attributes.get("id") == name)
            and (attribute is None or attribute in one.attributes)
            and (value is None or one.attributes.get(attribute or "") == value)
        ]

    def querySelector(self, selector: str) -> Element | None:
        return next(iter(self.querySelectorAll(selector)), None)


class FakePage(HTMLParser):
    """JavaScript's `document` of an app's page, and the shell's part of it as `shell`."""

    def __init__(self) -> None:
        super().__init__()
        self.hidden = False
        self.title = "counter"
        self.defaultView = SimpleNamespace(navigator=SimpleNamespace(onLine=True))
        self.documentElement = Element("html")
        self._open = [self.documentElement]
        self.feed(static_part("page.html").decode())
        self.shell = ShellDocument(self, make, listen)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        element = Element(tag, **{name: value or "" for name, value in attrs})
        self._open[-1].append(element)
        if tag not in _EMPTY:
            self._open.append(element)

    def handle_endtag(self, tag: str) -> None:
        self._open.pop()

    def handle_data(self, data: str) -> None:
        self._open[-1].append(data)

    def getElementById(self, name: str) -> Any:
        return self.documentElement.querySelector(f"#{name}")

    def querySelectorAll(self, selector: str) -> list[Element]:
        return self.documentElement.querySelectorAll(selector)

    def find(self, kind: str, name: str) -> Any:
        """The element with `data-<kind>="<name>"`."""
        return self.shell.find(kind, name)

    def text(self, testid: str) -> str:
        """The text of the element with this `data-testid`."""
        text: str = self.find("testid", testid).textContent
        return text

    def buttons(self, action: str) -> list[Any]:
        """The buttons that set off this action."""
        return self.documentElement.querySelectorAll(f'button[data-action="{action}"]')


def make(tag: str, class_name: str, *children: Any, **attributes: str) -> Any:
    """`wraft.web.elements.make`."""
    names = {name.rstrip("_").replace("_", "-"): value for name, value in attributes.items()}
    element = Element(tag, **{"class": class_name}, **names)
    element.append(*children)
    return element


def listen(element: Any, kind: str, handler: Callable[[Any], None]) -> None:
    """`wraft.web.elements.listen`."""
    element.listeners[kind] = handler
