"""Reports for tests."""

from collections.abc import Callable
from typing import Any

from bench.member_reports import Report
from bench.state import BenchState
from wraft.web import App
from wraft.web.html import Child
from wraft.web.testing import Visit, Window


def make_report(member: str = "a", **changes: Any) -> Report:
    """Make the report of a follower without problems, with some fields changed."""
    fields: dict[str, Any] = {
        "host": f"{member}.localhost:8000",
        "role": "follower",
        "term": 2,
        "leader": "a",
        "voted_for": "a",
        "last_index": 9,
        "commit_index": 7,
        "applied_index": 7,
        "snapshot_index": 0,
        "storage_used": 512 * 1024,
        "storage_quota": 5 * 1024 * 1024,
        "visible": True,
        "version": "0.1.0",
    }
    return Report(member=member, **{**fields, **changes})


def show(view: Callable[[], Child]) -> Window[BenchState]:
    return Visit(App(BenchState, lambda *_: view())).open("Ann")
