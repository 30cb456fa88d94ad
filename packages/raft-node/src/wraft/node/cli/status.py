"""`wraft status` shows a member; `wraft wait` waits until its cluster is complete."""

from __future__ import annotations

import argparse
import time
from functools import partial
from pathlib import Path
from typing import Final

from wraft.core import Status
from wraft.core.observability.fault_tolerance import Level, describe_fault_tolerance
from wraft.node.cli.options import (
    add_member_options,
    add_request_options,
    data_directory,
    find_member,
    write_json,
    write_line,
)
from wraft.node.cli.subcommand import subcommand
from wraft.node.client.command_connection import call_member
from wraft.node.errors import ExitCode, RequestFailed
from wraft.node.member.requests import GetStatus, Report
from wraft.node.service.control_socket import LocalConnector
from wraft.node.stuck_entry import describe_unfinished, skip_advice, unfinished_entry

_POLL_INTERVAL: Final = 0.1
_SHORTEST_CHECK: Final = 2.0
"""Seconds that a member has for its answer to `wait`, also when the timeout is nearly over."""


def add_status_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `status`."""
    add_member_options(parser)
    parser.epilog = (
        "It exits with 0 only if the cluster is complete and all voters keep up, with 10 if writes "
        "succeed all the same, and with 5 if they wait."
    )


@subcommand("status", add_status_arguments)
def status(options: argparse.Namespace) -> ExitCode:
    """Show the member. The exit code says how its cluster is."""
    member = find_member(options)
    if isinstance(member, LocalConnector):
        _require_answering(data_directory(options))
    report = call_member(member, GetStatus())
    if options.json:
        write_json(report)
    else:
        from wraft.node.cli.status_table import print_report  # noqa: PLC0415  rich loads slowly

        print_report(report)
    return _exit_code(report)


def _require_answering(directory: Path) -> None:
    """:raises RequestFailed: the member hangs in an entry, or has ended there"""
    if index := unfinished_entry(directory):
        message = f"{describe_unfinished(index)} {skip_advice(index, directory)}"
        raise RequestFailed(ExitCode.NOT_RUNNING, "StuckEntry", message)


def _exit_code(report: Report) -> ExitCode:
    code = exit_code_of_status(report.status)
    return ExitCode.DEGRADED if code is ExitCode.DONE and _keeper_problems(report) else code


def _keeper_problems(report: Report) -> list[str]:
    """A keeper that is full still answers heartbeats, so the status alone does not show it."""
    return [one.problem for one in report.keepers if one.problem and report.status.keepers]


def exit_code_of_status(status: Status) -> ExitCode:
    """Return `DONE` if the cluster is complete, and otherwise how bad it is."""
    if status.problem is not None:
        return ExitCode.REMOVED if status.removed else ExitCode.FAILED
    if status.leader is None or describe_fault_tolerance(status).level is Level.HALTED:
        return ExitCode.NO_LEADER
    return ExitCode.DONE if is_complete(status) else ExitCode.DEGRADED


@subcommand("wait", partial(add_request_options, timeout=60.0))
def wait(options: argparse.Namespace) -> ExitCode:
    """Wait until the member belongs to a complete cluster.

    :raises RequestFailed: the cluster was not complete in time
    """
    end = time.monotonic() + options.timeout
    while (failure := _check(options, end - time.monotonic())) is not None:
        if time.monotonic() >= end:
            raise failure
        # Polls, because a member that is starting has no socket yet.
        time.sleep(min(_POLL_INTERVAL, options.timeout))
    if not options.json:
        write_line("The cluster is complete.")
    return ExitCode.DONE


def _check(options: argparse.Namespace, seconds: float) -> RequestFailed | None:
    """Return why the cluster is not complete yet, or None if it is.

    :raises RequestFailed: it cannot become complete, because the member has stopped
    """
    try:
        seconds = max(seconds, _SHORTEST_CHECK)
        report = call_member(find_member(options), GetStatus(), seconds=seconds)
    except RequestFailed as error:
        return error
    if report.status.problem is not None:
        raise RequestFailed(exit_code_of_status(report.status), "Stopped", report.status.problem)
    if is_complete(report.status) and not _keeper_problems(report):
        if options.json:
            write_json(report)
        return None
    return RequestFailed(ExitCode.NO_LEADER, "NotComplete", _why_incomplete(report))


def _why_incomplete(report: Report) -> str:
    status = report.status
    if not status.settled:
        return "The members are changing."
    if status.comparison.corrupt_members:
        return f"Corruption: {status.comparison.mismatch}."
    problems = (f"{peer}: {problem}" for peer, problem in status.incompatible.items())
    return "\n".join((report.safety, *problems, *_keeper_problems(report)))


def is_complete(status: Status) -> bool:
    """Whether the cluster has a leader and its full size, and all voters are here and keep up."""
    members = {*status.voters, *status.learners}
    reachable = {status.node_id, *status.connected}
    return (
        (bool(status.keepers) or len(status.voters) >= status.target_size)
        and status.leader is not None
        and status.settled
        and status.node_id in members
        and set(status.voters) <= reachable
        and not status.lagging_members
        and not status.comparison.corrupt_members
    )
