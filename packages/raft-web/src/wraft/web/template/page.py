"""Draws the list. It runs in the browser."""

from typing import Any

from wraft.web.app import Member
from wraft.web.elements import listen, make
from wraft.web.template.state import Add, Items


class ListPage:
    """The frame around it invites people, and says where the data is saved."""

    name = "my-app"

    def make_state(self) -> Items:
        """Return a new, empty state."""
        return Items()

    def mount(self, member: Member, root: Any) -> None:
        """Draw the page. Called once."""
        self.member = member
        self.list = make("ul", "")
        self.entry = make("input", "", placeholder="Something new", aria_label="Something new")
        form = make("form", "", self.entry, make("button", "", "Add"))
        listen(form, "submit", self.on_submit)
        root.append(make("main", "", make("h1", "", "My app"), self.list, form))
        self.refresh()

    def refresh(self) -> None:
        """Show the state, and changes that wait for others. Called after each change."""
        items = self.member.optimistic_state.items
        self.list.replaceChildren(*(make("li", "", item.text) for item in items.values()))

    def on_submit(self, event: Any) -> None:
        """Propose a command. When a majority has it, every window applies it."""
        event.preventDefault()
        if self.entry.value.strip():
            self.member.propose(Add(self.entry.value.strip()))
            self.entry.value = ""
