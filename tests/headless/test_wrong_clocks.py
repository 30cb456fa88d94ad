"""A member with a wrong clock, and a keeper that is a real process."""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.headless.processes import Cluster
from tests.headless.test_keepers import KeeperProcess
from tests.unit.core.wrong_clocks import DAY, HOUR, Alarms
from tests.waiting import eventually, wait_until
from wraft.core import Environment, Node
from wraft.core.memory import MemoryStorage
from wraft.transport.common import Kind, new_key, new_node_id
from wraft.transport.keeper.native import NativeKeeperTransport

pytestmark = [pytest.mark.real_clock, pytest.mark.slow]


@pytest.fixture
def keeper(tmp_path: Path) -> Iterator[KeeperProcess]:
    keeper = KeeperProcess(tmp_path)
    keeper.start()
    yield keeper
    keeper.kill()


async def test_a_reader_whose_clock_is_a_day_ahead_fires_no_timer(keeper: KeeperProcess) -> None:
    key = new_key(kind=Kind.KEPT)
    transport = NativeKeeperTransport(key, [keeper.url])
    async with Node(
        Alarms(),
        node_id=new_node_id(),
        storage=MemoryStorage(),
        transport=transport,
        bootstrap=True,
    ) as creator:
        await transport.keep(creator.admin)
        await creator.propose(Alarms.set(HOUR))
        await creator.propose(Alarms.set(3))

    async with Node(
        Alarms(),
        node_id=new_node_id(),
        storage=MemoryStorage(),
        transport=NativeKeeperTransport(key, [keeper.url]),
        environment=Environment(wall_clock=lambda: time.time() + DAY),
    ) as reader:
        await eventually(lambda: reader.state.rung)
        await reader.propose(Alarms.set(HOUR))
        assert len(reader.state.rung) == 1
        await eventually(lambda: reader.status().clock.ahead_by > DAY / 2)


CLOCK = """
from msgspec import Struct
from wraft.core import Context, command

class Clock(Struct):
    @command
    def now(self, context: Context) -> float:
        return context.now
"""


def test_an_operator_sets_the_time_back_with_the_command_that_status_names(
    servers: Cluster, tmp_path: Path
) -> None:
    def ahead() -> float:
        return json.loads(member.run("propose", '{"type": "now"}')) - time.time()

    (tmp_path / "clock.py").write_text(CLOCK)
    (wrong := tmp_path / "wrong").mkdir()
    shift = f"import time; time.time = lambda real=time.time: real() + {DAY}"
    (wrong / "sitecustomize.py").write_text(shift)
    member = servers.member("a", "--target-size", "1", state="clock:Clock")
    member.program, member.host = tmp_path, ("env", f"PYTHONPATH={wrong}")
    member.start_alone()
    assert ahead() > DAY - HOUR
    member.stop()

    member.host = ()
    member.start()
    wait_until(lambda: "wraft set-time-back" in member.call("status").out)
    assert ahead() > DAY - HOUR
    assert "Set the cluster's time back by 86," in member.run("set-time-back")
    assert abs(ahead()) < HOUR
    assert "set-time-back" not in member.call("status").out
    assert "is not ahead" in member.call("set-time-back").error
    member.kill()
    member.start()
    assert abs(ahead()) < HOUR
