"""The screen until this device has the data. It looks like the one while Python is loaded."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

from wraft.web.notices.opening import describe_opening

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.web.page.document import ShellDocument


STUCK_AFTER: Final = 4.0
"""Seconds after which the screen says that nobody has the data, and offers to start without."""


class OpeningScreen:
    """The elements of the screen.

    :param noun: what the app calls its data
    :param clock: returns seconds, and never goes back
    """

    def __init__(self, document: ShellDocument, noun: str, clock: Callable[[], float]) -> None:
        self._document = document
        self._noun = noun
        self._clock = clock
        self._waits_since: float | None = None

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
        self._document.set_text("opening", opening.sentence)
        self._document.show_part("opening-problem", shown=opening.sentence == problem)
        self._document.show_part("leave-opening", shown=opening.may_last)
        self._document.show_part("start-empty", shown=opening.offers_start)

    def _is_stuck(self, *, searching: bool) -> bool:
        """While this device cannot look for others, nobody knows whether one has the data."""
        if not searching:
            self._waits_since = None
            return False
        now = self._clock()
        if self._waits_since is None:
            self._waits_since = now
        return now - self._waits_since >= STUCK_AFTER
