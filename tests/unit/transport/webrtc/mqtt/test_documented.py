"""docs/reference/mqtt.md says what the code does."""

from tests.unit.transport.webrtc.mqtt import example
from tools.harness.repository import ROOT

DOCUMENT = (ROOT / "docs/reference/mqtt.md").read_text()


def test_the_example_is_right() -> None:
    for value in (example.KEY, example.ROOM, example.MEMBER, example.MESSAGE_KEY):
        assert f"`{value}`" in DOCUMENT
