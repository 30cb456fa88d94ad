"""Tells the user which members catch up after amnesia, and when they are up to date again."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.core import Role

if TYPE_CHECKING:
    from wraft.core import Status

RECOVERED_ALONE: Final = (
    "The browser ended without notice, and may have lost the newest changes. No other device has "
    "them, so this one continues with what it has."
)


class Notices(NamedTuple):
    """The notices that a new status calls for."""

    new: tuple[str, ...] = ()  # to show until they are over
    brief: tuple[str, ...] = ()  # to show for a few seconds
    over: tuple[str, ...] = ()  # to remove


class CatchUpNotices:
    """Compares each status with the one before."""

    def __init__(self) -> None:
        self._recovering: frozenset[str] = frozenset()
        self._recovered_alone = False

    def update(self, status: Status) -> Notices:
        """Return what changed since the last status.

        Only a leader knows whether its peers have recovered, so other members report only
        themselves. Without a leader, and after this member has stopped, the status line says all.
        """
        leads = status.role is Role.LEADER
        before = self._recovering
        own = {status.node_id} & {*status.recovering_members}
        now = self._recovering = frozenset(status.recovering_members if leads else own)
        if status.leader is None or status.problem is not None:
            return Notices(over=tuple(_recovering(status, member) for member in sorted(before)))
        gone = before - now
        recovered = gone if leads else gone & {status.node_id}
        brief = [_recovered(status, member) for member in sorted(recovered)]
        if status.recovered_alone and not self._recovered_alone:
            self._recovered_alone = True
            brief.append(RECOVERED_ALONE)
        return Notices(
            tuple(_recovering(status, member) for member in sorted(now - before)),
            tuple(brief),
            tuple(_recovering(status, member) for member in sorted(gone)),
        )


def _recovering(status: Status, member: str) -> str:
    return (
        f"{_name(status, member)} may have missed the newest changes, and is getting them from the "
        "others now."
    )


def _recovered(status: Status, member: str) -> str:
    return f"{_name(status, member)} is up to date again."


def _name(status: Status, member: str) -> str:
    return "This device" if member == status.node_id else "Another device"
