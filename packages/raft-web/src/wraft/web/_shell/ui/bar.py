"""Draws what `screen` has decided: the status bar, its banners and the opening screen."""

from collections.abc import Callable, Sequence

from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._shell.ui.facts import Banner, Opening
from wraft.web._shell.ui.messages import button, more_view
from wraft.web.app import Saving

Actions = dict[str, Callable[[], object]]
"""The handlers of `Banner.buttons`."""


def banners_view(label: str, banners: Sequence[Banner], actions: Actions) -> h.Element:
    """Return a group of banners, which screen readers call `label`."""

    def view(banner: Banner) -> h.Element:
        buttons = [button(text, name, actions[name]) for name, text in banner.buttons.items()]
        role = "alert" if banner.kind == "halted" else "status"
        return h.div(
            banner.text and h.span(banner.text, banner.links_to_check and (" ", _why()), role=role),
            more_view(banner.more),
            bool(buttons) and h.span(buttons, class_="actions"),
            class_=("banner", banner.kind),
            data_testid=banner.name,
            key=banner.name,
        )

    return h.section(map(view, banners), class_="banners", aria_label=label, hidden=not banners)


def bar_view(saving: Saving, menu: h.Child, *controls: h.Child) -> h.Element:
    """Return the bar at the lower edge."""
    text = h.span(
        h.span(saving.message, data_testid="saving-message"),
        " ",
        h.span(saving.advice, class_="advice", data_testid="saving-advice"),
        role="status",
        data_testid="saving",
    )
    lamp = h.span(class_=f"lamp {saving.level}", aria_hidden=True)
    line = h.div(menu, h.p(lamp, text, class_="saving"), controls, class_="line")
    return h.section(line, class_="bar", aria_label=_("Status"), data_part="bar")


def opening_view(
    opening: Opening | None, noun: str, follow: Callable[[], object] = tuple
) -> h.Child:
    """Return the screen that explains the wait for the data. `follow` opens the new link."""
    if opening is None:
        return None
    name = "needs-sender" if opening.needs_sender else "request"
    return (
        h.p(opening.message, role="status", data_testid="opening"),
        opening.request and h.p(h.b(opening.request), data_testid=name),
        opening.has_new_link
        and h.p(button(_("Open the new link"), "open-new-link", follow, "primary")),
        opening.links_to_check and h.p(_why(), class_="buttons"),
        opening.may_last
        and h.p(h.a(_("Your {nouns}", noun=noun), href="#overview"), class_="buttons"),
    )


def _why() -> h.Element:
    return h.a(_("Why?"), href="../check/", target="_blank", data_testid="why")
