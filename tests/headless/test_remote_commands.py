"""The commands of `wraft` for a member on another machine."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import Cluster, Result, wraft
from wraft.node._errors import ExitCode
from wraft.transport.common.client_token import new_token

pytestmark = only_tcp


def test_all_commands_need_only_an_address_and_a_token(cluster: Cluster) -> None:
    member = cluster.running[0]
    server = ("--server", cluster.address_of(member), "--token-file", cluster.token_file)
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


def test_get_lists_a_prefix_for_scripts(cluster: Cluster, tmp_path: Path) -> None:
    member, file = cluster.running[0], tmp_path / "reader.token"
    values = {"app/a b": "", "app/b\t": "one\napp/forged\tC:\\new\r"}
    for key, value in (*reversed(values.items()), ("apple", "secret")):
        member.run("put", key, value)
    member.run("token create", "--read", "--out", file)
    get = ("get", "--server", cluster.address_of(member), "--token-file", file, "--prefix")
    lines = "app/a b\t\n" + r"app/b\t" + "\t" + r"one\napp/forged\tC:\\new\r" + "\n"
    assert wraft(*get, "app/") == Result(0, lines, "")
    found = json.loads(wraft(*get, "app/", "--json").out)
    assert {entry["key"]: entry["value"] for entry in found["entries"]} == values
    assert wraft(*get, "app/none") == Result(0, "", "")


def test_a_wrong_key_token_or_address_is_named(cluster: Cluster) -> None:
    address = cluster.address_of(cluster.running[0])
    other_key = cluster.directory / "other"
    wraft("new", "--out", other_key)
    other_token = cluster.directory / "other.token"
    other_token.write_text(new_token())
    for command, error in (
        (("get", "colour", "--token-file", other_token), "it does not know the token"),
        (("status", "--token-file", other_token), "it does not know the token"),
        (("status", "--key-file", other_key), "it has another cluster key"),
    ):
        refused = wraft(*command, "--server", address)
        assert refused.code == ExitCode.FAILED
        assert f"{address}: {error}" in refused.error
        malformed = wraft(*command, "--server", "db1")
        assert malformed.code == ExitCode.USAGE
        assert "--server: 'db1' is not an address like" in malformed.error
        both = wraft(*command, "--server", address, "--data", cluster.directory)
        assert (both.code, both.error) == (2, "wraft: pass --data or --server, not both\n")
    unreachable = wraft("status", "--server", "127.0.0.1:9", "--key-file", other_key)
    assert unreachable.code == ExitCode.NOT_RUNNING
    assert unreachable.error == "wraft: 127.0.0.1:9: Connection refused\n"


def test_a_token_is_created_listed_and_revoked(cluster: Cluster, tmp_path: Path) -> None:
    one, other, _ = cluster.running
    file = tmp_path / "deploy.token"
    operator = ("--server", cluster.address_of(one), "--key-file", cluster.key_file)
    rights = ("--read", "--propose", "--admin")
    options = ("--name", "deploy", "--expires", "30d", "--out", file, "--json")
    token_id = json.loads(wraft("token", "create", *rights, *options, *operator).out)["id"]
    assert file.stat().st_mode & 0o777 == 0o600
    holder = ("--server", cluster.address_of(other), "--token-file", file)
    assert wraft("put", "jobs/1", "new", *holder).code == 0
    (line,) = (
        line for line in wraft("token", "list", *holder).out.splitlines() if token_id in line
    )
    assert line.split()[:3] == [token_id, "deploy", "valid"]
    assert line.endswith(" ".join(rights))
    listed = json.loads(one.run("token list", "--json"))["tokens"][-1]
    assert listed["ends"] - listed["created"] == pytest.approx(30 * 86_400)
    one.run("token revoke", token_id)
    for command in ("get", "jobs/1"), ("status",):
        refused = wraft(*command, *holder)
        assert refused.code == ExitCode.FAILED
        assert f"the token {token_id} was revoked" in refused.error
    assert "one line" in one.call("token create", "--read", "--name", "\x1b[2K\rhidden").error
    secret = file.read_text().strip().rpartition("_")[2]
    for member in cluster.running:
        assert secret not in member.log


def test_a_lock_whose_name_is_no_text_is_refused_in_one_line(cluster: Cluster) -> None:
    refused = wraft("lock", "\udcff", "--data", cluster.running[0].directory, "--", "true")
    assert refused.code == ExitCode.USAGE
    (line,) = refused.error.splitlines()
    assert "not valid UTF-8" in line


def test_a_value_that_is_no_text_is_refused(cluster: Cluster) -> None:
    refused = wraft("put", "key", "\udcff", "--data", cluster.running[0].directory, "--json")
    assert refused.code == ExitCode.USAGE
    assert "not valid UTF-8" in json.loads(refused.error)["message"]
