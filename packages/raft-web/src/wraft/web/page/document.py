"""Finds, fills and shows the shell's elements of the page.

`page.html` has every element of the shell. Attributes name them: `data-screen` (one screen is
visible at a time), `data-part` (visible or hidden), `data-field` and `data-testid` (filled from
Python) and `data-action` (what a click or a submit does; `data-change` for a chosen file).
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Final, Literal, Protocol

if TYPE_CHECKING:
    from wraft.web.elements import JsElement, JsEvent

Screen = Literal["loading", "overview", "opening", "running", "error"]

_MAX_FILE_NAME: Final = 40  # characters


class Make(Protocol):
    """Makes an element: `wraft.web.elements.make`."""

    def __call__(
        self, tag: str, class_name: str, *children: JsElement | str, **attributes: str
    ) -> Any: ...


class ShellDocument:
    """The shell's part of the document. It writes to an element only what changed.

    :param document: JavaScript's `document`
    :param make: `wraft.web.elements.make`
    :param listen: `wraft.web.elements.listen`
    :param tree: the shadow tree that has the shell's elements, if the document does not
    """

    def __init__(
        self,
        document: Any,
        make: Make,
        listen: Callable[[JsElement, str, Callable[[Any], None]], None],
        tree: Any = None,
    ) -> None:
        self.make = make
        self.listen = listen
        self._document = document
        self._root: JsElement = (tree or document).getElementById("raft-shell")
        self._found: dict[str, JsElement] = {}
        self._texts: dict[str, str] = {}
        self._lists: dict[str, object] = {}
        self._title = self.title
        self.screen: Screen = "loading"
        self.app_root: JsElement = document.getElementById("app-root")

    def is_hidden(self) -> bool:
        """Whether the window is hidden now."""
        return bool(self._document.hidden)

    def is_offline(self) -> bool:
        """Whether the browser knows that it has no network."""
        return not self._document.defaultView.navigator.onLine

    @property
    def title(self) -> str:
        """The title of the page, which an app may change."""
        return str(self._document.title)

    @property
    def data_title(self) -> str:
        """The title that the app has given its data; "" if it has none."""
        return "" if self.title == self._title else self.title

    def set_data_title(self, title: str) -> None:
        """Title the page with the title of its data, or with the app's if that is empty."""
        title = title or self._title
        if title != self.title:
            self._document.title = title

    def find(self, kind: str, name: str) -> JsElement:
        """Return the element with `data-<kind>="<name>"`.

        :raises LookupError: the page has none
        """
        selector = f'[data-{kind}="{name}"]'
        if selector not in self._found:
            found = self._root.querySelector(selector)
            if not found:
                raise LookupError(f"The page has no element {selector}")
            self._found[selector] = found
        return self._found[selector]

    def set_text(self, name: str, text: str, *, kind: str = "testid") -> None:
        """Set the text of an element."""
        if self._texts.get(name) != text:
            self._texts[name] = text
            self.find(kind, name).textContent = text

    def show_part(self, name: str, *, shown: bool) -> None:
        """Show a part, or hide it."""
        found = self.find("part", name)
        if bool(found.hidden) == shown:
            found.hidden = not shown

    def show_text(self, name: str, text: str) -> None:
        """Set the text of a part, and hide the part while the text is empty."""
        self.set_text(name, text)
        self.show_part(name, shown=bool(text))

    def is_shown(self, name: str) -> bool:
        """Whether a part is visible."""
        return not self.find("part", name).hidden

    def expand(self, name: str, *, expanded: bool) -> None:
        """Show or hide a part that a button, `<name>-toggle`, unfolds."""
        self.show_part(name, shown=expanded)
        toggle = self.find("testid", f"{name}-toggle")
        toggle.setAttribute("aria-expanded", str(expanded).lower())

    def fill(self, name: str, model: object, make: Callable[[], Sequence[JsElement]]) -> None:
        """Fill a list with new elements if `model`, the data they show, has changed."""
        if name not in self._lists or self._lists[name] != model:
            self._lists[name] = model
            self.find("field", name).replaceChildren(*make())

    def on_action(self, act: Callable[[str, JsElement], object]) -> None:
        """Call `act` with the action and its element at each click, submit and change."""

        def clicked(event: JsEvent) -> None:
            target = event.target.closest("[data-action]")
            if target and target.tagName != "FORM":
                act(str(target.dataset.action), target)

        def submitted(event: JsEvent) -> None:
            event.preventDefault()
            act(str(event.target.dataset.action), event.target)

        def changed(event: JsEvent) -> None:
            if event.target.matches("[data-change]"):
                act(str(event.target.dataset.change), event.target)

        self.listen(self._root, "click", clicked)
        self.listen(self._root, "submit", submitted)
        self.listen(self._root, "change", changed)

    def follow(self, fragment: str) -> None:
        """Go to a fragment, as a link to it does."""
        self._document.location.hash = fragment

    def download(self, text: str) -> None:
        """Let the browser save JSON as a file, named after the title of the page."""
        window = self._document.defaultView
        options = window.JSON.parse('{"type": "application/json"}')
        url = window.URL.createObjectURL(window.Blob.new(window.Array.of(text), options))
        name = "-".join(re.findall(r"\w+", self.title))[:_MAX_FILE_NAME] or "data"
        self.make("a", "", href=url, download=f"{name}.json").click()
        # Not at once: the browser may first ask the user where to save it.
        window.setTimeout(window.URL.revokeObjectURL, 600_000, url)

    def show_screen(self, screen: Screen) -> None:
        """Show one screen; "running" is the app."""
        before, self.screen = self.screen, screen
        for other in self._root.querySelectorAll("[data-screen]"):
            other.hidden = other.dataset.screen != screen
        running = screen == "running"
        self.show_part("page", shown=not running)
        for style in self._document.querySelectorAll("link[data-app-style]"):
            style.media = "all" if running else "not all"
        self.app_root.hidden = not running
        self._document.documentElement.dataset.raft = screen
        if (before, screen) in {("overview", "opening"), ("running", "overview")}:
            # What had the focus is gone: keyboard and screen reader continue here.
            self._root.querySelector(f"#raft-{screen}").focus()

    def remove_app(self) -> None:
        """Remove what the app has drawn, its title and the status bar."""
        self.app_root.replaceChildren()
        self._document.title = self._title
        for part in "bar", "old-version":
            self.show_part(part, shown=False)
        self.expand("panel", expanded=False)

    def show_error(
        self, sentence: str, hint: str, *, title: str | None = None, button: str | None = None
    ) -> None:
        """Show the error screen: what happened, and what the user can do."""
        self.show_part("bar", shown=False)
        self.show_screen("error")
        self.set_text("error-text", sentence)
        self.set_text("error-hint", hint)
        if title is not None:
            self.set_text("error-title", title, kind="field")
        if button is not None:
            self.set_text("try-again", button)
        self.find("field", "error-title").focus()
