"""The ids of offers, and candidates that arrive early."""

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.webrtc.mesh.peer_negotiation import EarlyCandidates, OfferIds, OffersSeen
from wraft.transport.webrtc.signalling.signals import Candidate


def test_ids_are_unique_and_each_is_newer_than_the_one_before() -> None:
    made = [ids.next() for ids in (OfferIds(Random(1)), OfferIds(Random(2))) for _ in range(100)]
    assert len(set(made)) == 200
    assert all(len(offer) <= 64 for offer in made)
    seen = OffersSeen()
    assert all(map(seen.add, made))


def test_a_duplicate_or_older_offer_is_not_new() -> None:
    seen = OffersSeen()
    assert seen.add("a-2")
    assert [seen.is_new(offer) for offer in ("a-1", "a-2", "a-3")] == [False, False, True]
    assert not seen.add("a-2")
    assert seen.add("a-3")


def test_each_origin_counts_for_itself() -> None:
    seen = OffersSeen()
    assert all(map(seen.add, ["old-5", "new-1", "old-6", "new-2"]))
    assert not seen.add("old-5")


@pytest.mark.parametrize("offer", ["x", "-", "a-b", "a-", "-1", "a-²", "a-" + "9" * 30, "é-٣"])
def test_an_id_of_another_form_is_new_once(offer: str) -> None:
    seen = OffersSeen()
    assert seen.add(offer)
    assert not seen.add(offer)


@given(st.lists(st.text(min_size=1, max_size=64), max_size=100))
def test_only_the_latest_origins_are_stored(offers: list[str]) -> None:
    seen = OffersSeen()
    seen.add("first-1")
    for offer in offers:
        seen.add(offer)
        seen.add(f"first-{len(offers)}")
    assert len(seen._newest) <= 16
    assert not seen.is_new("first-1")


def test_candidates_wait_for_their_offer() -> None:
    early = EarlyCandidates()
    one, two = Candidate("x-1", "a"), Candidate("x-2", "b")
    for candidate in one, one, two:
        early.add(candidate)
    assert [early.take(offer) for offer in ("x-1", "x-1", "x-2")] == [[one], [], [two]]


def test_the_number_of_waiting_candidates_has_limits() -> None:
    early = EarlyCandidates()
    for offer in range(5):
        for number in range(100):
            early.add(Candidate(f"x-{offer}", f"candidate {number}"))
    assert [len(early.take(f"x-{offer}")) for offer in range(5)] == [0, 64, 64, 64, 64]
