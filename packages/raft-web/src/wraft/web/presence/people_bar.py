"""Shows who is here as initials on their colours. A click on one's own changes name and colour."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from wraft.web.presence.people import People
from wraft.web.presence.profile import (
    COLOURS,
    MAX_NAME,
    Profile,
    clean_name,
    css_colour,
    initials,
)

if TYPE_CHECKING:
    from collections.abc import Sequence

    from wraft.web.app import Person
    from wraft.web.elements import JsElement
    from wraft.web.page.document import ShellDocument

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

    async def ask_name(self) -> None:
        """Show the dialog with an empty name, and wait until it is closed."""
        closed = self._dialog.closed
        if not self._dialog.element.open:
            self._dialog.show(replace(self._people.profile, name=""), ())
        await closed.wait()

    def _on_click(self, _event: object) -> None:
        self._dialog.show(self._people.profile, self._people.others)


def _item(document: ShellDocument, short: str, names: str, colour: str) -> JsElement:
    style = {"style": f"--colour: {colour}"} if colour else {}
    element: JsElement = document.make(
        "span", "person", short, title=names, role="img", aria_label=names, **style
    )
    return element


class ProfileDialog:
    """A modal dialog. The browser gives the focus back when it is closed.

    :param on_save: called with what the person has chosen
    """

    def __init__(self, document: ShellDocument, on_save: Callable[[Profile], None]) -> None:
        make = self._make = document.make
        self._on_save = on_save
        self._name: Any = make(
            "input",
            "",
            id="raft-name",
            maxlength=str(MAX_NAME),
            autocomplete="off",
            enterkeyhint="done",
            data_testid="own-name",
        )
        self._colours: list[Any] = [
            make("input", "", type="radio", name="raft-colour", aria_label=name) for name in COLOURS
        ]
        self._others: Any = make("ul", "people", aria_labelledby="raft-others")
        self._others_part: Any = make(
            "div", "", make("h3", "", "Also here", id="raft-others"), self._others
        )
        cancel: Any = make("button", "", "Cancel", type="button")
        form: Any = make(
            "form",
            "",
            make("h2", "", "Your name and colour", id="raft-profile"),
            make("p", "quiet", "The others see them, and what you are working on."),
            make("label", "", "Name", for_="raft-name"),
            self._name,
            self._make_choice(),
            self._others_part,
            make(
                "p",
                "buttons",
                make("button", "primary", "Save", type="submit", data_testid="save-person"),
                cancel,
            ),
            novalidate="",
        )
        self.element: Any = make("dialog", "profile", form, aria_labelledby="raft-profile")
        self.closed = asyncio.Event()
        document.listen(self.element, "close", lambda _event: self.closed.set())
        document.listen(form, "submit", self._on_submit)
        document.listen(cancel, "click", lambda _event: self.element.close())

    def _make_choice(self) -> Any:
        make = self._make
        swatches = [
            make("label", "person", colour, style=f"--colour: {value}")
            for colour, value in zip(self._colours, COLOURS.values(), strict=True)
        ]
        return make("fieldset", "colours", make("legend", "", "Colour"), *swatches)

    def show(self, profile: Profile, others: Sequence[Person]) -> None:
        """Open the dialog."""
        make = self._make
        self._name.value = profile.name
        for number, colour in enumerate(self._colours):
            colour.checked = number == profile.colour
        self._others.replaceChildren(
            *(make("li", "", person.name, style=f"--colour: {person.colour}") for person in others)
        )
        self._others_part.hidden = not others
        self.closed.clear()
        self.element.showModal()
        self._name.select()

    def _on_submit(self, event: Any) -> None:
        event.preventDefault()
        event.stopPropagation()  # The shell handles the forms that are in its page from the start.
        self.element.close()
        chosen = [number for number, colour in enumerate(self._colours) if colour.checked]
        name = clean_name(str(self._name.value))
        if name and chosen:
            self._on_save(Profile(name, chosen[0], chosen=True))
