"""Only holders of the cluster key can prove an incarnation."""

import msgspec

from wraft.transport.common.incarnations import IncarnationAuthenticator

ONE, TWO = "1" * 16, "2" * 16
KEY, OTHER_KEY = "00112233445566778899aabbccddeeff", "f" * 32
SENDER, RECEIVER = IncarnationAuthenticator(ONE, KEY), IncarnationAuthenticator(TWO, KEY)
SENDER.set_incarnation(7, "a" * 16)


def test_an_incarnation_is_proved_for_its_member_number_and_nonce() -> None:
    proved = SENDER.incarnation
    assert proved is not None
    assert RECEIVER.verify_incarnation(ONE, proved)
    assert not RECEIVER.verify_incarnation(TWO, proved)
    assert not IncarnationAuthenticator(TWO, OTHER_KEY).verify_incarnation(ONE, proved)
    for change in {"number": 8}, {"nonce": "b" * 16}, {"proof": "0" * 64}:
        changed = msgspec.structs.replace(proved, **change)
        assert not RECEIVER.verify_incarnation(ONE, changed)
