"""The negotiations with all members of the room."""

from random import Random

import pytest

from tests.unit.transport.webrtc.simulated_member import ONE, TWO
from wraft.transport.webrtc import SignalIgnored
from wraft.transport.webrtc._mesh.negotiation import (
    Action,
    MakeOffer,
    Negotiator,
    SendBody,
    Stage,
)
from wraft.transport.webrtc._signalling.signals import Answer, Check, Wanted


def make(member: str) -> Negotiator:
    return Negotiator(member, rng=Random(0))


def offer_of(actions: list[Action]) -> str:
    """Return the id of the only offer that is to be made."""
    (offer,) = [action.offer for action in actions if isinstance(action, MakeOffer)]
    return offer


def make_connected() -> tuple[Negotiator, str]:
    one = make(ONE)
    offer = offer_of(one.on_joined(0.0, TWO))
    one.on_signal(0.0, TWO, Answer(offer, "sdp"))
    one.on_connected(0.0, TWO, offer)
    assert one.stage(TWO) is Stage.CONNECTED
    return one, offer


def test_a_peer_is_retried_rarely_until_its_fallback_is_lost() -> None:
    one, now = make(ONE), 0.0
    one.set_fallback_peers(now, frozenset({TWO}))
    one.on_lost(now, TWO, offer_of(one.on_joined(now, TWO)))
    for _ in range(12):
        now = one.deadline or now
        one.on_lost(now, TWO, offer_of(one.tick(now)))
    assert not one.tick(now + 100)
    one.set_fallback_peers(now + 100, frozenset())
    assert offer_of(one.tick(now + 100))


@pytest.mark.parametrize("reason", ["left", "lost", "replaced", "anything"])
def test_the_introducers_word_ends_no_connection(reason: str) -> None:
    one, offer = make_connected()
    assert one.on_left(TWO, reason) == []
    (question,) = one.on_joined(1.0, TWO)
    assert isinstance(question, SendBody)
    assert isinstance(question.body, Check)
    one.on_unreachable([TWO])
    assert one.present == set()
    assert one.stage(TWO) is Stage.CONNECTED
    one.on_lost(2.0, TWO, offer)
    assert one.deadline is None, "the peer cannot be reached"
    assert offer_of(one.on_found(3.0, [TWO])) != offer


def test_signals_of_too_many_members_and_of_the_member_itself_are_ignored() -> None:
    one = make("0" * 16)
    one.on_found(0.0, [f"{number:016x}" for number in range(1, 1000)])
    assert len(one._peers) == 256
    assert one.on_joined(0.0, "f" * 16) == []
    for sender in "f" * 16, "0" * 16:
        (ignored,) = one.on_signal(0.0, sender, Wanted())
        assert isinstance(ignored, SignalIgnored)
