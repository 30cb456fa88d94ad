"""The text of a connection code."""

import base64
from contextlib import suppress

import pytest

from tests.unit.transport.webrtc.connection_codes.test_compact_sdp import OFFER
from tests.unit.transport.webrtc.simulated_member import KEY, ONE, TWO
from wraft.transport.webrtc.connection_codes import ANYBODY, read_code, write_code
from wraft.transport.webrtc.signalling.signals import Answer, Authenticator, Offer


def make_code(receiver: str = ANYBODY, kind: type[Offer | Answer] = Offer) -> str:
    one = Authenticator(ONE, KEY)
    return write_code(one, ONE, receiver, kind("0123456789ab-1", OFFER))


@pytest.mark.parametrize("kind, receiver", [(Offer, ANYBODY), (Answer, TWO)])
def test_a_code_says_what_a_signal_says(kind: type[Offer | Answer], receiver: str) -> None:
    two = Authenticator(TWO, KEY)
    sender, body = read_code(make_code(receiver, kind).lower())
    assert (sender, type(body), body.offer) == (ONE, kind, "0123456789ab-1")
    assert "a=ice-ufrag:ILLn" in body.sdp
    assert two.verify(sender, body, receiver)
    assert not two.verify(sender, body, "3" * 16)
    assert not Authenticator(TWO, "1" * 32).verify(sender, body, receiver)


def test_a_code_fits_a_qr_code_that_a_phone_reads_easily() -> None:
    code = make_code()
    assert code.isascii()
    assert code.isalnum()
    assert code == code.upper()
    assert len(code) < 300


@pytest.mark.parametrize("text", ["", "A", "hello", "é" * 8, make_code()[:-9], "A" * 300])
def test_a_part_of_a_code_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="not a whole connection code"):
        read_code(text)


def test_a_damaged_code_is_refused_or_not_authentic() -> None:
    two = Authenticator(TWO, KEY)
    code = make_code()
    content = base64.b32decode(code + "=" * (-len(code) % 8))
    for place in range(len(content)):
        for byte in {0, 7, 0x91, 0xFF} - {content[place]}:
            damaged = content[:place] + bytes([byte]) + content[place + 1 :]
            with suppress(ValueError):
                sender, body = read_code(base64.b32encode(damaged).decode().rstrip("="))
                assert not two.verify(sender, body, ANYBODY)


def test_a_code_with_a_new_field_that_is_nested_too_deep_is_refused() -> None:
    content = base64.b32decode(make_code() + "=" * (-len(make_code()) % 8))
    assert content[0] == 0x95  # an array of 5
    deep = b"\x96" + content[1:] + b"\x91" * 200_000
    with pytest.raises(ValueError, match="not a whole connection code"):
        read_code(base64.b32encode(deep).decode().rstrip("="))
