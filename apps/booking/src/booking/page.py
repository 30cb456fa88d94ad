"""Renders the plan. Each slot is a card with one button."""

from collections.abc import Iterator

from booking.state import MAX_LENGTH, Plan, Slot
from wraft.web import App, Room
from wraft.web import html as h


def view(plan: Plan, room: Room[Plan]) -> h.Element:
    """Show the plan."""
    room.set_title(plan.title, (slot.label for slot in plan.slots.values()))
    hint = "Who takes what?"
    example = "A seat, a tool, a time"
    name = h.input(value=plan.title, on_change=room.do.rename, placeholder=hint, aria_label="Title")
    entry = h.input(name="label", placeholder=example, aria_label="New slot", maxlength=MAX_LENGTH)
    form = h.form(entry, h.button("Add"), on_submit=room.do.add)
    empty = "Name the plan, add what people can take, then invite them."
    return h.main(
        h.h1((h.span(plan.title, aria_hidden="true"), name) if room.can_write else plan.title),
        h.ul((card(room, id, slot) for id, slot in plan.slots.items()), class_="slots"),
        not plan.slots and h.p(empty if room.can_write else "The plan is still empty."),
        room.can_write and form,
        class_="booking",
    )


def card(room: Room[Plan], id: str, slot: Slot) -> h.Element:
    """Show a slot."""
    name = room.name_of(slot.holder, default=slot.name)

    async def take_or_free() -> None:
        if not slot.holder and await room.ask_name():
            room.do.take(id, room.me.name)
        elif slot.holder and await room.confirm(f"{name} has {slot.label}.", action):
            room.do.free(id, slot.holder)

    async def remove() -> None:
        if await room.confirm(f"Remove {slot.label} for everybody?", "Remove"):
            room.do.remove(id)

    mine = slot.holder == room.me.id
    saved = room.state.slots.get(id)
    if slot != saved:
        look = "waiting"
    elif mine:
        look = "mine"
    elif slot.holder:
        look = "taken"
    else:
        look = "free"
    labels = {"waiting": "waiting…", "mine": f"Yours, as {name}", "free": "Free"}
    holder = labels.get(look, name)
    if mine:
        action = "Give back"
    elif slot.holder:
        action = "Free it"
    else:
        action = "Take"
    buttons = [h.button(action, on_click=take_or_free, aria_label=f"{action}: {slot.label}")]
    if look == "free" and room.is_owner:
        buttons.append(h.button("✕", on_click=remove, aria_label=f"Remove: {slot.label}"))
    texts = h.strong(slot.label), h.div(holder, class_="holder", aria_live="polite")
    may_change = room.can_write and (mine or not slot.holder or room.is_owner)
    return h.li(texts, buttons if saved and may_change else None, key=id, class_=look)


def missing_items(plan: Plan, other: Plan) -> Iterator[tuple[str, object]]:
    """Yield what only `other` has. A newer title or booking is not replaced."""
    if other.title not in ("", plan.title):
        yield f"Title: {other.title}", None if plan.title else Plan.rename(other.title)
    for id, slot in other.slots.items():
        if (now := plan.slots.get(id)) is None or slot.holder not in ("", now.holder):
            text = f"{slot.label}: {slot.name}" if slot.holder else slot.label
            yield text, None if now and now.holder else Plan.restore(id, slot)


app = App(Plan, view, missing_items=missing_items)
