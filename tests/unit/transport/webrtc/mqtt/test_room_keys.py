"""The topics and the key of a room. docs/reference/mqtt.md has the same example."""

from tests.unit.transport.webrtc.mqtt.example import KEY, MEMBER, MESSAGE_KEY, ROOM
from wraft.transport.webrtc._mqtt.room import RoomKeys


def test_an_example_for_other_programs() -> None:
    keys = RoomKeys(KEY, "team/")
    assert keys.all_presences == f"team/{ROOM}/+"
    assert keys.presence("1" * 16) == f"team/{ROOM}/{MEMBER}"
    assert keys.inbox("1" * 16) == f"team/{ROOM}/{MEMBER}/inbox"
    assert keys.message_key.hex() == MESSAGE_KEY
