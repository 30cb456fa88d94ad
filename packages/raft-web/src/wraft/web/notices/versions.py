"""Tells the user that windows run versions of the page that do not understand each other.

Windows of different builds work together as long as they speak the same versions of the protocols,
which is almost always.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Final

from wraft.transport.common.events import ConnectionFailed, LossReason
from wraft.transport.webrtc.events import TransportEvent

if TYPE_CHECKING:
    from wraft.core import Status


INCOMPATIBLE: Final = (
    "Another device shows another version of this page, and the two do not understand each other. "
    "Reload the older one. Nothing is lost."
)


def link_version_notice(event: TransportEvent) -> str:
    """The notice for a peer whose link protocol has another version; "" for other events."""
    if isinstance(event, ConnectionFailed) and event.reason is LossReason.INCOMPATIBLE:
        return INCOMPATIBLE
    return ""


class VersionNotices:
    """Reports each peer whose Raft messages this version does not understand, once."""

    def __init__(self) -> None:
        self._shown: dict[str, str] = {}

    def update(self, incompatible: Mapping[str, str]) -> list[str]:
        """The notices that are new in `Status.incompatible`."""
        before, self._shown = self._shown, dict(incompatible)
        return [
            INCOMPATIBLE for peer, sentence in incompatible.items() if before.get(peer) != sentence
        ]


def outdated_notice(status: Status) -> str:
    """What to do if this window does not understand newer data; "" if it does."""
    if status.state_problem is None:
        return ""
    return (
        "This is an older version of this page, which does not understand the newest changes. "
        "What you see is out of date. Reload the page. Nothing is lost."
    )
