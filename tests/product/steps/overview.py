"""What "Your lists" says about waiting changes, and about a deletion."""

from tests.product.oracle import BrokenPromise, is_saved, managed_slots, rows_of, saved_facts
from tests.product.person import Person, pick
from tests.product.world import Element

_WAITING = "Changes wait here"


def _check(claim: str, *, holds: object) -> None:
    if not holds:
        raise BrokenPromise("the page tells the truth", claim)


def _has_stored_changes(person: Person, page: Element) -> bool:
    is_waiting = _WAITING in page.text_of("saving") or person.connectivity == "offline"
    has_unsaved = not all(row.is_saved for row in rows_of(page))
    return is_waiting and has_unsaved and not person.has_fragile_changes


async def look_for_waiting_changes(person: Person, _: int) -> None:
    """The overview must say that changes wait if the list did, and not if all were saved."""
    was_saved = is_saved(await person.app())
    await person.story.wait(3)
    page = await person.look()
    has_changes = _has_stored_changes(person, page)
    async with person.visiting("#overview"):
        is_marked = _WAITING in (await person.look()).text
    if has_changes:
        _check("the overview hides waiting changes", holds=is_marked)
        person.story.note(f"{person.name} is told that changes wait")
    elif was_saved and is_saved(page) and len(person.story.keys) == 1:
        _check("the overview invents waiting changes", holds=not is_marked)


async def delete_list(person: Person, number: int) -> None:
    """Delete the list or all lists from this browser, and act on what the question has said."""
    story = person.story
    await person.app()
    await story.wait(1)
    page = await person.look()
    has_changes = _has_stored_changes(person, page)
    is_on_server = story.must_be_on_server(person, page) and person.key == story.keys[-1]
    async with person.visiting("#overview"):
        overview = await person.look()
        lists = pick(overview.all(".rows")[:1], 0).all("delete")
        is_single = len(lists) == 1 and number % 2 == 0
        await person.click(pick(lists if is_single else overview.all("clear-storage"), 0))
        await story.wait(1)
        question = await person.look()
        said = question.text_of("question-text")
        await person.press("confirm")
        person.on_copy_destroyed()
        await story.wait(1)
        remains = (await person.look()).all("continue")
    _check("waiting changes go unannounced", holds=not has_changes or "wait here are lost" in said)
    if not (is_single and overview.find("old-links")):
        _check("a deleted list is still listed", holds=not remains)
    elif "An older copy stays" not in said and len(story.keys) == 2 and not story.is_forked:
        _check("an old link is still listed", holds=not remains)
    if not remains:
        await _check_nothing_is_left(person)
    if is_on_server:
        _check(f"the server's copy is not mentioned: {said}", holds="server" in said)
        if managed_slots(page):
            _check("an owner is not warned", holds="last owner" in said)
        await story.check_on_server(saved_facts(page), person.key)
        if field := question.find("owner-link"):
            await _check_owner_link(person, field.attributes["value"])


async def _check_nothing_is_left(person: Person) -> None:
    connectivity = person.connectivity
    await person.connect("offline")
    for key in person.story.keys:
        async with person.visiting(f"?shared#{key}/"):
            _check("a deleted list opens offline", holds=not rows_of(await person.look()))
    await person.connect(connectivity)


async def _check_owner_link(person: Person, link: str) -> None:
    await person.device.open("?shared" + link[link.index("#") :])
    await person.watch_for(is_saved)
    notice = (await person.app()).text_of("owner-notice")
    _check("the owner link does not keep the rights", holds="you are a guest" not in notice)
    person.story.note(f"{person.name} is an owner again")
