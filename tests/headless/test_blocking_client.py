"""Blocking clients work with threads, greenlets and forks, as web servers use them."""

import json
import os
import shlex
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import product
from pathlib import Path
from urllib.request import urlopen

import pytest

from tests.examples.services import running
from tests.headless.processes import TIMEOUT, Cluster
from tests.waiting import wait_until
from tools.harness.ports import free_ports
from tools.harness.repository import ROOT

REQUESTS = 100
PATCH = "from gevent import monkey; monkey.patch_all()"


@pytest.fixture(scope="module")
def variables(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, str]]:
    """The environment of a program that uses two clusters, of one member each."""
    found = {"PYTHONPATH": str(ROOT)}
    with ExitStack() as stack:
        for name, state in {
            "COUNTER": "tests.headless.counter:Counter",
            "KEYS": "coordination",
        }.items():
            cluster = Cluster(tmp_path_factory.mktemp(name), "")
            stack.callback(cluster.kill)
            member = cluster.member("a", "--target-size", "1", state=state)
            member.program = ROOT
            member.start_alone()
            found[name] = f"{cluster.addresses[0]} {cluster.token}"
            found[f"{name}_DATA"] = str(member.directory)
        yield found


@pytest.mark.parametrize(
    "worker, loading, use",
    [
        pytest.param(
            *case,
            marks=() if case == ("gevent", "preload", "used") else pytest.mark.nightly,
        )
        for case in [
            *product(("sync", "gthread", "gevent"), ("preload", "lazy"), ("used", "unused")),
            ("gevent", "patched-preload", "used"),
        ]
    ],
)
def test_gunicorn_applies_each_request_once(
    variables: dict[str, str], tmp_path: Path, worker: str, loading: str, use: str
) -> None:
    (port,) = free_ports(1)
    (tmp_path / "gunicorn.conf.py").write_text(PATCH if loading == "patched-preload" else "")
    command = shlex.split(f"gunicorn -k {worker} -w 2 -b 127.0.0.1:{port} --no-control-socket")
    command += ["--threads=8"] * (worker == "gthread") + ["--preload"] * (loading != "lazy")
    command += [f"--timeout={TIMEOUT:.0f}", "tests.headless.web_service:app"]
    used = "yes" if use == "used" else ""

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    def request(_: int) -> list[int]:
        with urlopen(f"http://127.0.0.1:{port}", timeout=TIMEOUT) as answer:
            return list(json.load(answer))

    with (
        running(shlex.join(command), tmp_path, USED_AT_IMPORT=used, **variables) as log,
        ThreadPoolExecutor(50) as threads,
    ):
        try:
            wait_until(listens)
            answers = list(threads.map(request, range(REQUESTS)))
        finally:
            print(log.read_text())
    for counts in zip(*answers, strict=True):
        assert sorted(counts) == list(range(min(counts), min(counts) + REQUESTS))
    assert "Traceback" not in log.read_text()


@pytest.mark.nightly
@pytest.mark.parametrize("patch", ["", PATCH], ids=["threads", "gevent"])
@pytest.mark.parametrize(
    "scenario",
    [
        "fork_during_a_watch",
        "fork_during_proposals",
        "exit_without_closing",
        "abandoned_watches",
        "failed_first_connection",
    ],
)
def test_scenario(variables: dict[str, str], scenario: str, patch: str) -> None:
    program = f"{patch}\nfrom tests.headless.blocking_scenarios import {scenario}\n{scenario}()"
    done = subprocess.run(
        [sys.executable, "-c", program],
        env=os.environ | variables,
        check=False,
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
    )
    assert (done.stderr, done.returncode) == ("", 0)
