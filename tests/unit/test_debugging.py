"""In drafts and tests, a command's output and breakpoints occur once on each member."""

import logging
import signal
import sys
from bdb import BdbQuit
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from msgspec import Struct

from wraft.core import Node, Refused, command
from wraft.node.testing import LocalCluster
from wraft.testing import Replica


class Noisy(Struct):
    total: int = 0

    @command
    def add(self, amount: int) -> None:
        print("printed")
        sys.stderr.write("written\n")
        logging.getLogger("noisy").warning("logged")
        breakpoint()  # noqa: T100
        if amount < 0:
            raise Refused("No.")
        self.total += amount

    @command
    def call_thread(self) -> None:
        thread = Thread(target=print, args=["from a thread"])
        thread.start()
        thread.join()


class NoisyWithSnapshot(Noisy):
    """A refusal repeats its earlier commands."""

    def snapshot(self) -> bytes:
        return b"%d" % self.total

    def restore(self, data: bytes) -> None:
        self.total = int(data)


class Output:
    def __init__(
        self, capsys: pytest.CaptureFixture[str], caplog: pytest.LogCaptureFixture
    ) -> None:
        self._capsys, self._caplog = capsys, caplog
        self.breakpoints = 0

    def on_breakpoint(self) -> None:
        self.breakpoints += 1

    def counts(self) -> set[int]:
        out, err = self._capsys.readouterr()
        logged = self._caplog.messages.count("logged")
        return {out.count("printed"), err.count("written"), logged, self.breakpoints}


@pytest.fixture
def output(
    capsys: pytest.CaptureFixture[str],
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> Output:
    output = Output(capsys, caplog)
    monkeypatch.setattr(sys, "breakpointhook", lambda: Output.on_breakpoint(output))
    return output


@pytest.mark.parametrize("kind", [Noisy, NoisyWithSnapshot])
async def test_in_a_draft(kind: Any, output: Output) -> None:
    async with Node(kind()) as node:
        await node.propose_many([kind.add(1), kind.add(-1)])
    assert output.counts() == {2}


@pytest.mark.parametrize("check_seconds", [0.5, None])
def test_in_a_replica(output: Output, check_seconds: float | None) -> None:
    Replica(Noisy(), check_seconds=check_seconds).propose(Noisy.add(1))
    assert output.counts() == {1}


@pytest.mark.real_clock
async def test_in_a_local_cluster(output: Output, tmp_path: Path) -> None:
    async with LocalCluster(Noisy, directory=tmp_path) as cluster:
        await cluster.leader.propose(Noisy.add(1))
        await cluster.wait_until_equal()
    assert output.counts() == {3}


async def test_a_real_member_mutes_nothing_and_calls_an_observer_once(output: Output) -> None:
    observed = []
    async with Node(Noisy(), draft=False) as node:
        node.observe_applied(lambda command, _: observed.append(command))
        await node.propose(Noisy.add(1))
    assert (output.counts(), observed) == ({3}, [Noisy.add(1)])


def test_quitting_the_debugger_completes_the_command_and_acts_like_ctrl_c(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def leave() -> None:
        raise BdbQuit

    signals: list[int] = []
    monkeypatch.setattr(sys, "breakpointhook", leave)
    monkeypatch.setattr(signal, "raise_signal", signals.append)
    noisy = Replica(Noisy())
    noisy.propose(Noisy.add(1))
    assert (noisy.state.total, signals) == (1, [signal.SIGINT])


def test_other_threads_are_not_muted(capsys: pytest.CaptureFixture[str]) -> None:
    before = sys.stdout, sys.stderr, sys.breakpointhook, logging.Logger.handle
    Replica(Noisy(), check_seconds=None).propose(Noisy.call_thread())
    assert capsys.readouterr().out.count("from a thread") == 3
    assert (sys.stdout, sys.stderr, sys.breakpointhook, logging.Logger.handle) == before
