"""A slow disk slows writes down and causes no election. A disk that hangs counts as a failure.

The members have the default settings, and run on virtual time with all invariants.
"""

from collections.abc import Callable
from math import inf

import pytest

from tests.unit.testing.simulation.support import leader_of, raft_of
from wraft.core import Config, NodeId, Status
from wraft.core._driver import control
from wraft.core.status import status_of
from wraft.testing import Profile
from wraft.testing._simulation.world import SimulatedWorld

SLOW = 1.2
"""Seconds for each fsync: more than an election timeout."""
HANGS = 1e9
SEEDS = range(5)


class Disks:
    """A cluster with a leader, whose disks are fast until `slow_down`."""

    def __init__(self, seed: int = 0, size: int = 3) -> None:
        profile = Profile(
            name="disks",
            members=size,
            config=Config(target_size=size),
            established=1.0,
            narrow_limits=0.0,
            few_sessions=0.0,
            asynchronous_storage=1.0,
        )
        self.world = SimulatedWorld(seed, profile)
        self.cluster = self.world.cluster
        self.run_until(lambda: bool(self.cluster.leaders))
        self.run(1.0)
        self.leader = leader_of(self.cluster)
        self.followers = [name for name in self.cluster.members if name != self.leader]

    def slow_down(self, seconds: float, *names: NodeId) -> None:
        """As in SQLite, all writes that arrive during one fsync wait for the next."""
        for name in names or self.cluster.members:
            self.cluster.members[name].storage.delay = self._group_commit(seconds)

    def _group_commit(self, seconds: float) -> Callable[[], float]:
        start = -inf

        def delay() -> float:
            nonlocal start
            now = self.cluster.now
            if start < now:
                start = max(now, start + seconds)
            return start + seconds - now

        return delay

    def run(self, seconds: float, *, writer: NodeId | None = None) -> None:
        """Let time pass, with ten writes a second at `writer`."""
        for _ in range(round(seconds * 10)):
            if writer is not None:
                self.world.writers.call(writer)
            end = self.cluster.now + 0.1
            self.cluster.schedule.at(end, lambda: None)
            while self.cluster.now < end:
                self.cluster.run_next()

    def run_until(self, reached: Callable[[], bool], *, writer: NodeId | None = None) -> None:
        end = self.cluster.now + 30.0
        while not reached():
            assert self.cluster.now < end
            self.run(0.1, writer=writer)

    def require_write(self, writer: NodeId) -> None:
        """Run until a write is acknowledged that starts from now on."""
        self.world.writers.stop()
        self.world.writers.call(writer)
        self.run_until(lambda: not self.world.writers.open)

    def status(self, name: NodeId) -> Status:
        return status_of(raft_of(self.cluster, name), None)

    def terms(self) -> set[int]:
        return {self.status(name).term for name in self.cluster.running}

    def tolerances(self) -> set[tuple[int, tuple[NodeId, ...]]]:
        """What the members say: how many may fail, and who does not keep up."""
        statuses = map(self.status, self.cluster.running)
        return {(status.fault_tolerance, status.peers.lagging_members) for status in statuses}


