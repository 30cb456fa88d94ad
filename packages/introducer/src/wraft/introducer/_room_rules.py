"""The introducer's rules: rooms, their members, and who may send what. No I/O and no clock.

The server reports what happens to a WebSocket to the `on_...` methods of `Introducer`. They return
the connections that have something to do: frames to send, and then perhaps a close.

Two rules hold whatever a client sends:

- A member communicates only with members of its own room, and cannot forge a sender.
- An error of a client ends only its own connection. The others learn that it left.

Each connection, client address and room has limits of its own, so that none slows down all others.
"""

from collections import deque
from collections.abc import Callable, Sequence

from wraft.introducer._connection import ClientSocket, Connections, RoomMembers, Service
from wraft.introducer._frames import (
    GOING_AWAY,
    LEFT,
    UNANSWERED,
    Closing,
    Join,
    LeftReason,
    Ping,
    RejectionCode,
    RejectionError,
    Signal,
    decode,
    encode,
)
from wraft.introducer._limits import (
    AddressLimits,
    AddressUse,
    Limits,
    shared_bucket,
    token_cost,
)
from wraft.introducer._metrics import Counts, Metrics
from wraft.transport.common.settings import IceServer
from wraft.transport.common.signalling import (
    Joined,
    Left,
    NewIceServers,
    Pong,
    RelayedSignal,
    Welcome,
)

_REPLACED = "This member has reconnected, so this older connection was closed."


