"""`wraft doctor` diagnoses problems and suggests fixes."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import click

from wraft.cli.options import option
from wraft.node._cli.run import check_urls
from wraft.node._cli.subcommand import (
    InvalidArgument,
    Options,
    Subcommand,
    data_directory,
    data_option,
    json_option,
    write_json,
    write_line,
)
from wraft.node._client.command_connection import call_member
from wraft.node._data_directory import read_identity
from wraft.node._doctor.disk import check_disk_speed, check_free_space
from wraft.node._doctor.finding import Finding, examine_report
from wraft.node._errors import WAITING_FOR_DISK, ExitCode, RequestFailed
from wraft.node._member.network import Network
from wraft.node._member.requests import GetStatus
from wraft.node._service.control_socket import LocalConnector
from wraft.node._stuck_entry import StuckEntry, call_between_entries
from wraft.transport.common.introducer_addresses import address_with_token


@click.command(cls=Subcommand)
@data_option
@option("--introducer URL", "check this introducer or MQTT broker instead of a member")
@option("--introducer-token-file FILE", "a file with its access token, if it needs one", type=Path)
@json_option
def doctor(options: Options, **network: Any) -> ExitCode:
    """Diagnose problems and suggest fixes.

    With --data, it checks a member, its cluster and its disk. With --introducer, it checks each
    step of reaching that server and reports the first one that fails. To test STUN, TURN and
    keepers, open /check on your site.
    """
    findings: list[Finding] = []
    for finding in _examine(options, Network(**network)):
        if not options.json:
            write_line(_format(finding))
        findings.append(finding)
    problems = sum(finding.is_problem for finding in findings)
    if options.json:
        write_json({"ok": not problems, "findings": findings})
    else:
        noun = "problem" if problems == 1 else "problems"
        write_line(f"\n{problems} {noun} found." if problems else "\nNo problems found.")
        if network["introducer"]:
            write_line("To test STUN, TURN and keepers, open /check on your site in a browser.")
    return ExitCode.FAILED if problems else ExitCode.DONE


def _examine(options: Options, network: Network) -> Iterator[Finding]:
    if network.is_empty:
        return examine_member(data_directory(options))
    if options.data is not None or not network.introducers:
        raise InvalidArgument("pass either --data, or --introducer and its options")
    check_urls(network.introducers, ())
    return _examine_introducer(network)


def _format(finding: Finding) -> str:
    mark = "PROBLEM" if finding.is_problem else "ok"
    line = f"{mark:8} {finding.subject:13} {finding.text}"
    return f"{line}\n{'':22}-> {finding.advice}" if finding.is_problem else line


# --- a member -------------------------------------------------------------------------------------


def examine_member(directory: Path) -> Iterator[Finding]:
    """Check the member in a data directory.

    :raises RequestFailed: there is none, or it does not respond (`ExitCode.NOT_RUNNING`)
    """
    request = partial(call_member, LocalConnector(directory), GetStatus())
    try:
        report = call_between_entries(directory, request)
    except StuckEntry as stuck:
        yield Finding("entry", stuck.problem, stuck.advice)
        return
    except RequestFailed as error:
        if error.error == WAITING_FOR_DISK:
            yield Finding("member", f"{error}.".capitalize(), "Make sure that the disk has space.")
        elif error.error == "NotRunning" and (identity := read_identity(directory)):
            advice = "Start it with `wraft run`. If it exits, its log says what to do."
            yield Finding("member", f"{identity.node_id} is not running.", advice)
        else:
            raise
    else:
        yield Finding("member", f"{report.status.node_id} is running as process {report.pid}.")
        yield from examine_report(report)
    yield check_disk_speed(directory)
    yield check_free_space(directory)


# --- an introducer --------------------------------------------------------------------------------


def _examine_introducer(network: Network) -> Iterator[Finding]:
    try:
        from wraft.node._doctor.connectivity import (  # noqa: PLC0415  loads slowly
            check_connectivity,
        )
    except ModuleNotFoundError as error:
        advice = 'In WRaft\'s repository, run: pip install "./packages/raft-node[webrtc]"'
        yield Finding("introducer", f"WebRTC needs {error.name}, which is not installed.", advice)
        return
    except ImportError as error:  # An incompatible aiortc. The message names the remedy.
        yield Finding("introducer", "WebRTC cannot be loaded.", str(error))
        return
    (url,) = network.introducers
    yield from check_connectivity(address_with_token(url, network.read_token()))
