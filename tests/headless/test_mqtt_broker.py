"""Members that meet at an MQTT broker, without an introducer."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.headless.processes import Cluster
from tests.waiting import wait_until
from tools.harness.mosquitto import Mosquitto
from wraft.node._errors import ExitCode


@pytest.fixture
def cluster(broker: Mosquitto, tmp_path: Path) -> Iterator[Cluster]:
    made = Cluster(tmp_path, broker.url)
    yield made
    made.kill()


def test_a_cluster_needs_the_broker_only_to_meet(broker: Mosquitto, cluster: Cluster) -> None:
    cluster.start_three()
    a, b, c = cluster.running
    second = cluster.member("second")
    second.start()
    assert second.call("init", "--alone").code == ExitCode.FAILED
    assert second.stop() == ExitCode.DONE

    broker.kill()
    a.run("put", "colour", "red")
    assert b.run("get", "colour") == "red\n"
    c.kill()
    c.start()
    broker.start()
    c.run("wait")
    assert c.run("get", "colour") == "red\n"
    wait_until(lambda: a.report["introducers"][0]["state"] == "joined")
    assert a.stop() == ExitCode.DONE
    assert "Traceback" not in a.log + b.log + c.log
