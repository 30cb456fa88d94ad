"""Detects that the connected voters cannot elect a leader.

Either there are too few of them, or none can apply an entry, which a forced recovery then skips.
"""

from collections.abc import Callable
from typing import Final

from wraft.core import Status

OFFER_AFTER: Final = 5.0
"""Seconds without a majority before the user may force a new cluster. A reload takes less."""

ASK_AFTER: Final = 600.0
"""Seconds before asking whether the others are gone, if waiting could help. Usually they have only
closed the page, and a recovery would fork the data. The panel offers one earlier."""

SURVEY_INTERVAL: Final = 2.0
"""Seconds between two log surveys while there is no leader."""


class MajorityWatch:
    """Watches whether the majority is lost.

    :param survey_logs: `Admin.survey_logs`. Only its replies reveal that all voters are recovering
        from amnesia, in which case none of them starts an election. They also tell a newcomer
        that the link was replaced
    """

    def __init__(self, survey_logs: Callable[[], None]) -> None:
        self._survey_logs = survey_logs
        self._surveyed: float | None = None
        self._lost_since: float | None = None
        self.offers = False
        """Whether the panel offers a new cluster."""
        self.asks = False
        """Whether to prompt the user about a new cluster, instead of only offering it."""

    def update(self, status: Status, now: float, *, would_fork: bool = False) -> None:
        """Update `offers` and `asks`. Call it a few times in each `SURVEY_INTERVAL`.

        :param now: seconds on a monotonic clock
        :param would_fork: offer nothing, because the data probably continues elsewhere: under a new
            link, or at keepers that this device cannot reach
        """
        if not _seeks_leader(status):
            self._surveyed = None
        elif self._surveyed is None:
            self._surveyed = now  # most elections end before a survey is worth it
        elif now - self._surveyed >= SURVEY_INTERVAL:
            self._surveyed = now
            self._survey_logs()
        if would_fork or not needs_new_cluster(status):
            self._lost_since = None
        elif self._lost_since is None:
            self._lost_since = now
        lost_for = 0.0 if self._lost_since is None else now - self._lost_since
        waiting_helps = not (status.recovery.recovering_members or status.state.stuck_entry)
        self.asks = lost_for >= (ASK_AFTER if waiting_helps else OFFER_AFTER)
        self.offers = lost_for >= OFFER_AFTER


def needs_new_cluster(status: Status) -> bool:
    """Whether nothing is saved until other devices come, or the user forces a new cluster."""
    return is_majority_lost(status) or is_stuck(status)


def is_stuck(status: Status) -> bool:
    """Whether this member has stopped at an entry, and no connected voter can apply the log."""
    electable = status.learners if status.keepers else status.voters
    able = (set(status.connected) & set(electable)) - set(status.state.outdated_members)
    return status.state.stuck_entry > 0 and _lacks_leader(status) and not able


def is_majority_lost(status: Status) -> bool:
    """Whether there is no leader, and too few connected voters can elect one.

    A voter that is recovering from amnesia does not count. Always false if this member is stopped
    or is not in the cluster, because it cannot then be the survivor.
    """
    if not _lacks_leader(status):
        return False
    electorate = {status.node_id, *status.connected} - set(status.recovery.recovering_members)
    majorities = [voters for voters in (status.voters, status.configuration.outgoing) if voters]
    return any(len(electorate & set(voters)) <= len(voters) // 2 for voters in majorities)


def members_of(status: Status) -> tuple[str, ...]:
    """Return the voters, the outgoing voters and the learners. An id may occur twice."""
    return *status.voters, *status.configuration.outgoing, *status.learners


def _seeks_leader(status: Status) -> bool:
    """Whether this node is running, has no leader, and does not know the cluster to be closed."""
    runs = status.error is None and not status.closed
    return runs and status.leader is None


def _lacks_leader(status: Status) -> bool:
    return _seeks_leader(status) and status.node_id in members_of(status)
