"""The plan as a page. Each slot is a card with one button."""

from typing import Any

from js import confirm

from booking.state import MAX_LENGTH, Add, Command, GiveBack, Plan, Remove, Rename, Slot, Take
from wraft.web.app import Room
from wraft.web.dom import JsElement
from wraft.web.elements import listen, make, update_children


class BookingPage:
    """`wraft.web.app` says when the shell calls the public methods."""

    def make_state(self) -> Plan:
        return Plan()

    def refusal(self, command: Command, result: Slot | None) -> str:
        if isinstance(command, Take) and result is None:
            return "Somebody has removed what you wanted to take."
        if result is None or result.holder in {"", getattr(command, "holder", "")}:
            return ""
        return f"{result.name} was faster: {result.label} is taken."

    def missing_items(self, state: Plan, other: Plan) -> list[tuple[str, Command | None]]:
        return state.lacks(other)

    def mount(self, member: Room[Any], root: JsElement) -> None:
        self._member = member
        self._mine: set[str] | None = None
        self._event = ""  # what has happened to a slot of this person
        limit, hint = str(MAX_LENGTH), "Who takes what?"
        self._title = make("input", "title", placeholder=hint, aria_label="Title", maxlength=limit)
        listen(self._title, "change", lambda _: self._propose(Rename(self._title.value)))
        hint = "A seat, a tool, a time"
        self._entry = make("input", "", placeholder=hint, aria_label="New slot", maxlength=limit)
        form = make("form", "add", self._entry, make("button", "", "Add"))
        listen(form, "submit", self._on_add)
        self._news = make("p", "news", role="status")
        self._list = make("ul", "slots")
        listen(self._list, "click", self._on_click)
        hint = make("p", "hint", "Name the plan, add what people can take, then invite them.")
        title = make("h1", "", self._title)
        root.append(make("main", "booking", title, self._news, self._list, hint, form))
        self.refresh()

    def refresh(self) -> None:
        self._follow_name()
        plan, saved = self._member.optimistic_state, self._member.state.slots
        self._member.set_title(plan.title, (slot.label for slot in plan.slots.values()))
        if not self._title.matches(":focus"):
            self._title.value = plan.title
        me = self._member.me.id
        cards = (draw(key, slot, saved.get(key), me) for key, slot in plan.slots.items())
        update_children(self._list, *cards, focus=self._entry)
        mine = {slot.label for slot in saved.values() if slot.holder == me}
        for label in mine ^ (mine if self._mine is None else self._mine):
            self._event = f"{label} is {'yours' if label in mine else 'no longer yours'}."
        self._mine = mine
        refused = dict.fromkeys(str(one.error) for one in self._member.changes if one.error)
        news = " ".join([*refused, self._event]).strip()
        if self._news.textContent != news:  # A screen reader reads it at each change.
            self._news.textContent = news

    def _follow_name(self) -> None:
        me = self._member.me
        for number, slot in self._member.optimistic_state.slots.items():
            if slot.holder == me.id and slot.name != me.name:
                self._member.propose(Take(number, me.id, me.name))

    def _propose(self, command: Command) -> None:
        self._event = ""
        for change in self._member.changes:
            self._member.discard(change)  # The person has read why. Those that wait stay.
        self._member.propose(command)

    def _on_add(self, event: Any) -> None:
        event.preventDefault()
        if self._entry.value.strip():
            self._propose(Add(self._entry.value))
            self._entry.value = ""

    def _on_click(self, event: Any) -> None:
        if not event.target.matches("button") or event.detail > 1:
            return  # A double click would give back what it has taken.
        number, me = int(event.target.value), self._member.me
        slot = self._member.optimistic_state.slots.get(number, Slot(""))
        if event.target.matches(".remove"):
            if confirm(f"Remove {slot.label} for everybody?"):
                self._propose(Remove(number))
        elif not slot.holder:
            self._propose(Take(number, me.id, me.name))
        elif slot.holder == me.id or confirm(f"{slot.name} has this. Free it anyway?"):
            self._propose(GiveBack(number, slot.holder))


def draw(number: int, slot: Slot, saved: Slot | None, me: str) -> Any:
    """Make the card of a slot. It is not `saved` while a change of it waits."""
    mine = slot.holder == me
    look = "waiting" if slot != saved else "mine" if mine else "taken" if slot.holder else "free"
    yours = f"Yours, as {slot.name}"
    holder = {"waiting": "waiting…", "mine": yours, "taken": slot.name, "free": "Free"}[look]
    action = "Give back" if mine else "Free it" if slot.holder else "Take"
    value, label = str(number), slot.label
    button = make("button", "", action, value=value, aria_label=f"{action}: {label}")
    remove = make("button", "remove", "✕", value=value, aria_label=f"Remove: {label}")
    button.hidden = saved is None  # Until a new slot is saved, its number may change.
    remove.hidden = saved is None or bool(slot.holder)
    texts = make("strong", "", label), make("span", "holder", holder)
    return make("li", look, *texts, button, remove, id=f"slot-{number}")
