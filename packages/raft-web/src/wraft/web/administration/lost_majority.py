"""Detects that too few voters are connected to elect a leader, and for how long."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from wraft.core import Status

OFFER_AFTER: Final = 5.0
"""Seconds without a majority before the user is offered a recovery. A reload takes less."""

ASK_ALONE_AFTER: Final = 600.0
"""Seconds until a device that is alone asks whether the others are gone. Mostly they have only
closed the page. The panel has the offer before."""

SURVEY_INTERVAL: Final = 2.0
"""Seconds between two log surveys while there is no leader."""


class MajorityWatch:
    """Watches whether the majority is lost.

    :param survey_logs: `Admin.survey_logs`. Only its replies show that all voters recover
        from lost data, in which case none of them starts an election
    """

    def __init__(self, survey_logs: Callable[[], None]) -> None:
        self._survey_logs = survey_logs
        self._surveyed: float | None = None
        self._lost_since: float | None = None
        self.asks = False
        """Whether to ask the user about the recovery, and not only to have it in the panel."""

    def update(self, status: Status, now: float) -> bool:
        """Return whether to offer a recovery. Call it a few times in each `SURVEY_INTERVAL`.

        :param now: seconds on a monotonic clock
        """
        if not _lacks_leader(status):
            self._surveyed = None
        elif self._surveyed is None:
            self._surveyed = now  # most elections end before a survey is worth it
        elif now - self._surveyed >= SURVEY_INTERVAL:
            self._surveyed = now
            self._survey_logs()
        if not is_majority_lost(status):
            self._lost_since = None
        elif self._lost_since is None:
            self._lost_since = now
        lost_for = 0.0 if self._lost_since is None else now - self._lost_since
        is_alone = not (status.connected or status.recovering_members)
        self.asks = lost_for >= (ASK_ALONE_AFTER if is_alone else OFFER_AFTER)
        return lost_for >= OFFER_AFTER


def is_majority_lost(status: Status) -> bool:
    """Whether there is no leader, and too few connected voters can elect one.

    A voter that recovers from lost data cannot. Always false if this member does not run or does
    not belong to the cluster: it cannot be the survivor.
    """
    if not _lacks_leader(status):
        return False
    electorate = {status.node_id, *status.connected} - set(status.recovering_members)
    majorities = [voters for voters in (status.voters, status.outgoing) if voters]
    return any(len(electorate & set(voters)) <= len(voters) // 2 for voters in majorities)


def is_member(status: Status, node_id: str) -> bool:
    """Whether the configuration has `node_id`."""
    return node_id in {*status.voters, *status.outgoing, *status.learners}


def _lacks_leader(status: Status) -> bool:
    """This member runs, belongs to the cluster, and knows no leader."""
    runs = status.problem is None and not status.removed
    return runs and status.leader is None and is_member(status, status.node_id)
