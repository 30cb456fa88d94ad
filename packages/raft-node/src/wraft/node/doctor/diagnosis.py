"""Makes all checks of a running member, a stopped one, or before there is one."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Iterator, Sequence
from pathlib import Path

from wraft.core import Status, is_keeper
from wraft.core.observability.fault_tolerance import Level, describe_fault_tolerance
from wraft.node.client.command_connection import call_member
from wraft.node.data_directory import ADDRESSES, FIRST_CORRUPT, read_identity
from wraft.node.doctor.addresses import (
    check_addresses,
    check_certificates,
    check_clocks,
    check_listening,
)
from wraft.node.doctor.finding import Finding
from wraft.node.doctor.introducer import check_introducers, examine_introducers
from wraft.node.doctor.keepers import advice_for_missing, check_keepers, examine_keepers
from wraft.node.doctor.machine import check_disk_speed, check_free_space, check_open_files
from wraft.node.errors import WAITS_FOR_DISK, RequestFailed
from wraft.node.member.network import DEFAULT_LISTEN, Network, probe_addresses
from wraft.node.member.requests import GetStatus, ProbeAddresses, Report
from wraft.node.service.control_socket import LocalConnector, socket_address
from wraft.node.stuck_entry import skip_advice
from wraft.transport.common import AddressReport


def examine_running(directory: Path) -> Iterator[Finding]:
    """Check a running member. It connects to all addresses itself.

    :raises RequestFailed: it is not running (`ExitCode.NOT_RUNNING`)
    """
    member = LocalConnector(directory)
    try:
        report = call_member(member, GetStatus())
    except RequestFailed as error:
        if error.error != WAITS_FOR_DISK:
            raise
        yield Finding("member", f"{error}.".capitalize(), "Make sure that the disk has space.")
        yield from examine_machine(directory, None)
        return
    yield Finding("member", f"{report.status.node_id} runs as process {report.pid}.")
    yield from _examine_cluster(report)
    yield from examine_machine(directory, report.pid)
    reports = call_member(member, ProbeAddresses())
    yield from _examine_addresses(reports, own=report.status.node_id)


def examine_stopped(directory: Path, keys: Sequence[str], network: Network) -> Iterator[Finding]:
    """Check what a member would find if it was started now.

    :param keys: its cluster keys. Without any, the addresses cannot be checked
    """
    identity = read_identity(directory)
    own = "" if identity is None else identity.node_id
    if identity is not None:
        yield Finding("member", f"{own} is not running.", "Start it with `wraft run`.")
    yield from examine_machine(directory, None)
    if keys and (network.introducers or network.keeper):
        if network.keeper:
            yield from examine_keepers(network, keys[0])
        if network.introducers:
            yield from examine_introducers(network)
        if not network.uses_tcp:
            return
    if not keys or not (network.uses_tcp or (directory / ADDRESSES).exists()):
        yield Finding(
            "address",
            "The addresses of the others were not checked.",
            "Give the same options as to `wraft run`.",
        )
        return
    listen = network.listen or DEFAULT_LISTEN
    yield asyncio.run(check_listening(listen))
    tcp = Network(listen, network.join, certificates=network.certificates)
    transport = tcp.make_transport(*keys, addresses=directory / ADDRESSES)
    reports = asyncio.run(probe_addresses(transport))
    yield from _examine_addresses(reports, own=own, own_port=int(listen.rpartition(":")[2]))


def examine_machine(directory: Path, pid: int | None) -> Iterator[Finding]:
    """Check the machine of the member."""
    yield check_disk_speed(directory)
    yield check_free_space(directory)
    yield check_open_files(pid)


def is_running(directory: Path) -> bool:
    """Whether a member runs in this directory."""
    try:
        with socket.socket(socket.AF_UNIX) as probe, socket_address(directory) as address:
            probe.connect(address)
    except OSError:
        return False
    return True


def _examine_cluster(report: Report) -> Iterator[Finding]:
    yield check_cluster(report)
    yield check_versions(report)
    yield check_states(report.status)
    yield from check_size(report.status)
    yield from check_keepers(report.keepers, report.status)
    yield from check_introducers(report.introducers)


def _examine_addresses(
    reports: Sequence[AddressReport], *, own: str, own_port: int | None = None
) -> Iterator[Finding]:
    yield from check_addresses(reports, own, own_port)
    answers = [report for report in reports if report.member]
    if answers:
        yield check_clocks(answers)
        yield check_certificates(answers)


# --- what a running member knows about its cluster ------------------------------------------------


def advice_without_majority(status: Status) -> str:
    """Say what to do if a majority of the voters is gone. Empty: it is not, or they are keepers."""
    lost = sorted({*status.voters} - {status.node_id, *status.connected})
    if status.keepers or status.leader is not None or 2 * len(lost) <= len(status.voters):
        return ""
    return (
        f"Start {', '.join(lost)} again. Only if their disks are lost for ever: stop this member "
        "and run `wraft force-new-cluster`. If they run with a new cluster key, add it to this "
        "member's key file."
    )


def check_cluster(report: Report) -> Finding:
    """Say whether the cluster is complete, and whether a member may fail."""
    status = report.status
    level, sentence = describe_fault_tolerance(status)
    if status.other_clusters:
        text = "Another cluster has the same cluster key, and the two ignore each other."
        return Finding("cluster", text, "`wraft status` says how to continue with one.")
    lost = sorted({*status.voters} - {status.node_id, *status.connected})
    if advice := advice_without_majority(status) or advice_for_missing(status, report.keepers):
        pass
    elif status.awaits_voters:
        advice = "Start the other members. To go on with one voter, run `wraft members target 1`."
    elif status.lagging_members:
        advice = f"Check the disk and the load of {', '.join(status.lagging_members)}."
    elif lost:
        advice = f"Start {', '.join(lost)} again, with the same command even if its disk was lost."
    elif level is Level.SAFE or (status.leader and (status.keepers or status.target_size == 1)):
        advice = ""
    elif status.leader is None and status.state_problem is not None:
        advice = "Start a voter with a program that can apply the log, or see below."
    elif status.leader is None and status.voters:
        advice = "Wait a few seconds for an election, and look again."
    elif status.peers_in_cluster:
        advice = f"Run `wraft doctor` at {status.peers_in_cluster[0]}: it is in the cluster."
    elif not status.term:
        advice = "Start the other members. If there has never been a cluster, run `wraft init`."
    else:
        advice = "Start the other members."
    return Finding("cluster", sentence, advice)


def check_states(status: Status) -> Finding:
    """Say whether the members have the same state."""
    comparison = status.comparison
    problem = comparison.problem and f"Here, {comparison.problem}."
    if comparison.mismatch is None:
        if problem:
            return Finding("states", f"They are not compared. {problem}", "Correct the State.")
        if not comparison.agreed_index:
            return Finding("states", "This member has not yet compared its state with another.")
        return Finding("states", f"They were equal after entry {comparison.agreed_index}.")
    corrupt = ", ".join(comparison.corrupt_members)
    now = f"No reads at {corrupt} until it is repaired." if corrupt else "It was repaired."
    return Finding(
        "states",
        " ".join(filter(None, (f"Corruption: {comparison.mismatch}.", now, problem))),
        "Make `apply` deterministic, change the State nowhere else, and restart each member. A "
        f"repaired process keeps what it had in {FIRST_CORRUPT}, in its data directory.",
    )


def check_size(status: Status) -> Iterator[Finding]:
    """Say whether the state has room, and whether the log is compacted."""
    advice = "Delete data, or restart each member with a larger --quota."
    yield Finding("quota", f"The state uses {status.quota}.", advice if status.quota.alarm else "")
    if status.compaction_problem is not None:
        yield Finding(
            "snapshot",
            f"The log grows with each write, because {status.compaction_problem}.",
            "Make space on the disk, or correct the State. The member tries again by itself.",
        )


def check_versions(report: Report) -> Finding:
    """Say which members need an update."""
    status = report.status
    if status.stuck_entry:
        return Finding("entry", str(status.state_problem), skip_advice(status.stuck_entry))
    if status.state_problem is not None:
        return Finding("versions", status.state_problem, "Update the program of this member.")
    problems = status.incompatible.items()
    if text := " ".join(f"{peer}: {problem}" for peer, problem in problems if not is_keeper(peer)):
        return Finding("versions", text, "Update the older program.")
    if status.outdated_members:
        members = ", ".join(status.outdated_members)
        return Finding("versions", f"{members} cannot apply all commands.", "Update the program.")
    return Finding("versions", "All connected members understand each other.")
