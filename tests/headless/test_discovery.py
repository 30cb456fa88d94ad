"""Members in one local network find each other without any address: `wraft run --discover`."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.headless.processes import MemberProcess, wraft
from tests.waiting import wait_until

pytestmark = pytest.mark.nightly


def test_members_that_know_no_address_start_a_cluster(tmp_path: Path) -> None:
    key = tmp_path / "cluster.key"
    assert wraft("new", "--out", key).code == 0
    options = ("--key-file", key, "--state", "coordination", "--listen", "127.0.0.1:0")
    members = [MemberProcess(tmp_path / name, *options, "--discover") for name in "abc"]
    try:
        for member in members:
            member.start_without_waiting()
        members[0].run("init")
        for member in members:
            member.run("wait")
        members[0].run("put", "colour", "red")
        assert members[2].run("get", "colour") == "red\n"
        fourth = wraft("doctor", *options, "--data", tmp_path / "d", "--discover")
        assert f"{members[0].node_id} answers at 127.0.0.1:" in fourth.out
        # After a rotation they are found by the new key, and not by the old one.
        members[0].run("key rotate", "--out", tmp_path / "new.key", "--wait", "90")
        search = ("doctor", *options, "--data", tmp_path / "d", "--discover")
        wait_until(lambda: "answers at" in wraft(*search, "--key-file", tmp_path / "new.key").out)
        wait_until(lambda: "No member was found" in wraft(*search).out)
        for member in members:
            assert member.stop() == 0
    finally:
        for member in members:
            member.kill()
