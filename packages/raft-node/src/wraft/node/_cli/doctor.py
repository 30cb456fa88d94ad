"""`wraft doctor` diagnoses problems and suggests fixes."""

import asyncio
import os
import socket
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urljoin

import click
import msgspec

from wraft.core import InvalidConfig
from wraft.node._cli.run import read_network, run
from wraft.node._cli.subcommand import (
    DATA_VARIABLE,
    KEY_VARIABLE,
    Options,
    Subcommand,
    cluster_keys,
    write_json,
    write_line,
)
from wraft.node._client.command_connection import call_member
from wraft.node._data_directory import ADDRESSES, read_identity
from wraft.node._doctor.environment import (
    check_addresses,
    check_clocks,
    check_disk_speed,
    check_free_space,
    check_listening,
    check_open_files,
)
from wraft.node._doctor.finding import Finding, check_keepers, examine_report
from wraft.node._errors import WAITING_FOR_DISK, ExitCode, RequestFailed
from wraft.node._member.network import DEFAULT_LISTEN, Network, probe_addresses
from wraft.node._member.requests import GetStatus, ProbeAddresses
from wraft.node._service.control_socket import LocalConnector, socket_address
from wraft.node._stuck_entry import describe_unfinished, skip_advice, unfinished_entry
from wraft.transport.common import AddressReport, new_key
from wraft.transport.common.unstable.dialing import loopback_address
from wraft.transport.keeper import KeeperInfo
from wraft.transport.keeper.unstable import is_keeper_address
from wraft.transport.webrtc.unstable import address_with_token, public_address


@click.command(cls=Subcommand, params=run.params)
def doctor(options: Options, **given: Any) -> ExitCode:
    """Diagnose problems and suggest fixes.

    For a running member, pass only --data. For a stopped one, use its usual command line with
    `doctor` instead of `run`. With only --introducer, it checks each step of connecting to a
    browser and reports the first one that fails.
    """
    findings: list[Finding] = []
    for finding in _examine(options, given):
        if not options.json:
            write_line(_heading(finding, findings) + _format(finding))
        findings.append(finding)
    problems = sum(finding.is_problem for finding in findings)
    if options.json:
        write_json({"ok": not problems, "findings": findings})
    else:
        noun = "problem" if problems == 1 else "problems"
        write_line(f"\n{problems} {noun} found." if problems else "\nNo problems found.")
    return ExitCode.FAILED if problems else ExitCode.DONE


def _examine(options: Options, given: Mapping[str, Any]) -> Iterator[Finding]:
    data = options.data or os.environ.get(DATA_VARIABLE)
    if data is None and given["introducer"] and not _given_keys(options):
        network = read_network(given)
        return _examine_introducers(network, _site_keepers(network))
    directory = Path(data or ".")
    if index := unfinished_entry(directory):
        return iter([Finding("entry", describe_unfinished(index), skip_advice(index, directory))])
    if _is_running(directory):
        return examine_running(directory)
    return _examine_stopped(directory, _given_keys(options), read_network(given, may_be_empty=True))


def _given_keys(options: Options) -> tuple[str, ...]:
    has_key = options.key_file is not None or os.environ.get(KEY_VARIABLE)
    return cluster_keys(options.key_file) if has_key else ()


def _heading(finding: Finding, earlier: Sequence[Finding]) -> str:
    """Return the separator to print when the findings move on to another introducer, or to none."""
    if finding.introducer == (earlier[-1].introducer if earlier else ""):
        return ""
    distance = "\n" if earlier else ""
    return f"{distance}{finding.introducer}\n" if finding.introducer else distance


def _format(finding: Finding) -> str:
    mark = "PROBLEM" if finding.is_problem else "ok"
    line = f"{mark:8} {finding.subject:13} {finding.text}"
    return f"{line}\n{'':22}-> {finding.advice}" if finding.is_problem else line


# --- running and stopped members ------------------------------------------------------------------


def examine_running(directory: Path) -> Iterator[Finding]:
    """Check a running member. The member itself probes the addresses of its peers.

    :raises RequestFailed: it is not running (`ExitCode.NOT_RUNNING`)
    """
    member = LocalConnector(directory)
    try:
        report = call_member(member, GetStatus())
    except RequestFailed as error:
        if error.error != WAITING_FOR_DISK:
            raise
        yield Finding("member", f"{error}.".capitalize(), "Make sure that the disk has space.")
        yield from _examine_machine(directory, None)
        return
    yield Finding("member", f"{report.status.node_id} is running as process {report.pid}.")
    yield from examine_report(report)
    yield from _examine_machine(directory, report.pid)
    reports = call_member(member, ProbeAddresses())
    yield from _examine_addresses(reports, own=report.status.node_id)


