"""The negotiation with one peer, rule by rule."""

from random import Random

import pytest

from wraft.transport.common import LossReason
from wraft.transport.webrtc import SignalIgnored
from wraft.transport.webrtc._mesh.negotiation import (
    FIRST_DELAY,
    MAX_DELAY,
    RESET_BACKOFF_AFTER,
    Action,
    Drop,
    MakeOffer,
    OfferIds,
    PeerNegotiation,
    SendBody,
    Stage,
    TakeCandidate,
)
from wraft.transport.webrtc._signalling.signals import Answer, Candidate, Check, Offer


def make(*, is_offerer: bool) -> PeerNegotiation:
    """Make the negotiation with a peer that has just joined the room."""
    rng = Random(0)
    ids = OfferIds(rng)
    made = PeerNegotiation("peer", is_offerer=is_offerer, ids=ids, rng=rng)
    assert made.on_joined(0.0) == []
    return made


def make_offering() -> PeerNegotiation:
    offerer = make(is_offerer=True)
    assert offerer.tick(0.0) == [MakeOffer("peer", offerer.offer)]
    return offerer


def make_connected(*, is_offerer: bool) -> PeerNegotiation:
    if is_offerer:
        made = make_offering()
        made.on_answer(Answer(made.offer, "sdp"))
    else:
        made = make(is_offerer=False)
        made.on_offer(0.0, Offer("x-1", "sdp"))
    made.on_connected(0.0, made.offer)
    assert (made.stage, made.deadline) == (Stage.CONNECTED, None)
    return made


def wait(negotiation: PeerNegotiation) -> tuple[float, list[Action]]:
    """Wait until something is due. Return the time and the actions."""
    assert negotiation.deadline is not None
    return negotiation.deadline, negotiation.tick(negotiation.deadline)


def drop(negotiation: PeerNegotiation, reason: LossReason, detail: str) -> Drop:
    return Drop("peer", negotiation.offer, reason, detail)


# ------------------------------------------------------------------------------- offers and answers


def test_offers_and_requests_from_the_wrong_side_are_ignored() -> None:
    (ignored,) = make_offering().on_offer(0.0, Offer("x-1", "sdp"))
    assert isinstance(ignored, SignalIgnored)
    (ignored,) = make(is_offerer=False).on_wanted(0.0)
    assert isinstance(ignored, SignalIgnored)


def test_duplicate_and_late_signals_are_ignored() -> None:
    one, two = make_offering(), make(is_offerer=False)
    assert one.on_answer(Answer("x-1", "sdp")) == []
    answer = Answer(one.offer, "sdp")
    assert len(one.on_answer(answer)) == 1
    assert one.on_answer(answer) == []
    one.on_lost(1.0, one.offer)
    assert one.on_answer(answer) == []
    two.on_offer(0.0, Offer("x-5", "sdp"))
    for offer in "x-4", "x-5":
        assert two.on_offer(0.0, Offer(offer, "sdp")) == []
    assert two.stage is Stage.CONNECTING


# --------------------------------------------------------------------------------------- candidates


def test_a_local_candidate_is_sent_if_it_belongs_to_the_current_offer() -> None:
    one = make_offering()
    candidate = Candidate(one.offer, "a", "0", 0)
    assert one.on_local_candidate(candidate) == [SendBody("peer", candidate)]
    assert one.on_local_candidate(Candidate("x-1", "a")) == []


def test_a_candidate_waits_for_its_offer_or_answer() -> None:
    one, two = make_offering(), make(is_offerer=False)
    early = Candidate(one.offer, "early")
    assert one.on_candidate(early) == two.on_candidate(early) == []
    taken = TakeCandidate("peer", one.offer, early)
    assert one.on_answer(Answer(one.offer, "sdp"))[1:] == [taken]
    assert two.on_offer(0.0, Offer(one.offer, "sdp"))[1:] == [taken]
    assert one.on_candidate(early) == [taken]


# -------------------------------------------------------------------------------- failures, retries


def test_after_a_failure_the_next_offer_has_a_new_id_and_a_growing_delay() -> None:
    one = make_offering()
    offers, delays, now = [one.offer], [], 0.0
    for _ in range(12):
        one.on_lost(now, one.offer)
        when, (action,) = wait(one)
        assert isinstance(action, MakeOffer)
        offers.append(action.offer)
        delays.append(when - now)
        now = when
    assert len(set(offers)) == len(offers)
    assert delays[0] <= FIRST_DELAY
    assert MAX_DELAY / 2 <= delays[-1] <= MAX_DELAY


@pytest.mark.parametrize("lasted,is_steady", [(1.0, False), (RESET_BACKOFF_AFTER, True)])
def test_only_a_steady_link_resets_the_delay(lasted: float, is_steady: bool) -> None:
    one = make_offering()
    now = delay = 0.0
    for _ in range(12):
        one.on_connected(now, one.offer)
        one.on_lost(now + lasted, one.offer)
        when, _ = wait(one)
        delay, now = when - now - lasted, when
    assert (delay <= FIRST_DELAY) is is_steady
    assert (delay >= MAX_DELAY / 2) is not is_steady


def test_reports_about_an_old_connection_change_nothing() -> None:
    one = make_connected(is_offerer=True)
    one.on_lost(1.0, "x-1")
    one.on_connected(1.0, "x-1")
    assert one.stage is Stage.CONNECTED
    one.on_lost(1.0, one.offer)
    due = one.deadline
    one.on_lost(2.0, one.offer)
    one.on_connected(2.0, one.offer)
    assert one.on_local_description(one.offer, "sdp") == []
    assert (one.stage, one.deadline) == (Stage.IDLE, due)


# ------------------------------------------------------------------ a peer that lost the connection


def test_old_offers_and_requests_end_no_connection() -> None:
    one, two = make_connected(is_offerer=True), make_connected(is_offerer=False)
    for number in range(40):
        assert one.on_wanted(50.0) == [SendBody("peer", Check(one.offer))]
        old = Offer(f"origin{number}-1", "sdp")
        assert two.on_offer(50.0, old) == [SendBody("peer", Check("x-1"))]
    assert one.stage is two.stage is Stage.CONNECTED
    assert one.deadline is two.deadline is None


def test_many_requests_do_not_lead_to_more_offers() -> None:
    one = make_offering()
    offers, now = 1, 0.0
    while now < 60.0:
        now += 0.05
        due = one.tick(now) if one.deadline is not None and one.deadline <= now else []
        for action in [*due, *one.on_wanted(now)]:
            if isinstance(action, MakeOffer):
                offers += 1
                one.on_answer(Answer(action.offer, "sdp"))
    assert offers < 20


# ----------------------------------------------------------------------------------------- the room


def test_leaving_the_room_ends_an_attempt_but_no_connection() -> None:
    one = make_offering()
    assert one.on_left("left") == [drop(one, LossReason.LEFT, "the introducer reports: left")]
    assert one.is_over
    one = make_connected(is_offerer=True)
    assert one.on_left("left") == []
    assert not one.is_over
    assert one.on_joined(1.0) == []
    one.on_left("left")
    one.on_lost(2.0, one.offer)
    assert (one.is_over, one.deadline) == (True, None)


def test_a_changed_network_brings_the_next_attempt_forward() -> None:
    one = make_offering()
    for _ in range(10):
        one.on_lost(0.0, one.offer)
        one.tick(0.0)
    one.on_lost(0.0, one.offer)
    one.retry_soon(0.1)
    assert one.deadline == 0.1
