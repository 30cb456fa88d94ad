"""`wraft doctor` examines a running member, a stopped one, and the place for a new one."""

from __future__ import annotations

import json

import pytest

from tests.headless.processes import Cluster, MemberProcess, Result
from wraft.node._errors import ExitCode


def problems(result: Result) -> list[str]:
    """Return the subjects of all problems. Those of the machine are not the cluster's."""
    findings = json.loads(result.out)["findings"]
    assert result.code == (ExitCode.FAILED if any(f["advice"] for f in findings) else 0)
    machine = {"disk", "files"}
    return [f["subject"] for f in findings if f["advice"] and f["subject"] not in machine]


@pytest.fixture
def cluster(new_cluster: Cluster) -> Cluster:
    """One that no other test has used: the doctor also finds what these have left."""
    new_cluster.start_three()
    return new_cluster


@pytest.mark.slow
def test_the_doctor_finds_a_stopped_member(cluster: Cluster) -> None:
    member, _, stopped = cluster.running
    assert problems(member.call("doctor", "--json")) == []

    stopped.stop()
    found = problems(member.call("doctor", "--json"))
    assert found == (["cluster"] if cluster.introducer else ["cluster", "address"])
    assert stopped.node_id in member.call("doctor").out
    # The options are those with which it was started.
    assert problems(stopped.call("doctor", *stopped.options, "--json")) == ["member"]


@pytest.mark.slow
def test_a_new_member_is_examined_before_its_start(cluster: Cluster) -> None:
    new = MemberProcess(cluster.directory / "new", *cluster.options, "--listen", "127.0.0.1:0")
    assert problems(new.call("doctor", *new.options, "--json")) == []
    assert not new.directory.exists()
