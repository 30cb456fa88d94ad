"""The people in the status bar, and the dialog for one's own name."""

import asyncio
from functools import partial
from typing import Final

from msgspec.structs import replace

from wraft.web import html as h
from wraft.web._shell.model.identity import (
    COLOURS,
    MAX_DISPLAY_NAME,
    Profile,
    clean_name,
    css_colour,
    initials,
)
from wraft.web._shell.model.presence import Presence
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.messages import button, dialog
from wraft.web.app import JsElement

MAX_SHOWN: Final = 4
"""How many of the others have initials of their own."""

CONFIRM_DELAY: Final = 0.6
"""Seconds before "I am Ben" can be pressed, so that a double tap on "Ben" cannot confirm it."""


class PeopleBar:
    """Shows the people around one member."""

    def __init__(self, document: Document, presence: Presence) -> None:
        self._document = document
        self._presence = presence
        self._identity = presence.identity
        self._people = presence.people
        self._edited: Profile | None = None
        """What the dialog began with, while it is open."""
        self._closed = asyncio.Event()
        self._picked: Profile | None = None
        """The listed person whom the user has yet to confirm."""
        self._confirm_timer: asyncio.TimerHandle | None = None

    def update(self) -> None:
        """Call `Presence.update`, and ask who the user is if that is necessary."""
        self._presence.update()
        if self._presence.must_ask_who and self._edited is None:
            self._ask()

    def view(self) -> h.Element:
        """Return who is here now."""
        profile = self._people.profile
        others = self._people.others
        # One that is left over needs no more space than "+1".
        count = len(others) if len(others) <= MAX_SHOWN + 1 else MAX_SHOWN
        items = [
            _item(initials(other.name), other.name, _colour(other.colour))
            for other in others[:count]
        ]
        if rest := others[count:]:
            items.append(_item(f"+{len(rest)}", ", ".join(person.name for person in rest)))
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
        if self._edited is None:
            content = None
        elif self._picked is not None:
            content = self._question(self._picked)
        elif self._identity.can_rename:
            content = self._form(self._edited)
        else:
            content = self._continued(self._identity.profile)
        return dialog("profile", content, self._close)

    def _form(self, profile: Profile) -> h.Element:
        is_arriving = not profile.name
        known = [
            button(
                candidate.name,
                "known-person",
                partial(self._pick, candidate),
                "",
                style=_colour(css_colour(candidate.colour)),
                key=candidate.id,
            )
            for candidate in self._identity.candidates()
        ]
        is_listed = profile.id in self._identity.directory.profiles
        return h.form(
            h.h2("Who are you?" if is_arriving else "Your name and colour", id="raft-profile"),
            h.label("Your name, which the others see", for_="raft-name"),
            h.input(
                id="raft-name",
                name="name",
                value=profile.name,
                maxlength=MAX_DISPLAY_NAME,
                autocomplete="off",
                enterkeyhint="done",
                data_testid="own-name",
                on_mount=_focus_and_select,
                key=profile.id,
            ),
            not is_arriving and (_swatches(profile.colour), self._others()),
            h.p(
                h.button("Save", type="submit", class_="primary", data_testid="save-person"),
                button("Not now" if is_arriving else "Cancel", "cancel-person", self._close, ""),
                is_listed and not is_arriving and self._leave_button(profile, "text"),
                class_="buttons",
            ),
            h.div(
                h.p("Been here before?", class_="quiet"), known, class_="known", hidden=not known
            ),
            on_submit=self._save,
        )

    def _question(self, profile: Profile) -> h.Element:
        name = profile.name
        noun = self._document.settings.noun
        confirm = partial(self._continue_as, profile)
        is_early = self._confirm_timer is not None
        return h.div(
            h.h2(f"Are you the {name} who was here before?", id="raft-profile"),
            h.p(f"What you do in this {noun} will count as theirs. If not, choose another name."),
            h.p(
                button(f"I am {name}", "confirm-person", confirm, "", disabled=is_early),
                button(
                    "No",
                    "reject-person",
                    self._reject,
                    "",
                    on_mount=lambda element: element.focus(),
                ),
                class_="buttons",
            ),
            key="question",
        )

    def _continued(self, profile: Profile) -> h.Element:
        noun = self._document.settings.noun
        return h.div(
            h.h2(f"You are {profile.name} in this {noun}", id="raft-profile"),
            h.p("Only the device that chose this name can change it.", class_="quiet"),
            self._others(),
            h.p(
                button("Done", "cancel-person", self._close, "primary"),
                self._leave_button(profile, ""),
                class_="buttons",
            ),
        )

    def _leave_button(self, profile: Profile, kind: str) -> h.Element:
        return button(f"I am not {profile.name}", "other-person", self._leave, kind)

    def _others(self) -> h.Element:
        others = [h.li(other.name, style=_colour(other.colour)) for other in self._people.others]
        return h.div(
            h.h3("Also here", id="raft-others"),
            h.ul(others, class_="people", aria_labelledby="raft-others"),
            hidden=not others,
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
        self._edited = self._picked = None
        self._closed.set()
        if self._identity.directory.profiles:  # Otherwise they may not have arrived yet.
            self._identity.arrive()

    def _save(self, name: str, colour: int | None = None) -> None:
        name = clean_name(name)
        own = self._people.profile
        keeps_name = own.chosen and own.name.casefold() == name.casefold()
        if not keeps_name and (known := self._identity.directory.find(name)):
            self._pick(known)
            return
        self._close()
        if name:
            self._identity.rename(name, own.colour if colour is None else colour)
            self.update()

    def _pick(self, profile: Profile) -> None:
        self._picked = profile
        if self._confirm_timer is not None:
            self._confirm_timer.cancel()
        self._confirm_timer = asyncio.get_running_loop().call_later(CONFIRM_DELAY, self._enable)

    def _enable(self) -> None:
        self._confirm_timer = None
        self._document.redraw()

    def _reject(self) -> None:
        self._picked = None

    def _continue_as(self, profile: Profile) -> None:
        self._close()
        self._identity.continue_as(profile)
        self.update()

    def _leave(self) -> None:
        self._identity.leave()
        self.update()
        if self._identity.profile.chosen:
            self._close()
        else:
            self._ask()


def _focus_and_select(field: JsElement) -> None:
    field.focus()
    field.select()


def _swatches(chosen: int) -> h.Element:
    radio = partial(h.input, type="radio", name="colour")
    swatches = [
        h.label(
            radio(value=number, checked=number == chosen, aria_label=name),
            class_="person",
            style=_colour(value),
        )
        for number, (name, value) in enumerate(COLOURS.items())
    ]
    return h.fieldset(h.legend("Colour"), swatches, class_="colours")


def _item(short: str, names: str, style: str | None = None) -> h.Element:
    person = h.span(short, class_="person", title=names, role="img", aria_label=names, style=style)
    return h.li(person)


def _colour(value: str) -> str:
    return f"--colour: {value}"
