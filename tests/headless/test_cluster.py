"""`wraft.node.testing.LocalCluster`: real members in one process, for the tests of its users."""

from __future__ import annotations

import asyncio
import sys
import threading
from contextlib import suppress
from pathlib import Path
from statistics import NormalDist
from typing import Literal

import anyio
import msgspec
import pytest
from msgspec import Struct

from tests.headless.processes import open_files
from wraft.core import Context, InvalidConfig, NoLeader, RaftError
from wraft.core.errors import NondeterminismError
from wraft.node.testing import LocalCluster, WaitTimedOut

each_transport = pytest.mark.parametrize("transport", ["webrtc", "tcp"])


class Counter(msgspec.Struct):
    value: int = 0

    def apply(self, add: int, context: Context) -> int:
        self.value += add
        return self.value


@each_transport
async def test_nothing_is_lost_when_members_are_killed_stopped_and_restarted(
    tmp_path: Path, transport: Literal["webrtc", "tcp"]
) -> None:
    async with LocalCluster(Counter, directory=tmp_path, transport=transport) as cluster:
        assert [len(cluster[number].status().voters) for number in range(3)] == [3, 3, 3]
        assert await cluster.leader.propose(1) == 1
        killed = cluster.leader_number
        node_id = cluster[killed].node_id
        await cluster.kill(killed)
        assert killed not in cluster.running
        leader = await cluster.wait_for_leader()
        assert leader.node_id != node_id
        assert await leader.propose(10) == 11

        await cluster.restart(killed)
        assert cluster[killed].node_id == node_id
        await cluster.wait_until_equal()
        await cluster.wait_for(
            lambda: all(len(cluster[number].status().connected) == 2 for number in range(3)),
            "the link that the next leader needs",
        )
        leader = await cluster.wait_for_leader()
        term = leader.status().term
        await cluster.stop(cluster.leader_number)
        assert (await cluster.wait_for_leader()).status().term == term + 1, "a transfer"

        for number in cluster.running:
            await cluster.kill(number)
        for number in range(3):
            await cluster.restart(number)
        assert await cluster[0].read(lambda state: state.value) == 11


@each_transport
async def test_a_partition_separates_members_until_it_heals(
    tmp_path: Path, transport: Literal["webrtc", "tcp"]
) -> None:
    async with LocalCluster(Counter, directory=tmp_path, transport=transport) as cluster:
        minority = cluster.leader_number
        majority = [number for number in range(3) if number != minority]
        cluster.partition([minority], majority)
        with pytest.raises(RaftError):
            await cluster[minority].propose(1, timeout=1)
        await cluster.wait_for(lambda: cluster.leader_number in majority, "another leader")
        await cluster.leader.propose(10)
        cluster.heal()
        assert await cluster[minority].read(lambda state: state.value) in {10, 11}
        await cluster.wait_until_equal()
        assert cluster[0].state == cluster[1].state == cluster[2].state


async def test_an_added_member_is_a_learner(tmp_path: Path) -> None:
    async with LocalCluster(Counter, directory=tmp_path, size=1) as cluster:
        await cluster.leader.propose(3)
        number = await cluster.add()
        assert (number, len(cluster)) == (1, 2)
        assert await cluster[number].read(lambda state: state.value) == 3
        assert cluster[number].status().learners == (cluster[number].node_id,)


async def test_messages_reach_all_others_or_the_chosen_one(tmp_path: Path) -> None:
    async with LocalCluster(Counter, directory=tmp_path) as cluster:
        received: list[tuple[int, str, bytes]] = []

        def observe(number: int) -> None:
            cluster[number].observe_messages(
                lambda sender, data: received.append((number, sender, data))
            )

        for number in range(3):
            observe(number)
        leader = cluster.leader_number
        one, other = {0, 1, 2} - {leader}
        sender = cluster[one].node_id
        cluster[one].send_message(b"to all")
        await cluster.wait_for(lambda: len(received) == 2, "a message for two")
        assert sorted(received) == [(n, sender, b"to all") for n in sorted((leader, other))]

        cluster[one].send_message(b"to one", cluster[other].node_id)
        await cluster.wait_for(lambda: len(received) == 3, "a message for one")
        assert received[2] == (other, sender, b"to one")


def resources() -> set[object]:
    """Return all tasks, threads and open files. Those of earlier tests may end at any time."""
    return {*asyncio.all_tasks(), *threading.enumerate(), *open_files()}


async def test_an_error_or_a_cancellation_leaves_no_task_socket_or_thread(tmp_path: Path) -> None:
    async with LocalCluster(Counter, directory=tmp_path / "first", size=1):
        pass  # opens what stays open, like the selector of the event loop
    before = resources()

    async def fail() -> None:
        async with LocalCluster(Counter, directory=tmp_path / "failed") as cluster:
            cluster.partition([0], [1, 2])
            await cluster.kill(1)
            raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        await fail()
    assert resources() - before == set()

    with anyio.move_on_after(0.05):  # anyio cancels again and again until the block has ended
        await LocalCluster(Counter, directory=tmp_path / "cancelled").__aenter__()
    assert resources() - before == set()

    async with LocalCluster(Counter, directory=tmp_path / "members", size=1) as cluster:
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(0):
                await cluster.add()
        assert cluster.running == [0]
        await cluster.restart(1)
        with anyio.move_on_after(0):
            await cluster.kill(1)
        assert cluster.running == [0]
    assert resources() - before == set()


