"""Dropped messages are counted, and logged once for each connection."""

import pytest

from wraft.core.driver.dropped_messages import DroppedMessages
from wraft.core.errors import MalformedMessage, UnsupportedVersion

NEWER = UnsupportedVersion("update this member")


def test_all_are_counted_and_the_first_of_a_peer_is_logged(
    caplog: pytest.LogCaptureFixture,
) -> None:
    dropped = DroppedMessages()
    for peer in "bbc":
        assert not dropped.drop(peer, MalformedMessage("rubbish"))
    assert dropped.count == 3
    assert [record.getMessage()[:30] for record in caplog.records] == [
        "dropped a message from b (logg",
        "dropped a message from c (logg",
    ]


def test_peers_of_another_version_are_remembered() -> None:
    dropped = DroppedMessages()
    assert dropped.drop("b", NEWER)
    assert not dropped.drop("b", NEWER)
    assert dropped.incompatible == {"b": "update this member"}


def test_a_peer_that_disconnects_is_forgotten(caplog: pytest.LogCaptureFixture) -> None:
    dropped = DroppedMessages()
    for peer in "bc":
        dropped.drop(peer, NEWER)
        dropped.drop(peer, MalformedMessage("rubbish"))
    dropped.peers_changed({"c"})
    assert dropped.incompatible.keys() == {"c"}
    caplog.clear()
    for peer in "bc":
        dropped.drop(peer, MalformedMessage("rubbish"))
    assert len(caplog.records) == 1
