"""Elements that write to the document only what has changed."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.elements import JsElement


def button(text: str, act: Callable[[], None], class_name: str = "", **attributes: str) -> Any:
    """Make a button that calls `act`."""
    made = make("button", class_name, text, type="button", **attributes)
    listen(made, "click", lambda _event: act())
    return made


def panel(title: str, *children: JsElement | str, id_: str) -> Any:
    """Make a section with a heading."""
    heading = make("h2", "", title, id=f"bench-{id_}")
    return make("section", f"panel {id_}", heading, *children, aria_labelledby=f"bench-{id_}")


class Text:
    """The text of an element."""

    __slots__ = ("_text", "element")

    def __init__(self, element: Any) -> None:
        self.element = element
        self._text: str | None = None

    def set(self, text: str) -> None:
        """Change the text."""
        if text != self._text:
            self._text = text
            self.element.textContent = text


class Attributes:
    """Attributes of several elements, such as classes and styles."""

    def __init__(self) -> None:
        self._values: dict[tuple[object, str], str] = {}

    def set(self, key: object, element: Any, name: str, value: str) -> None:
        """Change an attribute of `element`, which `key` identifies."""
        if self._values.get((key, name)) != value:
            self._values[key, name] = value
            element.setAttribute(name, value)
