"""Runs a plan, then ends all faults and lets people follow the pages' advice until they agree."""

from __future__ import annotations

import asyncio
import io
import re
import shutil
import sqlite3
from collections import defaultdict
from collections.abc import Awaitable, Callable
from contextlib import closing, redirect_stdout, suppress
from itertools import count
from pathlib import Path
from typing import Any, get_args

from tests.product.bot import Bot, new_disk
from tests.product.oracle import (
    BrokenPromise,
    Oracle,
    claims_server,
    is_saved,
    refused_items,
    rows_of,
    saved_facts,
)
from tests.product.person import Person, Unavailable
from tests.product.plans import PEOPLE, Plan
from tests.product.steps import STEPS
from tests.product.stranger import Stranger
from tests.product.versions import (
    BROKEN,
    CLEANED,
    CORRECTED,
    EDITED,
    FIRST,
    FORKED,
    HEALED,
    MEDDLING,
    RANDOM,
    UNRELATED,
    UNSTORABLE,
    UPGRADED,
    WITH_LIBRARY,
    check_no_timer_fired,
    check_saved_file,
    versions_of,
)
from tests.product.world import Connectivity, Device, DishonestWorld, Element, LimitedServer, World
from wraft import cli
from wraft.core import Viewer
from wraft.core.memory import MemoryStorage
from wraft.keeper._sqlite import FILE_NAME
from wraft.transport.common import Kind
from wraft.transport.common.cluster_key import kind_of
from wraft.transport.keeper import view_key_of
from wraft.transport.keeper.frames import room_of
from wraft.transport.keeper.native import NativePlatform

_STEP = re.compile(r"(?:(\w+)\.)?([a-z]+)(\d*)(!?)")

# All times are in seconds.
_PAUSE = 1.2
_LONG_PAUSE = 7.0
"""Longer than a page waits before it offers a recovery."""
_DETECTION_TIME = 12.0
"""Longer than a page takes to notice a dead connection."""
_RECONNECT_TIME = 40
"""Longer than any backoff."""
_ROUNDS = 150
_TURNS = 8
"""How often everybody may have to open a list, one after the other, until all agree."""
_SIZE_LIMIT = 4000
"""Bytes. Eight long items exceed it, but not the short ones of a whole story."""
_DECEIVED = 4
"""How many viewers, and how many newcomers, a lying keeper gets to deceive."""

_BAD_SITES = {"fork": FORKED, "revert": FIRST, "random": RANDOM}
_CARELESS_SITES = {"meddle": MEDDLING, "slip": UNSTORABLE, "unrelated": UNRELATED}
_LIBRARY_SITES = {"library": WITH_LIBRARY, "upgrade": UPGRADED}
_CARELESS_BANNERS = "undone-change", "unstorable"
_SITE_LACKS_RELEASE = "which this site does not have"
_MIGRATE_FAILS = "cannot read the saved data"


