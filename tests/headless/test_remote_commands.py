"""The commands of `wraft` for a member on another machine."""

from __future__ import annotations

import json

from tests.headless.conftest import only_tcp
from tests.headless.processes import Cluster, Result, wraft
from wraft.node.errors import ExitCode

pytestmark = only_tcp


def test_all_commands_need_only_an_address_and_the_key(cluster: Cluster) -> None:
    member = cluster.running[0]
    server = ("--server", cluster.address_of(member), "--key-file", cluster.key_file)
    assert wraft("put", "colour", "red", *server) == Result(0, "", "")
    assert wraft("get", "colour", *server) == Result(0, "red\n", "")
    assert wraft("lock", "backup", *server, "--", "true").code == 0
    report = json.loads(wraft("status", "--json", *server).out)
    assert report["status"]["node_id"] == member.node_id
    assert wraft("wait", *server).out == "The cluster is complete.\n"
    assert wraft("state", *server).out == member.run("state")
    unknown = wraft("members", "remove", "0" * 16, *server)
    assert (unknown.code, unknown.out) == (ExitCode.FAILED, "")
    assert "there is no member 0000000000000000" in unknown.error


def test_a_wrong_key_or_address_is_named(cluster: Cluster) -> None:
    address = cluster.address_of(cluster.running[0])
    other_key = cluster.directory / "other"
    wraft("new", "--out", other_key)
    for command in (("get", "colour"), ("status",)):
        refused = wraft(*command, "--server", address, "--key-file", other_key)
        assert refused.code == ExitCode.FAILED
        assert f"{address}: it has another cluster key" in refused.error
        malformed = wraft(*command, "--server", "db1", "--key-file", other_key)
        assert malformed.code == ExitCode.USAGE
        assert "--server: 'db1' is not an address like" in malformed.error
        both = wraft(*command, "--server", address, "--data", cluster.directory)
        assert (both.code, both.error) == (2, "wraft: give --data or --server, not both\n")
    unreachable = wraft("status", "--server", "127.0.0.1:9", "--key-file", other_key)
    assert unreachable.code == ExitCode.NOT_RUNNING
    assert unreachable.error == "wraft: 127.0.0.1:9: Connection refused\n"


def test_a_lock_whose_name_is_no_text_is_refused_in_one_line(cluster: Cluster) -> None:
    refused = wraft("lock", "\udcff", "--data", cluster.running[0].directory, "--", "true")
    assert refused.code == ExitCode.USAGE
    (line,) = refused.error.splitlines()
    assert "not valid UTF-8" in line


def test_a_value_that_is_no_text_is_refused(cluster: Cluster) -> None:
    refused = wraft("put", "key", "\udcff", "--data", cluster.running[0].directory, "--json")
    assert refused.code == ExitCode.USAGE
    assert "not valid UTF-8" in json.loads(refused.error)["message"]
