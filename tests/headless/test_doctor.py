"""`wraft doctor` examines a running member and a stopped one."""

from __future__ import annotations

import json

import pytest

from tests.headless.processes import Cluster, Result
from wraft.node._errors import ExitCode


def problems(result: Result) -> list[str]:
    """Return the subjects of all problems. Those of the disk are not the cluster's."""
    findings = json.loads(result.out)["findings"]
    assert result.code == (ExitCode.FAILED if any(f["advice"] for f in findings) else 0)
    return [f["subject"] for f in findings if f["advice"] and f["subject"] != "disk"]


@pytest.fixture
def cluster(new_cluster: Cluster) -> Cluster:
    """One that no other test has used: the doctor also finds what these have left."""
    new_cluster.start_three()
    return new_cluster


def test_the_doctor_finds_a_stopped_member(cluster: Cluster) -> None:
    member, _, stopped = cluster.running
    assert problems(member.call("doctor", "--json")) == []

    stopped.stop()
    assert problems(member.call("doctor", "--json")) == ["cluster"]
    assert stopped.node_id in member.call("doctor").out
    assert problems(stopped.call("doctor", "--json")) == ["member"]