@pytest.mark.slow
@pytest.mark.parametrize("size", [3, 5])
def test_with_slow_disks_writes_continue_without_an_election(size: int) -> None:
    disks = Disks(size=size)
    terms = disks.terms()
    disks.slow_down(SLOW)
    for writer in (disks.leader, disks.followers[0]):
        for _ in range(10):
            disks.run(1.0, writer=writer)
            assert disks.tolerances() == {(size // 2, ())}
    disks.run(10.0)
    assert disks.cluster.counts["acknowledged"] == 200
    assert (disks.terms(), disks.cluster.counts["leaders"]) == (terms, 1)


def test_a_read_does_not_wait_for_the_disks_of_followers() -> None:
    disks = Disks()
    disks.slow_down(HANGS, *disks.followers)
    disks.run(1.0, writer=disks.leader)
    disks.world.readers.call(disks.leader)
    disks.run(0.5)
    assert not disks.world.readers.open
    assert disks.cluster.counts["acknowledged"] == 0


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    "speeds",
    [(SLOW, SLOW), (0.001, 3.0), (3.0, 3.0), (SLOW, SLOW, SLOW), (0.001, 0.001, 3.0)],
    ids=str,
)
def test_a_bare_majority_with_slow_disks_elects_a_leader(
    speeds: tuple[float, ...], seed: int
) -> None:
    disks = Disks(seed, size=2 * len(speeds) - 1)
    survivors = disks.followers[: len(speeds)]
    for name, seconds in zip(survivors, speeds, strict=True):
        disks.slow_down(seconds, name)
    disks.run(1.0, writer=disks.leader)
    for name in disks.cluster.members.keys() - survivors:
        disks.cluster.crash(name)
    disks.run_until(lambda: bool(disks.cluster.leaders))
    disks.require_write(survivors[0])
    assert disks.cluster.counts["leaders"] == 2


def test_a_leader_with_slow_disks_transfers_its_leadership() -> None:
    disks = Disks()
    disks.slow_down(SLOW)
    disks.run(5.0, writer=disks.leader)
    driver, results = disks.cluster.members[disks.leader].driver, list[object]()
    assert driver is not None
    control.transfer_leadership(driver, disks.followers[0], 20.0, results.append)
    disks.run_until(lambda: bool(results), writer=disks.leader)
    assert results == disks.followers[:1]


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_a_leader_whose_disk_hangs_is_replaced(seed: int) -> None:
    disks = Disks(seed)
    disks.slow_down(HANGS, disks.leader)
    disks.run_until(lambda: disks.cluster.counts["leaders"] == 2, writer=disks.leader)
    disks.require_write(disks.followers[0])
    assert leader_of(disks.cluster) != disks.leader
    assert disks.tolerances() == {(0, (disks.leader,))}
    disks.run(20.0, writer=disks.followers[0])
    assert disks.cluster.counts["leaders"] == 2


def test_a_leader_steps_down_if_the_disks_of_all_its_followers_hang() -> None:
    disks = Disks()
    disks.slow_down(HANGS, *disks.followers)
    disks.run_until(lambda: not disks.cluster.leaders, writer=disks.leader)
    assert disks.cluster.counts["acknowledged"] == 0


@pytest.mark.parametrize("writes", [1, 100])
def test_no_member_counts_a_follower_whose_disk_hangs_until_it_has_caught_up(writes: int) -> None:
    disks = Disks()
    follower = disks.followers[0]
    disks.slow_down(12.0, follower)
    disks.run(writes / 10, writer=disks.leader)
    disks.run_until(lambda: disks.tolerances() == {(0, (follower,))})
    disks.slow_down(0.001, follower)
    disks.run_until(lambda: disks.tolerances() == {(1, ())})
    assert disks.status(follower).log.durable_index == disks.status(disks.leader).commit_index


def test_no_member_counts_a_follower_that_falls_ever_further_behind() -> None:
    disks = Disks()
    follower = disks.followers[0]
    storage = disks.cluster.members[follower].storage
    storage.delay = lambda: 1.0 + storage.pending
    disks.run_until(lambda: disks.tolerances() == {(0, (follower,))}, writer=disks.leader)


def test_a_new_leader_does_not_count_a_follower_that_lagged_before() -> None:
    disks = Disks(size=5)
    follower = disks.followers[0]
    disks.slow_down(HANGS, follower)
    disks.run_until(lambda: disks.tolerances() == {(1, (follower,))}, writer=disks.leader)
    disks.cluster.crash(disks.leader)
    disks.run_until(lambda: bool(disks.cluster.leaders))
    disks.run(1.0)
    assert disks.tolerances() == {(0, (follower,))}
