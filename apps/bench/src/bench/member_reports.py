"""Reports: what each member says of itself, for the page's cards and links.

A member knows of another one only what consensus needs. So each member has reports of itself
committed, and every window shows the same ones. `report_schedule` decides when.
"""

from __future__ import annotations

from typing import Final

from msgspec import Struct

MAX_REPORTS: Final = 16
"""Members whose reports are stored. If there are more, the oldest report is deleted."""


class LinkReport(Struct, frozen=True, array_like=True):
    """A member's link to another member."""

    peer: str
    state: str  # "waiting", "connecting", "connected"
    round_trip: float | None = None  # milliseconds
    buffered: int = 0  # bytes that wait to be sent
    path: str = ""  # "WebRTC", "via keeper"


class Report(Struct, frozen=True, array_like=True):
    """A member's report of itself.

    It contains no time, as clocks differ: each window notes when it saw the report first.
    """

    member: str
    host: str  # of the page's address
    role: str
    term: int
    leader: str | None
    voted_for: str | None
    last_index: int
    commit_index: int
    applied_index: int
    snapshot_index: int
    storage_used: int
    storage_quota: int  # 0: the browser does not say
    visible: bool
    version: str
    run: str = ""  # the plan of the current run in this window; "" without a run
    rate: float = 0.0  # operations acknowledged per second in that run
    links: tuple[LinkReport, ...] = ()
    hidden: bool = False  # unlike `not visible`, False if the page merely draws nothing


def store_report(reports: dict[str, Report], report: Report) -> None:
    """Replace the member's last report, and put the new one last."""
    reports.pop(report.member, None)
    if len(reports) >= MAX_REPORTS:
        del reports[next(iter(reports))]
    reports[report.member] = report
