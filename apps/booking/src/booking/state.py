"""What all windows agree on: the slots, and who has each of them."""

from msgspec import Struct

from wraft.core import NEW_ID, Context, Refused, command

MAX_LENGTH = 80


class Slot(Struct, frozen=True):
    """Something that one person can have. It is free while `holder` is empty."""

    label: str
    holder: str = ""  # a person's id
    name: str = ""


class Plan(Struct):
    """The replicated state. Its owners are the organisers."""

    title: str = ""
    slots: dict[str, Slot] = {}
    notices: dict[str, list[str]] = {}
    """By person, what an organiser has done to their slots, until they have read it."""
    freed: dict[str, str] = {}
    """By slot, the last person from whom an organiser has taken it."""

    @command
    def rename(self, context: Context, title: str) -> None:
        require_organiser(context)
        self.title = checked(title)

    @command
    def add(self, context: Context, label: str, id: str = NEW_ID) -> None:
        require_organiser(context)
        if label.strip():
            self.slots.setdefault(id, Slot(checked(label)))

    @command
    def relabel(self, context: Context, id: str, label: str) -> None:
        require_organiser(context)
        if not (label := checked(label)):
            raise Refused("A slot needs a label.")
        if (slot := self.slots.get(id)) and slot.label != label:
            self.slots[id] = Slot(label, slot.holder, slot.name)
            # i18n
            self._notify(slot.holder, f"Your slot “{slot.label}” is now called “{label}”.")

    @command
    def move(self, context: Context, id: str, places: int) -> None:
        """Move a slot down, or up if `places` is negative."""
        require_organiser(context)
        if id in self.slots:
            order = list(self.slots)
            place = max(0, order.index(id) + places)
            order.remove(id)
            order.insert(place, id)
            self.slots = {slot_id: self.slots[slot_id] for slot_id in order}

    @command
    def restore(self, context: Context, id: str, slot: Slot) -> None:
        """Bring back a slot, or its booking, from another version of the plan."""
        if (current := self.slots.get(id)) is None:
            require_organiser(context)
            self.slots[id] = slot
        elif not current.holder:
            if slot.holder != context.sender and not context.is_owner:
                raise Refused("Only the organiser can book a slot for somebody else.")
            if self.freed.get(id) == slot.holder and not context.is_owner:
                raise Refused(f"The organiser has freed {current.label}.")
            self.slots[id] = Slot(current.label, slot.holder, slot.name)

    @command
    def take(self, context: Context, id: str, name: str) -> None:
        if (slot := self.slots.get(id)) is None:
            raise Refused("What you wanted to take has been removed.")
        if slot.holder not in ("", context.sender):
            raise Refused(f"{slot.name} was faster: {slot.label} is taken.")
        self.slots[id] = Slot(slot.label, context.sender, name[:MAX_LENGTH])
        if self.freed.get(id) == context.sender:
            del self.freed[id]

    @command
    def free(self, context: Context, id: str, holder: str) -> None:
        if context.sender != holder and not context.is_owner:
            raise Refused("Only the organiser can free somebody else's slot.")
        if (slot := self.slots.get(id)) and slot.holder == holder:  # not a later holder's
            self.slots[id] = Slot(slot.label)
            if context.sender != holder:
                self.freed[id] = holder
                # i18n
                self._notify(holder, f"The organiser has freed your slot “{slot.label}”.")

    @command
    def remove(self, context: Context, id: str) -> None:
        if not context.is_owner:
            raise Refused("Only the organiser can remove slots.")
        if (slot := self.slots.pop(id, None)) and slot.holder:
            raise Refused(f"{slot.name} has taken {slot.label} meanwhile, so it stays.")
        self.freed.pop(id, None)

    @command
    def dismiss(self, context: Context, notice: str) -> None:
        if notice in self.notices.get(context.sender, ()):
            self.notices[context.sender].remove(notice)

    def _notify(self, person: str, notice: str) -> None:
        if person and notice not in self.notices.setdefault(person, []):
            self.notices[person].append(notice)


def checked(text: str) -> str:
    """Return a text without its surrounding blanks. The error quotes it, so that it is not lost."""
    text = text.strip()
    if len(text) > MAX_LENGTH:
        raise Refused(f"Shorten this to {MAX_LENGTH} characters; it has {len(text)}: “{text}”")
    return text


def require_organiser(context: Context) -> None:
    """Refuse a guest's command."""
    if not context.is_owner:
        raise Refused("Only the organiser can change the plan.")