class Introducer:
    """All rooms and connections of an introducer.

    :param ice_servers: returns the ICE servers for a member
    """

    def __init__(
        self,
        limits: Limits,
        ice_servers: Callable[[str], Sequence[IceServer]] = lambda _: (),
    ) -> None:
        self._limits = limits
        self._service = Service(limits)
        self._ice_servers = ice_servers
        self.metrics = Metrics()
        self._addresses = AddressLimits(limits)
        self._rooms: dict[str, RoomMembers] = {}
        self._connections = Connections()
        self._last_number = 0
        self._stopped = False
        # A dict serves as an ordered set, so that the same inputs have the same results.
        self._ready: dict[ClientSocket, None] = {}
        # Reporting a departure can overflow the queue of another member, which then departs, too.
        # A queue avoids a recursion that is as deep as the room has members.
        self._departures: deque[tuple[str, Left]] = deque()

    def counts(self) -> Counts:
        """Return the current number of rooms, members and connections."""
        return Counts(
            rooms=len(self._rooms),
            members=sum(map(len, self._rooms.values())),
            connections=len(self._connections),
        )

    # ------------------------------------------------------------------------ reports of the server

    def may_connect(self, address: str | None, now: float) -> bool:
        """Count an HTTP request. Returns False if its address has exceeded the rate limit.

        :param address: see `ClientAddresses.find`; None has no limits
        :param now: seconds of any monotonic clock
        """
        return address is None or self._addresses.find(address, now).attempts.take(1, now)

    def on_opened(
        self,
        now: float,
        address: str | None = None,
        refusal: RejectionError | None = None,
        service: Service | None = None,
    ) -> tuple[ClientSocket, tuple[ClientSocket, ...]]:
        """Make the connection of a WebSocket that opened. Call `on_closed` when it has closed.

        :param refusal: why the client may not use the introducer
        :param service: if the connection is not for signals. It counts towards the same limits
        """
        self._last_number += 1
        self.metrics.opened += 1
        connection = ClientSocket(service or self._service, now, self._last_number)
        if self._stopped:
            self._end(connection, GOING_AWAY, "lost")
            return connection, self._take_ready()
        use = None if address is None else self._addresses.find(address, now)
        try:
            if refusal is not None:
                raise refusal
            self._make_room(use)
        except RejectionError as error:
            self._refuse(connection, error)
        else:
            self._connections.add(connection, use)
        return connection, self._take_ready()

    def on_frame(
        self, connection: ClientSocket, data: str | bytes, now: float
    ) -> tuple[ClientSocket, ...]:
        """Handle a text frame (str) or a binary frame (bytes)."""
        if connection.closing is None:
            try:
                self._handle(connection, data, now)
            except RejectionError as refusal:
                self._refuse(connection, refusal)
        return self._take_ready()

    def on_other_frame(self, connection: ClientSocket, now: float) -> tuple[ClientSocket, ...]:
        """Count a ping, or a fragment of a frame: the server handles each one, too."""
        if connection.closing is None:
            try:
                self._charge(connection, 0, now)
            except RejectionError as refusal:
                self._refuse(connection, refusal)
        return self._take_ready()

    def on_keeper_frame(self, connection: ClientSocket, frame: bytes) -> tuple[ClientSocket, ...]:
        """Queue a frame of the keeper."""
        if connection.closing is None:
            self._send(connection, frame)
        return self._take_ready()

    def on_join_timeout(self, connection: ClientSocket) -> tuple[ClientSocket, ...]:
        """Reject a client that has not joined a room within `Limits.join_seconds`."""
        if connection.closing is None and connection.room is None:
            self._refuse(
                connection,
                RejectionError(
                    RejectionCode.NOT_JOINED,
                    f"No join frame arrived within {self._limits.join_seconds:g} seconds.",
                ),
            )
        return self._take_ready()

    def on_pong_timeout(self, connection: ClientSocket) -> tuple[ClientSocket, ...]:
        """Close a connection that has not answered a ping within `Limits.pong_seconds`."""
        if connection.closing is None:
            self._end(connection, UNANSWERED, "lost")
        return self._take_ready()

    def on_credentials_due(self) -> tuple[ClientSocket, ...]:
        """Send new ICE servers to all members: the old credentials expire soon."""
        members = [item for room in self._rooms.values() for item in room.items()]
        for member, connection in members:
            if connection.closing is None:
                self._send(connection, encode(NewIceServers(list(self._ice_servers(member)))))
        return self._take_ready()

    def on_closed(self, connection: ClientSocket) -> tuple[ClientSocket, ...]:
        """Remove the connection of a WebSocket that has closed. Idempotent."""
        self._connections.remove(connection)
        self._depart(connection, "lost")
        connection.clear()
        return self._take_ready()

    def on_stop(self) -> tuple[ClientSocket, ...]:
        """Close all connections, and all that open later, without reporting who leaves."""
        self._stopped = True
        self._rooms.clear()
        for connection in self._connections:
            connection.room = connection.member = None
            if connection.closing is None:
                connection.close(GOING_AWAY)
                self._ready[connection] = None
        return self._take_ready()

    # ------------------------------------------------------------------------------ clients' frames

    def _handle(self, connection: ClientSocket, data: str | bytes, now: float) -> None:
        if isinstance(data, bytes):
            raise RejectionError(
                RejectionCode.BAD_FRAME, "The frame is binary, but must be a text frame with JSON."
            )
        encoded = data.encode("utf-8", "surrogatepass")
        self._charge(connection, len(encoded), now)
        frame = decode(encoded)
        if isinstance(frame, Join):
            self._on_join(connection, frame, now)
        elif connection.room is None or connection.member is None:
            raise RejectionError(RejectionCode.NOT_JOINED, "The first frame must be a join.")
        elif isinstance(frame, Signal):
            room = self._rooms[connection.room]
            self._charge_room(room, token_cost(len(encoded)), now)
            self._on_signal(room, connection.member, frame)
        elif isinstance(frame, Ping):
            self._send(connection, encode(Pong()))
        else:
            self._end(connection, LEFT, "left")

    def _on_join(self, connection: ClientSocket, join: Join, now: float) -> None:
        if connection.room is not None:
            raise RejectionError(
                RejectionCode.ALREADY_JOINED,
                "This connection has already joined a room. Each room and member needs its own"
                " connection.",
            )
        room = self._rooms.get(join.room) or RoomMembers(shared_bucket(self._limits.room_rate, now))
        present = room.get(join.member)
        if present is None:
            self._check_vacancy(room)
        # The others are notified that the member joins, and later that it leaves.
        self._charge_room(room, 2 * len(room), now)
        if present is not None:
            self._replace(present, connection)
        self._rooms[join.room] = room
        others = dict(room)
        self.metrics.joins += 1
        room[join.member] = connection
        connection.room = join.room
        connection.member = join.member
        self._send(connection, encode(Welcome(list(others), list(self._ice_servers(join.member)))))
        joined = encode(Joined(join.member))
        for other in others.values():
            self._send(other, joined)

    def _replace(self, old: ClientSocket, new: ClientSocket) -> None:
        """Replace the connection of a member that joins again.

        Member ids are not authenticated. If a stranger used the id, the real member simply rejoins.

        :raises RejectionError: `replaced` if it joins on an older connection
        """
        if new.number < old.number:
            # The client has given up this connection, but its join was delayed.
            raise RejectionError(RejectionCode.REPLACED, _REPLACED)
        self._refuse(old, RejectionError(RejectionCode.REPLACED, _REPLACED), reason="replaced")
        self._report_departures()  # before `joined`, so that the others never see the member twice

    def _on_signal(self, room: RoomMembers, sender: str, signal: Signal) -> None:
        receiver = room.get(signal.to)
        if receiver is None or signal.to == sender:
            raise RejectionError(
                RejectionCode.UNKNOWN_PEER, f"There is no other member {signal.to} in this room."
            )
        frame = encode(RelayedSignal(sender, signal.body))
        self.metrics.signals += 1
        self.metrics.signal_bytes += len(frame)
        self._send(receiver, frame)

    # --------------------------------------------------------------------------------------- limits

    def _make_room(self, use: AddressUse | None) -> None:
        """Reject one more connection, unless its address and the introducer both have room for it.

        A full introducer first evicts a connection of an address that has clearly more.
        """
        limits = self._limits
        connections = self._connections
        if len(connections) >= limits.connections:
            full = f"The introducer has reached its limit of {limits.connections} connections"
            excess = connections.find_excess(use)
            if excess is None:
                raise RejectionError(
                    RejectionCode.TOO_MANY_CONNECTIONS, f"{full}. Try again in a minute."
                )
            connections.remove(excess)
            message = (
                f"{full}, and your network has most of them. Close other windows, or try again in a"
                " minute."
            )
            self._refuse(excess, RejectionError(RejectionCode.TOO_MANY_CONNECTIONS, message))
        if use is not None and use.connections >= limits.address_connections:
            raise RejectionError(
                RejectionCode.TOO_MANY_CONNECTIONS,
                f"Your network has reached its limit of {limits.address_connections} connections to"
                " the introducer. Close other windows, or try again in a minute.",
            )

    def _check_vacancy(self, room: RoomMembers) -> None:
        """Reject a new member if its room is full."""
        limits = self._limits
        if len(room) >= limits.room_members:
            raise RejectionError(
                RejectionCode.ROOM_FULL,
                f"The room has reached its limit of {limits.room_members} members. Close one of its"
                " windows and try again, or start another cluster.",
            )

    def _charge(self, connection: ClientSocket, size: int, now: float) -> None:
        """Take a frame's cost from its client and its address. Reject it if too large or fast."""
        limits = self._limits
        use = connection.address_use
        cost = token_cost(size)
        if size > limits.message_bytes:
            raise RejectionError(
                RejectionCode.TOO_LARGE,
                f"The frame has {size} bytes, but at most {limits.message_bytes} are allowed.",
            )
        if not connection.bucket.take(cost, now):
            raise _too_fast("The client", limits.rate)
        if use is not None and not use.frames.take(cost, now):
            raise _too_fast("All clients of this network together", limits.address_rate)

    def _charge_room(self, room: RoomMembers, cost: int, now: float) -> None:
        if not room.bucket.take(cost, now):
            raise _too_fast("All members of this room together", self._limits.room_rate)

    # ------------------------------------------------------------------------ frames to the clients

    def _send(self, connection: ClientSocket, frame: bytes) -> None:
        """Queue a frame, or close the connection if its queue is full."""
        self._ready[connection] = None
        if not connection.put(frame):
            self._refuse(
                connection,
                RejectionError(
                    RejectionCode.SLOW_READER,
                    "The send queue is full because the client reads too slowly.",
                ),
            )

    def _refuse(
        self, connection: ClientSocket, refusal: RejectionError, reason: LeftReason = "lost"
    ) -> None:
        """Send a rejection, and close the connection if it is fatal."""
        self.metrics.refusals[refusal.code] += 1
        closing = refusal.closing
        frame = connection.service.encode_refusal(refusal)
        if closing is None:
            self._send(connection, frame)
        else:
            self._end(connection, closing, reason, frame)

    def _end(
        self,
        connection: ClientSocket,
        closing: Closing,
        reason: LeftReason,
        last_frame: bytes | None = None,
    ) -> None:
        connection.close(closing, last_frame)
        self._ready[connection] = None
        self._depart(connection, reason)

    def _depart(self, connection: ClientSocket, reason: LeftReason) -> None:
        """Remove a connection from its room, and the room if it is empty then."""
        name = connection.room
        member = connection.member
        connection.room = connection.member = None
        if name is None or member is None:
            return
        room = self._rooms[name]
        del room[member]
        if not room:
            del self._rooms[name]
        self._departures.append((name, Left(member, reason)))

    def _report_departures(self) -> None:
        while self._departures:
            room, left = self._departures.popleft()
            frame = encode(left)
            for other in tuple(self._rooms.get(room, {}).values()):
                self._send(other, frame)

    def _take_ready(self) -> tuple[ClientSocket, ...]:
        """Report departures, and return the connections that have something to do."""
        if self._departures:
            self._report_departures()
        ready = tuple(self._ready)
        self._ready.clear()
        return ready


def _too_fast(who: str, rate: float) -> RejectionError:
    return RejectionError(
        RejectionCode.TOO_FAST,
        f"{who} sent more than {rate:g} frames or KiB per second for too long.",
    )
