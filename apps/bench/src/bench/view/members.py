"""One card for each member, and a table of the connections between them.

Each comes from that member's last report, and from whether this member is connected to it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bench.formatting import ago, count, milliseconds, rate, short, size
from bench.member_reports import Report
from bench.report_schedule import STALE_AFTER
from bench.view.parts import panel, scrollable
from wraft.core import Status
from wraft.web import html as h

_LEVELS = {"connected": "ok", "connecting": "warning", "waiting": "error"}


class Members(NamedTuple):
    """What this window knows about the members."""

    status: Status
    reports: Mapping[str, Report]  # including a current one of this member
    ages: Mapping[str, float | None]  # of the other reports, in seconds

    @property
    def ids(self) -> list[str]:
        """The members, in the same order in all windows."""
        status = self.status
        reports = self.reports
        known = {status.node_id, *status.voters, *status.configuration.outgoing, *status.learners}
        known.update(status.connected)
        return sorted(
            known, key=lambda member: (reports[member].host if member in reports else "~", member)
        )

    def name(self, member: str) -> str:
        """Return the host name of a member's window, with its short id if that is ambiguous."""
        if (report := self.reports.get(member)) is None:
            return short(member)
        name = report.host.partition(".")[0].partition(":")[0] or short(member)
        same = [peer for peer, other in self.reports.items() if other.host == report.host]
        is_ambiguous = any(peer != member and peer in self.ids for peer in same)
        return f"{name} {short(member)}" if is_ambiguous else name

    def is_connected(self, member: str) -> bool:
        """Whether it is this member, or connected to it."""
        return member == self.status.node_id or member in self.status.connected

    def role(self, member: str) -> str:
        """Return a member's role; "" if it is absent, or has not reported since an election."""
        report = self.reports.get(member)
        if report is None or not self.is_connected(member) or report.term < self.status.term:
            return ""
        return report.role

    def run(self, member: str) -> str:
        """Describe the run in a member's window; "" if it has none, or its report is stale."""
        if not self.is_connected(member):
            return ""
        age = self.ages.get(member, 0)
        return self.reports[member].run if age is not None and age < STALE_AFTER else ""


def missing_members(status: Status) -> int:
    """How many more windows must join before the cluster has all its voters."""
    if len(status.voters) >= status.configuration.target_size:
        return 0
    here = {*status.voters, *status.learners} & {status.node_id, *status.connected}
    # At least one, because the last ones are learners for a moment.
    return max(1, status.configuration.target_size - len(here))


def start_obstacle(status: Status) -> str:
    """Say why a run cannot start; "" if it can."""
    if missing := missing_members(status):
        return f"Invite more windows: {missing} more must join before a run."
    present = {status.node_id, *status.connected}.intersection(status.voters)
    if len(present) <= len(status.voters) // 2:
        return "A run needs a majority. Open or reconnect another window."
    return ""


def is_settled(status: Status) -> bool:
    """Whether the cluster has formed and all voters are connected, so a run can be clean."""
    is_forming = missing_members(status) or status.configuration.outgoing or status.leader is None
    return not is_forming and set(status.voters) <= {status.node_id, *status.connected}


def members_panel(members: Members, durability: str) -> h.Element:
    """A card for each member."""
    cards = (_card(members, member, durability) for member in members.ids)
    return panel("members", "Members", h.ul(cards, class_="cards", data_testid="cards"))


def _card(members: Members, member: str, durability: str) -> h.Element:
    status = members.status
    report = members.reports.get(member)
    own = member == status.node_id
    connected = members.is_connected(member)
    used = 0.0
    run = None
    if report is None:
        note = "no report yet"
        facts = [("Membership", _membership(status, member))]
    else:
        source = "this window" if own else ago(members.ages[member])
        note = f"{source}, {'visible' if report.visible else 'hidden'}"
        facts = [*_rows(report), ("Durability", durability)]
        used = report.storage_used / report.storage_quota if report.storage_quota else 0
        run = f"Running: {report.run} ({rate(report.rate)}/s)" if members.run(member) else None
    return h.li(
        h.h3(
            h.span(class_=["lamp", (status.error if own else not connected) and "error"]),
            h.span(members.name(member), data_fact="title"),
            h.span(members.role(member) or None, class_="role"),
        ),
        h.p(note if connected else f"not connected; {note}", class_="quiet"),
        h.dl(_fact(member, *fact) for fact in [("Id", short(member)), *facts]),
        h.div(h.span(style=f"width: {used:.1%}"), class_="meter"),
        h.p(run, class_="card-run", data_fact="run"),
        class_="card",
    )


@h.memo
def _fact(member: str, label: str, value: str) -> h.Element:
    return h.div(h.dt(label), h.dd(value), key=(member, label))


def _rows(report: Report) -> tuple[tuple[str, str], ...]:
    return (
        ("Term", count(report.term)),
        ("Leader", "none" if report.leader is None else short(report.leader)),
        ("Vote", "none" if report.voted_for is None else short(report.voted_for)),
        ("Last entry", count(report.last_index)),
        ("Committed", count(report.commit_index)),
        ("Applied", count(report.applied_index)),
        ("Snapshot", count(report.snapshot_index) if report.snapshot_index else "none"),
        ("Storage", _storage(report)),
        ("Version", report.version),
    )


def _storage(report: Report) -> str:
    used = size(report.storage_used)
    return f"{used} of {size(report.storage_quota)}" if report.storage_quota else used


def _membership(status: Status, member: str) -> str:
    if member in status.voters:
        return "voter"
    return "learner" if member in status.learners else "none yet"


def links_panel(members: Members) -> h.Element:
    """A table of the connections from each row's member to each column's member."""
    names = {member: members.name(member) for member in members.ids}
    head = h.tr(h.th(name, scope="col") for name in ["from → to", *names.values()])
    rows = (
        h.tr(h.th(name, scope="row"), (_cell(members, sender, receiver) for receiver in names))
        for sender, name in names.items()
    )
    table = h.table(h.thead(head), h.tbody(rows), data_testid="links")
    return panel("links", "Connections", scrollable(table, aria_label="Table of connections"))


def _cell(members: Members, sender: str, receiver: str) -> h.Element:
    if sender == receiver:
        return h.td(h.span("itself", class_="unseen"), class_="self")
    if sender not in members.reports or not members.is_connected(sender):
        return h.td("unknown", class_="state")
    link = next((link for link in members.reports[sender].links if link.peer == receiver), None)
    if link is None:
        return h.td("no link", class_="state error")
    state = h.span(link.state, class_=["state", _LEVELS.get(link.state)])
    if link.state != "connected":
        return h.td(state)
    round_trip = link.round_trip is not None and f" {milliseconds(link.round_trip)}"
    details = h.small(f"{size(link.buffered)} queued", link.path and f", {link.path}")
    return h.td(state, round_trip, details)
