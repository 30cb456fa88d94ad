"""The topics and the key of a room. docs/reference/mqtt.md has the same example."""

from wraft.transport.webrtc._mqtt.room import RoomKeys

KEY = "00112233445566778899aabbccddeeff"
ROOM = "69ad283c468244843132d9c640e12eca"
MEMBER = "0554234202b2b294a380fffbbafc7fa2"
MESSAGE_KEY = "f1555474bcf71afdaf69e53880b9e93969c73c76a8eba36fb3bb5a9826514690"


def test_an_example_for_other_programs() -> None:
    keys = RoomKeys(KEY, "team/")
    assert keys.all_presences == f"team/{ROOM}/+"
    assert keys.presence("1" * 16) == f"team/{ROOM}/{MEMBER}"
    assert keys.inbox("1" * 16) == f"team/{ROOM}/{MEMBER}/inbox"
    assert keys.message_key.hex() == MESSAGE_KEY
