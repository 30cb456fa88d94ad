"""Renders the list. WRaft adds a frame that invites people and shows where the data is saved."""

from wraft.web import App, Room
from wraft.web import html as h
from wraft.web._tools.template.state import Item, Items


def view(state: Items, room: Room[Items]) -> h.Element:
    """Return the page's elements. Called after every change."""
    return h.main(
        h.h1("My app"),
        h.ul(row(room, id, item) for id, item in state.items.items()),
        h.form(
            h.input(name="text", placeholder="Something new", aria_label="Something new"),
            h.button("Add"),
            on_submit=room.do.add,  # receives the field as `text`
        ),
    )


def row(room: Room[Items], id: str, item: Item) -> h.Element:
    """Show one item."""
    return h.li(item.text, h.button("Remove", on_click=lambda: room.do.remove(id)), key=id)


app = App(Items, view)
