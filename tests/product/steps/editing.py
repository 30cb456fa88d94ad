"""Edits of a todo list that meet a double click, a partner or the keeper's size limit."""

from tests.product.oracle import BrokenPromise, claims_server, is_saved, rows_of
from tests.product.person import GLANCE, Person, Unavailable, pick
from tests.product.world import Element, KeyboardDevice

_LONGEST_TITLE = 500
_MOST_ITEMS = 12
"""More items of that length than the story's size limit allows."""


def _texts(page: Element) -> list[str]:
    return [row.text for row in rows_of(page)]


async def undo_twice(person: Person, _: int) -> None:
    """Delete two items, and double-click Undo. Only the second may come back."""
    first = pick(_texts(await person.app()), 0)
    await person.do_delete(0)
    if f"Deleted “{first}”" not in (await person.look()).text_of(".undo"):
        raise Unavailable
    await person.do_delete(0)
    offer = pick((await person.look()).all(".undo"), 0)
    if f"“{first}”" in offer.text:
        raise Unavailable
    # The page drops a second click that hits another control, so only this one can get it.
    for _ in range(2):
        await person.click(offer.all("<button")[0])
    for row in rows_of(await person.look()):
        if row.text == first and not row.element.matches(".failed"):
            raise BrokenPromise("exactly once", f"a double click on Undo also restored {first}")


async def move_above_deleted_item(person: Person, number: int) -> None:
    """Move an item up while offline, above one that a partner deletes. It must stay in place."""
    others = [other for other in person.story.people.values() if other is not person]
    partner = pick([other for other in others if other.is_present], 0)
    theirs, page = await partner.app(), await person.app()
    order = _texts(page)
    is_shared = is_saved(page) and is_saved(theirs) and order == _texts(theirs)
    if not (is_shared and page.find(".todo-list") and isinstance(person.device, KeyboardDevice)):
        raise Unavailable
    place = pick(range(1, len(order) - 1), number)
    connectivity = person.connectivity
    await person.connect("dead")
    try:
        person.story.note(f"{person.name} moves {order[place]} above {order[place - 1]}")
        await person.device.press_key(rows_of(page)[place].element.all(".view")[0], "Alt+ArrowUp")
        await partner.do_delete(len(order) - place)
        await person.story.wait(1)
    finally:
        await person.connect(connectivity)
    deleted = order.pop(place - 1)
    await person.watch_for(lambda page: is_saved(page) and deleted not in _texts(page))
    await person.story.wait(2)
    shown = [text for text in _texts(await person.look()) if text in order]
    if shown != [text for text in order if text in shown]:
        raise BrokenPromise("the intended item", f"{order} has become {shown}")


async def fill_and_delete(person: Person, _: int) -> None:
    """Add long items until one is refused. There must be a warning, and deleting must make room."""
    page = await person.app()
    if not (person.story.has_size_limit and page.find(".todo-list") and claims_server(page)):
        raise Unavailable
    added: list[str] = []
    try:
        while not page.find(".failed"):
            if len(added) == _MOST_ITEMS:
                raise BrokenPromise("the page tells the truth", "the size limit is not enforced")
            field = pick(pick(page.all("<form"), 0).all("<input"), 0)
            added.append(await person.enter(field, length=_LONGEST_TITLE))
            page = await _outcome(person)
        is_refused = added[-1] in page.text_of(".failed")
        if is_refused and not page.find("keeper-space"):
            raise BrokenPromise("the page tells the truth", "a full list shows no warning")
    finally:
        for text in added:
            await _remove(person, text)
    text = await person.do_add(0)
    page = await _outcome(person)
    if text in page.text_of(".failed") or page.find("keeper-space"):
        raise BrokenPromise("no dead end", "deleting has made no room")


async def _outcome(person: Person) -> Element:
    """Return the page once no change is pending. Only a fault may keep one waiting."""
    await person.story.wait(2)
    try:
        return await person.watch_for(lambda page: not page.find(".pending"))
    except Unavailable:
        if "The server does not save" in (await person.look()).text_of("saving"):
            raise BrokenPromise("no dead end", "a full list accepts no more changes") from None
        raise


async def _remove(person: Person, text: str) -> None:
    await person.story.wait(GLANCE)
    for row in rows_of(await person.look()):
        if row.text == text:
            person.oracle.on_removed(text)
            await person.click(pick(row.element.all(".discard") or row.element.all(".destroy"), 0))
