# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from msgspec import Struct
from wraft.core import Context, Refused, command
MAX_LENGTH = 80

class Slot(Struct, frozen=True):
    label: str
    holder: str = ''
    name: str = ''

class Plan(Struct):
    title: str = ''
    slots: dict[int, Slot] = {}

    @command
    def rename(self, context: Context, title: str) -> None:
        self.title = title.strip()[:MAX_LENGTH]

    @command
    def add(self, context: Context, number: int, label: str) -> None:
        if label.strip():
            self.slots.setdefault(number, Slot(label.strip()[:MAX_LENGTH]))

    @command
    def restore(self, context: Context, number: int, slot: Slot) -> None:
        if not self.slots.setdefault(number, slot).holder:
            self.slots[number] = slot

    @command
    def take(self, context: Context, number: int, name: str) -> None:
        if (slot := self.slots.get(number)) is None:
            raise Refused('What you wanted to take has been removed.')
        if slot.holder not in ('', context.sender):
            raise Refused(f'{slot.name} was faster: {slot.label} is taken.')
        self.slots[number] = Slot(slot.label, context.sender, name[:MAX_LENGTH])

    @command
    def free(self, context: Context, number: int, holder: str) -> None:
        if (slot := self.slots.get(number)) and slot.holder == holder:
            self.slots[number] = Slot(slot.label)

    @command
    def remove(self, context: Context, number: int) -> None:
        if not context.is_owner:
            raise Refused('Only the organiser can remove slots.')
        if (slot := self.slots.pop(number, None)) and slot.holder:
            raise Refused(f'{slot.name} has taken {slot.label} meanwhile, so it stays.')
