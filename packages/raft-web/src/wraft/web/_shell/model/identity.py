"""The identity of this browser's user, who may have several devices.

A browser has one `Profile`, which it uses when entering new clusters. A cluster's metadata, which
keepers store encrypted, lists the people who have chosen a name. Another device can continue as one
of them with their `consent`, in that cluster only, but never writes their entry.
"""

from __future__ import annotations

import re
import secrets
import unicodedata
from collections.abc import Iterable, Mapping
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import asdict, replace

from wraft.transport.common import JsonDecoder
from wraft.web._i18n import N_, _, without_isolates
from wraft.web._shell.model.consent import Consent, Request
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.names import generated_name, translated_name
from wraft.web._shell.storage.cluster_store import IDENTITY
from wraft.web._shell.storage.people import PERSON, Listing, people_in

if TYPE_CHECKING:
    from wraft.storage.localstorage import Area
    from wraft.web._shell.storage.cluster_store import ClusterStore

MAX_LISTED: Final = 200
"""The maximum number of people listed. Every membership change repeats the whole list."""

MAX_DISPLAY_NAME: Final = 24
"""The maximum length of a name, in characters."""

COLOURS: Final = {
    N_("Red"): "#d13b48",
    N_("Orange"): "#bb551b",
    N_("Ochre"): "#926d10",
    N_("Green"): "#2c8349",
    N_("Teal"): "#208080",
    N_("Blue"): "#2a74c8",
    N_("Violet"): "#855ec9",
    N_("Pink"): "#c63c8d",
}
"""Each has a contrast ratio of 4.7 against white text, and 3.2 against a dark page."""

_KEY: Final = "raft-person"
_JOINER: Final = "\u200d"  # within emojis
_UNSEEN: Final = re.compile(r"[\s\u034f\u115f\u1160\u200d\u2800\ufe00-\ufe0f]")
"""Spaces, fillers, joiners and variation selectors."""


class Profile(msgspec.Struct, frozen=True):
    """How a person appears. `colour` is an index of `COLOURS`."""

    name: str
    colour: int
    chosen: bool = False  # chosen by the person rather than generated
    id: str = ""

    @property
    def shown_name(self) -> str:
        """The name, in the page's language if it is generated. Never store, send or compare it."""
        return self.name if self.chosen else translated_name(self.name)


def css_colour(colour: int) -> str:
    """Return one of `COLOURS` by its index. A newer version may have more."""
    return list(COLOURS.values())[colour % len(COLOURS)]


def clean_name(text: str) -> str:
    """Reduce a string to one line of at most `MAX_DISPLAY_NAME` characters, none of them invisible.

    Some invisible characters would reverse the direction of the surrounding text.
    """
    visible = (
        " " if character.isspace() else character
        for character in text[: 10 * MAX_DISPLAY_NAME]
        if character.isspace() or character == _JOINER or unicodedata.category(character)[0] != "C"
    )
    return " ".join("".join(visible).split())[:MAX_DISPLAY_NAME].strip(f" {_JOINER}")


def _comparable(name: str) -> str:
    """Remove case, spaces, and the differences that do not show."""
    return _UNSEEN.sub("", unicodedata.normalize("NFKC", name).casefold())


def initials(name: str) -> str:
    """Return one or two letters for a name: "QO" for "Quiet Otter"."""
    words = without_isolates(name).split()
    return "".join(map(_first_grapheme, words[:1] + words[1:][-1:])).upper()


def _first_grapheme(word: str) -> str:
    """Return a letter with its accents, or a whole emoji. A flag is two regional indicators."""
    end = 2 if "\U0001f1e6" <= word[0] <= "\U0001f1ff" else 1
    for before, character in pairwise(word[end - 1 :]):
        is_skin_tone = "\U0001f3fb" <= character <= "\U0001f3ff"
        if not (
            is_skin_tone
            or _JOINER in (before, character)
            or unicodedata.category(character)[0] == "M"
        ):
            break
        end += 1
    return word[:end]


def new_profile() -> Profile:
    """Generate a random profile."""
    person = PERSON + secrets.token_hex(8)
    return Profile(generated_name(person), secrets.randbelow(len(COLOURS)), id=person)


def load_profile(area: Area) -> Profile:
    """Return this browser's profile, generating and saving one if necessary."""
    stored = area.getItem(_KEY)
    if isinstance(stored, str):
        with suppress(msgspec.DecodeError):
            profile = JsonDecoder(Profile).decode(stored)
            if (name := clean_name(profile.name)) and profile.id:
                return replace(profile, name=name, colour=profile.colour % len(COLOURS))
    profile = new_profile()
    save_profile(area, profile)
    return profile


def save_profile(area: Area, profile: Profile) -> None:
    """Remember a profile. If the browser refuses, it lasts until the page is closed."""
    with suppress(Exception):  # JsException exists only inside Pyodide.
        area.setItem(_KEY, msgspec.json.encode(profile).decode())


# --- the people of one cluster --------------------------------------------------------------------


class Directory:
    """The people that a cluster's metadata lists."""

    def __init__(self) -> None:
        self.profiles: dict[str, Profile] = {}
        self.metadata: Mapping[str, bytes] = {}
        """The entries from which these are decoded."""

    def update(self, metadata: Mapping[str, bytes]) -> None:
        entries = {key: value for key, value in metadata.items() if key.startswith(PERSON)}
        if entries == self.metadata:
            return
        self.metadata = entries
        self.profiles = {}
        for person, entry in people_in(entries).items():
            name = clean_name(entry.name) or "?"
            colour = entry.colour % len(COLOURS)
            self.profiles[person] = Profile(name, colour, chosen=True, id=person)

    def find(self, name: str) -> Profile | None:
        """Return a person whose name reads the same as this one."""
        wanted = _comparable(name)
        return next(
            (profile for profile in self.profiles.values() if _comparable(profile.name) == wanted),
            None,
        )

    def rival(self, person: str, name: str) -> Profile | None:
        """Return somebody else who has this name, unless `person` is listed with it too."""
        own = self.profiles.get(person)
        return None if own and _comparable(own.name) == _comparable(name) else self.find(name)

    def name_of(self, person: str, default: str = "") -> str:
        """Return a person's chosen name, else `default`, else a generated name or "Somebody".

        The last two are in the page's language, also if `default` is the person's generated name.
        """
        if person in self.profiles:
            return self.profiles[person].name
        if not person.startswith(PERSON):
            return default or _("Somebody")
        generated = generated_name(person)
        return translated_name(generated) if default in ("", generated) else default


