"""Every event is logged as a sentence, with its fields and a fitting level."""

import logging
from typing import Any, get_args

import pytest

from wraft.core import events
from wraft.node._process.log import TransportEvent, log_event, message_of
from wraft.transport import common as common_events
from wraft.transport import webrtc as transport_events
from wraft.transport.common import LossReason
from wraft.transport.keeper import KeeperChanged, KeeperInfo
from wraft.transport.webrtc import IntroducerChanged, IntroducerState

URL = "wss://a.example/v1"
EMPTY, HALF = (KeeperInfo("wss://k", True, "@1", used, 100) for used in (0, 50))
EVENTS: list[tuple[Any, str]] = [
    (KeeperChanged(HALF, EMPTY), "keeper wss://k has the copy @1, which is 50% full."),
    (common_events.AddressFailed("wss://k", "no answer"), "no keeper was reached at wss://k"),
    (events.ConnectionsChanged(()), "connected to no peer"),
    (events.SnapshotStored(7), "stored a snapshot of all entries up to 7"),
    (events.MessagesDropped(2), "dropped 2 messages"),
    (events.PeerIncompatible("b", "update it"), "b is incompatible: update it"),
    (events.NameShared("db1-9c81d2e0", "db1"), "db1-9c81d2e0 also has the name db1"),
    (events.OtherClusterFound("b", "c2", 3, 7), "b is in another cluster, c2, with 3 voters and 7"),
    (events.StorageSlow(1.0), "a storage write is taking longer than 1 s"),
    (events.LaggingChanged(("b", "c")), "lagging members: b, c"),
    (events.MemberRecovering("b"), "b may have lost its newest records"),
    (events.MemberRecovered("b"), "b has recovered and votes again"),
    (events.OtherClusterFound("b", "c2", 3, 9), "b is in another cluster, c2, with 3 voters"),
    (events.ReleaseActivated(2), "the cluster has switched to release 2"),
    (events.MemberOutdated("a", "old"), "a applies no more entries until it is updated: old. It"),
    (events.MemberOutdated("b", ""), "b applies no more entries until it is updated. It still"),
    (events.Halted("the disk is full"), "this member has stopped: the disk is full"),
    (IntroducerChanged(URL, IntroducerState.JOINED), "introducer wss://a.example/v1: joined"),
    (
        IntroducerChanged(URL, IntroducerState.LOST, "It is down."),
        "introducer wss://a.example/v1: lost: It is down. `wraft doctor --introducer wss://a.ex",
    ),
    (
        IntroducerChanged(URL, IntroducerState.REFUSED, "No token. Reload the page.", "bad_token"),
        "introducer wss://a.example/v1: refused: No token. Give this member a valid token with",
    ),
    (
        transport_events.IntroducerRejected(URL, "too_fast", "Slow down.", True),
        "the introducer wss://a.example/v1 rejected a request (too_fast): Slow down.",
    ),
    (transport_events.PeerJoined("a"), "a joined the room"),
    (transport_events.PeerLeft("a", "left"), "a left the room: left"),
    (common_events.PeerConnected("a"), "connected to a"),
    (
        common_events.PeerLost("a", LossReason.SILENT, ""),
        "lost the connection to a: silent",
    ),
    (
        common_events.ConnectionFailed("a", LossReason.TIMEOUT, "no route"),
        "could not connect to a: timeout (no route)",
    ),
    (
        common_events.ConnectionFailed("a", LossReason.TIMEOUT, "", "No TURN server."),
        "could not connect to a: timeout. No TURN server.",
    ),
    (
        common_events.AddressFailed("db1:7400", "Connection refused"),
        "no member was reached at db1:7400: Connection refused",
    ),
    (transport_events.SignalIgnored("a", "invalid"), "ignored a signal from a: invalid"),
    (
        transport_events.NotAuthenticated("a"),
        "ignored a signal from a without proof of the cluster key",
    ),
    (common_events.SupersededBy(7), "a clone of this member was started later"),
    (common_events.OlderIncarnationSeen(6), "a clone of this member was running"),
]


@pytest.mark.parametrize("event, message", EVENTS)
def test_an_event_has_a_message(event: Any, message: str) -> None:
    assert message in (message_of(event) or "")


def test_no_event_is_missing() -> None:
    known = {*get_args(events.Event), *get_args(TransportEvent)}
    logged_by_core = {events.RoleChanged, events.LeaderChanged, events.MembersChanged}
    assert {type(event) for event, _ in EVENTS} == known - logged_by_core


@pytest.mark.parametrize(
    "event, level",
    [
        (events.Halted("full"), logging.ERROR),
        (events.LeaderChanged("a", 3), None),  # The core logs it.
        (KeeperChanged(HALF, EMPTY), None),
        (KeeperChanged(HALF, KeeperInfo("wss://k")), logging.INFO),
        (KeeperChanged(KeeperInfo("wss://k", error="No."), HALF), logging.WARNING),
        (events.MessagesDropped(1), logging.WARNING),
        (IntroducerChanged(URL, IntroducerState.LOST, "No."), logging.WARNING),
        (IntroducerChanged(URL, IntroducerState.JOINED), logging.INFO),
        (transport_events.IntroducerRejected(URL, "too_fast", "No.", True), logging.WARNING),
        (
            transport_events.IntroducerRejected(URL, "bad_token", "No.", True),
            None,
        ),  # its state says it
        (transport_events.PeerJoined("a"), None),  # DEBUG
        (common_events.ConnectionFailed("a", LossReason.TIMEOUT, ""), logging.WARNING),
        (common_events.ConnectionFailed("a", LossReason.UNNEEDED, ""), None),
    ],
)
def test_problems_have_a_higher_level(
    event: Any, level: int | None, caplog: pytest.LogCaptureFixture
) -> None:
    with caplog.at_level(logging.INFO, logger="wraft.node"):
        log_event(event)
    assert [record.levelno for record in caplog.records] == ([] if level is None else [level])
