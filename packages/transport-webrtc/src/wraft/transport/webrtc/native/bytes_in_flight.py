"""Counts the bytes in flight: sent, and not yet acknowledged by the peer."""

from collections import deque


class BytesInFlight:
    """The messages in flight on one SCTP association, in the order they were sent.

    :param fragment_size: SCTP cuts messages into fragments of this size, and acknowledges those
    """

    __slots__ = ("_acknowledged", "_fragment_size", "_messages", "size")

    def __init__(self, fragment_size: int) -> None:
        self.size = 0
        """Bytes of the messages that the peer does not have as a whole yet."""
        self._fragment_size = fragment_size
        self._messages: deque[tuple[int, int]] = deque()
        """The bytes and the fragments of each message."""
        self._acknowledged = 0
        """Acknowledged fragments of the first message."""

    def add(self, size: int) -> None:
        """Add a message of `size` bytes, at least one."""
        self.size += size
        self._messages.append((size, -(-size // self._fragment_size)))

    def acknowledge(self, fragments: int) -> None:
        """Take off the next fragments, which the peer has received."""
        self._acknowledged += fragments
        messages = self._messages
        while messages and messages[0][1] <= self._acknowledged:
            size, count = messages.popleft()
            self.size -= size
            self._acknowledged -= count
        if not messages:
            self._acknowledged = 0  # a peer can claim more than was sent
