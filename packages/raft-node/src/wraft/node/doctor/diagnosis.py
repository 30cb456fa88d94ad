"""Makes all checks of a running member, a stopped one, or before there is one."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Iterator, Sequence
from pathlib import Path

from wraft.node.client.command_connection import call_member
from wraft.node.data_directory import ADDRESSES, read_identity
from wraft.node.doctor.addresses import (
    check_addresses,
    check_certificates,
    check_clocks,
    check_listening,
)
from wraft.node.doctor.finding import Finding, check_keepers, examine_report
from wraft.node.doctor.introducer import examine_introducers
from wraft.node.doctor.machine import check_disk_speed, check_free_space, check_open_files
from wraft.node.errors import WAITS_FOR_DISK, RequestFailed
from wraft.node.member.network import DEFAULT_LISTEN, Network, probe_addresses
from wraft.node.member.requests import GetStatus, ProbeAddresses
from wraft.node.service.control_socket import LocalConnector, socket_address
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
    yield from examine_report(report)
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
            keepers = asyncio.run(network.make_keeper_transport(keys[0]).inspect())
            yield from check_keepers(keepers, None)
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


def _examine_addresses(
    reports: Sequence[AddressReport], *, own: str, own_port: int | None = None
) -> Iterator[Finding]:
    yield from check_addresses(reports, own, own_port)
    answers = [report for report in reports if report.member]
    if answers:
        yield check_clocks(answers)
        yield check_certificates(answers)
