"""`wraft doctor` diagnoses problems and suggests fixes."""

import asyncio
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urljoin

import click
import msgspec

from wraft.cli.unstable.options import option
from wraft.core import InvalidConfig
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
from wraft.node._stuck_entry import describe_unfinished, skip_advice, unfinished_entry
from wraft.transport.common import new_key
from wraft.transport.common.unstable.dialing import loopback_address
from wraft.transport.keeper import KeeperInfo
from wraft.transport.keeper.unstable import is_keeper_address
from wraft.transport.webrtc.unstable import address_with_token, public_address


@click.command(cls=Subcommand)
@data_option
@option("--introducer URL", "check this introducer or MQTT broker instead of a member")
@option("--introducer-token-file FILE", "a file with its access token, if it needs one", type=Path)
@option("--keeper URL", "the site's keeper, if it is not next to the introducer", multiple=True)
@json_option
def doctor(options: Options, **network: Any) -> ExitCode:
    """Diagnose problems and suggest fixes.

    With --data, it checks a member, its cluster and its disk. With --introducer, it checks each
    step of connecting to a browser and reports the first one that fails.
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
    return ExitCode.FAILED if problems else ExitCode.DONE


def _examine(options: Options, network: Network) -> Iterator[Finding]:
    if network.is_empty:
        return examine_member(data_directory(options))
    if options.data is not None or not network.introducers:
        raise InvalidArgument("pass either --data, or --introducer and its options")
    check_urls(network.introducers, network.keeper)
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
    if index := unfinished_entry(directory):
        yield Finding("entry", describe_unfinished(index), skip_advice(index, directory))
        return
    try:
        report = call_member(LocalConnector(directory), GetStatus())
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


def _site_keepers(network: Network) -> Iterator[KeeperInfo]:
    """Enter an empty room at the given keepers, or else at the one next to the introducer."""
    beside = {urljoin(url, "keeper/v1") for url in network.introducers if is_keeper_address(url)}
    site = msgspec.structs.replace(network, keeper=network.keeper or tuple(beside))
    try:
        if site.keeper:
            yield from asyncio.run(site.make_keeper_transport(new_key()).inspect())
    except InvalidConfig as error:
        yield KeeperInfo(site.keeper[0], error=str(error))


def _examine_introducer(network: Network) -> Iterator[Finding]:
    """Check each step of connecting. If the last one works, say which networks can connect."""
    try:
        from wraft.node._doctor.connectivity import (  # noqa: PLC0415  loads slowly
            check_connectivity,
        )
    except ModuleNotFoundError as error:
        advice = "Install wraft with the `webrtc` extra: see docs/how_to/install.md."
        yield Finding("introducer", f"WebRTC needs {error.name}, which is not installed.", advice)
        return
    (url,) = network.introducers
    passed: set[str] = set()
    for finding in check_connectivity(address_with_token(url, network.read_token())):
        yield finding
        if not finding.is_problem:
            passed.add(finding.subject)
    if "data channel" in passed:
        is_local = bool(loopback_address(public_address(url)))
        yield _reach(passed, list(_site_keepers(network)), is_local=is_local)


def _reach(passed: set[str], keepers: Sequence[KeeperInfo], *, is_local: bool) -> Finding:
    """Say from which networks members can connect, given the steps that have passed."""
    if "TURN" in passed:
        return Finding("reach", "Any network: the TURN server relays.")
    if url := next((keeper.url for keeper in keepers if keeper.connected), None):
        return Finding("reach", f"Any network, for members that use the keeper {url}: it relays.")
    if "STUN" in passed:
        return Finding("reach", "Most networks. Some routers need a keeper or a TURN server.")
    advice = "Run the server with --keep DIR, or pass --keeper URL if it has a keeper already."
    advice += "".join(f" ({keeper.url}: {keeper.error})" for keeper in keepers)
    text = "Same network only: no keeper, STUN server or TURN server works."
    return Finding("reach", text, "" if is_local else advice)
