"""The screen that explains the wait until this device has the data, and the borrowed state.

The screen looks like the one while Python is loaded.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from wraft.core import RaftError, UnsupportedVersion, is_keeper
from wraft.web import html as h

if TYPE_CHECKING:
    from wraft.core import Admin, Status
    from wraft.web.document import Document

STUCK_AFTER: Final = 4.0
"""Seconds after which the screen says that nobody has the data."""


class Opening(NamedTuple):
    """What the screen says."""

    message: str
    may_last: bool = False  # this step may take a long time
    needs_sender: bool = False  # nobody here has the data
    is_error: bool = False  # of the connection

    def view(self, noun: str) -> h.Child:
        """Return the screen."""
        why = h.a("Why?", href="../check/", target="_blank")
        advice = "Keep this page open, and ask the sender of the link to open it, too."
        return (
            h.p(self.message, role="status", data_testid="opening"),
            self.is_error and h.p(why, class_="buttons"),
            self.needs_sender and h.p(advice, data_testid="needs-sender"),
            self.may_last and h.p(h.a(f"Your {noun}s", href="#overview"), class_="buttons"),
        )


class Stopwatch:
    """Measures how long a condition has held."""

    _since: float | None = None

    def seconds(self, *, holds: bool) -> float:
        """Return the seconds for which the condition has held continuously."""
        now = time.monotonic()
        if not holds:
            self._since = None
        elif self._since is None:
            self._since = now
        return 0.0 if self._since is None else now - self._since


def describe_opening(
    status: Status,
    *,
    noun: str,
    introducer: str,
    peers: Sequence[str],
    error: str,
    is_stuck: bool,
    is_kept: bool = False,
) -> Opening:
    """Return the text of the screen.

    :param introducer: a `wraft.transport.webrtc.IntroducerState`
    :param peers: the `PeerState` of each other device that opened the link.
        Devices without the data need no connection to each other
    :param error: see `notices.connection`
    :param is_stuck: this has lasted for a while
    :param is_kept: the keepers should have the data
    """
    # The server has a copy, but no majority: its creator left while handing over the vote.
    needs_device = not all(map(is_keeper, (*status.voters, *status.outgoing)))
    if is_stuck and needs_device and all(map(is_keeper, status.connected)):
        return Opening(_nobody_text(noun), may_last=True)
    if status.peers_in_cluster or (status.voters and status.connected):
        source = "the server" if any(map(is_keeper, status.connected)) else "another device"
        return Opening(f"Getting the {noun} from {source}…", may_last=is_stuck)
    if error and not status.connected:
        return Opening(error, may_last=True, is_error=True)
    if introducer != "joined":
        return Opening("Connecting…")
    if "connecting" in peers:
        return Opening("Connecting to another device…")
    if not is_stuck:
        return Opening(f"Looking for the {noun}…")
    waiting = f" {_waiting(len(peers))}" if peers else ""
    lost = (
        f"The server does not have this {noun}. Somebody who has it must open it, and press "
        "“Restore it” if their page offers that."
    )
    return Opening(
        (lost if is_kept else _nobody_text(noun)) + waiting, may_last=True, needs_sender=True
    )


def _nobody_text(noun: str) -> str:
    return (
        f"Nobody who has this {noun} is here. It appears as soon as one of them opens it. If they "
        "have made a new link, ask for that."
    )


def _waiting(others: int) -> str:
    return "One more device waits." if others == 1 else f"{others} more devices wait."


# --- the state of another device ------------------------------------------------------------------


_log = logging.getLogger("wraft.web")

BORROW_AFTER: Final = 0.9
"""Seconds for which a newcomer waits for a leader, which would send it the state anyway."""


class BorrowedState:
    """The newest state of a connected device, which a newcomer shows while no leader can add it.

    It is neither stored nor replicated.

    :param changed: called with each newer state
    """

    def __init__(
        self,
        document: Document,
        admin: Admin,
        make_state: Callable[[], Any],
        changed: Callable[[Any], None],
    ) -> None:
        self.error: UnsupportedVersion | None = None
        """Why this page cannot read the newest state that it has received."""
        self._document = document
        self._admin = admin
        self._make_state = make_state
        self._changed = changed
        self._index = 0
        self._asked: set[str] = set()
        """Peers that have yet to answer, or whose state this page cannot read."""
        self._without_leader = Stopwatch()

    def poll(self, status: Status) -> None:
        """Ask for a newer state. Call it once a second."""
        self._asked.intersection_update(status.connected)
        waits = bool(status.connected) and status.leader is None and status.error is None
        if self._without_leader.seconds(holds=waits) < BORROW_AFTER:
            return
        for peer in sorted({*status.connected} - {*self._asked, *status.other_clusters}):
            if not is_keeper(peer):
                self._asked.add(peer)
                self._document.spawn(self._fetch(peer))

    async def _fetch(self, peer: str) -> None:
        state = self._make_state()
        try:
            index, contents = await self._admin.fetch_state(peer, state, newer_than=self._index)
        except UnsupportedVersion as error:
            _log.info("The state of %s cannot be shown: %s", peer, error)
            self.error = error
            return
        except RaftError:
            index, contents = 0, None  # The next poll asks again.
        self._asked.discard(peer)
        if index > self._index:
            self._index, self.error = index, None
            self._changed(contents)
