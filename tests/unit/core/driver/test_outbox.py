"""Messages leave as soon as the write that they depend on is durable."""

from tests.unit.core.support import append
from wraft.core.consensus.effects import Send, Unreachable
from wraft.core.driver.dropped_messages import DroppedMessages
from wraft.core.driver.outbox import Outbox
from wraft.core.wire.codec import decode_any_message, decode_message
from wraft.core.wire.messages import AppendReply, Datagram, Datagrams, InstallSnapshot, Message

REPLY = AppendReply(1, True, 1)


class Transport:
    """Lists what was sent. It refuses messages to unreachable peers."""

    def __init__(self) -> None:
        self.sent: list[tuple[str, Message]] = []
        self.unreachable: set[str] = set()
        self.reported: list[Unreachable] = []
        self.dropped = DroppedMessages()
        self.outbox = Outbox(self.send, self.reported.append, self.dropped, max_waiting=2)

    def send(self, peer: str, payload: bytes) -> bool:
        if peer in self.unreachable:
            return False
        self.sent.append((peer, decode_message(payload)))
        return True


def test_messages_wait_for_their_writes() -> None:
    transport = Transport()
    outbox = transport.outbox
    outbox.send_when_durable(
        [Send(("b",), REPLY), Send(("c",), REPLY, after=1), Send(("d",), REPLY, after=2)]
    )
    assert transport.sent == [("b", REPLY)]
    outbox.durable_write = 1
    outbox.send_waiting()
    assert transport.sent == [("b", REPLY), ("c", REPLY)]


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


def test_datagrams_leave_at_once() -> None:
    payloads: list[bytes] = []

    def send(_peer: str, payload: bytes) -> bool:
        payloads.append(payload)
        return False

    outbox = Outbox(send, print, DroppedMessages(), max_waiting=2)
    outbox.transmit_direct("b", Datagrams((Datagram(b"x"),)))
    assert decode_any_message(payloads[0]) == Datagrams((Datagram(b"x"),))
