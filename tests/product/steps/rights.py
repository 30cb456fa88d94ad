"""Who may act as whom: personal links, former owners and freed slots."""

from tests.product.oracle import BrokenPromise, is_saved, managed_slots, name_on, saved_facts
from tests.product.person import READING_TIME, Person, Unavailable, pick

_ANSWER_TIME = 5
"""Seconds. Longer than a change takes on a slow network."""


async def save_personal_link(person: Person, _: int) -> None:
    if name_on(await person.app()) != person.name:
        raise Unavailable
    await person.watch_for(is_saved)
    await person.press("own-person", "show-personal-link")
    link = pick((await person.look()).all("personal-link"), 0).attributes["value"]
    person.personal_link = link[link.index("#") :]
    await person.press("cancel-person")


async def open_personal_link(person: Person, _: int) -> None:
    """The current link must need nobody's consent. The oracle checks what an old one shows."""
    story, key = person.story, person.personal_link[1:].partition("/")[0]
    if not key:
        raise Unavailable
    await _open(person, key, person.personal_link)
    page = await person.look()
    if key == story.keys[-1] and is_saved(page) and not (story.is_forked or person.is_full):
        if name_on(page) != person.name:
            raise BrokenPromise("who is who", f"the personal link of {person.name} does not work")
        story.note(f"{person.name} is recognized")


async def reuse_old_secret(person: Person, number: int) -> None:
    """Append somebody else's old secret to the new link. The oracle checks who the page shows."""
    key = person.story.keys[-1]
    links = [other.personal_link for other in person.story.people.values() if other is not person]
    link = pick([link for link in links if link and key not in link], number)
    await _open(person, key, f"#{key}/{link.partition('/')[2]}")


async def _open(person: Person, key: str, fragment: str) -> None:
    await person.do_close(0)
    person.key = key
    await person.device.open(f"?shared{fragment}")
    await person.story.wait(READING_TIME)
    await person.watch_for(lambda page: bool(page.find("confirm-person")) or is_saved(page))
    await person.story.wait(READING_TIME)
    if (await person.look()).find("confirm-person"):
        await person.confirm_person()
    await person.story.wait(_ANSWER_TIME)


async def act_as_former_owner(person: Person, number: int) -> None:
    """Free or remove a slot under the old link, and add that change to the new one as a guest."""
    story, slots = person.story, managed_slots(await person.app())
    if person.key == story.keys[-1] or story.is_forked:
        raise Unavailable
    row = pick(slots, number)
    fact, is_answered = row.facts[-1], False
    try:
        await person.click(row.element.all("<button")[-1])
        await person.press("confirm")
        await person.do_follow(0)
        await person.watch_for(lambda page: is_saved(page) and bool(page.find("add-left-behind")))
        if managed_slots(page := await person.app()):
            raise Unavailable
        await person.press("add-left-behind")
        await story.wait(_ANSWER_TIME)
        after = await person.watch_for(is_saved)
        is_answered = True
    finally:
        if not is_answered:  # They may add it as an owner later.
            person.oracle.on_removed(fact)
    if fact in person.oracle.still_wanted(saved_facts(page)) - saved_facts(after):
        raise BrokenPromise("who is who", f"the former owner {person.name} has removed {fact}")


async def free_slot(person: Person, number: int) -> None:
    """Press "Free it". The oracle then lets only an owner or its holder restore the booking."""
    row = pick([row for row in managed_slots(await person.app()) if row.mark], number)
    booking = row.facts[-1]
    person.oracle.on_removed(booking)
    await person.click(row.element.all("<button")[0])
    await person.press("confirm")
    await person.app()  # The change waits while the page asks for a name.
    await person.watch_for(lambda page: is_saved(page) and booking not in saved_facts(page))
    person.oracle.on_deleted(booking)