class Story:
    """One run of a plan in a world, whose keeper stores its data in the folder `keeper`."""

    def __init__(self, plan: Plan, world: World, keeper: Path) -> None:
        self.world = world
        self.oracle = Oracle()
        self.keys: list[str] = []
        """The keys of the list's links, oldest first."""
        self.owner_secrets: dict[str, str] = {}
        """The secrets of the owner links that somebody has read, by key."""
        self.reached: set[str] = set()
        self.log: list[str] = []
        self.is_forked = False
        """Whether the keeper has lost data, or somebody has started over without the others."""
        self.has_size_limit = False
        self.orphaned: set[str] = set()
        """The links whose successor's key was wiped before any page had shown it."""
        self.skewed: set[Person] = set()
        """The people whose clocks have been wrong."""
        self._plan = plan
        self._keeper = keeper
        self.people = {name: Person(name, self) for name in PEOPLE}
        self._viewers: list[tuple[Device, str]] = []
        self._numbers = count(1)
        self._time = self._last_fault = 0.0
        self._is_server_healthy = True
        self._has_server_lied = self._takes_turns = False
        self._seen: dict[str, str] = {}
        self._deployed = self._released = FIRST
        self._shipped = {FIRST}
        self._false_reasons = {_SITE_LACKS_RELEASE, _MIGRATE_FAILS, *_CARELESS_BANNERS}
        """What no page may say, because the author has not done it."""
        self._bot: Bot | None = None
        self._bot_disks = defaultdict[str, dict[str, Any]](new_disk)

    async def run(self) -> None:
        """Carry out the plan.

        :raises BrokenPromise: the product has a bug
        """
        await self.world.server.start()
        creator = self.people["A"]
        creator.may_own = True
        await creator.device.open("" if self._plan.kind == "default" else f"#new-{self._plan.kind}")
        await self._expect(creator.device, lambda page: bool(page.find("saving")), "no dead end")
        await creator.look()
        if any(".own" in step for step in self._plan.steps):
            await creator.read_owner_secret()
        for step in self._plan.steps:
            self.note(step)
            await self._perform(*_STEP.findall(step)[0])
        self.note("The faults end.")
        await self._operate("start")
        self._ship("correct")
        await self._drive_bot("stop")
        for disk in self._bot_disks.values():
            self.oracle.on_disk_abandoned(repr(vars(disk["storage"])))
        for person in self.people.values():
            await person.connect("online")
            await person.do_free(0)
            await person.device.set_clock_error(0)
            await person.do_thaw(0)
        final = await self._take_turns() if self._takes_turns else None
        if final is None:
            for person in self.people.values():
                await person.do_open(0)
            if not self._shipped.isdisjoint({*_CARELESS_SITES.values(), UPGRADED}):
                await self._reload_all()
            if self._is_destroyed(await self._converge()):
                await self._check_destroyed()
                return
            for person in self.people.values():
                await person.do_add(0)
            final = await self._converge()
        self._note_disasters()
        self.oracle.check_outcome(final)
        await self._check_viewers(final)
        if self._released != FIRST:
            await creator.do_export(0)
        await self._check_nothing_uploaded()

    async def _perform(self, who: str, action: Any, number: str, hurry: str) -> None:
        if action == "turns":
            self._takes_turns = True
        elif not who:
            await self.wait(_LONG_PAUSE)
        elif who == "server":
            await self._operate(action)
        elif who == "author":
            self._ship(action)
        elif who == "bot":
            await self._drive_bot(action, int(number or 0))
        elif action in get_args(Connectivity):
            await self.people[who].connect(action)
        else:
            with suppress(Unavailable):
                step = STEPS.get(action) or getattr(Person, f"do_{action}")
                await step(self.people[who], int(number or 0))
                self.reached.add(f"step {action}")
        await self.wait(0.01 * 3 ** int(number or 0) if hurry else _PAUSE)

    def _ship(self, action: str) -> None:
        """Deploy the next release, the previous site, a bad one, or the newest that works."""
        if action in _BAD_SITES:
            self._released = HEALED
        elif action in {"slip", "unrelated"}:
            self._released = CLEANED
        elif action in _LIBRARY_SITES:  # No correction brings a library that nobody has run.
            has_older = action == "library" or WITH_LIBRARY in self._shipped
            self._released = WITH_LIBRARY if has_older else UPGRADED
        elif action == "release" or (action == "correct" and self._released == BROKEN):
            self._released += self._released < CORRECTED
        sites = _BAD_SITES | _CARELESS_SITES | _LIBRARY_SITES
        sites["older"] = max(self._deployed - 1, FIRST)
        number = sites.get(action, self._released)
        if number != self._deployed:
            self._deployed = number
            self.world.deploy(versions_of(self._plan.app)[number])
            self._on_shipped(number)
            self.on_fault()

    def _on_shipped(self, number: int) -> None:
        self._shipped.add(number)
        versions = versions_of(self._plan.app)
        if any(
            versions[version].releases - versions[self._deployed].releases
            for version in self._shipped
        ):
            self._false_reasons.discard(_SITE_LACKS_RELEASE)
        if self._deployed == BROKEN:
            self._false_reasons.discard(_MIGRATE_FAILS)
        if number == MEDDLING:
            self._false_reasons.discard("undone-change")
        if number in {UNSTORABLE, UNRELATED}:
            self._false_reasons.discard("unstorable")

    async def _drive_bot(self, action: str, route: int = 0) -> None:
        """With "resume" and "edited", the bot starts from what it stored in its earlier runs.

        With "worker", it has a `MemoryStorage` and the default settings, as in a web worker.
        """
        if action in {"add", "meddle"}:
            if self._bot is not None:
                if text := self.new_text() if action == "add" else "":
                    self.oracle.on_proposed(text, self.number_of(self._bot.key))
                self._bot.orders.put_nowait(text or route)
            return
        await self.world.stop_bot(kill=action == "kill")
        self._bot = None
        self.on_fault()
        newer = min(self._deployed + 1, CORRECTED)
        stored = {"resume": self._deployed, "edited": EDITED}
        fresh = {"start": self._deployed, "worker": self._deployed, "older": FIRST, "newer": newer}
        number = {**fresh, **stored}.get(action)
        if number is not None:
            if action == "newer":
                self._released = max(self._released, number)
            self._on_shipped(number)
            version, key = versions_of(self._plan.app)[number], self.keys[-1]
            disk = self._bot_disks[key] if action in stored else {}
            if action == "worker":
                disk = {"storage": MemoryStorage()}
            self._bot = Bot(
                version, key, self.oracle.on_acknowledged, disk, is_released=number != EDITED
            )
            self.world.start_bot(self._bot)

    async def _operate(self, action: str) -> None:
        server, folder, backup = self.world.server, self._keeper, self._keeper.with_name("backup")
        await self._check_nothing_uploaded()
        if action == "lie":
            await self._lie()
            return
        if action == "start" and isinstance(self.world, DishonestWorld):
            self.world.set_lying(lying=False)
        if action == "delete":
            self.on_disaster()
            with redirect_stdout(io.StringIO()) as output:
                cli.main(["keeper", "list", str(folder)])
                for copy in re.findall(r"@\w+", output.getvalue()):
                    cli.main(["keeper", "delete", str(folder), copy])
            return
        if action == "backup":
            backup.mkdir(exist_ok=True)
            with self._database(folder) as source, self._database(backup) as target:
                source.backup(target)
            return
        if (action == "start" and self._is_server_healthy) or (
            action == "restore" and not backup.exists()
        ):
            return
        if action == "limit" and isinstance(server, LimitedServer):
            server.set_size_limit(_SIZE_LIMIT)
            self.has_size_limit = True
        await server.stop()
        if action in {"wipe", "restore"}:
            self.on_disaster()
            shutil.rmtree(folder)
        if action == "restore":
            shutil.copytree(backup, folder)
        if action != "stop":
            await server.start(full=action == "fill")
        self._is_server_healthy = action not in {"stop", "fill"}
        self.on_fault()

    async def _lie(self) -> None:
        """Let the keeper mix histories from now on, starting with people who know none of them."""
        key = self.keys[-1]
        if not isinstance(self.world, DishonestWorld) or kind_of(key) is Kind.DEVICES:
            return
        for person in self.people.values():
            await person.do_close(0)
        self.on_disaster()
        self._has_server_lied = True
        self.world.set_lying(lying=True)
        for link in [await view_key_of(key, NativePlatform())] * _DECEIVED + [key] * _DECEIVED:
            device = self.world.new_device()
            await device.open(f"#{link}/")
            await self.wait(_PAUSE)
            self.note(f"    a visitor: {_summary(page := await device.look())}")
            self.oracle.check_one_history(page)
            await device.close()
        self.reached.add("claim: one history")

    def _database(self, folder: Path) -> closing[sqlite3.Connection]:
        return closing(sqlite3.connect(folder / FILE_NAME))

    # --- used by people ---------------------------------------------------------------------------

    async def wait(self, seconds: float) -> None:
        """Let time pass. Afterwards everybody looks at their page."""
        await self.world.wait(seconds)
        self._time += seconds
        for name, person in self.people.items():
            if (seen := _summary(page := await person.look())) != self._seen.get(name, ""):
                self._seen[name] = seen
                self.note(f"    {name} at {(person.key_shown() or person.key)[:4]}: {seen}")
                if any(reason in seen for reason in self._false_reasons):
                    raise BrokenPromise("the page tells the truth", seen)
                if UPGRADED in self._shipped and len(self.keys) == 1 and not self.is_forked:
                    person.check_nothing_hidden(page)
                if self.must_be_on_server(person, page):
                    await self._check_has_copy(person.key_shown() or person.key)
        if self.world.errors:
            raise BrokenPromise("no uncaught exception", self.world.errors[0])

    def note(self, text: str) -> None:
        self.log.append(f"{self._time:6.2f} {re.sub('x{9,}', '…', text)}")

    def note_reached(self, page: Element) -> None:
        self.reached.update(page.index)

    def new_text(self) -> str:
        return f"item{next(self._numbers)}"

    def number_of(self, key: str) -> int:
        if key not in self.keys:
            self.keys.append(key)
        return self.keys.index(key)

    def on_fault(self) -> None:
        self._last_fault = self._time

    def on_disaster(self) -> None:
        """The keeper has lost data, or somebody has started over without the others."""
        self.is_forked = True
        self.oracle.void_server_claims()
        for person in self.people.values():
            person.is_misinformed = True

    def must_be_on_server(self, person: Person, page: Element) -> bool:
        """Whether the page says so, and is to blame if that is false."""
        return claims_server(page) and not (person.is_misinformed or self._has_server_lied)

    @property
    def keeps_strict_library(self) -> bool:
        """Whether the corrected site will still refuse what the upgraded library refuses."""
        return self._released == UPGRADED

    @property
    def is_calm(self) -> bool:
        """Whether the pages have had time to notice everything that has gone wrong."""
        return self._time > self._last_fault + _DETECTION_TIME and all(
            person.is_present and person.connectivity == "online" and not person.is_full
            for person in self.people.values()
        )

    async def add_viewer(self, address: str, key: str) -> None:
        self._viewers.append((self.world.new_device(), key))
        await self._viewers[-1][0].open(address)

    async def start_stranger(self, victim: str, *, has_view_link: bool) -> Stranger:
        version = versions_of(self._plan.app)[self._deployed]
        viewer = Viewer(version.make_state())
        if has_view_link:
            key = await view_key_of(victim, NativePlatform())
            following = asyncio.create_task(self.world.follow(viewer, key))
            await self.wait(_PAUSE)
            following.cancel()
        stranger = Stranger(version, victim, viewer.configuration.metadata_by_name)
        self.world.start_bot(stranger)
        return stranger

    # --- promises that need an experiment ---------------------------------------------------------

    async def _expect(self, device: Device, holds: Callable[[Element], bool], promise: str) -> None:
        for _ in range(2 * _RECONNECT_TIME):
            self.note_reached(page := await device.look())
            if holds(page):
                return
            await self.wait(0.5)
        raise BrokenPromise(promise, f"the page shows {_summary(await device.look())}")

    async def check_on_server(self, facts: set[str], key: str) -> None:
        """Check that a newcomer gets these facts while nobody else is online."""
        for person in self.people.values():
            await person.do_crash(0)
        await self._operate("start")
        await self._drive_bot("kill")
        self._ship("correct")
        expected = self.oracle.still_wanted(facts)
        # The correction has replaced the strict library, whose refusals then replay differently.
        may_warn = UPGRADED in self._shipped and self._deployed == WITH_LIBRARY

        def has_list(page: Element) -> bool:
            is_on_server = "Saved on a server" in page.text_of("saving") or (
                may_warn and bool(page.find("accept-replay"))
            )
            return (
                is_on_server and expected <= saved_facts(page)
            ) or "made a new link for" in page.text

        newcomer = self.world.new_device()
        await newcomer.open(f"#{key}/")
        await self._expect(newcomer, has_list, "the page tells the truth")
        await newcomer.close()
        self.reached.add("claim: on a server")
        if self.is_forked:
            self.reached.add("claim: on a server after a disaster")

    async def check_survives_without(self, person: Person) -> None:
        other = next(other for other in self.people.values() if other is not person)
        await person.do_crash(0)
        text = await other.do_add(0)
        promise = "the page tells the truth"
        await self._expect(
            other.device,
            lambda page: text in saved_facts(page) or text in refused_items(page),
            promise,
        )
        self.reached.add("claim: any one can be closed")

    async def check_file(self, text: str, source: Element, person: Person) -> None:
        check_saved_file(text)
        if self._are_clocks_checked():
            check_no_timer_fired(text)
        self._ship("correct")
        key = person.key  # The page may move to a new link while the file is being opened.
        device, promise = self.world.new_device(), "a copy is complete"
        await device.open("#overview")
        await self._expect(device, lambda page: bool(page.find("open-file")), promise)
        await device.upload(text)
        expected = self.oracle.still_wanted(saved_facts(source))
        is_current = source.text_of("saving").startswith("Saved") and len(self.keys) == 1
        if MEDDLING in self._shipped and is_current and not self.is_forked:
            expected |= self.oracle.items_stored_by(person.name)  # The page may hide some.
        await self._expect(
            device,
            lambda page: bool(page.find("saving")) and expected <= saved_facts(page),
            promise,
        )
        self.check_kind((device.fragment or "").strip("#/"), key)
        await device.click((await device.look()).all("panel-toggle")[0])
        await self._expect(device, lambda page: bool(page.find("save-file")), promise)
        check_saved_file(await device.download((await device.look()).all("save-file")[0]) or "")
        await device.close()

    def _are_clocks_checked(self) -> bool:
        """Whether a wrong clock has always had a right one against it, and no ally.

        A device is alone in a devices-only list, and while it makes a new link or restores one.
        """
        is_kept = len(self.keys) == 1 and kind_of(self.keys[0]) is Kind.KEPT and not self.is_forked
        return len(self.skewed) <= (1 if is_kept else 0)

    def check_kind(self, copy: str, source: str) -> None:
        if kind_of(copy) is not kind_of(source):
            raise BrokenPromise("private", f"a copy of a {kind_of(source)} list has another kind")

    async def _is_stored(self, key: str) -> bool:
        room = room_of((await view_key_of(key, NativePlatform())).public_key)
        with self._database(self._keeper) as database:
            return (bytes.fromhex(room),) in database.execute("SELECT room FROM keeper_copies")

    async def _check_has_copy(self, key: str) -> None:
        """The part of `check_on_server` that disturbs nobody, and so can follow every claim."""
        if not await self._is_stored(key):
            raise BrokenPromise("the page tells the truth", "the keeper has no copy")

    async def _check_nothing_uploaded(self) -> None:
        for key in self.keys:
            if kind_of(key) is Kind.DEVICES and await self._is_stored(key):
                raise BrokenPromise("private", "the keeper stores a devices-only list")

    def _is_destroyed(self, page: Element) -> bool:
        is_orphaned = self.keys[-1] in self.orphaned and "made a new link for" in page.text
        return is_orphaned or bool(page.find("needs-sender") or page.find("only-borrowed"))

    async def _check_destroyed(self) -> None:
        """Nobody has the newest link's list. People must still be able to read what they had."""
        readable = ""
        for person in self.people.values():
            if button := (page := await person.look()).find("save-borrowed"):
                await self.check_file(await person.device.download(button) or "", page, person)
            for key in self.keys:
                await person.visit(key)
                await self.wait(_PAUSE)
                if "may be missing" in (await person.look()).text_of("saving"):
                    await self.wait(_LONG_PAUSE)  # A crashed tab shows its data after a recovery.
                    with suppress(Unavailable):
                        await person.do_force(0)
                    await self.wait(_PAUSE)
                readable += (await person.app()).text
                for button in (await person.look()).all("save-old-version"):
                    readable += await person.device.download(button) or ""
        self._note_disasters()
        self.oracle.check_remains(set(re.findall(r"item\d+", readable)))

    def _note_disasters(self) -> None:
        if self.is_forked:  # An older version has the items that were deleted later.
            self.oracle.deletions.clear()
        if self.is_forked or Kind.DEVICES in map(kind_of, self.keys):
            self.oracle.on_disaster()

    async def _check_viewers(self, final: Element) -> None:
        def is_honest(page: Element) -> bool:
            is_live = "Changes appear" in page.text_of("view-state")
            return not is_live or saved_facts(page) == saved_facts(final)

        for device, key in self._viewers:
            if key == self.keys[-1] or not self.is_forked:
                await self._expect(device, is_honest, "the page tells the truth")

    # --- the end ----------------------------------------------------------------------------------

    async def _reload_all(self) -> None:
        """Load the corrected site, because nothing makes a careless page update automatically."""
        for person in self.people.values():
            await person.look()  # A reload removes the messages.
            await person.do_reload(0)
        for device, _ in self._viewers:
            await device.reload()

    async def _converge(self) -> Element:
        """Return the list once everybody has it, saved and with no banner left, or nobody has."""
        people = list(self.people.values())
        pages: list[Element] = []
        for number in range(1, _ROUNDS):
            await self.wait(_PAUSE)
            pages = [await person.look() for person in people]
            have_one_link = all(person.key == self.keys[-1] for person in people)
            agree = all(saved_facts(page) == saved_facts(pages[0]) for page in pages)
            if have_one_link and agree and all(map(_is_settled, pages)):
                return pages[0]
            if number > _RECONNECT_TIME and all(map(self._is_destroyed, pages)):
                return pages[0]
            for person in people:
                with suppress(Unavailable):
                    await person.follow_advice()
            if number % 5 == 0:
                await self._decide(is_patient=bool(number % _RECONNECT_TIME))
        promise = "no silent fork" if all(map(_is_settled, pages)) else "no dead end"
        raise BrokenPromise(promise, " || ".join(map(_summary, pages)))

    async def _take_turns(self) -> Element | None:
        """Like `_converge`, but only one page is open at a time, and everybody adds an item.

        Returns None if the list needs them together: it is on devices only, or nobody has it.
        """
        people, pages = list(self.people.values()), list[Element]()
        for person in people:
            await person.do_close(0)
        for device, _ in self._viewers:
            await device.reload()
        to_add = {*people}
        for number in range(_TURNS):
            if kind_of(self.keys[-1]) is Kind.DEVICES:
                return None
            had_added = not to_add
            pages = [
                await self._take_turn(person, to_add, is_patient=number < 2) for person in people
            ]
            have_one_link = all(person.key == self.keys[-1] for person in people)
            agree = all(saved_facts(page) == saved_facts(pages[0]) for page in pages)
            if had_added and have_one_link and agree and all(map(_is_settled, pages)):
                self.reached.add("ending: by turns")
                return pages[0]
            if all(map(self._is_destroyed, pages)):
                return None
        promise = "no silent fork" if all(map(_is_settled, pages)) else "no dead end"
        raise BrokenPromise(promise, "by turns: " + " || ".join(map(_summary, pages)))

    async def _take_turn(self, person: Person, to_add: set[Person], *, is_patient: bool) -> Element:
        """Open the list alone, follow its advice, and return what it showed last."""
        await person.do_open(0)
        for number in range(1, 16):
            await self.wait(_PAUSE)
            with suppress(Unavailable):
                if not (_is_settled(await person.look()) and person.key == self.keys[-1]):
                    await person.follow_advice()
                    if number % 5 == 0:
                        await self._decide_alone(person, is_patient=is_patient)
                elif person in to_add:
                    await person.do_add(0)
                    to_add.remove(person)
                elif number > 1:
                    break
        page = await person.look()
        await person.do_close(0)
        return page

    async def _decide_alone(self, person: Person, *, is_patient: bool) -> None:
        page = await person.look()
        for button in ("switch-version", "copy-gone", "accept-replay")[: 2 if is_patient else 3]:
            if page.find(button):
                await person.press(button, "confirm")
                return
        if is_patient:
            return
        waits_for_devices = "Nobody else is connected" in page.text_of("saving")
        if page.find("new-cluster-options"):
            await person.press("new-cluster-options", "force-new-cluster", "confirm")
        elif waits_for_devices and not await self._is_stored(person.key):
            await person.do_force(0)  # Only the menu offers it within the first ten minutes.

    async def _decide(self, *, is_patient: bool) -> None:
        """Let one person make a decision that the group must agree on."""
        people = list(self.people.values())
        pages = [await person.look() for person in people]
        if any(page.find("split") for page in pages):
            rank = [
                ("server has this one" in page.text, page.text_of("saving").startswith("Saved"))
                for page in pages
            ]
            await self._switch_to(people[rank.index(max(rank))])
            return
        decisions: list[Callable[[Person], Awaitable[None]]] = [
            lambda person: person.press("copy-gone", "confirm"),
            lambda person: person.press("accept-replay", "confirm"),
            lambda person: person.do_force(0),
        ]
        for decide in decisions[: 1 if is_patient else None]:
            for person in people:
                with suppress(Unavailable):
                    await decide(person)
                    return

    async def _switch_to(self, chosen: Person) -> None:
        """Switch the others to this person's version, one at a time, as the dialog says."""
        others = [person for person in self.people.values() if person is not chosen]
        for person in others:
            await person.do_close(0)
        for person in others:
            await person.do_open(0)
            await self.wait(_LONG_PAUSE)
            with suppress(Unavailable):
                await person.app()
                await person.press("switch-version", "confirm")
                await self.wait(_PAUSE)


def _is_settled(page: Element) -> bool:
    asks = page.find(".banner") or page.text_of("question-title").startswith("Replace")
    return is_saved(page) and not asks


def _summary(page: Element) -> str:
    rows = ", ".join(row.facts[-1] + "?" * (not row.is_saved) for row in rows_of(page))
    names = "saving", "opening", "view-state", "error-text", "message", "question-text"
    texts = map(page.text_of, (*names, ".banner"))
    return " | ".join(filter(None, (rows, *texts, *filter(page.find, _CARELESS_BANNERS))))
