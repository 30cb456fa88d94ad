"""Client connections, with their rooms, rate limits and send queues."""

from collections import deque
from collections.abc import Callable, Iterator

from msgspec import Struct

from wraft.introducer._frames import Closing, RejectionError, encode
from wraft.introducer._limits import AddressUse, Limits, TokenBucket
from wraft.transport.common.signalling import Rejection


def _encode_refusal(refusal: RejectionError) -> bytes:
    return encode(Rejection(refusal.code, refusal.message, fatal=refusal.closing is not None))


class Service(Struct, frozen=True):
    """The differences between signalling connections and keeper connections."""

    limits: Limits
    encode_refusal: Callable[[RejectionError], bytes] = _encode_refusal


class ClientSocket:
    """A connection as `Introducer` sees it. `Introducer.on_opened` makes it.

    The server sends the frames that `take` returns. When there are none and `closing` is set, it
    closes the WebSocket.

    :param number: counts connections, so the newer one of two has the higher number
    """

    def __init__(self, service: Service, now: float, number: int = 0) -> None:
        self.number = number
        self.room: str | None = None
        """None before the client has joined a room, and after it has left."""
        self.member: str | None = None
        """The client's member id in the room."""
        self.address_use: AddressUse | None = None
        """The usage of the client's address, or None if it is not limited."""
        self.closing: Closing | None = None
        """How to close the connection. Once it is set, no frame is added."""
        self.bucket = TokenBucket(service.limits.rate, service.limits.burst, now)
        self.service = service
        self._queue: deque[bytes] = deque()
        self._queue_bytes = 0

    @property
    def queued(self) -> tuple[int, int]:
        """The number of queued frames, and their size in bytes."""
        return len(self._queue), self._queue_bytes

    def put(self, frame: bytes) -> bool:
        """Queue a frame. Returns False if it does not fit."""
        limits = self.service.limits
        size = self._queue_bytes + len(frame)
        if len(self._queue) >= limits.queue_frames or size > limits.queue_bytes:
            return False
        self._queue.append(frame)
        self._queue_bytes = size
        return True

    def take(self) -> bytes | None:
        """Remove and return the next frame to send; None if there is none."""
        if not self._queue:
            return None
        frame = self._queue.popleft()
        self._queue_bytes -= len(frame)
        return frame

    def clear(self) -> None:
        self._queue.clear()
        self._queue_bytes = 0

    def close(self, closing: Closing, last_frame: bytes | None = None) -> None:
        """Close the connection after sending the queued frames and `last_frame`.

        `last_frame` explains why the connection ends, so the others are discarded if it does not
        fit.
        """
        if last_frame is not None and not self.put(last_frame):
            self.clear()
            self.put(last_frame)
        self.closing = closing


class RoomMembers(dict[str, ClientSocket]):
    """The connections of a room by their member ids."""

    __slots__ = ("bucket",)

    def __init__(self, bucket: TokenBucket) -> None:
        super().__init__()
        self.bucket = bucket
        """For the frames of all members."""


class Connections:
    """The connections that count towards `Limits.connections`. Each method takes constant time.

    When the limit is reached, a newcomer evicts a connection of the address that has the most.
    Otherwise a few hostile addresses, each within its limits, could lock everyone else out.
    """

    def __init__(self) -> None:
        self._all: set[ClientSocket] = set()
        self._by_address: dict[AddressUse, dict[ClientSocket, None]] = {}
        """The connections of each address, oldest first."""
        self._by_number: list[dict[AddressUse, None]] = [{}]
        """Index n holds the addresses with n connections. Empty items are trimmed from the end."""

    def __len__(self) -> int:
        return len(self._all)

    def __iter__(self) -> Iterator[ClientSocket]:
        return iter(self._all)

    def add(self, connection: ClientSocket, use: AddressUse | None) -> None:
        """Add a connection.

        :param use: what its address uses; None if that has no limits
        """
        self._all.add(connection)
        connection.address_use = use
        if use is not None:
            self._by_address.setdefault(use, {})[connection] = None
            self._count(use, 1)

    def remove(self, connection: ClientSocket) -> None:
        """Remove a connection. Idempotent."""
        if connection not in self._all:
            return
        self._all.remove(connection)
        use = connection.address_use
        if use is not None:
            del self._by_address[use][connection]
            self._count(use, -1)
            if not use.connections:
                del self._by_address[use]

    def find_excess(self, use: AddressUse | None) -> ClientSocket | None:
        """Return the newest connection of the address with the most connections.

        Returns None unless that address has at least two more connections than the one with this
        `use`.
        """
        most = len(self._by_number) - 1
        if most <= (0 if use is None else use.connections) + 1:
            return None
        return next(reversed(self._by_address[next(iter(self._by_number[most]))]))

    def _count(self, use: AddressUse, change: int) -> None:
        self._by_number[use.connections].pop(use, None)
        use.connections += change
        if use.connections == len(self._by_number):
            self._by_number.append({})
        if use.connections:
            self._by_number[use.connections][use] = None
        while len(self._by_number) > 1 and not self._by_number[-1]:
            self._by_number.pop()
