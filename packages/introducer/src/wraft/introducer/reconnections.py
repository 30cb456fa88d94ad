"""Members that are asked to connect again, so that no room stays at two introducers.

A load balancer sends each room to one introducer. When that one was added or has come back, new
members go there, but old ones stay where they are connected. So in each `Limits.check_seconds` one
member of each room connects again. If it does not come back, the balancer has sent it elsewhere,
and the others are asked to follow.

A member that connects again keeps its place in the room: the others notice nothing, and what they
send to it waits here. No I/O and no clock.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping

from msgspec import Struct

from wraft.introducer.connection import ClientSocket, Room
from wraft.introducer.frames import Reconnect, encode
from wraft.introducer.limits import Limits

_RECONNECT = encode(Reconnect())
_GROUPS = 256
"""The rooms whose names begin with the same two digits are checked at the same time. As names are
hashes, checks are spread evenly."""


class _Place(Struct, frozen=True):
    """The place of a member that is asked to connect again."""

    former: ClientSocket
    """It takes what the client sends until that closes it."""
    until: float
    is_check: bool
    """If the member does not come back, the room is elsewhere."""


class Reconnections:
    """The places that are kept, and which rooms are due.

    :param rooms: the introducer's rooms; a place has a connection there that only collects frames
    :param send: sends a frame
    :param give_up: ends a connection; its member is lost if it is in the room
    """

    def __init__(
        self,
        limits: Limits,
        rooms: Mapping[str, Room],
        *,
        send: Callable[[ClientSocket, bytes], None],
        give_up: Callable[[ClientSocket], None],
    ) -> None:
        self._limits = limits
        self._rooms = rooms
        self._send = send
        self._give_up = give_up
        self._places: dict[ClientSocket, _Place] = {}
        """The first one ends first: all have the same time."""
        self._checked: int | None = None
        """The number of the last group that was checked, counted from the clock's beginning."""
        self._leaving: Iterator[str] | None = None
        """The rooms that `ask_rooms` has not asked yet; None before its first call."""
        self._asked = 0
        """The members that it has asked."""

    def on_time(self, now: float) -> None:
        """Check the rooms that are due, and give up the members that did not come back."""
        for place in [one for one, kept in self._places.items() if kept.until <= now]:
            self._end(place, now)
        for name in self._due_rooms(now):
            present = self._connected(name)
            if present:
                self._ask(present[0], now, is_check=True)  # its connection is the oldest

    def ask_rooms(self, members: int, now: float) -> None:
        """Ask one room after the other, until so many members were asked since the first call."""
        if self._leaving is None:
            self._leaving = iter(tuple(self._rooms))
        while self._asked < members and (name := next(self._leaving, None)) is not None:
            self._asked += self._ask_room(name, now)

    def is_place(self, present: ClientSocket) -> bool:
        """Whether this is a place that is kept, with the frames that wait for its member."""
        return present in self._places

    def resume(self, place: ClientSocket, connection: ClientSocket) -> list[bytes]:
        """Give a place to the member's new connection. Return the frames that have waited there."""
        room, member = self._rooms[str(place.room)], str(place.member)
        del room[member]
        room[member] = connection  # the last one now: the others are asked first
        connection.room, connection.member = place.room, member
        place.room = place.member = None
        return list(iter(place.take, None))

    def _ask_room(self, name: str, now: float) -> int:
        """Ask all members of a room to connect again. Return their number."""
        present = self._connected(name)
        for connection in present:
            self._ask(connection, now, is_check=False)
        return len(present)

    def _connected(self, name: str) -> list[ClientSocket]:
        room = self._rooms.get(name)
        if room is None:
            return []
        return [connection for connection in room.values() if connection not in self._places]

    def _due_rooms(self, now: float) -> Iterable[str]:
        latest = int(now / self._limits.check_seconds * _GROUPS)
        if self._checked is None:
            self._checked = latest
        first = max(self._checked, latest - _GROUPS) + 1
        self._checked = latest
        due = {f"{group % _GROUPS:02x}" for group in range(first, latest + 1)}
        if not due:
            return ()
        latest_start = now - self._limits.check_seconds  # the balancer has just chosen newer ones
        return [
            name
            for name, room in self._rooms.items()
            if name[:2] in due and room.opened_at <= latest_start
        ]

    def _ask(self, connection: ClientSocket, now: float, *, is_check: bool) -> None:
        name, member = connection.room, connection.member
        self._send(connection, _RECONNECT)
        if name is None or member is None or connection.closing is not None:
            return  # the client reads too slowly
        place = ClientSocket(connection.service, now, connection.number, connection.waiting)
        place.room, place.member = name, member
        self._rooms[name][member] = place
        self._places[place] = _Place(connection, now + self._limits.resume_seconds, is_check)

    def _end(self, place: ClientSocket, now: float) -> None:
        kept = self._places.pop(place)
        has_followed = kept.former.room is None
        if place.room is not None and place.closing is None:
            name = place.room
            self._give_up(place)
            if kept.is_check and has_followed:
                self._ask_room(name, now)
        place.clear()
        if not has_followed:
            self._give_up(kept.former)  # an older client, which does not know the frame
