"""Servers over TCP, in one cluster with members over WebRTC."""

from __future__ import annotations

from tests.headless.processes import Cluster, MemberProcess
from tools.harness.introducer import IntroducerProcess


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
