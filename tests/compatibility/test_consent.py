"""A saved personal link stays valid, and a request to continue as a person is still understood."""

from unittest.mock import Mock

from tests.compatibility.kept import kept
from tests.fakes.localstorage import FakeArea
from wraft.web._shell.model.consent import Consent, Request, claim_person
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.urls import find_personal_secret
from wraft.web._shell.storage.cluster_store import ClusterStore

SAMPLE = kept("consent.json")


def new_store():
    return ClusterStore(FakeArea(), Mock(), "todo", SAMPLE["key"])


def metadata(state):
    return {name: value.encode() for name, value in SAMPLE[state].items()}


def test_a_personal_link_still_belongs_to_its_person():
    store = new_store()
    claim_person(store, find_personal_secret(SAMPLE["link"]))
    people = ["person:other", SAMPLE["person"]]
    assert Consent(store, Ownership(store)).claimed(people) == SAMPLE["person"]


def test_a_stored_request_is_granted_by_its_approval():
    store = new_store()
    for item, text in SAMPLE["stored"].items():
        store.area.setItem(item, text)
    consent = Consent(store, Ownership(store))
    assert (consent.is_sent, consent.has_claim) == (True, True)
    consent.update(metadata("open"), 7)
    assert (consent.request, consent.granted) == (Request(SAMPLE["person"], SAMPLE["code"]), None)
    consent.update(metadata("approved"), 8)
    assert consent.granted == SAMPLE["person"]
