"""`wraft status` shows a member; `wraft wait` waits until its cluster is complete."""

import time
from collections.abc import Iterator
from functools import partial
from typing import Final

import click

from wraft.core import NodeId, Role, Status, is_keeper
from wraft.core.errors import Removed
from wraft.core.unstable import Level, describe_fault_tolerance, format_bytes, printable, term_text
from wraft.node._cli.subcommand import (
    Options,
    Subcommand,
    data_directory,
    find_member,
    format_table,
    member_options,
    request_options,
    write_json,
    write_line,
)
from wraft.node._client.command_connection import call_member
from wraft.node._doctor.finding import check_clocks, describe_release, examine_report
from wraft.node._errors import ExitCode, RequestFailed
from wraft.node._member.network import describe_keeper
from wraft.node._member.requests import GetStatus, Report
from wraft.node._service.control_socket import LocalConnector
from wraft.node._stuck_entry import call_between_entries
from wraft.transport.webrtc import IntroducerState, IntroducerStatus

_POLL_INTERVAL: Final = 0.1
_SHORTEST_CHECK: Final = 2.0
"""The minimum time that `wait` gives a member to respond, in seconds, even close to the timeout."""


@click.command(cls=Subcommand)
@member_options
def status(options: Options) -> ExitCode:
    """Show the status of a member and its cluster.

    Exits with 0 if the cluster is complete and no voter is lagging, with 10 if it is degraded but
    still accepts writes, and with 5 if writes are blocked.
    """
    member = find_member(options)
    request = partial(call_member, member, GetStatus())
    if isinstance(member, LocalConnector):
        report = call_between_entries(data_directory(options), request)
    else:
        report = request()
    if options.json:
        write_json(report)
    else:
        write_line(format_report(report))
    return _exit_code(report)


def _exit_code(report: Report) -> ExitCode:
    code = exit_code_of_status(report.status)
    state = report.status.state
    has_problem = _keeper_errors(report) or state.unstorable or state.migration_error
    return ExitCode.DEGRADED if code is ExitCode.DONE and has_problem else code


def _keeper_errors(report: Report) -> list[str]:
    """A keeper that is full still answers heartbeats, so the status alone does not show it."""
    return [keeper.error for keeper in report.keepers if keeper.error and report.status.keepers]


def exit_code_of_status(status: Status) -> ExitCode:
    """Return `DONE` if the cluster is complete, or else a code for the severity."""
    if status.error is not None:
        return ExitCode.REMOVED if status.stopped_by(Removed) else ExitCode.FAILED
    is_halted = status.leader is None or describe_fault_tolerance(status).level is Level.HALTED
    if is_halted or status.comparison.replay_differs:
        return ExitCode.NO_LEADER
    return ExitCode.DONE if is_complete(status) else ExitCode.DEGRADED


@click.command(cls=Subcommand)
@request_options(60.0)
def wait(options: Options) -> None:
    """Wait until all voters are up and in sync."""
    end = time.monotonic() + options.timeout
    while (failure := _check(options, end - time.monotonic())) is not None:
        if time.monotonic() >= end:
            raise failure
        # Poll, because a member that is starting has no socket yet.
        time.sleep(min(_POLL_INTERVAL, options.timeout))
    if not options.json:
        write_line("The cluster is complete.")


def _check(options: Options, seconds: float) -> RequestFailed | None:
    """Return why the cluster is not complete yet, or None if it is.

    :raises RequestFailed: it cannot become complete, because the member or its state has stopped
    """
    try:
        seconds = max(seconds, _SHORTEST_CHECK)
        report = call_member(find_member(options), GetStatus(), seconds=seconds)
    except RequestFailed as error:
        return error
    if report.status.error is not None:
        raise RequestFailed(exit_code_of_status(report.status), "Stopped", report.status.error)
    if message := report.status.state.error:
        failure = RequestFailed(ExitCode.FAILED, "StateFailed", message)
        if report.status.comparison.replay_differs and _has_peers(report.status):
            return failure  # It may yet adopt the state of a peer.
        raise failure
    if is_complete(report.status) and not _keeper_errors(report):
        if options.json:
            write_json(report)
        return None
    return RequestFailed(ExitCode.NO_LEADER, "NotComplete", _why_incomplete(report))


def _has_peers(status: Status) -> bool:
    return bool({*status.voters, *status.learners} - {status.node_id})


def _why_incomplete(report: Report) -> str:
    return (
        "\n".join(_summary(report))
        if report.status.configuration.settled
        else "A membership change is in progress."
    )


