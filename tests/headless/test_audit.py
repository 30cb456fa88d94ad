"""The log of each process says who has changed what."""

from __future__ import annotations

import os
import sys
from typing import Any

from tests.headless.processes import Cluster, MemberProcess, wraft
from tests.waiting import wait_until


def logged(member: MemberProcess, kind: str) -> dict[str, Any]:
    """Wait for the first line with this kind of change."""

    def lines() -> list[dict[str, Any]]:
        return [line for line in member.events("Audit") if kind in line["changes"]]

    wait_until(lambda: bool(lines()))
    return lines()[0]


def test_each_process_logs_who_has_changed_what(servers: Cluster) -> None:
    a, b = servers.member("a"), servers.member("b")
    b.start_without_waiting()
    a.start_alone()
    assert logged(b, "learners")["automatic"]
    file = servers.directory / "token"
    b.run("token create", "--admin", "--name", "deploy", "--out", file, "--timeout", "60")
    _, token, secret = file.read_text().strip().split("_")
    through_a = ("--server", servers.address_of(a), "--token-file", file, "--timeout", "60")
    assert wraft("members", "target", "1", *through_a).code == 0
    for member in (a, b):
        assert logged(member, "bootstrapped")["via"] == a.node_id
        created = logged(member, "created")
        assert (created["via"], created["changes"]) == (b.node_id, {"created": [f"token/{token}"]})
        assert sys.platform != "linux" or f"(process {os.getpid()})" in created["by"]
        assert logged(member, "target_size")["by"] == f"token {token} (deploy) from 127.0.0.1"
        assert secret not in member.log
    assert token in a.run("token revoke", "--all", "--json", "--timeout", "60")
    assert logged(b, "changed")["by"].endswith("with token revoke")

    b.kill()
    a.stop()
    a.run("force-new-cluster", "--yes")
    a.start()
    forced = logged(a, "forced")
    assert "with force-new-cluster" in forced["by"]
    assert forced["changes"]["removed"] == [b.node_id]
