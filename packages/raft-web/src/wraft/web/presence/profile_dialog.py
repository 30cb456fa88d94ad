"""The dialog in which a person changes name and colour, and sees who else is here."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from wraft.web.presence.profile import COLOURS, MAX_NAME, Profile, clean_name

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from wraft.web.app import Person
    from wraft.web.page.document import ShellDocument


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
