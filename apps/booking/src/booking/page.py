"""Renders the plan. Each slot is a card with one button."""

from collections.abc import Awaitable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

from booking.state import MAX_LENGTH, Plan, Slot, checked
from wraft.core import Refused
from wraft.web import App, Room
from wraft.web import html as h
from wraft.web.i18n import _, localize, ngettext
from wraft.web.text import is_blank, split_list


@dataclass
class Window:
    """What only this window knows."""

    is_editing: bool = False  # The organiser corrects and reorders the slots.
    paste_error: str = ""


def view(plan: Plan, room: Room[Plan]) -> h.Element:
    """Show the plan."""
    room.set_title(plan.title, (slot.label for slot in plan.slots.values()))
    may_edit = room.can_write and room.is_owner
    window = room.local(Window)
    hint = _("Who takes what?")
    name = h.input(
        value=plan.title,
        on_change=lambda title: room.do.rename(visible(title)),
        placeholder=hint,
        aria_label=_("Title"),
    )
    row = editor if window.is_editing else card
    toggle = h.button(
        _("Done") if window.is_editing else _("Edit slots"),
        on_click=partial(setattr, window, "is_editing", not window.is_editing),
        class_="toggle-editing",
    )
    empty = _("Name the plan, add what people can take, then invite them.")
    return h.main(
        h.h1((h.span(plan.title, aria_hidden="true"), name) if may_edit else plan.title or hint),
        h.div((notice(room, text) for text in plan.notices.get(room.me.id, ())), role="status"),
        h.ul((row(room, id, slot) for id, slot in plan.slots.items()), class_="slots"),
        not plan.slots and h.p(empty if may_edit else _("The plan is still empty.")),
        may_edit and (add_form(room), bool(plan.slots or window.is_editing) and toggle),
        class_="booking",
    )


def visible(text: str) -> str:
    """Return a text, or "" if it has only invisible characters."""
    return "" if is_blank(text) else text


def add_form(room: Room[Plan]) -> h.Child:
    """The field for new slots. Each item of a pasted list becomes a slot."""
    window = room.local(Window)

    def add(label: str) -> Awaitable[None]:
        return room.do.add(visible(label))

    def paste(event: Any) -> None:
        text = event.clipboardData.getData("text")
        labels = [item.text for item in split_list(text)]
        window.paste_error = ""
        if len(labels) > 1:
            event.preventDefault()
            try:  # All or nothing, so that the corrected lines can be pasted again.
                for label in [checked(line) for line in labels]:
                    room.do.add(label)
            except Refused as error:
                window.paste_error = _("Nothing was added. {reason}", reason=localize(str(error)))
        elif labels and not event.target.value and labels[0] != text.strip():
            event.preventDefault()
            event.target.value = labels[0]

    entry = h.input(
        name="label",
        placeholder=_("A seat, a tool, a time"),
        aria_label=_("New slot"),
        pattern=f".{{0,{MAX_LENGTH}}}",  # `maxlength` would silently cut a pasted text.
        title=ngettext("At most {n} character", "At most {n} characters", MAX_LENGTH),
        on_paste=h.with_event(paste),
    )
    dismiss = h.button(_("OK"), on_click=partial(setattr, window, "paste_error", ""))
    return (
        window.paste_error
        and h.p(h.span(window.paste_error), dismiss, class_="notice", role="alert"),
        h.form(entry, h.button(_("Add")), on_submit=add, key="add"),
    )


def notice(room: Room[Plan], text: str) -> h.Element:
    """Tell the user what the organiser has done to their slot."""
    dismiss = h.button(_("OK"), on_click=lambda: room.do.dismiss(text))
    return h.p(h.span(localize(text)), room.can_write and dismiss, class_="notice", key=text)


def editor(room: Room[Plan], id: str, slot: Slot) -> h.Element:
    """Let the organiser correct and move a slot."""
    up, down = _("Move up: {label}", label=slot.label), _("Move down: {label}", label=slot.label)
    return h.li(
        h.input(
            value=slot.label,
            aria_label=_("Label: {label}", label=slot.label),
            on_change=lambda label: room.do.relabel(id, visible(label)),
        ),
        h.button("↑", on_click=lambda: room.do.move(id, -1), aria_label=up),
        h.button("↓", on_click=lambda: room.do.move(id, 1), aria_label=down),
        key=id,
        class_="editing",
    )


def card(room: Room[Plan], id: str, slot: Slot) -> h.Element:
    """Show a slot."""
    name = room.name_of(slot.holder, default=slot.name)

    async def take_or_free() -> None:
        question = _("{name} has {label}.", name=name, label=slot.label)
        if not slot.holder and await room.ask_name():
            room.do.take(id, room.me.name)
        elif slot.holder and await room.confirm(question, action):
            room.do.free(id, slot.holder)

    async def remove() -> None:
        if await room.confirm(_("Remove {label} for everybody?", label=slot.label), _("Remove")):
            room.do.remove(id)

    mine = slot.holder == room.me.id
    saved = room.state.slots.get(id)
    if slot != saved:
        look, holder = "waiting", _("waiting…")
    elif mine:
        look, holder = "mine", _("Yours, as {name}", name=name)
    elif slot.holder:
        look, holder = "taken", name
    else:
        # Translators: nobody has taken this slot.
        look, holder = "free", _("Free")
    if mine:
        action = _("Give back")
    elif slot.holder:
        action = _("Free it")
    else:
        action = _("Take")
    # Translators: what a screen reader calls a button. {action} is the text on it, such as "Take".
    spoken = _("{action}: {label}", action=action, label=slot.label)
    buttons = [h.button(action, on_click=take_or_free, aria_label=spoken)]
    if look == "free" and room.is_owner:
        spoken = _("Remove: {label}", label=slot.label)
        buttons.append(h.button("✕", on_click=remove, aria_label=spoken))
    texts = h.strong(slot.label), h.div(holder, class_="holder", aria_live="polite")
    may_change = room.can_write and (mine or not slot.holder or room.is_owner)
    return h.li(texts, buttons if saved and may_change else None, key=id, class_=look)


def missing_items(plan: Plan, other: Plan) -> Iterator[tuple[str, object]]:
    """Yield what only `other` has. A newer title or booking is not replaced."""
    if other.title not in ("", plan.title):
        text = _("Title: {title}", title=other.title)
        yield text, None if plan.title else Plan.rename(other.title)
    for id, slot in other.slots.items():
        if (now := plan.slots.get(id)) is None or slot.holder not in ("", now.holder):
            booked = _("{label}: {name}", label=slot.label, name=slot.name)
            text = booked if slot.holder else slot.label
            yield text, None if now and now.holder else Plan.restore(id, slot)


app = App(Plan, view, missing_items=missing_items)
