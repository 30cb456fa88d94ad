"""What all windows agree on: the slots, and who has each of them. Runs on any Python."""

from typing import ClassVar

from msgspec import Struct

from wraft.core import Context

MAX_LENGTH = 80


class Rename(Struct, frozen=True, tag="rename"):
    """Change the title of the plan."""

    title: str


class Add(Struct, frozen=True, tag="add"):
    """Add a free slot."""

    label: str


class Take(Struct, frozen=True, tag="take"):
    """Take a slot, unless somebody else has it. Since version 1, its holder changes the name."""

    slot: int
    holder: str  # the id of the member that takes it
    name: str  # of the person, for the others


class GiveBack(Struct, frozen=True, tag="give_back"):
    """Free a slot that `holder` has."""

    slot: int
    holder: str


class Remove(Struct, frozen=True, tag="remove"):
    """Remove a slot that nobody has."""

    slot: int


Command = Rename | Add | Take | GiveBack | Remove


class Slot(Struct, frozen=True):
    """Something that one person can have. It is free while `holder` is empty."""

    label: str
    holder: str = ""
    name: str = ""


class Plan(Struct):
    """The replicated state: the slots by number, in the order in which they were added."""

    state_version: ClassVar[int] = 1  # A plan uses it once all its windows have this code.
    title: str = ""
    slots: dict[int, Slot] = {}
    last: int = 0

    def apply(self, command: Command, context: Context = Context(version=1)) -> Slot | None:  # noqa: B008 - only read
        """Apply `command`, and return its slot as it is afterwards.

        All members apply the commands in the same order. So if two people take a slot at the same
        moment, both get the same answer: the slot of the first one.
        """
        if isinstance(command, Rename):
            self.title = command.title.strip()[:MAX_LENGTH]
            return None
        if isinstance(command, Add):
            label = command.label.strip()[:MAX_LENGTH]
            if not label:
                return None
            self.last += 1
            self.slots[self.last] = Slot(label)
            return self.slots[self.last]
        slot = self.slots.get(command.slot)
        if slot is None:
            return None
        is_holder = (
            context.version >= 1 and isinstance(command, Take) and slot.holder == command.holder
        )
        if isinstance(command, Take) and (is_holder or not slot.holder):
            slot = Slot(slot.label, command.holder, command.name)
        elif isinstance(command, GiveBack) and slot.holder == command.holder:
            slot = Slot(slot.label)
        elif isinstance(command, Remove) and not slot.holder:
            return self.slots.pop(command.slot)
        self.slots[command.slot] = slot
        return slot

    def lacks(self, other: "Plan") -> list[tuple[str, Command | None]]:
        """Return the slots and bookings that only `other` has, with the commands that add them."""
        numbers = {slot.label: number for number, slot in self.slots.items()}
        found: list[tuple[str, Command | None]] = []
        for slot in other.slots.values():
            text = f"{slot.label}: {slot.name}" if slot.holder else slot.label
            if (number := numbers.get(slot.label)) is None:
                found.append((text, Add(slot.label)))
            elif slot.holder and slot not in self.slots.values():
                is_free = not self.slots[number].holder
                found.append((text, Take(number, slot.holder, slot.name) if is_free else None))
        return found
