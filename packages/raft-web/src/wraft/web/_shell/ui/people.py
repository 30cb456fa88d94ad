"""The people in the status bar, and the dialog for one's own name."""

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Final

from msgspec.structs import replace

from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._shell.model.identity import (
    COLOURS,
    MAX_DISPLAY_NAME,
    Profile,
    clean_name,
    css_colour,
    initials,
)
from wraft.web._shell.model.presence import Presence
from wraft.web._shell.ui.clipboard import Clipboard
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.messages import button, dialog
from wraft.web._shell.ui.requests import Requests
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
        self._step: Callable[[], h.Child] | None = None
        """What the dialog shows instead of the user's name."""
        self._confirm_timer: asyncio.TimerHandle | None = None
        self._consent = presence.identity.consent
        self._clipboard = Clipboard(document)
        self._opens_links = bool(document.settings.entry)
        """False with `join`, whose pages open no personal link."""
        self.requests = Requests(document, presence, self._show_request, self.update)

    def update(self) -> None:
        """Call `Presence.update`, and ask who the user is if that is necessary."""
        request = self._consent.request
        self._presence.update()
        profile = self._identity.profile
        if request and not self._consent.request:
            self._close()
            self._document.messages.show_briefly(_("You are now {name}.", name=profile.name))
            self._document.redraw()
        elif self._step == self._waiting and self._consent.is_declined:
            self._close()
            self._document.redraw()
        if self._edited is not None:
            return
        claimed = self._identity.claimed() if self._consent.has_claim else None
        if claimed and claimed.id == profile.id:
            self._consent.drop_claim()
        elif claimed and not self._presence.is_closed:
            # Ask first, because somebody may have sent their own link as an invitation.
            self._open(profile if profile.chosen else replace(profile, name=""))
            self._pick(claimed)
            self._document.redraw()
        elif self._presence.must_ask_who:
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
        # Translators: It stands in a small circle instead of initials: at most three letters.
        short = initials(profile.name) if profile.chosen else _("You")
        own = button(
            short,
            "own-person",
            self.edit,
            "person own",
            style=_colour(css_colour(profile.colour)),
            title=_("{name} (you)", name=profile.shown_name),
            aria_label=_(
                "{initials}: you are {name}. Change it", initials=short, name=profile.shown_name
            ),
        )
        listed = h.ul(items, hidden=not items, aria_label=_("Also here"), data_testid="others-here")
        return h.div(listed, own, class_="presence")

    def dialog(self) -> h.Element:
        if self._edited is None:
            content = None
        elif self._step is not None:
            content = self._step()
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
            h.h2(
                _("Who are you?") if is_arriving else _("Your name and colour"), id="raft-profile"
            ),
            h.label(_("Your name, which the others see"), for_="raft-name"),
            h.input(
                id="raft-name",
                name="name",
                value=profile.shown_name,
                maxlength=MAX_DISPLAY_NAME,
                autocomplete="off",
                enterkeyhint="done",
                data_testid="own-name",
                on_mount=_focus_and_select,
                key=profile.id,
            ),
            not is_arriving and (_swatches(profile.colour), self._others()),
            h.p(
                h.button(_("Save"), type="submit", class_="primary", data_testid="save-person"),
                button(
                    _("Not now") if is_arriving else _("Cancel"), "cancel-person", self._close, ""
                ),
                is_listed and not is_arriving and self._leave_button(profile, "text"),
                class_="buttons",
            ),
            is_listed and not is_arriving and self._link_button(),
            h.div(
                h.p(_("Been here before?"), class_="quiet"), known, class_="known", hidden=not known
            ),
            on_submit=self._save,
        )

    def _question(self, profile: Profile) -> h.Element:
        name = profile.name
        noun = self._document.settings.noun
        text = _(
            "What you do in this {noun} will count as theirs. If not, choose another name.",
            noun=noun,
        )
        is_entitled = self._consent.is_entitled(profile.id)
        confirm = partial(self._request, profile)
        return h.div(
            h.h2(_("Are you the {name} who was here before?", name=name), id="raft-profile"),
            h.p(text),
            not is_entitled
            and h.p(_("{name} or an owner of this {noun} must confirm it.", name=name, noun=noun)),
            h.p(
                self._delayed_button(_("I am {name}", name=name), "confirm-person", confirm),
                button(_("No"), "reject-person", self._reject, "", on_mount=_focus),
                class_="buttons",
            ),
            key="question",
        )

    def _waiting(self) -> h.Child:
        consent = self._consent
        if (request := consent.request) is None:
            return None
        name = self._identity.directory.name_of(request.person)
        noun = self._document.settings.noun
        own = self._identity.profile.shown_name
        content: h.Child = h.p(_("Waiting for a connection. Keep this page open."), role="status")
        if self._presence.is_closed:
            content = h.p(_("This link was replaced. Open the new one first."))
        elif consent.is_sent and not consent.is_entitled(request.person):
            content = (
                h.p(
                    _(
                        "Enter this code in the {noun} on your other device, or tell it to "
                        "an owner.",
                        noun=noun,
                    )
                ),
                h.p(request.code, class_="request-code", data_testid="request-code"),
                self._opens_links and h.p(_("Or open your personal link.")),
                h.p(
                    _("Until then you are {name}, and what you do keeps that name.", name=own),
                    class_="quiet",
                ),
            )
        return h.div(
            h.h2(_("Continue as {name}", name=name), id="raft-profile"),
            content,
            h.p(
                self._delayed_button(_("Withdraw"), "withdraw-request", self._withdraw),
                button(_("Close"), "cancel-person", self._close, "primary", on_mount=_focus),
                class_="buttons",
            ),
            key="waiting",
        )

    def _link_button(self) -> h.Child:
        show = partial(self._show, self._link_step)
        link = button(_("Your personal link…"), "show-personal-link", show, "")
        return self._opens_links and h.p(link, class_="personal")

    def _link_step(self) -> h.Element:
        return h.div(
            h.h2(_("Your personal link"), id="raft-profile"),
            h.p(_("Save it in your notes. Open it on a new device, or if this one is cleared.")),
            self._link(),
            h.p(
                button(_("Done"), "cancel-person", self._close, "", on_mount=_focus),
                class_="buttons",
            ),
            key="link",
        )

    def _link(self) -> h.Child:
        profile = self._identity.profile
        url = self._consent.personal_link(self._document.address, profile.id)
        return (
            h.div(
                h.input(
                    readonly=True,
                    value=url,
                    aria_label=_("Personal link"),
                    data_testid="personal-link",
                ),
                self._clipboard.button("copy-personal-link", url, "copy primary"),
                class_="copied link",
            ),
            h.p(
                h.b(_("Do not send it to others.")),
                " ",
                _("It lets them act as {name}.", name=profile.shown_name),
            ),
        )

    def _leaving(self) -> h.Element:
        name = self._identity.profile.shown_name
        if self._opens_links:
            text = _(
                "If you want to come back, another device of {name} or an owner must confirm it, "
                "unless you save this personal link.",
                name=name,
            )
        else:
            text = _(
                "If you want to come back, another device of {name} or an owner must confirm it.",
                name=name,
            )
        return h.div(
            h.h2(_("Stop being {name} here?", name=name), id="raft-profile"),
            h.p(text),
            self._opens_links and self._link(),
            h.p(
                self._delayed_button(
                    _("I am not {name}", name=name), "confirm-leaving", self._leave
                ),
                button(_("Cancel"), "cancel-person", self._close, "", on_mount=_focus),
                class_="buttons",
            ),
            key="leaving",
        )

    def _delayed_button(self, label: str, name: str, action: Callable[[], None]) -> h.Element:
        return button(label, name, action, "", disabled=self._confirm_timer is not None)

    def _continued(self, profile: Profile) -> h.Element:
        noun = self._document.settings.noun
        return h.div(
            h.h2(
                _("You are {name} in this {noun}", name=profile.name, noun=noun), id="raft-profile"
            ),
            h.p(_("Only the device that chose this name can change it."), class_="quiet"),
            self._others(),
            h.p(
                button(_("Done"), "cancel-person", self._close, "primary"),
                self._leave_button(profile, ""),
                class_="buttons",
            ),
            self._link_button(),
        )

    def _leave_button(self, profile: Profile, kind: str) -> h.Element:
        ask = partial(self._show, self._leaving)
        return button(_("I am not {name}", name=profile.name), "other-person", ask, kind)

    def _others(self) -> h.Element:
        others = [h.li(other.name, style=_colour(other.colour)) for other in self._people.others]
        return h.div(
            h.h3(_("Also here"), id="raft-others"),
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
        self._reject()
        self._edited = None
        self._closed.set()
        if self._identity.directory.profiles:  # Otherwise they may not have arrived yet.
            self._identity.arrive()

    def _save(self, name: str, colour: int | None = None) -> None:
        name = clean_name(name)
        own = self._people.profile
        if name and (known := self._identity.directory.rival(own.id, name)):
            self._pick(known)
            return
        self._close()
        if name:
            self._identity.rename(name, own.colour if colour is None else colour)
            self.update()

    def _pick(self, profile: Profile) -> None:
        self._show(partial(self._question, profile))

    def _show(self, step: Callable[[], h.Child]) -> None:
        self._step = step
        if self._confirm_timer is not None:
            self._confirm_timer.cancel()
        self._confirm_timer = asyncio.get_running_loop().call_later(CONFIRM_DELAY, self._enable)

    def _enable(self) -> None:
        self._confirm_timer = None
        self._document.redraw()

    def _reject(self) -> None:
        if self._step is not None and self._consent.has_claim and self._identity.claimed():
            self._consent.drop_claim()
        self._step = None

    def _request(self, profile: Profile) -> None:
        self._consent.ask(profile.id)
        self._identity.arrive()
        self._show(self._waiting)
        self.update()

    def _show_request(self) -> None:
        self.edit()
        self._show(self._waiting)

    def _withdraw(self) -> None:
        self._consent.withdraw()
        self._close()
        self.update()

    def _leave(self) -> None:
        self._step = None
        self._identity.leave()
        self.update()
        if self._identity.profile.chosen:
            self._close()
        else:
            self._ask()


def _focus(element: JsElement) -> None:
    element.focus()


def _focus_and_select(field: JsElement) -> None:
    field.focus()
    field.select()


def _swatches(chosen: int) -> h.Element:
    radio = partial(h.input, type="radio", name="colour")
    swatches = [
        h.label(
            radio(value=number, checked=number == chosen, aria_label=_(name)),
            class_="person",
            style=_colour(value),
        )
        for number, (name, value) in enumerate(COLOURS.items())
    ]
    return h.fieldset(h.legend(_("Colour")), swatches, class_="colours")


def _item(short: str, names: str, style: str | None = None) -> h.Element:
    person = h.span(short, class_="person", title=names, role="img", aria_label=names, style=style)
    return h.li(person)


def _colour(value: str) -> str:
    return f"--colour: {value}"
