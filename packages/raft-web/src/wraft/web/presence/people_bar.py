"""Shows who is here as initials on their colours. A click on one's own changes name and colour."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from wraft.web import html as h
from wraft.web.page.messages import button, dialog
from wraft.web.presence.people import (
    COLOURS,
    MAX_NAME,
    People,
    Profile,
    clean_name,
    css_colour,
    initials,
    load_profile,
    save_profile,
)
from wraft.web.storage.cluster_store import MemberNames

if TYPE_CHECKING:
    from wraft.core import Node
    from wraft.web.document import Document
    from wraft.web.storage.cluster_store import ClusterStore

MAX_SHOWN: Final = 4
"""How many of the others have initials of their own."""


class PeopleBar:
    """The people around one member: in the status bar, and the dialog for one's own name."""

    def __init__(self, document: Document, node: Node[Any, Any], store: ClusterStore) -> None:
        self.names = MemberNames(store)
        self.people = People(
            load_profile(store.area),
            send=node.send_message,
            call_later=asyncio.get_running_loop().call_later,
            clock=time.time,
            changed=self._on_change,
        )
        self._document = document
        self._area = store.area
        self._shown: list[tuple[str, str]] = []
        self._edited: Profile | None = None
        """What the dialog began with, while it is open."""
        self._closed = asyncio.Event()
        node.observe_messages(self.people.on_message)
        node.observe_status(self.people.on_status)

    def _on_change(self) -> None:
        self.names.learn(self.people.others)
        self._document.refresh_app()
        # Activities change often, and the bar does not show them.
        everybody = self.people.person(""), *self.people.others
        if (shown := [(one.name, one.colour) for one in everybody]) != self._shown:
            self._shown = shown
            self._document.redraw()

    def view(self) -> h.Element:
        """Return who is here now."""
        profile, others = self.people.profile, self.people.others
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
            lambda: self._open(self.people.profile),
            "person own",
            style=_colour(css_colour(profile.colour)),
            title=f"{profile.name} (you)",
            aria_label=f"{short}: you are {profile.name}. Change it",
        )
        listed = h.ul(items, hidden=not items, aria_label="Also here", data_testid="others-here")
        return h.div(listed, own, class_="presence")

    def dialog(self) -> h.Element:
        """Return the dialog."""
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
        others = [h.li(one.name, style=_colour(one.colour)) for one in self.people.others]
        return h.form(
            h.h2("Your name and colour", id="raft-profile"),
            h.p("The others see them, and what you are working on.", class_="quiet"),
            h.label("Name", for_="raft-name"),
            h.input(
                id="raft-name",
                name="name",
                value=profile.name,
                maxlength=MAX_NAME,
                autocomplete="off",
                enterkeyhint="done",
                data_testid="own-name",
                on_mount=lambda field: field.select(),
            ),
            h.fieldset(h.legend("Colour"), swatches, class_="colours"),
            h.div(
                h.h3("Also here", id="raft-others"),
                h.ul(others, class_="people", aria_labelledby="raft-others"),
                hidden=not (others and profile.name),
            ),
            h.p(
                h.button("Save", type="submit", class_="primary", data_testid="save-person"),
                button("Cancel", "cancel-person", self._close, ""),
                class_="buttons",
            ),
            on_submit=self._save,
        )

    async def ask_name(self) -> None:
        """Show the dialog with an empty name, and wait until it is closed."""
        if self._edited is None:
            self._open(replace(self.people.profile, name=""))
            self._document.draw("bar")
        await self._closed.wait()

    def _open(self, profile: Profile) -> None:
        self._edited = profile
        self._closed.clear()

    def _close(self) -> None:
        self._edited = None
        self._closed.set()

    def _save(self, name: str, colour: int) -> None:
        self._close()
        if name := clean_name(name):
            profile = Profile(name, colour, chosen=True)
            save_profile(self._area, profile)
            self.people.set_profile(profile)
            self._on_change()


def _item(short: str, names: str, style: str | None = None) -> h.Element:
    person = h.span(short, class_="person", title=names, role="img", aria_label=names, style=style)
    return h.li(person)


def _colour(value: str) -> str:
    return f"--colour: {value}"
