"""Messages leave as soon as the write that they depend on is durable."""

from tests.unit.core.support import append
from wraft.core._consensus.effects import Send, Unreachable
from wraft.core._driver.peers.dropped_messages import DroppedMessages
from wraft.core._driver.peers.outbox import Outbox
from wraft.core._wire.codec import decode_message
from wraft.core._wire.messages import AppendReply, InstallSnapshot, Message

REPLY = AppendReply(1, True, 1)


class Transport:
    """Lists what was sent. It refuses messages to unreachable peers."""

    def __init__(self) -> None:
        self.sent: list[tuple[str, Message]] = []
        self.unreachable: set[str] = set()
        self.reported: list[Unreachable] = []
        self.dropped = DroppedMessages("a")
        self.outbox = Outbox(self.send, self.reported.append, self.dropped, max_waiting=2)

    def send(self, peer: str, payload: bytes) -> bool:
        if peer in self.unreachable:
            return False
        self.sent.append((peer, decode_message(payload)))
        return True


def test_if_too_many_wait_the_next_are_dropped() -> None:
    transport = Transport()
    transport.outbox.send_when_durable([Send(("b",), REPLY, after=1)] * 5)
    assert (len(transport.outbox.waiting_for_disk), transport.dropped.count) == (2, 3)


def test_entries_that_were_not_sent_are_reported_and_later_ones_of_the_step_not_sent() -> None:
    transport = Transport()
    transport.unreachable = {"b"}
    sends = [Send(("b", "c"), append(1, index, 1, [1])) for index in (4, 5)]
    transport.outbox.send_when_durable(sends)
    assert transport.reported == [Unreachable("b", 5)]
    assert [peer for peer, _ in transport.sent] == ["c", "c"]
    transport.unreachable.clear()
    transport.outbox.send_when_durable(sends[:1])
    assert [peer for peer, _ in transport.sent] == ["c", "c", "b", "c"]


def test_a_chunk_of_a_snapshot_that_was_not_sent_is_reported() -> None:
    transport = Transport()
    transport.unreachable = {"b"}
    for data in (b"chunk", b""):
        chunk = InstallSnapshot(1, 9, 1, 100, b"digest", 7, data)
        transport.outbox.send_when_durable([Send(("b",), chunk)])
    transport.outbox.send_when_durable([Send(("b",), REPLY)])
    assert transport.reported == [Unreachable("b", offset=7)]
