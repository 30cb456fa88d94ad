"""A signal is accepted only as its sender signed it, and only by its receiver."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.webrtc._signalling.signals import (
    Answer,
    Authenticator,
    Body,
    Candidate,
    Check,
    Gone,
    Offer,
    Wanted,
)

ONE, TWO, THREE = "1" * 16, "2" * 16, "3" * 16
KEY, OTHER_KEY = "00112233445566778899aabbccddeeff", "f" * 32
SENDER, RECEIVER = Authenticator(ONE, KEY), Authenticator(TWO, KEY)

each_body = pytest.mark.parametrize(
    "body",
    [
        Offer("x-1", "v=0\r\na=fingerprint:sha-256 AA:BB\r\n"),
        Answer("x-1", "v=0\r\na=fingerprint:sha-256 AA:BB\r\n"),
        Candidate("x-1", "candidate:1", "data", 0),
        Candidate("x-1", "candidate:1"),
        Wanted(),
        Check("x-1"),
        Gone("x-1"),
    ],
    ids=repr,
)


@each_body
def test_nobody_else_accepts_it_and_from_no_other_sender(body: Body) -> None:
    signed = SENDER.sign(TWO, body)
    assert not RECEIVER.verify(THREE, signed)
    assert not Authenticator(THREE, KEY).verify(ONE, signed)
    assert not Authenticator(TWO, OTHER_KEY).verify(ONE, signed)
    assert not any(SENDER.verify(name, signed) for name in (ONE, TWO)), "reflected"


@each_body
def test_a_missing_or_changed_mac_is_rejected(body: Body) -> None:
    mac = SENDER.sign(TWO, body).mac
    assert mac is not None
    changed = mac[:-1] + ("0" if mac[-1] != "0" else "1")
    for wrong in None, "", "0" * 64, "\u00fc" * 64, "\ud800", mac[:-1], mac + "0", changed:
        assert not RECEIVER.verify(ONE, msgspec.structs.replace(body, mac=wrong))


def changes(value: object) -> list[object]:
    """Return other values for a field."""
    match value:
        case None:
            return ["", 0]
        case int():
            return [value + 1, None]
        case str():
            return [value + "0", value[:-1], value.swapcase(), None]
    raise AssertionError(value)


@each_body
def test_no_field_can_be_changed(body: Body) -> None:
    signed = SENDER.sign(TWO, body)
    for field in set(body.__struct_fields__) - {"mac"}:
        for other in changes(getattr(signed, field)):
            assert not RECEIVER.verify(ONE, msgspec.structs.replace(signed, **{field: other}))


def test_a_mac_fits_one_kind_of_body_only() -> None:
    offer, check = SENDER.sign(TWO, Offer("x-1", "sdp")), SENDER.sign(TWO, Check("x-1"))
    assert not RECEIVER.verify(ONE, Answer("x-1", "sdp", offer.mac))
    assert not RECEIVER.verify(ONE, Gone("x-1", check.mac))


TEXT = st.text(max_size=20)


@given(TEXT, TEXT, TEXT, TEXT)
def test_different_fields_have_different_macs(offer: str, sdp: str, other: str, text: str) -> None:
    signed = SENDER.sign(TWO, Offer(offer, sdp))
    changed = msgspec.structs.replace(signed, offer=other, sdp=text)
    assert RECEIVER.verify(ONE, changed) is ((offer, sdp) == (other, text))


@given(st.text(st.characters(), max_size=20))
def test_any_text_can_be_signed(text: str) -> None:
    assert RECEIVER.verify(ONE, SENDER.sign(TWO, Candidate(text, text, text)))
