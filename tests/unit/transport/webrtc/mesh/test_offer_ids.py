"""The ids of offers, and candidates that arrive early."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.webrtc._mesh.negotiation import EarlyCandidates, OffersSeen
from wraft.transport.webrtc._signalling.signals import Candidate


@pytest.mark.parametrize("offer", ["x", "-", "a-b", "a-", "-1", "a-²", "a-" + "9" * 30, "é-٣"])
def test_an_id_of_another_form_is_new_once(offer: str) -> None:
    seen = OffersSeen()
    assert seen.add(offer)
    assert not seen.add(offer)


@pytest.mark.slow
@given(st.lists(st.text(min_size=1, max_size=64), max_size=100))
def test_only_the_latest_origins_are_stored(offers: list[str]) -> None:
    seen = OffersSeen()
    seen.add("first-1")
    for offer in offers:
        seen.add(offer)
        seen.add(f"first-{len(offers)}")
    assert len(seen._newest) <= 16
    assert not seen.is_new("first-1")


def test_the_number_of_waiting_candidates_has_limits() -> None:
    early = EarlyCandidates()
    for offer in range(5):
        for number in range(100):
            early.add(Candidate(f"x-{offer}", f"candidate {number}"))
    assert [len(early.take(f"x-{offer}")) for offer in range(5)] == [0, 64, 64, 64, 64]
