import msgspec
import pytest

from bench.member_reports import LinkReport, Report
from bench.report_schedule import (
    IDLE_INTERVAL,
    MIN_INTERVAL,
    STALE_AFTER,
    ReportAges,
    ReportSchedule,
    is_watched,
)
from tests.unit.bench.reports import make_report

REPORT = make_report(last_index=100)
CONNECTED = LinkReport("b", "connected", 1, 7, "WebRTC")


@pytest.fixture
def schedule() -> ReportSchedule:
    """The last report was sent at second 100."""
    schedule = ReportSchedule()
    assert schedule.is_due(REPORT, 100, watched=False), "the first report is due immediately"
    schedule.sent(REPORT, 100)
    return schedule


@pytest.mark.parametrize(
    "change",
    [
        {"role": "leader"},
        {"visible": False},
        {"run": "1 at a time"},
        {"snapshot_index": 5},
        {"links": (CONNECTED,)},
    ],
)
def test_a_visible_change_is_reported_soon(
    schedule: ReportSchedule, change: dict[str, object]
) -> None:
    changed = msgspec.structs.replace(REPORT, **change)
    assert not schedule.is_due(changed, 100 + MIN_INTERVAL - 0.1, watched=True)
    assert schedule.is_due(changed, 100 + MIN_INTERVAL, watched=False)


def test_a_growing_log_is_reported_while_a_user_looks(schedule: ReportSchedule) -> None:
    grown = msgspec.structs.replace(REPORT, last_index=150)
    assert schedule.is_due(grown, 100 + MIN_INTERVAL, watched=True)
    assert not schedule.is_due(grown, 1000, watched=False)


def test_an_idle_member_reports_seldom(schedule: ReportSchedule) -> None:
    with_own_reports = msgspec.structs.replace(REPORT, last_index=103)
    assert not schedule.is_due(with_own_reports, 100 + IDLE_INTERVAL - 0.1, watched=True)
    assert schedule.is_due(with_own_reports, 100 + IDLE_INTERVAL, watched=True)
    assert not schedule.is_due(with_own_reports, 1000, watched=False)


def test_the_age_of_a_report_counts_from_its_first_sight() -> None:
    ages = ReportAges()
    ages.update({"old": REPORT}, 1)
    ages.update({"old": REPORT, "a": REPORT}, 2)
    ages.update({"old": REPORT, "a": REPORT}, 3)
    assert ages.age("a", 5) == 3
    assert ages.age("old", 5) is None, "it may have been there for long"
    assert ages.age("b", 5) is None
    ages.update({"a": msgspec.structs.replace(REPORT, term=3)}, 6)
    assert ages.age("a", 6) == 0
    ages.update({}, 7)
    assert ages.age("a", 7) is None


@pytest.mark.parametrize(
    "report,now,visible,watched",
    [
        (REPORT, 3, False, True),
        (REPORT, 2 + STALE_AFTER, False, False),
        (make_report(visible=False), 3, False, False),
        (make_report(visible=False), 3, True, True),
    ],
)
def test_a_cluster_is_watched_if_a_window_is_visible(
    report: Report, now: float, visible: bool, watched: bool
) -> None:
    ages = ReportAges()
    ages.update({}, 1)
    ages.update({"a": report}, 2)
    assert is_watched({"a": report}, ages, now, visible=visible) is watched
