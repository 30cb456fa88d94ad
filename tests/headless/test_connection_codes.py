"""Two servers that no introducer connects are connected by codes."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.headless.conftest import only_tcp, only_webrtc
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, wraft
from wraft.node.errors import ExitCode

NOWHERE = "ws://127.0.0.1:9/v1"
"""The address of no introducer."""


@contextmanager
def connecting(member: MemberProcess) -> Iterator[subprocess.Popen[str]]:
    """Run `wraft connect`."""
    command = [sys.executable, "-m", "wraft", "connect", "--data", str(member.directory)]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def read_code(process: subprocess.Popen[str]) -> str:
    """Read the output up to the next code."""
    assert process.stdout is not None
    return next(line for line in process.stdout if re.fullmatch("[0-9A-F]{32}-[A-Z2-7]+\n", line))


def paste(process: subprocess.Popen[str], code: str) -> None:
    assert process.stdin is not None
    process.stdin.write(code)
    process.stdin.flush()


@only_webrtc
@pytest.mark.slow
def test_two_codes_connect_two_servers(new_cluster: Cluster) -> None:
    first = new_cluster.start_single("a")
    first.run("put", "colour", "red")
    second = new_cluster.member("b", "--introducer", NOWHERE)
    second.start()
    with connecting(first) as one, connecting(second) as other:
        offer, own = read_code(one), read_code(other)
        paste(other, own)  # by mistake
        paste(other, offer)
        paste(one, read_code(other))
        assert one.wait(TIMEOUT) == other.wait(TIMEOUT) == ExitCode.DONE
    assert second.run("get", "colour").strip() == "red"


@only_tcp
def test_a_server_without_webrtc_says_what_it_needs(new_cluster: Cluster) -> None:
    member = new_cluster.start_single("a")
    result = wraft("connect", "--data", member.directory)
    assert result.code == ExitCode.FAILED
    assert "run it with --introducer" in result.error
