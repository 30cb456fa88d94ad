"""Servers over TCP: with certificates of their own, and in one cluster with members over WebRTC."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.headless.processes import Cluster, MemberProcess
from tests.unit.transport.tcp.authority import Authority, trust
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.slow


def test_no_write_fails_while_the_authority_is_changed(servers: Cluster) -> None:
    old, new = Authority(), Authority()
    folders = [servers.directory / f"certificates-{name}" for name in "abc"]
    for name, folder in zip("abc", folders, strict=True):
        old.issue(folder)
        servers.member(name, "--certificates", str(folder)).start_without_waiting()
    members = servers.members
    members[0].init()
    loads: dict[MemberProcess, int] = {}

    def write_until(condition: Callable[[MemberProcess], bool]) -> None:
        def write() -> bool:
            is_done = all(map(condition, members))
            for member in members:
                member.run("put", "colour", "red", "--timeout", "60")
            return is_done

        wait_until(write)

    steps: list[Callable[[Path], object]] = [
        lambda folder: trust(folder, old, new),
        lambda folder: new.issue(folder, trusts=[old]),
        lambda folder: trust(folder, new),
    ]
    for step in steps:
        for member, folder in zip(members, folders, strict=True):
            loads[member] = member.log.count("loaded the new certificate")
            step(folder)
        write_until(lambda member: member.log.count("loaded the new certificate") > loads[member])
    write_until(lambda _: any("no longer trusted" in member.log for member in members))
    write_until(lambda member: len(member.status["connected"]) == 2)

    stranger = servers.member("d")  # It knows the cluster key, but has no such certificate.
    stranger.start()
    wait_until(lambda: bool(stranger.events("AddressFailed")))
    assert stranger.status["connected"] == []


def test_a_member_over_webrtc_joins_servers_that_use_both(
    servers: Cluster, introducer_process: IntroducerProcess
) -> None:
    introducer = ("--introducer", introducer_process.url)
    for name in "abc":
        servers.member(name, *introducer).start_without_waiting()
    servers.members[0].init()
    for member in servers.members:
        member.run("wait")
    servers.members[0].run("put", "colour", "red")

    options = ("--key-file", servers.key_file, *introducer, "--state", "coordination")
    window = MemberProcess(servers.directory / "window", *options)
    try:
        window.start()
        assert window.run("get", "colour") == "red\n"
        killed = servers.leader()
        killed.kill()
        window.run("put", "colour", "blue", "--timeout", "60")
        killed.start()
        assert killed.run("get", "colour") == "blue\n"
    finally:
        window.kill()
