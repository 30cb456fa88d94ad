# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from msgspec import Struct
from wraft.core import NEW_ID
from wraft.core import Context
from wraft.core import Refused
from wraft.core import command
MAX_LENGTH = 80

class Slot(Struct, frozen=True):
    label: str
    holder: str = ''
    name: str = ''

class Plan(Struct):
    title: str = ''
    slots: dict[str, Slot] = {}

    @command
    def rename(self, context: Context, title: str) -> None:
        self.title = title.strip()[:MAX_LENGTH]

    @command
    def add(self, context: Context, label: str, id: str=NEW_ID) -> None:
        if label.strip():
            self.slots.setdefault(id, Slot(label.strip()[:MAX_LENGTH]))

    @command
    def restore(self, context: Context, id: str, slot: Slot) -> None:
        if not self.slots.setdefault(id, slot).holder:
            self.slots[id] = slot

    @command
    def take(self, context: Context, id: str, name: str) -> None:
        if (slot := self.slots.get(id)) is None:
            raise Refused('What you wanted to take has been removed.')
        if slot.holder not in ('', context.sender):
            raise Refused(f'{slot.name} was faster: {slot.label} is taken.')
        self.slots[id] = Slot(slot.label, context.sender, name[:MAX_LENGTH])

    @command
    def free(self, context: Context, id: str, holder: str) -> None:
        if context.sender != holder and (not context.is_owner):
            raise Refused("Only the organiser can free somebody else's slot.")
        if (slot := self.slots.get(id)) and slot.holder == holder:
            self.slots[id] = Slot(slot.label)

    @command
    def remove(self, context: Context, id: str) -> None:
        if not context.is_owner:
            raise Refused('Only the organiser can remove slots.')
        if (slot := self.slots.pop(id, None)) and slot.holder:
            raise Refused(f'{slot.name} has taken {slot.label} meanwhile, so it stays.')
