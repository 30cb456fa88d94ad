"""Commits this member's reports when they are due, and keeps track of the others' reports."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

from js import document, location

from bench import __version__
from bench.member_reports import LinkReport, Report
from bench.report_schedule import ReportAges, ReportSchedule, is_watched
from bench.run import RunModel
from bench.state import BenchState
from wraft.core import RaftError

if TYPE_CHECKING:
    from wraft.web import FullRoom


class Reporter:
    """The reports of all members, as of the last `update`."""

    def __init__(self, member: FullRoom[Any], run: RunModel) -> None:
        self._member = member
        self._run = run
        self._ages = ReportAges()
        self._schedule = ReportSchedule()
        self.own = self._make_report(visible=False)
        self.others: dict[str, Report] = {}
        self.ages: dict[str, float | None] = {}
        """The ages of the others' reports in seconds; None if unknown."""

    @property
    def all(self) -> dict[str, Report]:
        """All reports by member."""
        return {**self.others, self.own.member: self.own}

    def update(self, now: float, *, visible: bool) -> None:
        """Read the replicated reports, and commit this member's own one if it is due.

        :param visible: this window draws what happens
        """
        reports: dict[str, Report] = self._member.state.reports
        self._ages.update(reports, now)
        self.own = own = self._make_report(visible=visible)
        self.others = {member: report for member, report in reports.items() if member != own.member}
        self.ages = {member: self._ages.age(member, now) for member in self.others}
        watched = is_watched(self.others, self._ages, now, visible=visible)
        if self._schedule.is_due(own, now, watched=watched) and own.leader is not None:
            self._schedule.sent(own, now)
            with suppress(RaftError):  # the next report follows soon
                self._member.submit(BenchState.report(own), _ignore)

    def _make_report(self, *, visible: bool) -> Report:
        status = self._member.status
        internals = self._member.internals
        return Report(
            member=status.node_id,
            host=str(location.host),
            role=str(status.role).replace("_", "-"),
            term=status.term,
            leader=status.leader,
            voted_for=status.voted_for,
            last_index=status.log.last_index,
            commit_index=status.commit_index,
            applied_index=status.applied_index,
            snapshot_index=status.log.snapshot_index,
            storage_used=internals.storage_used,
            storage_quota=internals.storage_quota or 0,
            visible=visible,
            hidden=bool(document.hidden),
            version=__version__,
            run=self._run.description,
            rate=round(self._run.rate) if self._run.running else 0.0,
            links=tuple(
                LinkReport(
                    peer,
                    state,
                    None if round_trip is None else round(round_trip * 1000, 2),
                    buffered,
                    "via keeper" if via_keeper else "WebRTC",
                )
                for peer, (state, round_trip, buffered, via_keeper) in sorted(
                    internals.links.items()
                )
            ),
        )


def _ignore(_outcome: Any) -> None:
    """A lost report does not matter: another one follows."""
