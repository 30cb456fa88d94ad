"""Sends the algorithm's messages, holding back each reply until its write is durable."""

from collections import deque
from collections.abc import Callable, Sequence

from wraft.core._consensus.effects import Send, Unreachable
from wraft.core._driver.peers.dropped_messages import DroppedMessages
from wraft.core._types import NodeId, WriteId
from wraft.core._wire.codec import EMPTY_HEADER, encode_message
from wraft.core._wire.messages import AppendEntries, DriverMessage, InstallSnapshot


class Outbox:
    """The messages of one member on their way to the transport.

    :param send: `Transport.send`
    :param on_unreachable: called when the transport rejects entries or a snapshot chunk
    :param max_waiting: how many messages may wait for the storage
    """

    def __init__(
        self,
        send: Callable[[NodeId, bytes], bool],
        on_unreachable: Callable[[Unreachable], None],
        dropped: DroppedMessages,
        max_waiting: int,
    ) -> None:
        self.durable_write: WriteId = 0
        self.waiting_for_disk: deque[Send] = deque()
        """Messages that depend on a write that is not durable yet, in write order."""
        self.header = EMPTY_HEADER
        """The header of all messages (`_driver.peers.peer_headers`)."""
        self._send = send
        self._on_unreachable = on_unreachable
        self._dropped = dropped
        self._max_waiting = max_waiting
        self._unreachable: set[NodeId] = set()
        """Peers for which the transport rejected entries in the latest step."""

    def send_when_durable(self, sends: Sequence[Send]) -> None:
        """Send the messages of one step, or keep them until their write is durable."""
        self._unreachable.clear()
        for send in sends:
            if send.after <= self.durable_write:
                self.transmit(send)
            elif len(self.waiting_for_disk) < self._max_waiting:
                self.waiting_for_disk.append(send)
            else:
                # The storage is stalled. Raft tolerates lost messages, and memory is finite.
                self._dropped.count += 1

    def send_waiting(self) -> None:
        """Send the messages that were waiting for `durable_write`."""
        while self.waiting_for_disk and self.waiting_for_disk[0].after <= self.durable_write:
            self.transmit(self.waiting_for_disk.popleft())

    def transmit(self, send: Send) -> None:
        """Send a message now."""
        message = send.message
        payload = encode_message(message, self.header)
        is_append = type(message) is AppendEntries
        for peer in send.to:
            if is_append and peer in self._unreachable:
                continue  # The peer would reject what follows a lost message.
            try:
                if self._send(peer, payload):
                    continue
            except Exception as error:  # noqa: BLE001 - the user's code
                self._dropped.on_send_failed(peer, error)
            self._on_unsent(peer, message)

    def transmit_direct(self, peer: NodeId, message: DriverMessage) -> None:
        """Send one of the driver's own messages now. It may be lost."""
        payload = encode_message(message, self.header)
        try:
            self._send(peer, payload)
        except Exception as error:  # noqa: BLE001 - the user's code
            self._dropped.on_send_failed(peer, error)

    def _on_unsent(self, peer: NodeId, message: object) -> None:
        if isinstance(message, AppendEntries):
            self._unreachable.add(peer)
            self._on_unreachable(Unreachable(peer, message.prev_log_index + 1))
        elif isinstance(message, InstallSnapshot) and message.data:
            # A request without data is repeated by the next heartbeat.
            self._on_unreachable(Unreachable(peer, offset=message.offset))
