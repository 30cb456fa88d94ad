"""When this member's report is committed, and how old the reports of other members are.

A report costs the cluster a small write. So there are reports only while a user looks at one of the
windows: soon after a visible change, otherwise every `IDLE_INTERVAL` seconds.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from bench.member_reports import Report

MIN_INTERVAL: Final = 2.0
"""The shortest time between two reports of a member, in seconds."""

IDLE_INTERVAL: Final = 10.0
"""Seconds after which a member reports even if its log has not grown."""

STALE_AFTER: Final = 3 * IDLE_INTERVAL
"""Seconds after which a report does not count as current any more."""

_ENTRIES: Final = 20
"""New log entries that make a report due. A few are only the reports themselves."""


class ReportAges:
    """Remembers when this window saw each report first."""

    def __init__(self) -> None:
        self._seen: dict[str, tuple[Report, float | None]] = {}
        self._updated = False

    def update(self, reports: Mapping[str, Report], now: float) -> None:
        """Note new reports. The age of those in the first update is unknown."""
        for member, report in reports.items():
            seen = self._seen.get(member)
            if seen is None or seen[0] is not report:
                self._seen[member] = (report, now if self._updated else None)
        for member in self._seen.keys() - reports.keys():
            del self._seen[member]
        self._updated = True

    def age(self, member: str, now: float) -> float | None:
        """Return the age of the member's report in seconds; None if it is unknown."""
        seen = self._seen[member][1] if member in self._seen else None
        return None if seen is None else now - seen


class ReportSchedule:
    """Decides when this member's next report is due."""

    def __init__(self) -> None:
        self._last: Report | None = None
        self._at = 0.0

    def is_due(self, report: Report, now: float, *, watched: bool) -> bool:
        """Return whether to commit `report` now.

        :param watched: a user looks at one of the cluster's windows
        """
        last = self._last
        if last is None:
            return True
        passed = now - self._at
        if passed < MIN_INTERVAL:
            return False
        if _visible_facts(report) != _visible_facts(last):
            return True
        has_grown = report.last_index - last.last_index >= _ENTRIES
        return watched and (has_grown or passed >= IDLE_INTERVAL)

    def sent(self, report: Report, now: float) -> None:
        """Note that the report was proposed."""
        self._last = report
        self._at = now


def is_watched(
    reports: Mapping[str, Report], ages: ReportAges, now: float, *, visible: bool
) -> bool:
    """Return whether a user looks at this window, or at another one that reported it lately."""
    return visible or any(
        report.visible and (age := ages.age(member, now)) is not None and age < STALE_AFTER
        for member, report in reports.items()
    )


def _visible_facts(report: Report) -> tuple[object, ...]:
    """Return the fields whose changes a user would notice immediately."""
    return (
        report.role,
        report.term,
        report.leader,
        report.voted_for,
        report.snapshot_index,
        report.visible,
        report.hidden,
        report.run,
        tuple((link.peer, link.state, link.path) for link in report.links),
    )
