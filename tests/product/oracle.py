"""The product's promises, checked against what the pages show and what people have done.

Every text that anybody types is unique, so a text identifies a change. A *fact* is a text that the
list must end up with: an item, or a booking or a tick, which are written as "item: who".
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import combinations
from math import inf
from typing import NamedTuple

from tests.product.world import Element

_BOT = "bot"
_NO_ROOM = r"not saved: there is no room for more\. [^.]*\. It contained “(\w+)”"
_UNDECIDED = "Connecting…", "Saving…"
_UNCONFIRMED = "Checking the newest changes…"
"""With this, the page calls nothing saved."""
_STORING_TIME = 0.25
"""Seconds within which a pending change must be on disk."""
_FOR_OWNERS = "owner-link", "new-link", "change-kind", "choose-kept", "kept-link"


class BrokenPromise(Exception):
    """The arguments are the promise and the evidence."""


class Row(NamedTuple):
    """An item of todo, or a slot of booking."""

    text: str
    mark: str  # who has booked it, or "done"
    is_saved: bool
    element: Element

    @property
    def facts(self) -> list[str]:
        return [self.text, f"{self.text}: {self.mark}"] if self.mark else [self.text]


def rows_of(page: Element) -> list[Row]:
    listing = page.find(".todo-list") or page.find(".slots")
    if listing is None:
        return []
    rows = []
    for row in listing.all("<li"):
        mark = "done" if row.matches(".completed") else ""
        if row.matches(".mine") or row.matches(".taken"):
            mark = row.text_of(".holder").removeprefix("Yours, as ")
        is_saved = not any(map(row.matches, (".pending", ".failed", ".waiting")))
        rows.append(Row(row.text_of("<label") or row.text_of("<strong"), mark, is_saved, row))
    return rows


def saved_facts(page: Element) -> set[str]:
    return {fact for row in rows_of(page) if row.is_saved for fact in row.facts}


def refused_items(page: Element) -> list[str]:
    return re.findall(r"The library refuses (item\d+)", page.text)


def claims_server(page: Element) -> bool:
    return "You can close this page" in page.text_of("saving")


def is_saved(page: Element) -> bool:
    """Whether the bar and all rows say so."""
    return page.text_of("saving").startswith("Saved") and all(row.is_saved for row in rows_of(page))


def check_refusals_are_admitted(page: Element) -> None:
    """Check that the bar does not let people leave a refused change, which may be out of sight."""
    if claims_server(page) and page.find(".failed"):
        raise BrokenPromise("the page tells the truth", f"unsaved: {page.text_of('.failed')}")


def name_on(page: Element) -> str:
    """Return who the bar says that its user is, or "". A name here is its own initial."""
    return page.text_of("own-person").removeprefix("You")


def managed_slots(page: Element) -> list[Row]:
    """Return the slots whose last button frees or removes them, which only an owner is offered."""
    return [row for row in rows_of(page) if row.element.text.endswith(("Free it", "✕"))]


def check_who_is_who(page: Element, names: set[str], *, may_own: bool) -> None:
    """Check that a page calls its user by one of their names, and offers no more than is theirs."""
    who, rows = " or ".join(sorted(names)), rows_of(page)
    shown = {name_on(page), *(row.mark for row in rows if row.element.matches(".mine"))}
    for name in sorted(shown - names - {""}):
        raise BrokenPromise("who is who", f"{who} has become {name}")
    if may_own:
        return
    for control in filter(page.find, _FOR_OWNERS):
        raise BrokenPromise("who is who", f"the guest {who} is offered {control}")
    for slot in page.all(".taken") + page.all(".free"):
        if slot.text_of("<button") not in {"", "Take"}:
            raise BrokenPromise("who is who", f"the guest {who} can free or remove {slot.text}")


def _claimed_copies(page: Element) -> int:
    """Return how many devices have every saved row, if the status bar is to be believed."""
    bar = page.text_of("saving")
    if found := re.search(r"Saved on (\d+) devices", bar):
        return int(found[1])
    return 2 if "can be closed" in bar else int(bar.startswith("Saved"))


@dataclass
class _Fact:
    author: str
    link: int
    """The number of the link under which it was typed."""
    holders: dict[str, float] = field(default_factory=dict)
    """The people whose devices have it, either pending or saved, and since when."""
    limit: str = "every copy was destroyed"
    """The documented limit that applies if no holder is left."""
    witnesses: set[str] = field(default_factory=set)
    """The people whose own copies have shown it as saved."""
    was_saved: bool = False
    is_at_risk: bool = False
    """Only the holders may have it: after a disaster, or while it is "Saved on this device"."""
    is_described: bool = False
    """A status bar has said more than `_UNDECIDED`. It is drawn later than the list."""
    is_withdrawn: bool = False
    """Somebody who saw it removed it, or its author was shown a refusal."""
    claimed_copies: int = 0
    """The most devices that a status bar has claimed for it."""
    destroyed_copies: int = 0
    """How many devices have lost data since that claim, whether or not they had it."""
    is_on_server: bool = False
    """A status bar has said so since the last disaster or new link."""

    def lose_copy(self, person: str) -> None:
        self.holders.pop(person, None)
        self.destroyed_copies += 1

    def check_claims(self, text: str) -> None:
        """Call this if the fact is lost, which is never excused while a claimed copy is left."""
        if self.is_on_server or self.destroyed_copies < self.claimed_copies:
            place = "a server" if self.is_on_server else f"{self.claimed_copies} devices"
            raise BrokenPromise("the page tells the truth", f"{text} was not saved on {place}")


class Oracle:
    def __init__(self) -> None:
        self.limits = Counter[str]()
        """How often each documented limit has excused a loss."""
        self._facts: dict[str, _Fact] = {}
        self._predecessors: dict[str, str] = {}
        self._merges = Counter[str]()
        """How often each text was added from another version."""
        self._older_links: dict[int, set[int]] = {0: set()}
        self._lists: set[frozenset[str]] = set()
        """The items that people's pages have shown together, saved or not."""
        self.deletions: set[str] = set()
        """The items and bookings that must stay deleted, because nothing has brought them back."""
        self._last_deletion = -inf

    # --- what people did --------------------------------------------------------------------------

    def on_typed(self, fact: str, person: str, link: int, *, replaces: str = "") -> None:
        self._facts.setdefault(fact, _Fact(person, link)).holders[person] = time.monotonic()
        self.deletions.discard(fact)
        if replaces:
            self._predecessors[fact] = replaces
            self.on_removed(replaces)

    def on_proposed(self, fact: str, link: int) -> None:
        """A bot stores nothing, so its change counts only once it is acknowledged or shown."""
        self._facts[fact] = _Fact(_BOT, link)

    def on_acknowledged(self, fact: str) -> None:
        self._facts[fact].was_saved = self._facts[fact].is_described = True

    def on_removed(self, fact: str) -> None:
        if fact in self._facts:
            self._facts[fact].is_withdrawn = True

    def on_deleted(self, fact: str) -> None:
        self.deletions.add(fact)
        self._last_deletion = time.monotonic()

    def on_restoring(self, person: str, *, may_own: bool) -> None:
        """Somebody may bring back what was deleted, but a guest no booking of somebody else."""
        self.deletions = {
            fact for fact in self.deletions if not may_own and fact.partition(": ")[2] not in person
        }

    def on_edit_undone(self, old: str, person: str) -> None:
        for new, predecessor in self._predecessors.items():
            if predecessor == old and self._facts[new].author == person:
                self.on_removed(new)

    def on_merge(self, page: Element) -> None:
        """Somebody has agreed to "Add what is missing?" on this page."""
        question = page.text_of("question-text")
        texts = set(re.findall(r"“(item\d+)”", question))
        if re.search(r"and \d+ more", question):
            texts |= self._facts.keys() - saved_facts(page)
        self._merges.update(texts)

    def _allowed_duplicates(self, text: str) -> int:
        """Todo gives a merged item a new id if the two versions disagree about its title."""
        was_edited = text in self._predecessors or text in self._predecessors.values()
        return self._merges[text] if was_edited else 0

    def on_new_link(self, old: int, new: int) -> None:
        """Two successors of one link are peers: people may copy items from either to the other."""
        self._older_links[new] = {old, *self._older_links[old]}
        self.void_server_claims()

    def void_server_claims(self) -> None:
        for fact in self._facts.values():
            fact.is_on_server = False

    def on_disaster(self) -> None:
        """The keeper has lost data, or somebody has forced a recovery."""
        for fact in self._facts.values():
            fact.is_at_risk = True

    def on_copy_destroyed(self, person: str, *, only_pending: bool = False) -> None:
        self.deletions.clear()  # They may have been pending.
        for fact in self._facts.values():
            if not (only_pending and person in fact.witnesses):
                fact.lose_copy(person)

    def on_replay_accepted(self, page: Element) -> None:
        """Somebody has chosen this page's list for everybody. Only refused items may be missing."""
        self.deletions.clear()
        for text in self._facts.keys() - saved_facts(page):
            if self._original(text.partition(":")[0]).endswith(tuple("02468")):
                self.on_removed(text)

    def on_disk_abandoned(self, contents: str) -> None:
        """A bot will never return. It counted as a device, and its copy had these contents."""
        for text, fact in self._facts.items():
            fact.destroyed_copies += text.partition(":")[0] in contents

    def on_killed(self, person: str, seconds: float, *, only_pending: bool) -> None:
        """The device has lost its last moment, and the last `seconds` of a journal not on disk."""
        now = time.monotonic()
        if not only_pending or self._last_deletion > now - _STORING_TIME:
            self.deletions.clear()
        for text, fact in self._facts.items():
            # A pending tick or booking needs its item, which may have been in that journal.
            needs_journal = not only_pending and (fact.was_saved or ":" in text)
            lost_time = seconds if needs_journal else _STORING_TIME
            is_recent = fact.holders.get(person, -inf) > now - lost_time
            fact.destroyed_copies += not only_pending
            if is_recent and not (only_pending and person in fact.witnesses):
                del fact.holders[person]
                lost = "seconds" if needs_journal else "moment"
                fact.limit = f"a killed browser lost its last {lost}"

    def on_version_deleted(self, person: str) -> None:
        """Pending items survive this, but a tick or a booking may have needed that version."""
        for text, fact in self._facts.items():
            if fact.was_saved or ":" in text:
                fact.lose_copy(person)

    # --- what they saw ----------------------------------------------------------------------------

    def on_page(self, person: str, page: Element, link: int) -> None:
        for text, count in Counter(row.text for row in rows_of(page) if row.is_saved).items():
            if count > 1 + self._allowed_duplicates(text):
                raise BrokenPromise("exactly once", f"{person} sees {text} {count} times")
        self._lists.add(frozenset(row.text for row in rows_of(page)))
        if "What you see may be wrong" in page.text_of("saving"):  # It acknowledges nothing.
            self._read_notices(person, page)
            return
        is_borrowed = "Possibly not the newest" in page.text_of("saving")
        copies = _claimed_copies(page)
        for text in sorted(saved_facts(page)):
            if (fact := self._facts.get(text)) is None:
                self._check_intended(text)
                continue
            if link in self._older_links[fact.link] and ":" not in text:
                raise BrokenPromise("private", f"{person} sees {text} under an old link")
            if page.text_of("saving").startswith(_UNCONFIRMED):
                continue
            if not fact.is_described or fact.is_at_risk:
                fact.is_at_risk = "Saved on this device" in page.text_of("saving")
                fact.is_described |= not page.text_of("saving").startswith(_UNDECIDED)
            if copies > fact.claimed_copies:
                fact.claimed_copies, fact.destroyed_copies = copies, 0
            if not is_borrowed:
                # Saving moves a pending change into the journal, so that copy is new.
                if not fact.was_saved or person not in fact.holders:
                    fact.holders[person] = time.monotonic()
                fact.witnesses.add(person)
            fact.was_saved = True
        self._read_notices(person, page)

    def on_server_claim(self, page: Element) -> None:
        for text in saved_facts(page) & self._facts.keys():
            self._facts[text].is_on_server = True

    def _check_intended(self, text: str) -> None:
        item, _, mark = text.partition(": ")
        marked = (
            fact.removesuffix(f": {mark}") for fact in self._facts if fact.endswith(f": {mark}")
        )
        if self._original(item) not in map(self._original, marked):
            raise BrokenPromise("the intended item", f"nobody asked for {text}")

    def _original(self, item: str) -> str:
        return self._original(self._predecessors[item]) if item in self._predecessors else item

    def _read_notices(self, person: str, page: Element) -> None:
        refused = re.findall(r"item\d+", page.text_of("message"))
        if "to take has been removed" in page.text_of("message"):
            refused += self._facts.keys() - saved_facts(page)
        for item in refused:
            fact = self._facts.get(f"{item}: {person}")
            if fact is not None and not fact.was_saved:
                fact.is_withdrawn = True
        # A full server's refusal gives the text back to its author, who may enter it again.
        for quoted in re.findall(_NO_ROOM, page.text_of("message")):
            # Of a booking it quotes only the name, and the slot is shown as free again.
            free = (row.text for row in rows_of(page) if row.is_saved and not row.mark)
            for text in quoted, *(f"{slot}: {quoted}" for slot in free):
                fact = self._facts.get(text)
                if fact is not None and fact.author == person and not fact.was_saved:
                    self.on_removed(text)
        for item in refused_items(page):
            if not self._facts[item].was_saved:
                self.on_removed(item)
        # If two versions have given a slot to different people, the page can only report that.
        if "cannot be added" in page.text_of("question-title"):
            for booking in re.findall(r"item\d+: [A-Z]", page.text_of("question-text")):
                self.on_removed(booking)

    def still_wanted(self, facts: Iterable[str]) -> set[str]:
        """Return those of the facts that nobody has removed."""
        withdrawn = {text for text, fact in self._facts.items() if fact.is_withdrawn}
        return {text for text in facts if withdrawn.isdisjoint((text, text.partition(":")[0]))}

    def items_stored_by(self, person: str) -> set[str]:
        """Return the items that this person's own copy has shown, and must still have."""
        return self.still_wanted(
            text
            for text, fact in self._facts.items()
            if ":" not in text and person in fact.witnesses and person in fact.holders
        )

    def check_one_history(self, page: Element) -> None:
        """Check a visitor's list. Whoever saw the later of two items also saw the earlier one."""
        saved = (text for text, fact in self._facts.items() if fact.witnesses)
        items = self.still_wanted(saved) & {row.text for row in rows_of(page)}
        for pair in combinations(sorted(items), 2):
            if not any(items.issuperset(pair) for items in self._lists):
                raise BrokenPromise("one history", f"no list has had both {' and '.join(pair)}")

    def check_remains(self, items: set[str]) -> None:
        """Check the items that old links and old versions have, after the list was destroyed."""
        self.limits["the list was destroyed"] += 1
        for text in sorted(self.still_wanted(self._facts) - items):
            fact = self._facts[text]
            if ":" not in text and fact.was_saved and (fact.holders or not fact.is_at_risk):
                raise BrokenPromise("nothing saved is lost", f"nobody can read {text}")
            if ":" not in text:
                fact.check_claims(text)

    def check_outcome(self, page: Element) -> None:
        """Check the list on which everybody has ended up."""
        for text in sorted(self.deletions & saved_facts(page)):
            # A deletion removes one row, so only duplicates may remain.
            if sum(text in row.facts for row in rows_of(page)) > self._allowed_duplicates(text):
                raise BrokenPromise("nothing typed vanishes", f"{text} was never deleted")
        for text in sorted(self.still_wanted(self._facts) - saved_facts(page)):
            fact = self._facts[text]
            if fact.author == _BOT and not fact.was_saved:
                continue
            if not fact.holders and (fact.is_at_risk or not fact.was_saved):
                fact.check_claims(text)
                self.limits[fact.limit] += 1
            elif fact.was_saved:
                raise BrokenPromise("nothing saved is lost", f"{text} is missing")
            else:
                raise BrokenPromise("nothing typed vanishes", f"{text} is missing")