def _examine_stopped(directory: Path, keys: Sequence[str], network: Network) -> Iterator[Finding]:
    """Check what the member would encounter if it started now. Probing addresses needs `keys`."""
    identity = read_identity(directory)
    own = "" if identity is None else identity.node_id
    if identity is not None:
        advice = "Start it with `wraft run`. If it exits, its log says what to do."
        yield Finding("member", f"{own} is not running.", advice)
    yield from _examine_machine(directory, None)
    if keys and (network.introducers or network.keeper):
        keepers: Sequence[KeeperInfo] = ()
        if network.keeper:
            keepers = asyncio.run(network.make_keeper_transport(keys[0]).inspect())
            yield from check_keepers(keepers, None)
        if network.introducers:
            yield from _examine_introducers(network, keepers)
        if not network.uses_tcp:
            return
    if not keys or not (network.uses_tcp or (directory / ADDRESSES).exists()):
        yield Finding(
            "address",
            "The addresses of the other members were not checked.",
            "Pass the same options as to `wraft run`.",
        )
        return
    listen = network.listen or DEFAULT_LISTEN
    yield asyncio.run(check_listening(listen))
    tcp = Network(listen, network.join)
    transport = tcp.make_transport(*keys, addresses=directory / ADDRESSES)
    reports = asyncio.run(probe_addresses(transport))
    yield from _examine_addresses(reports, own=own, own_port=int(listen.rpartition(":")[2]))


def _examine_machine(directory: Path, pid: int | None) -> Iterator[Finding]:
    yield check_disk_speed(directory)
    yield check_free_space(directory)
    yield check_open_files(pid)


def _is_running(directory: Path) -> bool:
    try:
        with socket.socket(socket.AF_UNIX) as probe, socket_address(directory) as address:
            probe.connect(address)
    except OSError:
        return False
    return True


def _examine_addresses(
    reports: Sequence[AddressReport], *, own: str, own_port: int | None = None
) -> Iterator[Finding]:
    yield from check_addresses(reports, own, own_port)
    answers = [report for report in reports if report.member]
    if answers:
        yield check_clocks(answers)


# --- introducers ----------------------------------------------------------------------------------


def _site_keepers(network: Network) -> Iterator[KeeperInfo]:
    """Enter an empty room at the given keepers, or else at those next to the introducers."""
    beside = {urljoin(url, "keeper/v1") for url in network.introducers if is_keeper_address(url)}
    site = msgspec.structs.replace(network, keeper=network.keeper or tuple(beside))
    try:
        if site.keeper:
            yield from asyncio.run(site.make_keeper_transport(new_key()).inspect())
    except InvalidConfig as error:
        yield KeeperInfo(site.keeper[0], error=str(error))


def _examine_introducers(network: Network, keepers: Iterable[KeeperInfo]) -> Iterator[Finding]:
    """Check connectivity through each introducer, and end with a summary."""
    are_several = len(network.introducers) > 1
    works: list[str] = []
    passed: set[str] = set()
    for url in network.introducers:
        address = public_address(url)
        for finding in _examine_introducer(url, network):
            yield msgspec.structs.replace(finding, introducer=address if are_several else "")
            if not finding.is_problem:
                passed.add(finding.subject)
        if not finding.is_problem:
            works.append(address)
    if are_several:
        yield _summary(works)
    if works:
        yield _reach(passed, list(keepers), is_local=all(map(loopback_address, works)))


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


def _summary(works: Sequence[str]) -> Finding:
    if not works:
        return Finding("introducer", "None of them works.", "Fix at least one of them: see above.")
    return Finding("introducer", f"Members can meet through {' and '.join(works)}.")


def _examine_introducer(url: str, network: Network) -> Iterator[Finding]:
    try:
        from wraft.node._doctor.connectivity import (  # noqa: PLC0415  loads slowly
            check_connectivity,
        )
    except ModuleNotFoundError as error:
        advice = "Install wraft with the `webrtc` extra: see docs/how_to/install.md."
        yield Finding("introducer", f"WebRTC needs {error.name}, which is not installed.", advice)
    else:
        yield from check_connectivity(address_with_token(url, network.read_token()))
