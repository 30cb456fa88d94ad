"""The messages of a link that wait for the channel, and the order in which they leave."""

from collections import deque
from collections.abc import Callable, Iterator

from wraft.transport.common.link.chunks import split
from wraft.transport.common.link.framing import CHUNK_HEADER, MAX_WHOLE, WHOLE_BYTE


class SendQueue:
    """Messages leave in the order they were added, with one exception.

    When a small message, of at most `MAX_WHOLE` bytes, has waited for `overtake_after` seconds, all
    small messages overtake the large ones. Otherwise a snapshot would delay heartbeats.
    """

    def __init__(self, clock: Callable[[], float], overtake_after: float) -> None:
        self.size = 0
        """Bytes of the messages that wait."""
        self._clock = clock
        self._overtake_after = overtake_after
        self._waiting: deque[bytes] = deque()
        self._overtaking: deque[bytes] = deque()
        self._small_since: deque[float] = deque()
        """When each small message in `_waiting` was added."""
        self._chunks: Iterator[bytes] | None = None
        """The rest of the large message that is being sent."""
        self._message_number = 0

    @property
    def is_empty(self) -> bool:
        """No message waits. `size` cannot tell: a message can have no bytes."""
        return not (self.size or self._waiting or self._overtaking)

    def add(self, payload: bytes) -> None:
        """Add a message."""
        self._waiting.append(payload)
        self.size += len(payload)
        if len(payload) <= MAX_WHOLE:
            self._small_since.append(self._clock())

    def next_frame(self) -> bytes | None:
        """Take the next frame off the queue; None if it is empty."""
        since = self._small_since
        if since and self._clock() - since[0] >= self._overtake_after:
            self._let_small_messages_overtake()
        if self._overtaking:
            return self._whole(self._overtaking.popleft())
        while True:
            if self._chunks is not None:
                frame = next(self._chunks, None)
                if frame is not None:
                    self.size -= len(frame) - CHUNK_HEADER.size
                    return frame
                self._chunks = None
            if not self._waiting:
                return None
            payload = self._waiting.popleft()
            if len(payload) <= MAX_WHOLE:
                self._small_since.popleft()
                return self._whole(payload)
            self._message_number = (self._message_number + 1) % 2**32
            self._chunks = split(self._message_number, payload)

    def clear(self) -> None:
        """Drop all messages."""
        self._waiting.clear()
        self._overtaking.clear()
        self._small_since.clear()
        self._chunks = None
        self.size = 0

    def _let_small_messages_overtake(self) -> None:
        self._small_since.clear()
        self._overtaking.extend(payload for payload in self._waiting if len(payload) <= MAX_WHOLE)
        self._waiting = deque(payload for payload in self._waiting if len(payload) > MAX_WHOLE)

    def _whole(self, payload: bytes) -> bytes:
        self.size -= len(payload)
        return WHOLE_BYTE + payload
