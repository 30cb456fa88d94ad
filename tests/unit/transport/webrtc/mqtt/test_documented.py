"""docs/reference/mqtt.md says what the code does."""

import re

from tests.unit.transport.webrtc.mqtt import test_room_keys as example
from tools.harness.repository import ROOT
from wraft.transport.webrtc.mqtt.room import Message
from wraft.transport.webrtc.signalling import parse_broker_address

DOCUMENT = (ROOT / "docs/reference/mqtt.md").read_text()


def test_the_fields_of_a_message_are_named() -> None:
    table = DOCUMENT.partition("| field | |")[2].partition("\n\n")[0]
    assert re.findall(r"^\| `(\w+)`", table, re.MULTILINE) == list(Message.__struct_encode_fields__)


def test_the_example_is_right() -> None:
    for value in (example.KEY, example.ROOM, example.MEMBER, example.MESSAGE_KEY):
        assert f"`{value}`" in DOCUMENT


def test_the_address_has_the_documented_form() -> None:
    (form,) = re.findall(r"`(mqtts://USER\S+)` stands for", DOCUMENT)
    address = parse_broker_address(form.replace("PORT", "8084"))
    assert (address.url, address.prefix) == ("wss://host:8084/PATH", "TEXT")
