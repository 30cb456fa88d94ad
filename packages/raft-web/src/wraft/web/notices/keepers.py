"""What a page says about the copy at the site's keepers, which the texts call "the server"."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from wraft.core import Status
    from wraft.transport.keeper import KeeperInfo

CONNECT_TIME: Final = 3.0
"""Seconds after which a keeper that is not connected is worth a word."""


def lost_copies(status: Status, keepers: Sequence[KeeperInfo]) -> int:
    """Return how many keepers answer, and lack the copy that votes in this member's cluster."""
    if not status.keepers:
        return 0
    return sum(one.connected and one.keeper_id not in status.keepers for one in keepers)


def is_gone(status: Status, keepers: Sequence[KeeperInfo]) -> bool:
    """Whether a majority of the keepers says that it has no copy at all of a kept cluster."""
    empty = sum(one.connected and one.keeper_id is None for one in keepers)
    waits = status.leader is None and status.problem is None
    return bool(status.keepers) and waits and 2 * empty > len(keepers)


def keeper_notice(status: Status, keepers: Sequence[KeeperInfo], noun: str) -> str:
    """Say why a majority of the keepers stores no changes; "" if that is not known."""
    is_closed = status.closed or any(one.is_closed for one in keepers)  # `NewLink` says that.
    if not status.keepers or status.problem is not None or is_closed:
        return ""
    if is_gone(status, keepers):
        return (
            f"The server has no copy of this {noun} any more. This device has one. If somebody "
            "chose “Only on our devices”, open it at the same time as they do."
        )
    problems = [one.problem for one in keepers if one.problem]
    return problems[0] if 2 * len(problems) > len(keepers) else ""


def silent_keepers(keepers: Sequence[KeeperInfo], noun: str, seconds: float) -> str:
    """Tell a newcomer that no keeper answers after so many seconds; "" if one does."""
    if seconds < CONNECT_TIME or any(one.connected for one in keepers):
        return ""
    return next(
        (one.problem for one in keepers if one.problem),
        f"The server, which may have this {noun}, cannot be reached. This page tries again.",
    )


def expiry_text(keepers: Sequence[KeeperInfo], noun: str) -> str:
    """Say when the keepers delete their copies; "" if that is unknown."""
    days = min((one.days for one in keepers if one.keeper_id and one.days), default=0)
    unused = f"if nobody opens the link to edit for {days} days"
    return f"The server deletes its copy of the {noun} {unused}." if days else ""
