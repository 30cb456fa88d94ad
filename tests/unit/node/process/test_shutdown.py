"""When the process of a member ends, and with which exit code."""

import asyncio
import logging
import signal
import subprocess
import sys
from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.core import events
from wraft.node._errors import ExitCode
from wraft.node._process.member_process import Shutdown


@pytest.mark.parametrize(
    "changes, code",
    [
        ({"error": "the disk is full"}, ExitCode.FAILED),
        ({"error": "this member was removed", "error_type": "Removed"}, ExitCode.REMOVED),
        ({"error": "a clone", "error_type": "Superseded"}, ExitCode.SUPERSEDED),
    ],
)
async def test_the_process_ends_when_the_member_stops_on_its_own(
    changes: dict[str, Any], code: ExitCode
) -> None:
    shutdown = Shutdown()
    shutdown.on_status(make_status())
    assert not shutdown.requested.is_set()
    shutdown.on_status(make_status(**changes))
    assert shutdown.requested.is_set()
    assert shutdown.exit_code is code


async def test_a_requested_stop_is_not_an_error(caplog: pytest.LogCaptureFixture) -> None:
    shutdown = Shutdown()
    shutdown.requested.set()
    with caplog.at_level(logging.INFO, logger="wraft.node"):
        shutdown.on_event(events.Halted("this node was stopped"))
        shutdown.on_event(events.SnapshotStored(3))
    assert [record.levelno for record in caplog.records] == [logging.INFO]
    shutdown.on_status(make_status(error="this node was stopped"))
    assert shutdown.exit_code is ExitCode.DONE


async def test_the_process_continues_if_the_disk_refused_a_write() -> None:
    shutdown = Shutdown()
    shutdown.on_status(make_status(error="the disk is full", error_type="StorageFailed"))
    assert shutdown.exit_code is ExitCode.FAILED
    assert shutdown.restart()
    assert (shutdown.requested.is_set(), shutdown.exit_code) == (False, ExitCode.DONE)
    shutdown.on_status(make_status(error="an invariant is broken"))
    assert not shutdown.restart()


@pytest.mark.real_clock
async def test_a_signal_ends_a_process_whose_disk_is_full() -> None:
    shutdown = Shutdown()
    interrupt = signal.getsignal(signal.SIGINT)
    shutdown.handle_signals()
    shutdown.on_status(make_status(error="the disk is full", error_type="StorageFailed"))
    signal.raise_signal(signal.SIGTERM)
    while signal.getsignal(signal.SIGTERM) is not signal.SIG_DFL:  # noqa: ASYNC110  no event
        await asyncio.sleep(0)
    signal.signal(signal.SIGINT, interrupt)
    assert not shutdown.restart()


BLOCKED = """
import asyncio
from wraft.node._process.member_process import Shutdown

async def main() -> None:
    shutdown = Shutdown()
    shutdown.handle_signals()
    print("ready", flush=True)
    await shutdown.requested.wait()
    print("stopping", flush=True)
    await asyncio.Event().wait()

asyncio.run(main())
"""


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_second_signal_ends_a_process_that_does_not_stop(number: signal.Signals) -> None:
    process = subprocess.Popen([sys.executable, "-c", BLOCKED], stdout=subprocess.PIPE, text=True)
    try:
        assert process.stdout is not None
        assert process.stdout.readline() == "ready\n"
        process.send_signal(number)
        assert process.stdout.readline() == "stopping\n"
        process.send_signal(number)
        assert process.wait(60) == -number
    finally:
        process.kill()
        process.communicate()
