"""Feeds a `Viewer` with the log that keepers store.

A keeper learns of a commit from the leader's next message, which a closed window never sends. A
viewer therefore counts replicas as the leader does: an entry is committed if a quorum of keepers
accepted it *in its own term* (paper, 5.4.2). Configurations are applied only up to the commit
index, so the quorum is always that of the latest configuration before the entry.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Sequence
from itertools import takewhile
from random import SystemRandom
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlsplit

import msgspec

from wraft.core._consensus import log
from wraft.core._consensus.log import IncomingSnapshot
from wraft.core._consensus.quorum import is_quorum
from wraft.core._types import CONFIGURATION, Entry, Index, Term
from wraft.core._wire.codec import decode_header, decode_keeper_message
from wraft.core._wire.messages import FetchReply, InstallSnapshot
from wraft.core.errors import MalformedMessage, UnsupportedVersion
from wraft.transport.common import ViewKey
from wraft.transport.common.dialing import retry_delay
from wraft.transport.keeper import frames
from wraft.transport.keeper._connection import Token, check_addresses, get_token, room_url
from wraft.transport.keeper._platform import Platform, Socket, Unsupported
from wraft.transport.keeper._sealing import Forged, LogKey, open_reply

if TYPE_CHECKING:  # `wraft status` imports this module, and must start quickly.
    from wraft.core import Viewer

_FIRST_DELAY: Final = 0.25
_LONGEST_DELAY: Final = 10.0
"""The longest backoff, in seconds. Hundreds of viewers may reconnect simultaneously."""
_SILENCE: Final = 4 * frames.VIEWER_HEARTBEAT
"""Seconds after which a silent keeper counts as gone."""

_log = logging.getLogger("wraft.transport.keeper")


class SourceStatus(msgspec.Struct, frozen=True, kw_only=True):
    """What `follow` reports about the keepers from which a viewer gets its data."""

    has_data: bool = False
    """The viewer has caught up with a keeper at least once."""
    is_live: bool = False
    """The viewer receives changes as they are committed."""
    error: str = ""
    """A user-facing message about why a keeper is unusable, or "" while the viewer is live."""
    has_no_copy: bool = False
    """All keepers say that they do not store this cluster."""
    is_replaced: bool = False
    """The members have moved to a new invite link, so no newer data will arrive."""


async def follow(
    viewer: Viewer[Any],
    view_key: ViewKey,
    urls: Sequence[str],
    platform: Platform,
    *,
    report: Callable[[SourceStatus], object] = lambda _: None,
    token: Token | None = None,
) -> None:
    """Feed a viewer from a cluster's keepers until cancelled.

    Reconnects automatically, and waits if the keepers have no copy of the cluster.

    :param viewer: a new viewer that nothing else feeds
    :param urls: the addresses of the keepers
    :param platform: a `NativePlatform` or a `BrowserPlatform`
    :param report: called with each new status; must not raise
    :param token: see `KeeperTransport`
    :raises ValueError: an address is malformed
    """
    check_addresses(urls)
    follower = _Follower(viewer, view_key, urls, platform, report=report, token=token or "")
    await asyncio.gather(*map(follower.run, follower.keepers))


class _Copy(msgspec.Struct):
    """What a keeper last reported about its copy."""

    keeper_id: str
    history: tuple[str, int, str]
    """The `Header.origin` of its reply."""
    reply: FetchReply
    has_diverged: bool = False
    """It has other entries than the viewer in the same generation: one was rolled back."""


class _Keeper(msgspec.Struct):
    url: str
    copy: _Copy | None = None
    incoming: IncomingSnapshot | None = None
    is_caught_up: bool = False
    """The viewer has reached the commit index of `copy` once."""
    has_no_copy: bool = False
    error: str = ""
    failures: int = 0


class _Follower:
    def __init__(
        self,
        viewer: Viewer[Any],
        view_key: ViewKey,
        urls: Sequence[str],
        platform: Platform,
        *,
        report: Callable[[SourceStatus], object],
        token: Token,
    ) -> None:
        self.keepers = [_Keeper(url) for url in urls]
        self._viewer = viewer
        self._public_key = view_key.public_key
        self._log_key = LogKey(platform, view_key)
        self._platform = platform
        self._report = report
        self._token = token
        self._history = ("", 0, "")
        self._status = SourceStatus()
        self._has_data = self._is_replaced = False

    # ------------------------------------------------------------------------------ the connections

    async def run(self, keeper: _Keeper) -> None:
        name = f"The server {urlsplit(keeper.url).netloc}"
        rng = SystemRandom()
        while True:
            try:
                keeper.error = f"{name} rejected the request: {await self._connect(keeper)}"
            except OSError:  # TimeoutError is one.
                keeper.error = f"{name} does not answer."
            except Forged, MalformedMessage, msgspec.DecodeError:
                keeper.error = f"{name} sent forged or damaged data, which was ignored."
                keeper.failures += 8  # The next attempt would get the same.
            except UnsupportedVersion:
                keeper.error = f"{name} has a newer format: update this program."
                keeper.failures += 8
            except Unsupported as error:
                keeper.error = str(error)
                keeper.failures += 8
            except Exception:  # noqa: BLE001 - it is logged, and the next attempt may work
                _log.exception("%s: the connection failed", name)
            keeper.copy = None
            keeper.is_caught_up = False
            keeper.has_no_copy = False
            keeper.failures += 1
            self._update_status()
            await asyncio.sleep(retry_delay(rng, keeper.failures, _FIRST_DELAY, _LONGEST_DELAY))

    async def _connect(self, keeper: _Keeper) -> str:
        """Use one connection until it fails. If the keeper rejects it, return the message."""
        async with asyncio.timeout(_SILENCE) as deadline:
            watch = frames.Watch(self._public_key, await get_token(self._token))
            async with self._platform.connect(room_url(keeper.url, self._public_key)) as socket:
                while True:
                    frame = frames.decode_keeper_frame(await socket.receive())
                    deadline.reschedule(None)  # A large snapshot takes its time.
                    if isinstance(frame, frames.Rejection):
                        if frame.reason == "new-link":
                            self._is_replaced = True
                        return frame.printable
                    if isinstance(frame, frames.Challenge):
                        await socket.send(frames.encode_frame(watch))
                        await socket.send(frames.encode_frame(frames.Fetch(self._viewer.index)))
                    else:
                        await self._on_frame(keeper, socket, frame)
                    deadline.reschedule(asyncio.get_running_loop().time() + _SILENCE)

    async def _on_frame(self, keeper: _Keeper, socket: Socket, frame: frames.KeeperFrame) -> None:
        request = None
        if isinstance(frame, frames.Raft):
            header = decode_header(frame.payload)
            reply = decode_keeper_message(frame.payload)
            opened = isinstance(reply, FetchReply) and await open_reply(
                self._log_key, header, reply
            )
            if not isinstance(opened, FetchReply):
                raise Forged
            request = self._on_reply(keeper, _Copy(frame.keeper_id, header.origin, opened))
        keeper.has_no_copy = isinstance(frame, frames.Copy) and frame.keeper_id is None
        if keeper.has_no_copy:
            keeper.copy = None
            keeper.is_caught_up = False
        keeper.error = ""
        keeper.failures = 0
        self._update_status()
        if request is not None:
            await socket.send(frames.encode_frame(request))

    # -------------------------------------------------------------------------------------- the log

    def _on_reply(self, keeper: _Keeper, copy: _Copy) -> frames.Fetch:
        """Apply what is known to be committed now, and return the next request."""
        viewer = self._viewer
        reply = copy.reply
        if not log.can_follow(reply.entries, reply.request.after, reply.after_term or 0):
            raise Forged
        copy.has_diverged = copy.history == self._history and self._has_diverged(reply)
        keeper.copy = copy
        lacking = [keeper for keeper in self._agreeing() if _lacks(keeper.reply, viewer.index)]
        if self._is_quorum(lacking):
            for diverged in lacking:
                diverged.has_diverged = True
        if not self._agrees(copy):
            keeper.is_caught_up = False
            if not self._may_change_to(copy):
                return frames.Fetch(viewer.index, waits=True)
            self._change_to(copy)
        if reply.chunk is not None:
            self._take_chunk(keeper, reply.chunk)
        copies = self._agreeing()
        for source in copies:
            self._apply(source.reply, copies)
        offset = keeper.incoming.offset if keeper.incoming else 0
        is_same = (viewer.index, offset) == (reply.request.after, reply.request.offset)
        waits = is_same or viewer.index >= reply.last_index or viewer.is_stopped
        return frames.Fetch(viewer.index, offset, waits)

    def _take_chunk(self, keeper: _Keeper, chunk: InstallSnapshot) -> None:
        incoming, keeper.incoming = keeper.incoming, None
        if chunk.last_index <= self._viewer.index or self._viewer.is_stopped:
            return
        if incoming is None or not incoming.includes(chunk):
            incoming = IncomingSnapshot(chunk)
        incoming.add(chunk)
        if not incoming.is_complete:
            keeper.incoming = incoming
        elif snapshot := incoming.decode(has_digest=False):
            self._viewer.restore(snapshot)
        else:
            raise Forged

    def _apply(self, reply: FetchReply, copies: Sequence[_Copy]) -> None:
        viewer = self._viewer
        term, entries = self._after_viewer(reply)
        if term != viewer.term:
            return
        committed = [entry for entry in entries if entry.index <= reply.commit_index]
        viewer.apply(committed)
        rest = list(takewhile(lambda entry: entry.kind != CONFIGURATION, entries[len(committed) :]))
        while rest and not self._is_quorum(
            [copy for copy in copies if _took(copy.reply, rest[-1])]
        ):
            rest.pop()
        viewer.apply(rest)

    def _after_viewer(self, reply: FetchReply) -> tuple[Term | None, Sequence[Entry]]:
        """Return the keeper's term at the viewer's index, if it says it, and what follows."""
        known = self._viewer.index - reply.request.after
        if not 0 <= known <= len(reply.entries):
            return None, ()
        return reply.entries[known - 1].term if known else reply.after_term, reply.entries[known:]

    def _is_quorum(self, copies: Sequence[_Copy]) -> bool:
        configuration = self._viewer.configuration
        ids = {copy.keeper_id for copy in copies}
        return bool(configuration.keepers) and is_quorum(configuration, ids)

    # ------------------------------------------------------------------------------ other histories

    def _has_diverged(self, reply: FetchReply) -> bool:
        """Compare committed terms, as members do (`extensions.keepers`)."""
        viewer = self._viewer
        term, _ = self._after_viewer(reply)
        return term not in (None, viewer.term) and viewer.index <= reply.commit_index

    def _agrees(self, copy: _Copy) -> bool:
        return copy.history == self._history and not copy.has_diverged

    def _agreeing(self) -> list[_Copy]:
        return [keeper.copy for keeper in self.keepers if keeper.copy and self._agrees(keeper.copy)]

    def _may_change_to(self, copy: _Copy) -> bool:
        """A later generation wins. Otherwise, switch only if no keeper agrees with the viewer."""
        cluster, generation, _ = copy.history
        if cluster == self._history[0] and generation != self._history[1]:
            return generation > self._history[1]
        return bool(cluster) and not self._agreeing()

    def _change_to(self, copy: _Copy) -> None:
        self._history = copy.history
        self._has_data = False
        copy.has_diverged = False
        for keeper in self.keepers:
            keeper.incoming = None
            keeper.is_caught_up = False
        self._viewer.reset()

    def _update_status(self) -> None:
        current = []
        for keeper in self.keepers:
            if keeper.copy and self._agrees(keeper.copy):
                if 0 < keeper.copy.reply.commit_index <= self._viewer.index:
                    keeper.is_caught_up = True
                if keeper.is_caught_up:
                    current.append(keeper.copy)
        self._has_data |= bool(current)
        is_live = self._is_quorum(current)
        errors = [keeper.error for keeper in self.keepers if keeper.error and not is_live]
        status = SourceStatus(
            has_data=self._has_data,
            is_live=is_live,
            error=next(iter(errors), ""),
            has_no_copy=all(keeper.has_no_copy for keeper in self.keepers),
            is_replaced=self._is_replaced,
        )
        if status != self._status:
            self._status = status
            self._report(status)


def _lacks(reply: FetchReply, committed: Index) -> bool:
    """Whether a keeper has lacked an entry after it was committed."""
    return reply.last_index < reply.request.after == committed


def _took(reply: FetchReply, entry: Entry) -> bool:
    """Whether a keeper has an entry, and has got it from the leader that made it."""
    return reply.term == reply.last_term == entry.term and reply.last_index >= entry.index
