"""The dialog "Add what is missing" offers only what the State would accept from its user."""

from __future__ import annotations

import pytest

from booking.page import missing_items
from booking.state import Plan, Slot
from tests.unit.web.shell.browser import CounterApp, Devices
from wraft.core.host import Contents, Timeline
from wraft.web.app import PageOptions


@pytest.mark.parametrize("is_owner", [True, False])
async def test_only_an_organiser_is_offered_the_bookings_of_others(
    devices: Devices, monkeypatch: pytest.MonkeyPatch, *, is_owner: bool
) -> None:
    monkeypatch.setattr(CounterApp, "make_state", lambda _: Plan())
    monkeypatch.setattr(CounterApp, "refresh", lambda _: None)
    monkeypatch.setattr(CounterApp, "options", PageOptions(missing_items))
    organiser = await devices.add(bootstrap=True)
    for label in "Ladder", "Drill":
        await organiser.app.member.do.add(label, id=label)
    window = await devices.add(as_owner=is_owner)
    room = window.app.member
    await window.until(lambda: len(room.state.slots) == 2 and room.is_owner == is_owner)
    slots = Slot("Ladder", room.me.id, "Ada"), Slot("Drill", "ben", "Ben"), Slot("Saw")
    old = Plan(slots={slot.label: slot for slot in slots})
    window.session.earlier_versions.keep(lambda: Contents(old, Timeline(), {}), "replaced")

    await window.click("add-old-version")
    await window.until(lambda: window.page.is_shown("confirm"))
    question = str(window.page.tags("p"))
    assert ["Ladder: Ada" in question, "Drill: Ben" in question] == [True, is_owner]
    await window.click("confirm")
    await window.until(lambda: not room.changes)
    names = [slot.name for slot in room.state.slots.values()]
    assert (names, window.messages) == (["Ada", "Ben", ""] if is_owner else ["Ada", ""], [])
