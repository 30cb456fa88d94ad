"""Shows who is here as initials on their colours. A click on one's own changes name and colour."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from wraft.web.presence.profile import css_colour, initials
from wraft.web.presence.profile_dialog import ProfileDialog

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from wraft.web.app import Person
    from wraft.web.dom import JsElement
    from wraft.web.page.document import ShellDocument
    from wraft.web.presence.people import People
    from wraft.web.presence.profile import Profile

MAX_SHOWN: Final = 4
"""How many of the others have initials of their own."""


class PeopleBar:
    """The elements in `data-field="presence"`.

    :param on_profile: called with the new name and colour of this window's person
    """

    def __init__(
        self, document: ShellDocument, people: People, on_profile: Callable[[Profile], None]
    ) -> None:
        self._document = document
        self._people = people
        make = document.make
        self._dialog = ProfileDialog(document, on_profile)
        self._own: Any = make("button", "person own", type="button", data_testid="own-person")
        document.listen(self._own, "click", self._on_click)
        self._others: Any = make("ul", "", aria_label="Also here", data_testid="others-here")
        self._shown: object = None
        document.find("field", "presence").replaceChildren(
            self._others, self._own, self._dialog.element
        )
        self.draw()

    def draw(self) -> None:
        """Show who is here now."""
        profile, others = self._people.profile, self._people.others
        shown = profile, [(person.name, person.colour) for person in others]
        if shown == self._shown:
            return
        self._shown = shown
        # Nobody knows the initials of a name that the page made up.
        self._own.textContent = short = initials(profile.name) if profile.chosen else "You"
        self._own.setAttribute("style", f"--colour: {css_colour(profile.colour)}")
        self._own.setAttribute("title", f"{profile.name} (you)")
        self._own.setAttribute("aria-label", f"{short}: you are {profile.name}. Change it")
        self._others.replaceChildren(*self._make_others(others))
        self._others.hidden = not others

    def _make_others(self, others: Sequence[Person]) -> list[JsElement]:
        make = self._document.make
        # One that is left over needs no more space than "+1".
        count = len(others) if len(others) <= MAX_SHOWN + 1 else MAX_SHOWN
        items = [
            _item(self._document, initials(person.name), person.name, person.colour)
            for person in others[:count]
        ]
        if rest := others[count:]:
            names = ", ".join(person.name for person in rest)
            items.append(_item(self._document, f"+{len(rest)}", names, ""))
        return [make("li", "", item) for item in items]

    def _on_click(self, _event: object) -> None:
        self._dialog.show(self._people.profile, self._people.others)


def _item(document: ShellDocument, short: str, names: str, colour: str) -> JsElement:
    style = {"style": f"--colour: {colour}"} if colour else {}
    element: JsElement = document.make(
        "span", "person", short, title=names, role="img", aria_label=names, **style
    )
    return element
