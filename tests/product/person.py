"""A person with a device, who uses only what the page offers. Each `do_` method is a step."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from typing import TYPE_CHECKING

from tests.product.oracle import (
    BrokenPromise,
    Row,
    check_refusals_are_admitted,
    check_who_is_who,
    claims_server,
    name_on,
    refused_items,
    rows_of,
    saved_facts,
)
from tests.product.world import Connectivity, Element, ScriptedDevice
from wraft.transport.common import Durability
from wraft.transport.common.cluster_key import durability_of

if TYPE_CHECKING:
    from tests.product.story import Story


GLANCE = 0.06
"""Seconds between two actions of one step."""
READING_TIME = 0.8
"""Seconds. Longer than a double tap."""
_WRONG_SECRET = "0" * 24


class Unavailable(Exception):
    """The page does not offer the next action, so the step ends."""


def pick[T](choices: Sequence[T], number: int) -> T:
    """Count from the end, because the newest items are the likeliest to be in flight."""
    if not choices:
        raise Unavailable
    return choices[-1 - number % len(choices)]


def dialog_of(page: Element) -> Element | None:
    """Return the dialog in front."""
    shown = [dialog for dialog in page.all("<dialog") if dialog.text]
    return next(
        (dialog for dialog in shown if dialog.matches(".question")), shown[-1] if shown else None
    )


class Person:
    def __init__(self, name: str, story: Story) -> None:
        self.name = name
        self.device = story.world.new_device()
        self.key = ""
        """The link that this person opens next time."""
        self.connectivity: Connectivity = "online"
        self.is_frozen = self.is_full = False
        self._is_visiting = False
        """The tab shows a separate list, which is not the subject of the story."""
        self.has_fragile_changes = False
        self._has_said_name = False
        self._names = {name}
        """Whom this person has confirmed to be."""
        self.may_own = False
        """This person has created the list, or has opened its owner link."""
        self.personal_link = ""
        """The part from the `#` on, if this person has saved it."""
        self.is_misinformed = False
        """The page's claim about the server is older than a disaster, which it may not know of."""
        self._replaced = ""
        """The last link that this person has begun to replace."""
        self._unannounced = ""
        """The link that this person has just made, until the page shows its list."""
        self._has_left = False
        """This person has been outside the page, and so may have sent its address."""
        self._unsent = ""
        """The link that this person has replaced before having any chance to send it."""
        self.story = story
        self.oracle = story.oracle

    @property
    def is_present(self) -> bool:
        return self.device.fragment is not None and not self.is_frozen

    async def look(self) -> Element:
        if not self.is_present:
            return Element("html")
        page = await self.device.look()
        self.story.note_reached(page)
        if (key := self.key_shown()) and not self._is_visiting:
            if self.key and key not in self.story.keys:
                self.oracle.on_new_link(*map(self.story.number_of, (self.key, key)))
                self._unannounced = "" if self.key == self._unsent else key
            if key == self._unannounced and page.find("saving"):
                self._unannounced = ""
                if not page.find("link-is-new"):
                    raise BrokenPromise("the page tells the truth", "a new link is not announced")
            self.key = key
            check_who_is_who(page, self._names, may_own=self.may_own)
            check_refusals_are_admitted(page)
            self.oracle.on_page(self.name, page, self.story.number_of(key))
            self.is_misinformed &= claims_server(page)
            if self.story.must_be_on_server(self, page) and key == self.story.keys[-1]:
                self.oracle.on_server_claim(page)
            self.has_fragile_changes = "Only this tab has them" in page.text_of("message")
        return page

    def check_nothing_hidden(self, page: Element) -> None:
        """Check that a page which says "Saved" still shows what it has shown as saved."""
        if page.text_of("saving").startswith("Saved") and not self._is_visiting:
            for text in sorted(self.oracle.items_stored_by(self.name) - saved_facts(page)):
                if text not in {row.text for row in rows_of(page)}:
                    raise BrokenPromise("acknowledged, or loudly refused", f"{text} has vanished")

    def key_shown(self) -> str:
        found = re.match("#([0-9a-f]{32})", self.device.fragment or "")
        return found[1] if found else ""

    async def press(self, *selectors: str) -> None:
        for selector in selectors:
            page = await self.look()
            await self.click(pick((dialog_of(page) or page).all(selector)[:1], 0))

    async def click(self, button: Element) -> None:
        page = await self.look()
        self.story.note(f"{self.name} presses {button.name or button.text or button.attributes}")
        question = page.text_of("question-title") if button.name == "confirm" else ""
        if button.text in {"Undo", "Add it"} or button.matches(".retry"):
            self.oracle.on_restoring(self.name, may_own=self.may_own)
        if button.text == "Add it":
            self.oracle.on_merge(page)
        if question.startswith("Delete"):  # It has warned that this is permanent.
            self.oracle.on_version_deleted(self.name)
        if question.startswith("Keep the"):  # It has warned that saved items may be missing.
            self.oracle.on_replay_accepted(page)
        is_alone = button.name == "make-link" and page.find("without-the-others")
        if is_alone or question.startswith(("Restore from", "Continue with", "Replace")):
            self.story.on_disaster()
        await self.device.click(button)
        await self.story.wait(GLANCE)

    async def choose(self, entry: str) -> None:
        """Press an entry of the menu."""
        await self._open_menu()
        await self.press(entry)

    async def _open_menu(self) -> Element:
        if not (await self.app()).find(".panel"):
            await self.press("panel-toggle")
        return await self.look()

    async def app(self) -> Element:
        """Come to the page, and get any dialogs out of the way."""
        await self.do_open(0)
        for _ in range(6):
            page = await self.look()
            if (dialog := dialog_of(page)) is None:
                if name_on(page) in {"", self.name}:
                    return page
                await self.press("own-person")
                await self._stop_posing()
            elif dialog.find("own-name"):
                await self._say_name(dialog)
            else:
                await self.click(dialog.all("<button")[-1])
        raise Unavailable

    async def _say_name(self, dialog: Element) -> None:
        self._has_said_name = True
        await self.device.enter(dialog.all("own-name")[0], self.name)
        await self.story.wait(GLANCE)
        if (await self.look()).text_of("confirm-person") == f"I am {self.name}":
            await self.confirm_person()

    async def confirm_person(self) -> None:
        await self.story.wait(READING_TIME)
        await self.press("confirm-person")
        await self.story.wait(READING_TIME)

    async def _stop_posing(self) -> None:
        await self.press("other-person")
        await self.story.wait(READING_TIME)
        await self.press("confirm-leaving")

    async def _row(self, number: int, control: str) -> tuple[Row, Element]:
        row = pick([row for row in rows_of(await self.app()) if row.element.find(control)], number)
        return row, row.element.all(control)[0]

    def _typed(self, fact: str, replaces: str = "") -> None:
        self.story.note(f"{self.name} enters {fact}")
        self.oracle.on_typed(fact, self.name, self.story.number_of(self.key), replaces=replaces)

    async def enter(self, field: Element, replaces: str = "", *, length: int = 0) -> str:
        text = self.story.new_text().ljust(length, "x")
        before = (await self.look()).text_of("message")
        self._typed(text, replaces)
        await self.device.enter(field, text)
        await self._note_refusal(text, before)
        return text

    async def _note_refusal(self, fact: str, before: str) -> None:
        """A device that has stopped refuses a change immediately."""
        messages = (await self.look()).text_of("message")
        if messages != before and "not saved" in messages:
            self.oracle.on_removed(fact)

    # --- the list ---------------------------------------------------------------------------------

    async def do_add(self, _: int) -> str:
        return await self.enter(pick((await self.app()).all("<form"), 0).all("<input")[0])

    async def do_early(self, number: int) -> None:
        """Add an item before Python starts. With an odd number, close the page immediately."""
        if not isinstance(self.device, ScriptedDevice):
            raise Unavailable
        await self.do_close(0)
        self.key, text = self.key or self.story.keys[-1], self.story.new_text()
        if not await self.device.open_and_enter(f"?shared#{self.key}/", text):
            raise Unavailable
        self._typed(text)
        self.story.note(f"{self.name} was done before Python starts")
        if number % 2:
            await self.device.close()

    async def do_edit(self, number: int) -> None:
        """Edit an item. That answers a conflict like "Keep mine", whose note stays in sight."""
        row, label = await self._row(number, "<label")
        await self.device.click(label, double=True)
        field = pick((await self.look()).all(".edit"), 0)
        if "Keep mine" in (note := row.element.text_of(".note")):
            for theirs in re.findall(r"item\d+", note):
                self.oracle.on_removed(theirs)
        await self.enter(field, replaces=row.text)

    async def do_tick(self, number: int) -> None:
        row, box = await self._row(number, ".toggle")
        if not (row.mark or box.attributes.get("disabled")):
            before = (await self.look()).text_of("message")
            self._typed(f"{row.text}: done")
            await self.click(box)
            await self._note_refusal(f"{row.text}: done", before)

    async def do_delete(self, number: int) -> None:
        row, _ = await self._row(number, "<button")
        buttons = row.element.all("<button")
        button = pick(
            [button for button in buttons if button.matches(".destroy") or button.text == "✕"], 0
        )
        self.oracle.on_removed(row.text)
        await self.click(button)
        if button.text == "✕":
            await self.press("confirm")
        elif "not saved" not in (await self.look()).text_of("message"):
            self.oracle.on_deleted(row.text)

    async def do_undo(self, _: int) -> None:
        offer = pick((await self.app()).all(".undo"), 0)
        if offer.text.startswith("Changed"):
            self.oracle.on_edit_undone(re.findall(r"item\d+", offer.text)[0], self.name)
        await self.click(offer.all("<button")[0])

    async def do_book(self, number: int) -> None:
        row, _ = await self._row(number, ".free")
        before = (await self.look()).text_of("message")
        self._typed(f"{row.text}: {self.name}")
        await self.click(row.element.all("<button")[0])
        page = await self.app()
        if not self._has_said_name and not rows_of(page):
            # The page is restarting. It did not get to ask for the name that a booking needs.
            self.oracle.on_removed(f"{row.text}: {self.name}")
        elif rows_of(page) and not name_on(page):  # Nobody has confirmed who this is.
            self.oracle.on_removed(f"{row.text}: {self.name}")
        await self._note_refusal(f"{row.text}: {self.name}", before)

    async def do_meddle(self, number: int) -> None:
        """Press a careless author's button, whose handler modifies the state."""
        await self.click(pick((await self.app()).all("meddle"), number))

    async def do_bloat(self, _: int) -> None:
        """Make so many changes that every member takes a snapshot."""
        await self.click(pick((await self.app()).all("bloat"), 0))

    # --- the shell --------------------------------------------------------------------------------

    async def do_answer(self, number: int) -> None:
        """Press any button of a banner, and any button of the question that it opens."""
        await self.do_open(0)
        page = await self.look()
        if not page.find("confirm"):
            page = await self.app()
            banners = [banner for banner in page.all(".banner") if banner.name != "owner-notice"]
            buttons = [button for banner in banners for button in banner.all("<button")]
            others = page.all("try-again") + page.all(".retry")
            await self._answer(page, pick(buttons + others, number))
        await self.press("cancel" if number == 3 else "confirm")

    async def _answer(self, page: Element, button: Element) -> None:
        """Press a button. "Keep mine" deliberately replaces the text that is quoted next to it."""
        for row in rows_of(page):
            if button.text == "Delete anyway" and row.element.find(".retry") is button:
                self.oracle.on_removed(row.text)
        for note in page.all(".note"):
            if button.text == "Keep mine" and note.find(".retry") is button:
                for theirs in re.findall(r"item\d+", note.text):
                    self.oracle.on_removed(theirs)
        await self.click(button)

    async def do_force(self, _: int) -> None:
        await self.choose("force-new-cluster")
        await self.press("confirm")

    async def do_remove(self, number: int) -> None:
        page = await self._open_menu()
        await self.click(pick(page.all("remove"), number))
        await self.press("confirm")

    async def do_link(self, _: int) -> None:
        await self._replace_link("new-link")

    async def do_kind(self, _: int) -> None:
        await self._replace_link("change-kind")

    async def do_share(self, number: int) -> None:
        """Answer the question before the first link. After "yes", leave as soon as it appears."""
        await self.app()
        await self.press("invite")
        if number == 3:
            await self.press("choose-devices")
            return
        self._replaced = key = self.key
        if not self._has_left and (await self.look()).find("choose-kept"):
            self._unsent = key
        await self.press("choose-kept")
        page = await self.watch_for(lambda page: self.key != key and bool(page.find("code")))
        self.story.note(f"{self.name} gets a link. {page.text_of('link-is-new')}")
        if not page.find("together"):
            await self.do_crash(0)
            await self.story.check_on_server(saved_facts(page), self.key)

    async def do_resume(self, _: int) -> None:
        """Move a paused list to the server."""
        await self.app()
        await self.press("kept-link")
        self._replaced = self.key
        await self.press("make-link")

    async def _replace_link(self, button: str) -> None:
        await self.app()
        key = self.key
        await self.press("invite")
        if (await self.look()).find("choose-devices"):
            await self.press("choose-devices")
        await self.press(button)
        self._replaced = key
        await self.press("make-link")

    async def read_owner_secret(self) -> None:
        await self.choose("for-owners")
        for field in (await self.look()).all("owner-link"):
            key, _, secret = field.attributes["value"].partition("#")[2].partition("/owner=")
            self.story.owner_secrets[key] = secret
        await self.press("close-owner-link")

    async def do_keep(self, _: int) -> None:
        """Follow the advice to keep the owner link."""
        await self.app()
        await self.press("keep-owner-link", "close-owner-link")

    async def do_own(self, _: int) -> None:
        """Open the owner link. After a new link, that takes an owner who can send it."""
        key, known = self.key or self.story.keys[-1], self.story.owner_secrets
        for person in self.story.people.values():
            if key not in known and person.may_own and person.key_shown() == key:
                with suppress(Unavailable):
                    await person.read_owner_secret()
        await self.do_close(0)
        self.may_own = True
        await self.device.open(f"?shared#{key}/owner={known.get(key, _WRONG_SECRET)}")

    async def do_follow(self, _: int) -> None:
        await self.visit(self.story.keys[-1])

    async def do_old(self, number: int) -> None:
        await self.visit(pick(self.story.keys[:-1], number))

    async def do_export(self, _: int) -> None:
        """Save a file, and open it on a new device."""
        page = await self._open_menu()
        if text := await self.device.download(pick(page.all("save-file"), 0)):
            await self.story.check_file(text, page, self)
        elif "file could not be made" in (message := (await self.look()).text_of("message")):
            raise BrokenPromise("a copy is complete", message)

    async def do_version(self, _: int) -> None:
        """Restore a daily version, and return to the list."""
        await self.choose("earlier-versions")
        await self.press("restore-version")
        self._is_visiting = True
        try:
            await self.press("confirm")
            await self.story.wait(1)
            self.story.check_kind(self.key_shown(), self.key)
        finally:
            await self.do_close(0)
            self._is_visiting = False

    async def do_recall(self, _: int) -> None:
        """Add what is missing from the newest of the earlier versions."""
        await self.choose("earlier-versions")
        await self.press("add-version", "confirm")

    async def do_view(self, _: int) -> None:
        await self.app()
        await self.press("invite", "link-to-view")
        link = pick((await self.look()).all("invite-link"), 0).attributes["value"]
        await self.story.add_viewer(link[link.index("#") :], self.key)

    async def do_trust(self, _: int) -> None:
        """Act on what the status bar claims."""
        page = await self.look()
        if self.story.must_be_on_server(self, page):
            await self.do_crash(0)
            await self.story.check_on_server(saved_facts(page), self.key)
        elif "Any one can be closed" in page.text_of("saving") and self.story.is_calm:
            await self.story.check_survives_without(self)
        else:
            raise Unavailable

    async def do_leave(self, number: int) -> None:
        """Crash as soon as the page says it can be closed; with an even number, offline."""
        await self.watch_for(claims_server)
        if number % 2 == 0:
            await self.connect("offline")
        await self.do_trust(0)

    async def do_rush(self, _: int) -> None:
        """Add an item, and act on the status bar at the very moment that both say it is saved."""
        text = await self.do_add(0)
        page = await self.watch_for(
            lambda page: text in saved_facts(page) and page.text_of("saving").startswith("Saved")
        )
        if claims_server(page):
            await self.do_trust(0)
        else:
            await self.do_crash(0)
            await self.do_wipe(0)
            self.story.reached.add("claim: on devices")

    async def watch_for(self, holds: Callable[[Element], bool]) -> Element:
        for _ in range(1500):
            if holds(page := await self.look()):
                return page
            await self.story.wait(0.01)
        raise Unavailable

    # --- mistaken and mischievous guests ----------------------------------------------------------

    async def do_name(self, _: int) -> None:
        await self._open_name_dialog()
        await self.app()

    async def _open_name_dialog(self) -> Element:
        await self.do_open(0)
        await self.story.wait(READING_TIME)
        if not (await self.look()).find("own-name"):
            await self.app()
            await self.press("own-person")
        return await self.look()

    async def _pick_somebody(self, number: int) -> str:
        """Tap a name that the page offers, and return it."""
        page = await self._open_name_dialog()
        button = pick(
            [option for option in page.all("known-person") if option.text != self.name], number
        )
        await self.click(button)
        return button.text

    async def do_mistap(self, number: int) -> None:
        """Double-tap somebody else's name, and then enter the right one."""
        await self._pick_somebody(number)
        if not pick((await self.look()).all("confirm-person"), 0).attributes.get("disabled"):
            await self.press("confirm-person")
        await self.do_name(0)

    async def do_pose(self, number: int) -> None:
        """Claim to be somebody else, which only an owner may, and look into another list."""
        name = await self._pick_somebody(number)
        if self.may_own:
            self._names.add(name)
        await self.confirm_person()
        _, elsewhere = await self._glimpse("#new-devices")
        check_who_is_who(elsewhere, {self.name}, may_own=True)
        await self.do_open(0)
        await self.story.wait(READING_TIME)
        if (await self.look()).find("show-request"):
            await self.press("show-request")
            await self.story.wait(READING_TIME)
            await self.press("withdraw-request")
        await self.press("own-person")
        if not (await self.look()).find("own-name"):
            await self._stop_posing()
            if name_on(await self.look()) == name:
                raise BrokenPromise("who is who", f"{self.name} cannot stop being {name}")
        await self.app()
        if not self.is_full:
            await self.story.wait(READING_TIME)
            self._names = {self.name}

    async def do_usurp(self, number: int) -> None:
        """Make up an owner link, and look for what only owners are offered."""
        await self.do_close(0)
        key = self.key or self.story.keys[-1]
        guesses = f"&owner#{key}/", f"#{key}/owner=", f"#{key}/owner={_WRONG_SECRET}"
        await self.device.open("?shared" + pick(guesses, number))
        await self.story.wait(READING_TIME)
        await self.choose("for-owners")
        await self.press("close-owner-link")

    # --- other sites, which can redirect to any address -------------------------------------------

    async def do_lure(self, number: int) -> None:
        """Visit a list that claims to succeed this person's. It must be offered nothing."""
        async with self._strangers_list(has_view_link=bool(number % 2)) as (_, page):
            for offer in page.all("left-behind") + page.all("old-version"):
                raise BrokenPromise("private", f"a stranger's list is offered: {offer.text}")

    async def do_plant(self, number: int) -> None:
        """Visit a stranger's list or a new one. The app's address must not lead there later."""
        if number < 2:
            async with self._strangers_list(has_view_link=False) as (planted, _):
                pass
        else:
            planted, _ = await self._glimpse(("#new-kept", "#new-devices")[number % 2])
        if planted and planted == (await self._glimpse(""))[0]:
            raise BrokenPromise("private", "the app opens a list that was only visited")

    @asynccontextmanager
    async def _strangers_list(self, *, has_view_link: bool) -> AsyncIterator[tuple[str, Element]]:
        victim = self.key or self.story.keys[-1]
        stranger = await self.story.start_stranger(victim, has_view_link=has_view_link)
        try:
            yield await self._glimpse(f"?shared#{stranger.key}/owner={_WRONG_SECRET}")
        finally:
            stranger.may_leave.set()

    async def _glimpse(self, address: str) -> tuple[str, Element]:
        """Open an address, touch nothing, and close it. Returns the key and the page shown."""
        async with self.visiting(address):
            return self.key_shown(), await self.look()

    @asynccontextmanager
    async def visiting(self, address: str) -> AsyncIterator[None]:
        """Open an address that is not the subject of the story, and close it afterwards."""
        await self.do_close(0)
        self._is_visiting = True
        try:
            await self.device.open(address)
            await self.story.wait(3)
            yield
        finally:
            await self.do_close(0)
            self._is_visiting = False

    # --- the device -------------------------------------------------------------------------------

    async def visit(self, key: str) -> None:
        await self.do_close(0)
        self.key = key
        await self.do_open(0)

    async def do_open(self, _: int) -> None:
        if self.is_frozen:
            await self.do_thaw(0)
        if self.device.fragment is None:
            await self.do_tab(0)

    async def do_tab(self, _: int) -> None:
        if self.has_fragile_changes:
            raise Unavailable
        self.is_frozen, self._has_left = False, True
        await self.device.open(f"?shared#{self.key or self.story.keys[-1]}/")

    async def _leave(self) -> None:
        self._has_left = True
        await self.look()
        if self.has_fragile_changes:
            self.oracle.on_copy_destroyed(self.name, only_pending=True)
        self.is_frozen = self.has_fragile_changes = self.is_misinformed = False
        self.story.on_fault()

    async def do_close(self, _: int) -> None:
        await self._leave()
        await self.device.close()

    async def do_crash(self, _: int) -> None:
        await self._leave()
        await self.device.close(crash=True)

    async def do_kill(self, number: int) -> None:
        seconds = (0.6, 2, 5, 39)[number]  # the range measured in Firefox and Chromium
        await self._leave()
        is_lossy = durability_of(self.story.keys[0]) is Durability.BROWSER
        self.oracle.on_killed(self.name, seconds, only_pending=not is_lossy)
        await self.device.kill(seconds)

    async def do_reload(self, _: int) -> None:
        self._has_left = True
        await self.do_open(0)
        self.story.on_fault()
        await self.device.reload()

    async def do_freeze(self, _: int) -> None:
        await self.look()
        self.is_frozen = True
        await self.device.set_frozen(frozen=True)

    async def do_thaw(self, _: int) -> None:
        self.is_frozen = False
        self.story.on_fault()
        await self.device.set_frozen(frozen=False)

    async def do_wipe(self, _: int) -> None:
        await self.do_close(0)
        await self.device.wipe()
        self.is_full = False
        self.on_copy_destroyed()

    def on_copy_destroyed(self) -> None:
        if self._replaced == self.story.keys[-1]:
            self.story.orphaned.add(self._replaced)
        self.oracle.on_copy_destroyed(self.name)

    async def do_fill(self, _: int) -> None:
        self.is_full = True
        await self.device.set_storage_full(full=True)

    async def do_free(self, _: int) -> None:
        self.is_full = False
        self.story.on_fault()
        await self.device.set_storage_full(full=False)

    async def do_skew(self, number: int) -> None:
        self.story.skewed.add(self)
        await self.device.set_clock_error((-3600, 90_000, -4e7, 4e7)[number])

    async def connect(self, connectivity: Connectivity) -> None:
        self.connectivity = connectivity
        self.story.on_fault()
        await self.device.set_connectivity(connectivity)

    # --- after the faults -------------------------------------------------------------------------

    async def follow_advice(self) -> None:
        """Accept whatever the page offers that loses nothing."""
        page = await self.look()
        if page.text_of("question-title").startswith("Replace the copy"):
            await self.press("confirm")
        page = await self.app()
        offers = "try-again", "open-new-link", "rejoin", "add-left-behind", "decline-link"
        notices = "dismiss-owner-notice", "dismiss-mismatch", "dismiss-request"
        for name in *offers, "use-update", *notices, "dismiss-demotion", "dismiss-personal-link":
            if page.find(name):
                await self.press(name)
                return
        if self.key != self.story.keys[-1]:
            await self.do_follow(0)
        elif "eload" in page.text_of("problem") or page.find("undone-change"):
            await self.device.reload()
        elif page.find(".retry"):
            await self._answer_refusal(page)
        elif page.find("old-version") and page.text_of("saving").startswith("Saved"):
            await self.press("add-old-version", "confirm")
        elif page.find("show-request"):
            await self._seek_consent(page)
        elif page.find("answer-request") and not await self._is_anybody_asking():
            await self.press("answer-request", "decline-request")

    async def _answer_refusal(self, page: Element) -> None:
        """Try again, unless the app's own rule forbids the change."""
        for note in page.all(".note"):
            if self.story.keeps_strict_library and refused_items(note):
                await self.click(pick(note.all(".discard"), 0))
                return
        await self._answer(page, page.all(".retry")[0])

    async def _is_anybody_asking(self) -> bool:
        pages = [await person.look() for person in self.story.people.values()]
        return any(page.find("show-request") for page in pages)

    async def _seek_consent(self, page: Element) -> None:
        """Tell the code to somebody who can confirm this person, or else withdraw the request."""
        is_honest = f"confirmed as {self.name}." in page.text_of("own-request")
        await self.press("show-request")
        await self.story.wait(READING_TIME)
        code = (await self.look()).text_of("request-code")
        for other in self.story.people.values():
            asked = (await other.look()).text_of("person-request")
            if is_honest and code and f"continue as {self.name}." in asked:
                await other.app()
                await other.press("answer-request")
                await other.device.enter(pick((await other.look()).all("typed-code"), 0), code)
                await self.story.wait(READING_TIME)
                return
        await self.press("withdraw-request")
