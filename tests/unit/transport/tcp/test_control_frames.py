"""An identity is proved for one connection."""

import msgspec
import pytest

from wraft.transport.common.framing import FrameError
from wraft.transport.tcp._control_frames import (
    NotAccepted,
    PeerIdentity,
    PeerInfo,
    Prover,
    decode_info,
)

KEY, OTHER_KEY = "0" * 32, "1" * 32
CLIENT, SERVER, OTHER = b"c" * 32, b"s" * 32, b"o" * 32
IDENTITY = PeerIdentity(member="db1-0a1b2c3d", process="1" * 16, connection="2" * 16)


def test_nobody_can_change_it_or_use_it_on_another_connection() -> None:
    frame = Prover(KEY).encode(IDENTITY, CLIENT, SERVER)
    prover = Prover(KEY)
    for changed, own, peer in (
        (frame.replace(b"db1", b"db2"), SERVER, CLIENT),
        (frame, SERVER, OTHER),
        (frame, OTHER, CLIENT),
        (frame, CLIENT, SERVER),  # sent back
        (Prover(OTHER_KEY).encode(IDENTITY, CLIENT, SERVER), SERVER, CLIENT),
        (b"", SERVER, CLIENT),
    ):
        with pytest.raises(NotAccepted, match="another cluster key"):
            prover.decode(changed, own, peer)


@pytest.mark.parametrize("change", [{"protocol": 2}, {"role": "observer"}, {"member": "?"}])
def test_other_protocols_and_roles_are_refused(change: dict[str, object]) -> None:
    frame = Prover(KEY).encode(msgspec.structs.replace(IDENTITY, **change), CLIENT, SERVER)
    with pytest.raises(NotAccepted, match="version"):
        Prover(KEY).decode(frame, SERVER, CLIENT)


def test_a_newer_member_can_say_more() -> None:
    assert decode_info(b'{"needed": true, "mood": "good"}') == PeerInfo(needed=True)


@pytest.mark.parametrize("frame", [b"", b"\xff", b"[]", b'{"needed": 1}', b"[" * 100_000])
def test_a_malformed_frame_is_an_error_of_the_peer(frame: bytes) -> None:
    with pytest.raises(FrameError):
        decode_info(frame)
