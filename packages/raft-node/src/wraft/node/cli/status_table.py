"""The output of `wraft status`: a member's report as a table."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from rich.console import Console, Group, RenderableType
from rich.table import Table
from rich.text import Text

from wraft.core import NodeId, Role, Status
from wraft.core.observability.fault_tolerance import Level, describe_fault_tolerance
from wraft.node.cli.members import roles
from wraft.node.doctor.diagnosis import advice_without_majority, check_size, check_states
from wraft.node.doctor.keepers import advice_for_missing
from wraft.node.member.network import describe_keeper
from wraft.node.member.requests import Report
from wraft.node.stuck_entry import skip_advice
from wraft.transport.webrtc import IntroducerState, IntroducerStatus

_COLOURS: Final = {Level.SAFE: "green", Level.FRAGILE: "yellow", Level.HALTED: "red"}


def print_report(report: Report) -> None:
    """Print the report, in colour if the output is a terminal."""
    Console().print(report_table(report), soft_wrap=True)


def report_table(report: Report) -> RenderableType:
    """Return the fault tolerance, the facts about this member, and a table of all members."""
    status = report.status
    tolerance = describe_fault_tolerance(status)
    facts = Table.grid(padding=(0, 2))
    for name, value in _facts(report):
        facts.add_row(Text(name, style="dim"), Text(value))
    return Group(
        Text(tolerance.sentence, style=f"bold {_COLOURS[tolerance.level]}"),
        *_advice(report),
        facts,
        _members(report),
        *(Text(f"{peer}: {problem}", style="red") for peer, problem in status.incompatible.items()),
        *_other_clusters(status),
    )


def _advice(report: Report) -> Iterator[Text]:
    """Say what an operator can do, or must know first."""
    status = report.status
    yield from (Text(one.problem, style="bold red") for one in report.keepers if one.problem)
    if status.problem is None and (advice := advice_for_missing(status, report.keepers)):
        yield Text(advice)
    if status.other_clusters:
        yield Text("Another cluster has this cluster key as well: see below.", style="bold red")
    if status.stuck_entry:
        yield Text(skip_advice(status.stuck_entry), style="bold red")
    if status.problem is None and (advice := advice_without_majority(status)):
        yield Text(advice)
    for finding in (check_states(status), *check_size(status)):
        if finding.advice:
            yield Text(f"{finding.text} {finding.advice}", style="bold red")


def _facts(report: Report) -> list[tuple[str, str]]:
    status = report.status
    role = str(status.role).replace("_", "-")
    uptime = _duration(report.uptime)
    facts = [
        ("member", f"{status.node_id} ({role}), process {report.pid}, up {uptime}"),
        ("cluster name", report.cluster_name),
        ("state", report.state),
        ("term", _term(status)),
        ("leader", status.leader or "none"),
        ("entries", _entries(status)),
        ("snapshot", f"up to {status.snapshot_index}" if status.snapshot_index else "none"),
        ("quota", str(status.quota)),
        ("storage", _size(report.storage_bytes)),
    ]
    facts.extend(("introducer", _introducer(one)) for one in report.introducers)
    facts.extend(("keeper", describe_keeper(one)) for one in report.keepers)
    if status.problem is not None:
        facts.append(("problem", status.problem))
    if status.state_problem is not None:
        facts.append(("outdated", f"answers no reads: {status.state_problem}"))
    if any(status.state_versions.values()):
        facts.append(("versions", _versions(status)))
    if status.transfer is not None:
        facts.append(("transfer", f"to {status.transfer}"))
    if not status.settled:
        facts.append(("members", "changing"))
    return facts


def _members(report: Report) -> Table:
    status = report.status
    is_leader = status.role is Role.LEADER
    table = Table(box=None, padding=(0, 2, 0, 0), header_style="dim")
    for column in ("member", "role", "link", "round trip", *(["log"] if is_leader else [])):
        table.add_column(column)
    members = roles(status)
    for node_id in sorted({*report.links, status.node_id}):
        members.setdefault(node_id, "not a member")
    for node_id, role in members.items():
        row = [node_id, role, *_link(report, node_id)]
        if is_leader:
            progress = status.progress.get(node_id)
            row.append("" if progress is None else f"{progress.match_index} ({progress.state})")
        table.add_row(*row)
    return table


def _other_clusters(status: Status) -> Iterator[RenderableType]:
    """Describe all clusters with this key, and say how to continue with one."""
    if not status.other_clusters:
        return
    seen: dict[str, list[NodeId]] = {}
    for peer, other in status.other_clusters.items():
        seen.setdefault(other.cluster, []).append(peer)
    yield Text(f"\n{len(seen) + 1} clusters have this key, and ignore each other:", "bold red")
    table = Table(box=None, padding=(0, 2, 0, 0), header_style="dim")
    for column in ("cluster", "voters", "entries", "members seen"):
        table.add_column(column)
    own = f"{status.cluster} (this one)"
    table.add_row(own, str(len(status.voters)), str(status.commit_index), "")
    for cluster, peers in seen.items():
        found = [status.other_clusters[peer] for peer in peers]
        voters = max(found, key=lambda other: other.commit_index).voters
        entries = max(other.commit_index for other in found)
        table.add_row(cluster, str(voters), str(entries), ", ".join(peers))
    yield table
    yield Text(
        "Decide which cluster to keep. At a member of the other one, save its data with `wraft "
        "state --local > saved.json`. Then stop all of its members, move their data directories "
        "away, and start them again: they join as new members. The data is not merged."
    )


def _link(report: Report, node_id: NodeId) -> tuple[str, str]:
    if node_id == report.status.node_id:
        return "this member", ""
    link = report.links.get(node_id)
    if link is None:
        return ("connected" if node_id in report.status.connected else "not connected"), ""
    round_trip = "" if link.round_trip is None else f"{link.round_trip * 1000:.1f} ms"
    return str(link.state), round_trip


def _versions(status: Status) -> str:
    """Return the version in use, and the members that support another one."""
    used = status.state_version
    others = [f"{member} has {of}" for member, of in status.state_versions.items() if of != used]
    return ", ".join((f"{used} is used", *others))


def _entries(status: Status) -> str:
    return (
        f"{status.last_log_index} in the log, {status.commit_index} committed, "
        f"{status.applied_index} applied"
    )


def _term(status: Status) -> str:
    return str(status.term) + (f", generation {status.generation}" if status.generation else "")


def _introducer(one: IntroducerStatus) -> str:
    state = "connected" if one.state is IntroducerState.JOINED else str(one.state)
    return f"{one.address}: {one.problem or state}"


def _duration(seconds: float) -> str:
    minutes, rest = divmod(int(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    if hours:
        return f"{hours} h {minutes} min"
    return f"{minutes} min {rest} s" if minutes else f"{rest} s"


def _size(count: int) -> str:
    if count < 1024:
        return f"{count} bytes"
    return f"{count / 1024:.1f} KiB" if count < 1024 * 1024 else f"{count / 1024 / 1024:.1f} MiB"