def is_complete(status: Status) -> bool:
    """Whether the cluster has a leader and its full size, and all voters are up and in sync."""
    members = {*status.voters, *status.learners}
    reachable = {status.node_id, *status.connected}
    return (
        (bool(status.keepers) or len(status.voters) >= status.configuration.target_size)
        and status.leader is not None
        and status.configuration.settled
        and status.node_id in members
        and set(status.voters) <= reachable
        and not (status.peers.lagging_members or status.state.outdated_members)
        and not (status.comparison.corrupt_members or status.peers.old_copies)
    )


# --- the output of status -------------------------------------------------------------------------


def format_report(report: Report) -> str:
    """Format the fault tolerance, any advice, this member's details and the table of members."""
    tables = (*format_table(_facts(report)), *format_table(_members(report)))
    return "\n".join((*_summary(report), *tables))


def _summary(report: Report) -> Iterator[str]:
    """Yield the cluster's health, followed by the advice of `wraft doctor` for each problem."""
    yield report.safety
    for finding in examine_report(report):
        # A member that has stopped no longer knows the health of its cluster.
        if finding.is_problem and (report.status.error is None or finding.subject != "cluster"):
            yield printable(
                finding.advice
                if finding.text == report.safety
                else f"{finding.text} {finding.advice}"
            )


def _facts(report: Report) -> list[tuple[str, str]]:
    status = report.status
    role = str(status.role).replace("_", "-")
    uptime = _duration(report.uptime)
    facts = [
        ("member", f"{status.node_id} ({role}), process {report.pid}, up {uptime}"),
        ("cluster id", status.cluster or "none"),
        ("state", report.state),
        ("term", term_text(status.term)),
        ("leader", status.leader or "none"),
        ("entries", _entries(status)),
        ("snapshot", f"up to {status.log.snapshot_index}" if status.log.snapshot_index else "none"),
        ("quota", str(status.quota)),
        ("storage", format_bytes(report.storage_bytes)),
    ]
    facts.extend(("introducer", _introducer(introducer)) for introducer in report.introducers)
    facts.extend(("keeper", describe_keeper(keeper)) for keeper in report.keepers)
    facts.extend((finding.subject, finding.text) for finding in check_clocks(status))
    if status.error is not None:
        facts.append(("error", status.error))
    if status.state.error is not None:
        facts.append(("outdated", f"cannot serve reads: {status.state.error}"))
    if status.state.release or status.state.is_draft:
        facts.append(("release", describe_release(status)))
    if older := status.peers.older_members:
        facts.append(("version", f"set-time-back waits for a current WRaft on {', '.join(older)}"))
    if not status.configuration.settled:
        facts.append(("members", "changing"))
    return facts


def _members(report: Report) -> Iterator[tuple[str, ...]]:
    status = report.status
    yield "member", "role", "connection", "round trip", "log" if status.role is Role.LEADER else ""
    members = roles(status)
    for node_id in sorted({*report.connections, status.node_id}):
        members.setdefault(node_id, "not a member")
    for node_id, role in members.items():
        progress = status.peers.progress.get(node_id)
        log = "" if progress is None else f"{progress.match_index} ({progress.state})"
        yield node_id, role, *_connection(report, node_id), log


def roles(status: Status) -> dict[NodeId, str]:
    """Return the role of each member in the configuration, voters first."""
    found = {node_id: "keeper" if is_keeper(node_id) else "voter" for node_id in status.voters}
    found |= {
        node_id: "leaving" for node_id in status.configuration.outgoing if node_id not in found
    }
    found |= {node_id: "learner" for node_id in status.learners if node_id not in found}
    if status.leader in found:
        found[status.leader] = "leader"
    return found


def _connection(report: Report, node_id: NodeId) -> tuple[str, str]:
    if node_id == report.status.node_id:
        return "this member", ""
    connection = report.connections.get(node_id)
    if connection is None:
        return ("connected" if node_id in report.status.connected else "not connected"), ""
    round_trip = "" if connection.round_trip is None else f"{connection.round_trip * 1000:.1f} ms"
    return str(connection.state), round_trip


def _entries(status: Status) -> str:
    return (
        f"{status.log.last_index} in the log, {status.commit_index} committed, "
        f"{status.applied_index} applied"
    )


def _introducer(introducer: IntroducerStatus) -> str:
    state = "connected" if introducer.state is IntroducerState.JOINED else str(introducer.state)
    return f"{introducer.address}: {state}"


def _duration(seconds: float) -> str:
    minutes, rest = divmod(int(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    if hours:
        return f"{hours} h {minutes} min"
    return f"{minutes} min {rest} s" if minutes else f"{rest} s"
