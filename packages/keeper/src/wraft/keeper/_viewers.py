"""Serves a keeper's viewers. Nothing here changes a log or a vote, or is visible to members.

A viewer has one request in flight, so frames never pile up for a slow one. A room's viewers are
answered in *rounds*: identical requests share one read, reads run one at a time, and each round is
followed by a pause that grows with the number of answers. Viewers therefore barely delay members.
"""

import asyncio
from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Final, TypeAlias, TypeVar

from wraft.core import NodeId
from wraft.core._concurrency.callbacks import resolve
from wraft.core._keeper import MAX_FETCH_BYTES, Keeper
from wraft.core._types import Index, Term
from wraft.core._wire.codec import encode_header, encode_message
from wraft.core._wire.messages import NO_HEADER, FetchLog
from wraft.keeper._group_commit import GroupCommit, Job
from wraft.keeper._stored_copy import Limits, RejectionError, StoredCopy
from wraft.transport.keeper import frames
from wraft.transport.keeper.frames import encode_frame

T = TypeVar("T")

_SHORTEST_PAUSE: Final = 0.05
_PAUSE_FOR_ANSWER: Final = 0.004
"""Seconds. An answer and the next request take less than a twentieth of that."""
_LOOK_INTERVAL: Final = 2.0
"""Seconds between two rounds at most. The members may be connected to another process."""

_Position: TypeAlias = tuple[NodeId, Term, Index, Term, Index] | None
"""What a viewer learns of a copy beside its entries; None without a copy."""
_CLOSED: Final[_Position] = ("", 0, 0, 0, 0)
"""The position of a room whose invite link was replaced."""
_NEW_LINK: Final = encode_frame(frames.Rejection("new-link", frames.NEW_LINK))


class ViewerConnection:
    """What a keeper knows of one viewer."""

    def __init__(self, room: bytes, send: Callable[[bytes], None]) -> None:
        self.room = room
        self.send = send
        self.request: frames.Fetch | None = None
        self.position: _Position = None
        """The position sent in the last answer."""
        self.sent_at = -frames.VIEWER_HEARTBEAT


class _Audience:
    """The viewers of one room."""

    def __init__(self) -> None:
        self.viewers: set[ViewerConnection] = set()
        self.position: _Position = None
        self.has_work = asyncio.Event()
        self.task: asyncio.Task[None]


class Viewers:
    """The viewers of all rooms. Call `close` at the end."""

    def __init__(self, jobs: GroupCommit, limits: Limits) -> None:
        self._jobs = jobs
        self._limits = limits
        self._loop = asyncio.get_running_loop()
        self._rooms: dict[bytes, _Audience] = {}

    def __len__(self) -> int:
        return sum(len(audience.viewers) for audience in self._rooms.values())

    def enter(self, room: bytes, send: Callable[[bytes], None]) -> ViewerConnection:
        """Admit a viewer to a room.

        :raises RejectionError: a limit is reached
        """
        audience = self._rooms.get(room) or _Audience()
        if len(audience.viewers) >= self._limits.room_viewers:
            raise RejectionError("limit", "Too many people are viewing this. Try again later.")
        if not audience.viewers:
            self._rooms[room] = audience
            audience.task = self._loop.create_task(self._serve(room, audience))
        viewer = ViewerConnection(room, send)
        audience.viewers.add(viewer)
        return viewer

    def leave(self, viewer: ViewerConnection) -> None:
        audience = self._rooms[viewer.room]
        audience.viewers.remove(viewer)
        viewer.request = None
        if not audience.viewers:
            self._rooms.pop(viewer.room).task.cancel()

    def close(self) -> None:
        for audience in self._rooms.values():
            audience.task.cancel()

    def on_fetch(self, viewer: ViewerConnection, request: frames.Fetch) -> None:
        """Accept a request from a viewer that has none pending."""
        viewer.request = request
        audience = self._rooms[viewer.room]
        if not request.waits or viewer.position != audience.position:
            audience.has_work.set()

    def on_written(self, room: bytes) -> None:
        """A member has changed the copy of this room."""
        if (audience := self._rooms.get(room)) is not None:
            audience.has_work.set()

    async def _serve(self, room: bytes, audience: _Audience) -> None:
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(_LOOK_INTERVAL):
                    await audience.has_work.wait()
            audience.has_work.clear()
            answers = 0
            with suppress(RejectionError):  # The database fails. The viewers notice the silence.
                answers = await self._round(room, audience)
            await asyncio.sleep(max(_SHORTEST_PAUSE, answers * _PAUSE_FOR_ANSWER))

    async def _round(self, room: bytes, audience: _Audience) -> int:
        """Answer the requests that are due, and return their number."""
        position = audience.position = await self._run(room, _position)
        is_closed = position == _CLOSED
        keeper_id = position[0] if position else None
        heartbeat = _NEW_LINK if is_closed else encode_frame(frames.Copy(keeper_id, 0, 0, 0))
        now = self._loop.time()
        due: defaultdict[FetchLog, list[ViewerConnection]] = defaultdict(list)
        for viewer in tuple(audience.viewers):
            request = viewer.request
            is_other = viewer.position != position
            if request and keeper_id and (is_other or not request.waits):
                due[
                    FetchLog(after=request.after, limit=MAX_FETCH_BYTES, offset=request.offset)
                ].append(viewer)
            elif request and (is_other or now - viewer.sent_at >= frames.VIEWER_HEARTBEAT):
                viewer.position = position
                viewer.sent_at = now
                viewer.send(heartbeat)
        for fetch, viewers in due.items():
            position, answer = await self._run(room, partial(_read, fetch))
            for viewer in viewers:
                if answer is not None and viewer.request is not None:
                    viewer.request = None
                    viewer.position = position
                    viewer.sent_at = now
                    viewer.send(answer)
        return sum(map(len, due.values()))

    async def _run(self, room: bytes, read: Callable[[StoredCopy | None], T]) -> T:
        """Run a job in the database's thread, and return its result.

        :raises RejectionError: the database has failed
        """
        future: asyncio.Future[T | RejectionError] = self._loop.create_future()
        done = partial(resolve, future)
        self._jobs.add(Job(room, lambda transaction: read(transaction.peek(room)), done))
        result = await future
        if isinstance(result, RejectionError):
            raise result
        return result


def _position(copy: StoredCopy | None) -> _Position:
    if copy is None or not copy.is_intact:
        return None
    state = copy.state
    if state.is_closed:
        return _CLOSED
    return copy.keeper_id, state.term, state.last_index, state.last_term, state.commit_index


def _read(request: FetchLog, copy: StoredCopy | None) -> tuple[_Position, bytes | None]:
    # A `Keeper` of its own: that of the members remembers their leader.
    reply = None if copy is None else Keeper().answer(copy, "", NO_HEADER, request, 0)
    if copy is None or reply is None or copy.state.is_closed:
        return None, None
    payload = encode_message(reply, encode_header(copy.state.header))
    return _position(copy), encode_frame(frames.Raft(copy.keeper_id, payload))
