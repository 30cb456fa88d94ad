"""The people in the status bar, and the dialog for one's own name."""

import asyncio
from functools import partial
from typing import Final

from msgspec.structs import replace

from wraft.web import html as h
from wraft.web._shell.model.identity import (
    COLOURS,
    MAX_NAME,
    Profile,
    clean_name,
    css_colour,
    initials,
    new_profile,
)
from wraft.web._shell.model.presence import Presence
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.messages import button, dialog

MAX_SHOWN: Final = 4
"""How many of the others have initials of their own."""


class PeopleBar:
    """Shows the people around one member."""

    def __init__(self, document: Document, presence: Presence) -> None:
        self._document = document
        self._presence = presence
        self._identity, self._people = presence.identity, presence.people
        self._edited: Profile | None = None
        """What the dialog began with, while it is open."""
        self._closed = asyncio.Event()

    def update(self) -> None:
        """Call `Presence.update`, and ask who the user is if that is necessary."""
        self._presence.update()
        if self._presence.must_ask_who and self._edited is None:
            self._ask()

    def view(self) -> h.Element:
        """Return who is here now."""
        profile, others = self._people.profile, self._people.others
        # One that is left over needs no more space than "+1".
        count = len(others) if len(others) <= MAX_SHOWN + 1 else MAX_SHOWN
        items = [_item(initials(one.name), one.name, _colour(one.colour)) for one in others[:count]]
        if rest := others[count:]:
            items.append(_item(f"+{len(rest)}", ", ".join(one.name for one in rest)))
        # Nobody knows the initials of a name that the page made up.
        short = initials(profile.name) if profile.chosen else "You"
        own = button(
            short,
            "own-person",
            self.edit,
            "person own",
            style=_colour(css_colour(profile.colour)),
            title=f"{profile.name} (you)",
            aria_label=f"{short}: you are {profile.name}. Change it",
        )
        listed = h.ul(items, hidden=not items, aria_label="Also here", data_testid="others-here")
        return h.div(listed, own, class_="presence")

    def dialog(self) -> h.Element:
        return dialog("profile", self._edited is not None and self._form(self._edited), self._close)

    def _form(self, profile: Profile) -> h.Element:
        swatches = [
            h.label(
                h.input(
                    type="radio",
                    name="colour",
                    value=number,
                    checked=number == profile.colour,
                    aria_label=name,
                ),
                class_="person",
                style=_colour(value),
            )
            for number, (name, value) in enumerate(COLOURS.items())
        ]
        others = [h.li(one.name, style=_colour(one.colour)) for one in self._people.others]
        known = [
            button(
                one.name if one.chosen else f"I created this {self._document.settings.noun}",
                "known-person",
                partial(self._pick, one),
                "",
                style=_colour(css_colour(one.colour)),
                key=one.id,
            )
            for one in self._identity.candidates()
        ]
        title, hint = "Your name and colour", "The others see them, and what you are working on."
        if known:
            title, hint = "Who are you?", "Pick your name if you have been here before."
        is_listed = profile.id in self._identity.directory.profiles
        name = profile.name if profile.chosen else "the organiser"
        return h.form(
            # With the focus on the first name, a stray key would pick it.
            h.h2(title, id="raft-profile", tabindex=-1 if known else None, autofocus=bool(known)),
            h.p(hint, class_="quiet"),
            h.div(known, class_="known", hidden=not known),
            h.label("New here? Your name" if known else "Name", for_="raft-name"),
            h.input(
                id="raft-name",
                name="name",
                value=profile.name,
                maxlength=MAX_NAME,
                autocomplete="off",
                enterkeyhint="done",
                data_testid="own-name",
                on_mount=None if known else lambda field: field.select(),
                key=profile.id,
            ),
            h.fieldset(h.legend("Colour"), swatches, class_="colours"),
            h.div(
                h.h3("Also here", id="raft-others"),
                h.ul(others, class_="people", aria_labelledby="raft-others"),
                hidden=not (others and profile.name),
            ),
            h.p(
                h.button("Save", type="submit", class_="primary", data_testid="save-person"),
                button("Not now" if known else "Cancel", "cancel-person", self._close, ""),
                is_listed and button(f"I am not {name}", "other-person", self._leave, "text"),
                class_="buttons",
            ),
            on_submit=self._save,
        )

    def edit(self) -> None:
        """Show the dialog with the current name."""
        self._open(self._people.profile)

    async def ask_name(self) -> None:
        """Show the dialog with an empty name, and wait until it is closed."""
        if self._edited is None:
            self._ask()
            self._document.draw("bar")
        await self._closed.wait()

    def _ask(self) -> None:
        self._open(replace(self._people.profile, name=""))
        self._document.redraw()

    def _open(self, profile: Profile) -> None:
        self._edited = profile
        self._closed.clear()

    def _close(self) -> None:
        self._edited = None
        self._closed.set()
        if self._identity.directory.profiles:  # Otherwise they may not have arrived yet.
            self._identity.arrive()

    def _save(self, name: str, colour: int) -> None:
        name = clean_name(name)
        for known in self._identity.candidates():
            if known.name.casefold() == name.casefold():
                self._document.spawn(self._pick(known, is_typed=True))
                return
        self._close()
        if name:
            self._identity.rename(name, colour)
            self.update()

    async def _pick(self, profile: Profile, *, is_typed: bool = False) -> None:
        name, noun = profile.name, self._document.settings.noun
        is_owner = profile.id in self._identity.directory.owners
        question = ""
        if not profile.chosen:
            name, question = "the organiser", f"Are you the organiser, who created this {noun}?"
        elif is_owner != self._identity.is_owner:  # One of the two would become an owner.
            verb = "is" if is_owner else "would become"
            question = f"{name} {verb} an owner of this {noun}. Are you {name}?"
        elif is_typed:
            question = f"Are you the {name} who was here before? If not, choose another name."
        if question and not await self._document.dialog.confirm(question, f"I am {name}"):
            return
        self._close()
        self._identity.become(profile)
        self.update()

    def _leave(self) -> None:
        self._identity.become(new_profile())
        self.update()
        self._ask()


def _item(short: str, names: str, style: str | None = None) -> h.Element:
    person = h.span(short, class_="person", title=names, role="img", aria_label=names, style=style)
    return h.li(person)


def _colour(value: str) -> str:
    return f"--colour: {value}"
