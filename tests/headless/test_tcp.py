"""Servers over TCP: with certificates of their own, and in one cluster with members over WebRTC."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.headless.processes import Cluster, MemberProcess, wait_until
from tests.unit.transport.tcp.authority import Authority
from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.slow


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path, "")
    yield cluster
    cluster.kill()


def test_certificates_are_replaced_while_the_cluster_runs(servers: Cluster) -> None:
    authority = Authority()
    for name in "abc":
        folder = servers.directory / f"certificates-{name}"
        certificate, key, ca = map(str, authority.issue(folder))
        options = ("--tls-cert", certificate, "--tls-key", key, "--tls-ca", ca)
        servers.member(name, *options).start()
    a, b, c = servers.members
    a.init()
    a.run("put", "colour", "red")
    for name in "abc":
        authority.issue(servers.directory / f"certificates-{name}")
    a.kill()
    a.start()
    assert a.run("get", "colour") == "red\n"
    wait_until(lambda: all("loaded the new certificate" in member.log for member in (b, c)))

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
