"""Decides whether this device may continue as a listed person.

The device publishes a *request* in the cluster's metadata, where it waits until that person or an
owner is online. They approve it by typing the code that the device shows, or decline it by deleting
it. A device that is an owner, or has opened the person's *personal link*, approves its own request.
Only a committed approval counts, so a link that has been replaced grants nothing.

Each page checks only itself, and a modified one can claim to be anybody. The secret of a personal
link can therefore be derived from the cluster key: it is never published and changes with the link.
"""

from __future__ import annotations

import hmac
import secrets
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from wraft.transport.common import JsonDecoder
from wraft.transport.common.cluster_key import key_bytes
from wraft.web._shell.page.urls import PageAddress, personal_link

if TYPE_CHECKING:
    from wraft.web._shell.model.ownership import Ownership
    from wraft.web._shell.storage.cluster_store import ClusterStore

REQUEST: Final = "link/request/"
"""Metadata: followed by a random id of the device that asks. The value is a `Request` as JSON."""

CONSENT: Final = "raft-web-consent/{app}/{name}"
"""The stored item with this device's request."""

CODE_DIGITS: Final = 4

_SECRET_BYTES: Final = 12
"""Fewer than a cluster key has, so that a pasted personal link does not seem to have two keys."""


class Request(msgspec.Struct, frozen=True, array_like=True):
    """A device's wish to continue as a person."""

    person: str
    code: str
    is_approved: bool = False


_decode_request: Final = JsonDecoder(Request).decode


class _Notes(msgspec.Struct, omit_defaults=True):
    entry: str = ""  # the name of this device's entry in the metadata
    request: Request | None = None
    seen_at: int = 0  # the index of the metadata in which the request first appeared
    claim: str | None = None  # from a personal link, which may be wrong


def claim_person(store: ClusterStore, secret: str) -> None:
    """Store the secret of a personal link, before the member starts."""
    store.save(CONSENT, replace(store.load(CONSENT, _Notes), claim=secret))


class Consent:
    """This device's request in one cluster, and its answers to those of others."""

    def __init__(self, store: ClusterStore, ownership: Ownership) -> None:
        self._store = store
        self._ownership = ownership
        self._notes = store.load(CONSENT, _Notes)
        self._published: dict[str, Request] = {}
        self._index = 0
        self._answers: dict[Request, bool] = {}
        """Whether the user has approved or declined each request, until that is committed."""

    # --- personal links -------------------------------------------------------------------------

    def personal_link(self, address: PageAddress, person: str) -> str:
        """Return a person's link. Show it only to them."""
        return personal_link(address, self._store.key, self._secret_of(person))

    def _secret_of(self, person: str) -> str:
        label = b"wraft personal link 1 " + person.encode()
        return hmac.digest(key_bytes(self._store.key), label, "sha256")[:_SECRET_BYTES].hex()

    @property
    def has_claim(self) -> bool:
        """Whether the user has opened a personal link, and has yet to say what to do with it."""
        return self._notes.claim is not None and not (
            self.request and self._has_link_of(self.request.person)
        )

    def claimed(self, people: Iterable[str]) -> str | None:
        """Return the one of these people whose personal link the user has opened."""
        return next(filter(self._has_link_of, people), None)

    def drop_claim(self) -> None:
        self._note(claim=None)

    def _has_link_of(self, person: str) -> bool:
        return self._notes.claim is not None and self._notes.claim == self._secret_of(person)

    # --- this device's request ------------------------------------------------------------------

    @property
    def request(self) -> Request | None:
        return self._notes.request

    @property
    def is_sent(self) -> bool:
        """Whether the request can be answered while this device is away."""
        return bool(self._notes.seen_at)

    @property
    def is_declined(self) -> bool:
        """Whether the request was declined, or replaced by a later one for the same person."""
        return 0 < self._notes.seen_at < self._index and self._own_entry() is None

    def is_entitled(self, person: str) -> bool:
        """Whether this device needs nobody's answer to continue as this person."""
        return self._ownership.is_owner or self._has_link_of(person)

    def ask(self, person: str) -> None:
        """Ask to continue as a person. Asking again keeps the code, which may have been sent."""
        if self.request and self.request.person == person and not self.is_declined:
            return
        code = f"{secrets.randbelow(10**CODE_DIGITS):0{CODE_DIGITS}}"
        entry = self._notes.entry or REQUEST + secrets.token_hex(8)
        self._note(entry=entry, request=Request(person, code), seen_at=0)

    def withdraw(self) -> None:
        """End the request, whether or not it was answered."""
        self._note(request=None, seen_at=0, claim=None)

    def inherit(self, earlier: ClusterStore) -> None:
        """Repeat the request that this device has made under an earlier link."""
        old = earlier.load(CONSENT, _Notes)
        if old.request and not self.request:
            self._note(entry=old.entry, request=old.request)

    @property
    def granted(self) -> str | None:
        """The person as whom this device may now continue."""
        entry = self._own_entry()
        return entry.person if entry and entry.is_approved else None

    def _own_entry(self) -> Request | None:
        entry = self._published.get(self._notes.entry)
        return entry if entry and replace(entry, is_approved=False) == self.request else None

    # --- the requests of other devices ----------------------------------------------------------

    def to_answer(self, me: str) -> list[Request]:
        """Return the open requests that the user may answer, those in their own name first."""
        requests = [
            request
            for name, request in sorted(self._published.items())
            if name != self._notes.entry and not request.is_approved
            if request.person == me or self._ownership.is_owner
        ]
        return sorted(requests, key=lambda request: request.person != me)

    def answer(self, request: Request, *, approves: bool) -> None:
        """Answer one of `to_answer`, where it stays until the answer is committed."""
        self._answers[request] = approves

    def is_answered(self, request: Request) -> bool:
        return request in self._answers

    # --- the metadata ---------------------------------------------------------------------------

    def update(self, metadata: Mapping[str, bytes], index: int) -> None:
        """Follow the cluster's metadata, which may be older than before a reload."""
        self._index = index
        self._published = {}
        for name, value in metadata.items():
            if name.startswith(REQUEST):
                with suppress(msgspec.DecodeError):
                    self._published[name] = _decode_request(value)
        for request in self._answers.keys() - self._published.values():
            del self._answers[request]
        if self._own_entry() and not self.is_sent:
            self._note(seen_at=index)

    def unpublished(self, me: str) -> dict[str, bytes | None]:
        """Return the changes to the metadata, which are valid only while that stays the same."""
        changes: dict[str, Request | None] = {}
        answerable = self._answers.keys() & self.to_answer(me)
        for name, other in self._published.items():
            if other in answerable:
                changes[name] = replace(other, is_approved=True) if self._answers[other] else None
        own = self._notes.entry
        if (request := self.request) is None:
            if own in self._published:
                changes[own] = None
        elif self.is_entitled(request.person):
            changes[own] = replace(request, is_approved=True)
        elif not self.is_sent:
            for name, other in self._published.items():  # One open request for each person.
                if other.person == request.person and not other.is_approved:
                    changes[name] = None
            changes[own] = request
        return {
            name: None if entry is None else msgspec.json.encode(entry)
            for name, entry in changes.items()
        }

    def _note(self, **changes: object) -> None:
        """If the browser has no space, the notes last until the page is closed."""
        if (notes := replace(self._notes, **changes)) != self._notes:
            self._notes = notes
            self._store.save(CONSENT, notes)
