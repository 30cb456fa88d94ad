"""The screen until this device has the data: which step it is at, and what fails.

It looks like the one while Python is loaded.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import is_keeper

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.web.page.document import ShellDocument

STUCK_AFTER: Final = 4.0
"""Seconds after which the screen says that nobody has the data, and offers to start without."""


class OpeningScreen:
    """The elements of the screen.

    :param noun: what the app calls its data
    """

    def __init__(self, document: ShellDocument, noun: str) -> None:
        self._document = document
        self._noun = noun
        self._waits_since: float | None = None
        self.sentence = ""

    def draw(self, status: Status, *, introducer: str, peers: Sequence[str], problem: str) -> None:
        """Update the screen. The arguments are those of `describe_opening`."""
        opening = describe_opening(
            status,
            noun=self._noun,
            introducer=introducer,
            peers=peers,
            problem=problem,
            is_stuck=self._is_stuck(searching=introducer == "joined" and not problem),
        )
        self.show(opening, is_problem=opening.sentence == problem)

    def show(self, opening: Opening, *, is_problem: bool = False) -> None:
        """Show this text. A problem of the connection comes with links to its causes."""
        self.sentence = opening.sentence
        self._document.set_text("opening", opening.sentence)
        self._document.show_part("opening-problem", shown=is_problem)
        self._document.show_part("leave-opening", shown=opening.may_last)
        self._document.show_part("start-empty", shown=opening.offers_start)

    def _is_stuck(self, *, searching: bool) -> bool:
        """While this device cannot look for others, nobody knows whether one has the data."""
        if not searching:
            self._waits_since = None
            return False
        now = time.monotonic()
        if self._waits_since is None:
            self._waits_since = now
        return now - self._waits_since >= STUCK_AFTER


class Opening(NamedTuple):
    """What the screen says."""

    sentence: str
    may_last: bool = False  # this is no step that ends soon
    offers_start: bool = False  # nobody has the data, so the user may start with none


def has_data(status: Status) -> bool:
    """Whether this member has the data.

    The entry that makes it a member comes after all that was written before.
    """
    is_member = status.node_id in {*status.voters, *status.learners}
    return is_member and status.applied_index >= status.configuration_index


def describe_opening(
    status: Status,
    *,
    noun: str,
    introducer: str,
    peers: Sequence[str],
    problem: str,
    is_stuck: bool,
) -> Opening:
    """Return the text of the screen.

    :param introducer: a `wraft.transport.webrtc.IntroducerState`
    :param peers: the `PeerState` of each other device that opened the link.
        Devices without the data need no connection to each other
    :param problem: see `notices.connection`
    :param is_stuck: this has lasted for a while
    """
    # The server has a copy, but no majority: somebody has begun to change where the data is stored.
    needs_device = not all(map(is_keeper, (*status.voters, *status.outgoing)))
    if is_stuck and needs_device and all(map(is_keeper, status.connected)):
        return Opening(nobody_text(noun), may_last=True)
    if status.peers_in_cluster or (status.voters and status.connected):
        source = "the server" if any(map(is_keeper, status.connected)) else "another device"
        return Opening(f"Getting the {noun} from {source}…", may_last=is_stuck)
    if problem and not status.connected:
        return Opening(problem, may_last=True)
    if introducer != "joined":
        return Opening("Connecting…")
    if "connecting" in peers:
        return Opening("Connecting to another device…")
    if not is_stuck:
        return Opening(f"Looking for the {noun}…")
    waiting = f" {_waiting(len(peers))}" if peers else ""
    return Opening(nobody_text(noun) + waiting, may_last=True, offers_start=True)


def nobody_text(noun: str) -> str:
    """Say why nothing is shown."""
    return (
        f"Nobody who has this {noun} is here. It appears as soon as one of them opens it. If they "
        "have made a new link, ask for that."
    )


def _waiting(others: int) -> str:
    return "One more device waits." if others == 1 else f"{others} more devices wait."
