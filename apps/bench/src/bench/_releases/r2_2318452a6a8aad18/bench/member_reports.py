# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from __future__ import annotations
from typing import Final
from msgspec import Struct
MAX_REPORTS: Final = 16

class LinkReport(Struct, frozen=True, array_like=True):
    peer: str
    state: str
    round_trip: float | None = None
    buffered: int = 0
    path: str = ''

class Report(Struct, frozen=True, array_like=True):
    member: str
    host: str
    role: str
    term: int
    leader: str | None
    voted_for: str | None
    last_index: int
    commit_index: int
    applied_index: int
    snapshot_index: int
    storage_used: int
    storage_quota: int
    visible: bool
    version: str
    run: str = ''
    rate: float = 0.0
    links: tuple[LinkReport, ...] = ()
    hidden: bool = False

def store_report(reports: dict[str, Report], report: Report) -> None:
    reports.pop(report.member, None)
    if len(reports) >= MAX_REPORTS:
        del reports[next(iter(reports))]
    reports[report.member] = report