async def test_a_wrong_call_is_refused(tmp_path: Path) -> None:
    async def condition() -> bool:
        return False

    async with LocalCluster(Counter, directory=tmp_path, size=1) as cluster:
        cluster.timeout = 0.2  # only now: the start can take longer
        with pytest.raises(ValueError, match="member 0 is running"):
            await cluster.restart(0)
        with pytest.raises(ValueError, match="in one group only"):
            cluster.partition([0], [0])
        for number in (1, -1):
            with pytest.raises(LookupError, match=f"no member {number}: the last one is 0"):
                await cluster.restart(number)
            with pytest.raises(LookupError, match=f"no member {number}: the last one is 0"):
                cluster.partition([0], [number])
        with pytest.raises(
            InvalidConfig, match=r"must be a number, such as cluster\.leader_number"
        ):
            await cluster.kill(cluster.leader)  # type: ignore[arg-type]  # a likely mistake
        with pytest.raises(TypeError, match="condition must be a plain function"):
            await cluster.wait_for(condition)
        with pytest.raises(
            WaitTimedOut, match=r"timed out after 0.2 s waiting for an event: 0: leader"
        ):
            await cluster.wait_for(lambda: False, "an event")
        await cluster.kill(0)
        with pytest.raises(LookupError, match="member 0 is not running"):
            cluster[0]
        with pytest.raises(NoLeader, match="wait_for_leader"):
            _ = cluster.leader


async def test_webrtc_without_aiortc_says_what_to_install(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "aiortc", None)
    with pytest.raises(InvalidConfig, match=r"pip install .\./packages/wraft\[webrtc\]"):
        await LocalCluster(Counter, directory=tmp_path, transport="webrtc").__aenter__()


def test_invalid_arguments_are_refused(tmp_path: Path) -> None:
    with pytest.raises(InvalidConfig, match="size is 0, but must be a whole number above 0"):
        LocalCluster(Counter, directory=tmp_path, size=0)
    with pytest.raises(InvalidConfig, match="size is 2, but must be odd"):
        LocalCluster(Counter, directory=tmp_path, size=2)
    with pytest.raises(InvalidConfig, match="timeout is 0, but must be a number above 0"):
        LocalCluster(Counter, directory=tmp_path, timeout=0)
    with pytest.raises(InvalidConfig, match="config is 5, but must be a Config"):
        LocalCluster(Counter, directory=tmp_path, config=5)  # type: ignore[arg-type]
    with pytest.raises(InvalidConfig, match="directory is '', but must name a directory"):
        LocalCluster(Counter, directory="")
    with pytest.raises(InvalidConfig, match="must be 'webrtc' or 'tcp'"):
        LocalCluster(Counter, directory=tmp_path, transport="udp")  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="pass Counter, not an instance of it"):
        LocalCluster(Counter(), directory=tmp_path)  # type: ignore[arg-type]


class Dice(Struct):
    throws: list[float] = []

    def apply(self, command: bool, context: Context) -> None:
        # The check at the start does not look into libraries.
        self.throws += NormalDist().samples(1) if command else [1.0]


async def test_a_mistake_of_the_state_fails_the_command_that_makes_it(tmp_path: Path) -> None:
    with suppress(NondeterminismError):  # The end of the block raises it, too.
        async with LocalCluster(Dice, directory=tmp_path, size=1) as cluster:
            with pytest.raises(
                NondeterminismError, match=r"test_cluster.py:\d+ uses random numbers"
            ):
                await cluster.leader.propose(command=True)


async def test_a_change_outside_a_command_fails_the_test(tmp_path: Path) -> None:
    async def change() -> None:
        async with LocalCluster(Dice, directory=tmp_path, size=1) as cluster:
            await cluster.leader.propose(command=False)
            cluster.leader.state.throws.clear()

    with pytest.raises(NondeterminismError, match=r"Dice.throws was changed outside a command"):
        await change()


async def test_a_killed_member_replays_its_log_and_a_stopped_one_does_not(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # On a busy machine, one command can take long enough to be worth a snapshot.
    monkeypatch.setattr("wraft.core._journal.writer._SLOW_SECONDS_PER_BYTE", 1)
    async with LocalCluster(Counter, directory=tmp_path) as cluster:
        await cluster.leader.propose(1)
        await cluster.wait_until_equal()
        await cluster.kill(0)
        await cluster.stop(1)
        for number in 0, 1:
            await cluster.restart(number)
        assert [bool(cluster[number].status().log.snapshot_index) for number in (0, 1)] == [
            False,
            True,
        ]
        assert await cluster[0].read(lambda state: state.value) == 1


async def test_wait_for_leader_ignores_a_leader_that_is_cut_off(tmp_path: Path) -> None:
    async with LocalCluster(Counter, directory=tmp_path) as cluster:
        old = cluster.leader_number
        cluster.partition([old], {0, 1, 2} - {old})
        leader = await cluster.wait_for_leader()
        assert leader is not cluster[old]
        assert await leader.propose(1) == 1