class _Notes(msgspec.Struct):
    """What this browser stores about its user in one cluster."""

    person: str = ""  # It stays when the browser's profile becomes that of another person.
    left: tuple[str, ...] = ()  # the earlier values of `person`
    continues_as: Profile | None = None  # a listed person, instead of `person`
    has_arrived: bool = False  # "Who are you?" was answered, or was unnecessary.
    renamed: Profile | None = None  # newer than the cluster's entry for `person`


class Identity:
    """This browser's user in one cluster."""

    def __init__(self, store: ClusterStore) -> None:
        self.directory = Directory()
        self.ownership = Ownership(store)
        self.consent = Consent(store, self.ownership)
        self._store = store
        self._own = load_profile(store.area)
        self._notes = store.load(IDENTITY, _Notes)
        self._note(person=self._notes.person or self._own.id)

    @property
    def profile(self) -> Profile:
        """The person. A name that is another person's here does not count as chosen."""
        person = self._notes.person
        own = self._own
        listed = self.directory.profiles
        if other := self._notes.continues_as:
            return listed.get(other.id, other)
        if (renamed := self._notes.renamed) and not self.directory.rival(person, renamed.name):
            return renamed
        if known := listed.get(person):
            return known
        if own.chosen and self.directory.find(own.name) is None:
            return replace(own, id=person)
        return Profile(generated_name(person), own.colour, id=person)

    @property
    def can_rename(self) -> bool:
        """False while the user continues as a person who chose their name on another device."""
        return self._notes.continues_as is None

    @property
    def has_arrived(self) -> bool:
        """Whether `arrive` was called, now or on an earlier visit."""
        return self._notes.has_arrived

    def arrive(self) -> None:
        """Remember that this browser need not ask who its user is."""
        self._note(has_arrived=True)

    def candidates(self) -> list[Profile]:
        """Return the other listed people by name, unless the user has a name here."""
        listed = () if self.profile.chosen else self.directory.profiles.values()
        return sorted(listed, key=lambda profile: profile.name.casefold())

    def rename(self, name: str, colour: int) -> None:
        """Change the name and the colour of this browser's own person."""
        self._set_own(replace(self._own, name=name, colour=colour, chosen=True))
        self._note(renamed=replace(self._own, id=self._notes.person))

    def requests(self) -> list[Request]:
        """Return the requests of other devices that the user may answer."""
        requests = self.consent.to_answer(self.profile.id)
        return [request for request in requests if request.person in self.directory.profiles]

    def claimed(self) -> Profile | None:
        """Return the person whose personal link the user has opened."""
        return self.directory.profiles.get(self.consent.claimed(self.directory.profiles) or "")

    def update(self, metadata: Mapping[str, bytes], index: int) -> None:
        """Follow the cluster's metadata, and continue as a person once that is approved."""
        self.directory.update(metadata)
        self.ownership.update(metadata)
        self.consent.update(metadata, index)
        if profile := self.directory.profiles.get(self.consent.granted or ""):
            self._continue_as(profile)
            self.consent.withdraw()

    def _continue_as(self, profile: Profile) -> None:
        """Act as a listed person in this cluster, until `leave`."""
        notes = self._notes
        if profile.id in notes.left and profile.id != notes.person:
            left = tuple(dict.fromkeys((*notes.left, notes.person)))
            self._note(person=profile.id, left=left, renamed=None)
        self._note(continues_as=None if profile.id == self._notes.person else profile)

    def leave(self) -> None:
        """Return to this browser's own person, or else become a new one, as on a shared device.

        Coming back needs consent, since the next user may be somebody else.
        """
        self.consent.withdraw()
        if self._notes.continues_as:
            self._note(continues_as=None)
        else:
            self._set_own(new_profile())
            left = (*self._notes.left, self._notes.person)
            self._note(person=self._own.id, left=left, renamed=None)

    def inherit(self, earlier: Iterable[ClusterStore]) -> None:
        """On arrival, be the same person as under the latest of these earlier links."""
        if self.has_arrived:
            return
        for store in earlier:
            if (old := store.load(IDENTITY, _Notes)).person:
                self._note(**asdict(old))
                self.consent.inherit(store)
                return

    def unpublished(self) -> dict[str, bytes]:
        """Return the metadata that the cluster lacks about this person."""
        profile = self.profile
        listed = self.directory.metadata
        if not (profile.chosen and self.can_rename):
            return {}
        entry = msgspec.json.encode(Listing(profile.name, profile.colour))
        if listed.get(profile.id) == entry:
            self._note(renamed=None)
        elif profile.id in listed or len(listed) < MAX_LISTED:
            return {profile.id: entry}
        return {}

    def _set_own(self, profile: Profile) -> None:
        self._own = profile
        save_profile(self._store.area, profile)

    def _note(self, **changes: object) -> None:
        """If the browser has no space, the notes last until the page is closed."""
        if (notes := replace(self._notes, **changes)) != self._notes:
            self._notes = notes
            self._store.save(IDENTITY, notes)
