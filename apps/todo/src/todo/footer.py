"""The footer of the list (counter, filters, "Clear completed"), and the credits below it."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum
from typing import TYPE_CHECKING, Any

from todo.writes import View
from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.app import Room


class Filter(Enum):
    """A filter with its route (after the cluster key) and its label."""

    ALL = ("/", "All")
    ACTIVE = ("/active", "Active")
    COMPLETED = ("/completed", "Completed")

    def __init__(self, route: str, label: str) -> None:
        self.route = route
        self.label = label

    @classmethod
    def of(cls, route: str) -> Filter:
        """The filter of `route`; `ALL` if no filter has this route."""
        return next((chosen for chosen in cls if chosen.route == route), cls.ALL)

    def admits(self, *, completed: bool) -> bool:
        """Whether the filter shows completed, or active, items."""
        return self is Filter.ALL or completed == (self is Filter.COMPLETED)


class Footer:
    """The footer of the list.

    :param clear: removes the completed items
    :param focus_lost: called when "Clear completed" is hidden while it has the focus
    """

    def __init__(
        self, member: Room[Any], *, clear: Callable[[], None], focus_lost: Callable[[], None]
    ) -> None:
        self._focus_lost = focus_lost
        self._number = make("strong", "")
        self._noun = make("span", "")
        self._links = {
            choice: make("a", "", choice.label, href=member.link(choice.route)) for choice in Filter
        }
        self._clear = make("button", "clear-completed", "Clear completed", type="button")
        listen(self._clear, "click", lambda _: clear())
        self.element = make(
            "footer",
            "footer",
            make("span", "todo-count", self._number, self._noun),
            make("ul", "filters", *(make("li", "", link) for link in self._links.values())),
            self._clear,
        )

    def show(self, view: View, chosen: Filter) -> None:
        self.element.hidden = not view.items
        self._number.textContent = str(view.active_count)
        self._noun.textContent = " item left" if view.active_count == 1 else " items left"
        had_focus = self._clear.matches(":focus")
        self._clear.hidden = view.completed_count == 0
        if had_focus and self._clear.hidden:
            self._focus_lost()
        for choice, link in self._links.items():
            link.classList.toggle("selected", choice is chosen)
            if choice is chosen:
                link.setAttribute("aria-current", "page")
            else:
                link.removeAttribute("aria-current")


def credits_() -> Any:
    """A hint, and the attribution that the licence of the stylesheet requires."""
    return make(
        "footer",
        "info",
        make("p", "for-mouse", "Double-click an item to edit it, and drag it to move it"),
        make("p", "for-mouse", "On a keyboard: F2 edits, Alt with an arrow moves"),
        make("p", "for-touch", "Tap an item twice to edit it, and hold it to move it"),
        make("p", "for-mouse", "To name the list, click its heading"),
        make("p", "for-touch", "To name the list, tap its heading"),
        make("p", "", "Only people with the link can read it"),
        make(
            "p",
            "",
            "Design: ",
            _link("https://todomvc.com", "TodoMVC"),
            ", ",
            _link("https://github.com/tastejs/todomvc-app-css", "todomvc-app-css"),
            " © ",
            _link("https://sindresorhus.com", "Sindre Sorhus"),
            ", ",
            _link("https://creativecommons.org/licenses/by/4.0/", "CC BY 4.0"),
            ", with changes",
        ),
    )


def _link(address: str, text: str) -> Any:
    return make("a", "", text, href=address, rel="noreferrer")
