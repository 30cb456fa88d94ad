import re
from typing import Any

from bench.view.log import log_panel
from bench.view.members import Members, is_settled, members_panel, missing_members
from tests.unit.bench.reports import make_report, show
from tests.unit.statuses import make_status
from wraft.core.status import PeerStatus


def members(**status: Any) -> Members:
    reports = {name: make_report(name) for name in ("c", "b", "removed", "a")}
    return Members(make_status(**status), reports, {"b": 20.0, "c": 20.0})


def percents(last: int, committed: int, applied: int, **status: Any) -> list[float]:
    """For each strip: the terms' places and widths, the uncommitted part, and the borders."""
    known = members(last_index=last, commit_index=committed, applied_index=applied, **status)
    drawn = repr(log_panel(known._replace(reports={})))
    return [float(number) for number in re.findall(r"([\d.]+)%", drawn)]


def test_strips_have_segments_by_term_and_borders() -> None:
    newest, whole = [0, 21.88, 21.88, 78.12, 68.75, 60.94, 68.75], [0, 50, 50, 50, 80, 75, 80]
    assert percents(100, 80, 75, log_terms=((1, 1), (51, 7))) == newest + whole
    assert percents(0, 0, 0, log_terms=()) == [0, 0]
    assert percents(500, 500, 500, snapshot_index=500, log_terms=()) == [100] * 8


def test_a_leader_knows_the_positions_of_its_followers() -> None:
    progress = {"b": PeerStatus(6, 7, 1, "replicate"), "c": PeerStatus(0, 1, 1, "replicate")}
    text = show(lambda: log_panel(members(progress=progress))).text
    assert "b 6, 3 behind from the leader c not known yet from the leader" in text


def test_cards_have_the_order_of_the_hosts_and_the_reported_values() -> None:
    page = show(lambda: members_panel(members(), "browser"))
    cards = re.findall(r"(this window|20 s ago), visible Id (\w+)", page.text)
    assert cards == [("this window", "a"), ("20 s ago", "b"), ("20 s ago", "c")]
    assert "Id b Term 2 Leader a Vote a Last entry 9 Committed 7 Applied 7" in page.text
    assert re.search("Snapshot none Storage 512 KB of 5 MB .* Durability browser", page.text)
    assert "width: 10.0%" in repr(page.draw())


def test_a_member_has_no_role_while_it_is_absent_or_its_report_is_of_an_earlier_term() -> None:
    reports = {"b": make_report("b", role="leader", run="1 at a time")}

    def cards(**status: Any) -> str:
        known = Members(make_status(**status), reports, {"b": 1.0})
        return show(lambda: members_panel(known, "browser")).text

    assert "leader" in cards()
    assert "leader" not in cards(term=3)
    assert not re.search("leader|Running", cards(connected=("c",)))


def test_a_cluster_is_settled_once_all_voters_are_connected_and_have_a_leader() -> None:
    assert is_settled(make_status())
    for change in ({"connected": ("b",)}, {"leader": None}, {"outgoing": ("a",)}):
        assert not is_settled(make_status(**change))


def test_a_run_needs_all_voters() -> None:
    alone = {"voters": ("a",), "connected": ("b",)}
    assert missing_members(make_status()) == 0
    assert missing_members(make_status(**alone)) == 2
    assert missing_members(make_status(**alone, learners=("b",))) == 1
    assert missing_members(make_status(**{**alone, "connected": ("b", "c")}, learners=("b", "c")))
    assert missing_members(make_status(**alone, target_size=1)) == 0
