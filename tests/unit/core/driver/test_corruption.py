"""Members find a state that differs, and repair it. Simulated members have the real driver."""

from collections.abc import Callable
from itertools import pairwise

import pytest
from msgspec.structs import replace

from tests.unit.core.releases import disguise
from tests.unit.core.rig import alone
from wraft.core import Context, RaftError
from wraft.core._driver import control
from wraft.core._driver.agreement.rounds import judge
from wraft.core._driver.view import view_of
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import DigestReply
from wraft.core.errors import StateFailed
from wraft.core.status import Comparison, CorruptState
from wraft.testing import Profile
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.ledgers import Append, Ledger, StainedLedger
from wraft.testing._simulation.profiles import CONFIG

PROFILE = Profile(
    name="digests",
    established=1.0,
    few_sessions=0.0,
    notice_delay=0.01,
    corrupt_every=1.0,  # It allows other snapshots; no actor runs here.
    config=replace(CONFIG, compare_interval=0.2),
)


class Cluster:
    """Members that have started and have a leader."""

    def __init__(self, program: type[Ledger] = StainedLedger, **settings: object) -> None:
        self.simulated = SimulatedCluster(1, replace(PROFILE, **settings))
        self.simulated.corrupted.update(self.simulated.members)
        self.members = self.simulated.members
        self.counts = self.simulated.counts
        self._names = iter(range(1, 10**6))
        for member in self.members.values():
            disguise(program, member.program)
            member.program = program
        self.run(3)
        (self.leader,) = self.simulated.leaders
        self.followers = sorted(self.members.keys() - {self.leader})

    def run(self, seconds: float) -> None:
        end = self.simulated.now + seconds
        self.until(lambda: self.simulated.now >= end, seconds + 2)

    def until(self, condition: Callable[[], object], seconds: float = 30) -> None:
        end = self.simulated.now + seconds
        while not condition():
            assert self.simulated.now < end
            self.simulated.run_next()

    def write(self) -> None:
        self.members[self.leader].submit(next(self._names), lambda _: None)

    def check(self, name: str) -> Comparison:
        driver = self.members[name].driver
        assert driver is not None
        return view_of(driver).comparison

    def ledger(self, name: str) -> StainedLedger:
        ledger = self.members[name].ledger
        assert isinstance(ledger, StainedLedger)
        return ledger

    def read(self, name: str) -> RaftError | None:
        results: list[RaftError | None] = []
        self.members[name].read(results.append)
        self.until(lambda: results)
        return results[0]

    def are_equal(self) -> bool:
        return all(self.ledger(name) == self.ledger(self.leader) for name in self.members)


@pytest.mark.parametrize(
    "digests, voters, is_complete, right",
    [
        ("xyy", "abc", True, "bc"),  # Also against the leader, a.
        ("xyz", "abc", True, "a"),
        ("xy", "ab", True, "a"),
        ("xy", "abc", False, ""),  # c could decide.
        ("xxy", "abcde", False, "ab"),
        ("xyyzz", "abcde", True, "bc"),
        ("xxyyyy", "abc", True, "ab"),  # Learners do not outvote voters.
        ("xyzy", "abc", True, "bd"),
        ("xyy", "", True, "bc"),  # Keepers vote.
    ],
)
def test_who_is_right(digests: str, voters: str, is_complete: bool, right: str) -> None:
    replies = {
        name: DigestReply(1, 1, digest.encode(), 0, warns=False)
        for name, digest in zip("abcdef", digests, strict=False)
    }
    assert judge(replies, set(voters), "a", is_complete=is_complete) == list(right)


def test_an_idle_cluster_compares_once_and_writes_nothing_more() -> None:
    cluster = Cluster()
    cluster.write()
    cluster.run(2)
    raft, verdicts = cluster.members[cluster.leader].raft, cluster.counts["states agreed"]
    assert raft is not None
    last = raft.log.last_index
    records = [len(member.storage.records) for member in cluster.members.values()]
    assert {cluster.check(name).agreed_index for name in cluster.members} == {last}
    cluster.run(100)
    assert (raft.log.last_index, cluster.counts["states agreed"]) == (last, verdicts)
    assert [len(member.storage.records) for member in cluster.members.values()] == records


@pytest.mark.parametrize("is_leader", [False, True])
@pytest.mark.parametrize("kept", [0.0, 1.0])
def test_a_corrupt_member_serves_no_read_until_it_is_repaired(is_leader: bool, kept: float) -> None:
    cluster = Cluster(kept=kept)
    name = cluster.leader if is_leader else cluster.followers[0]
    copies: list[CorruptState] = []
    cluster.members[name].driver.parts.repair.keep = copies.append
    agreed = cluster.check(name).agreed_index
    cluster.ledger(name).stain = 7
    cluster.write()
    cluster.until(lambda: cluster.check(name).corrupt_members)
    assert isinstance(cluster.read(name), StateFailed)
    cluster.run(3)
    assert (cluster.ledger(name).stain, cluster.are_equal(), cluster.read(name)) == (1, True, None)
    (copy,) = copies
    assert bytes([7 * 31 + 1]) in copy.backup
    for member in cluster.members:
        comparison = cluster.check(member)
        assert (comparison.mismatch, comparison.corrupt_members) == (copy.mismatch, ())
    assert (copy.mismatch.members, copy.mismatch.first_index) == ((name,), agreed + 1)


def test_a_member_under_constant_load_is_repaired() -> None:
    cluster = Cluster(narrow_limits=1.0)  # The copy has many chunks, so entries follow it.
    for number in range(400):
        cluster.ledger(cluster.followers[0]).stain += number == 200
        cluster.write()
        cluster.run(0.005)
    assert cluster.counts["repaired"] == 1
    cluster.run(2)
    assert (cluster.counts["repaired"], cluster.are_equal()) == (1, True)


@pytest.mark.parametrize("crashes_early", [False, True])
def test_a_repair_replaces_a_corrupt_snapshot_also_with_a_crash(crashes_early: bool) -> None:
    cluster = Cluster(asynchronous_storage=1.0)
    name = cluster.followers[0]
    cluster.ledger(name).stain = 7
    raft = cluster.members[name].driver.raft
    mark = raft.applied_index + 2  # It follows the write, and is the entry of the repair.
    cluster.write()
    cluster.until(lambda: raft.applied_index == mark)
    cluster.members[name].take_snapshot()
    cluster.until(lambda: cluster.check(name).corrupt_members)
    storage = cluster.members[name].storage
    storage.full = crashes_early  # The new snapshot never arrives there.
    cluster.run(1)
    assert cluster.are_equal()
    cluster.simulated.crash(name)
    storage.full = False
    cluster.simulated.start(name)
    assert cluster.are_equal() != crashes_early
    cluster.run(3)
    assert (cluster.are_equal(), cluster.counts["repaired"]) == (True, 1 + crashes_early)


def test_a_tie_that_only_an_absent_voter_can_break_stops_nobody() -> None:
    cluster = Cluster()
    good, away = cluster.followers
    cluster.simulated.crash(away)
    cluster.ledger(cluster.leader).stain = 7
    cluster.write()
    cluster.run(20)
    assert not cluster.counts["repaired"]
    for name in good, cluster.leader:
        assert (cluster.read(name), cluster.check(name).corrupt_members) == (None, ())
        assert cluster.check(name).mismatch
    cluster.simulated.start(away)
    cluster.run(3)
    assert (cluster.ledger(good).stain, cluster.are_equal(), cluster.read(good)) == (1, True, None)


def test_a_large_state_is_compared_rarely() -> None:
    class Large(StainedLedger):
        def compared(self) -> bytes:
            return bytes(500_000)

    cluster = Cluster(Large)
    for _ in range(50):
        cluster.write()
        cluster.run(0.5)
    assert 2 <= cluster.counts["states agreed"] / len(cluster.followers) <= 3  # Every 10 s.


@pytest.mark.parametrize("is_always_slow", [False, True])
def test_only_digests_that_stay_slow_make_comparisons_rare(
    monkeypatch: pytest.MonkeyPatch, *, is_always_slow: bool
) -> None:
    """A single slow one may have been interrupted, for example on a phone that was locked."""
    rig, digest, times = alone(), StateMachine.digest, list[float]()

    def digest_slowly(machine: StateMachine) -> object:
        rig.now += 0.4 if is_always_slow or not times else 0
        times.append(rig.now)
        return digest(machine)

    monkeypatch.setattr(StateMachine, "digest", digest_slowly)
    for _ in range(300):
        rig.submit()
        rig.wait(1)
    gaps = [later - earlier for earlier, later in pairwise(times)]
    assert gaps[-1] >= 80 if is_always_slow else max(gaps) < 10


def test_a_state_that_cannot_be_kept_is_not_replaced() -> None:
    def refuse(_: CorruptState) -> None:
        raise OSError("the disk is full")

    cluster = Cluster()
    name = cluster.followers[0]
    repair = cluster.members[name].driver.parts.repair
    repair.keep = refuse
    cluster.ledger(name).stain = 7
    cluster.write()
    cluster.run(3)
    assert "the disk is full" in str(cluster.check(name).error)
    assert isinstance(cluster.read(name), StateFailed)
    raft = cluster.members[name].raft
    cluster.members[name].take_snapshot()
    cluster.run(1)
    assert raft is not None
    assert raft.snapshot is None, "as a leader, it would send its corrupt state to others"
    repair.keep = lambda _: None
    cluster.until(cluster.are_equal)
    assert cluster.check(name).error is None


def test_a_state_that_always_differs_is_repaired_ever_more_rarely() -> None:
    class Different(StainedLedger):
        def apply(self, command: Append, context: Context) -> int:
            self.stain += id(self) % 1_000_003
            return super().apply(command, context)

    cluster = Cluster(Different)
    for _ in range(100):
        cluster.write()
        cluster.run(0.5)
    assert 2 <= cluster.counts["repaired"] <= 2 * 8
    assert all(cluster.check(name).mismatch for name in cluster.members)
    assert cluster.read(cluster.leader) is None


def test_a_snapshot_of_its_own_is_compared_only_if_the_state_says_how() -> None:
    class Own(StainedLedger):
        def snapshot(self) -> bytes:
            return str(id(self)).encode()

        def restore(self, data: bytes) -> None:
            """No snapshot is due in this test."""

    class Compared(Own):
        def compared(self) -> object:
            return self.names

    for program in (Own, Compared):
        cluster = Cluster(program)
        comparison = cluster.check(cluster.leader)
        assert (comparison.mismatch, comparison.agreed_index > 0) == (None, program is Compared)
        assert ("compared()" in str(comparison.error)) == (program is Own)


def test_a_round_that_outlives_its_term_stops_nobody() -> None:
    cluster = Cluster(config=replace(CONFIG, compare_interval=2))
    first, (second, paused) = cluster.leader, cluster.followers

    def transfer(to: str) -> None:
        driver = cluster.members[cluster.leader].driver
        assert driver is not None
        control.transfer_leadership(driver, to, 1, lambda _: None)
        cluster.until(lambda: list(cluster.simulated.leaders) == [to])
        cluster.leader = to

    cluster.write()
    cluster.members[paused].pause()
    cluster.until(lambda: cluster.members[first].driver.parts.rounds._leading.current)
    cluster.run(0.1)
    transfer(second)
    cluster.write()
    cluster.run(2.5)
    transfer(first)
    cluster.run(3)
    for action in cluster.simulated.crash, cluster.simulated.start:
        for name in cluster.members:
            action(name)
    cluster.run(3)
    assert [cluster.read(name) for name in cluster.members] == [None] * 3
    assert not cluster.counts["replay differed"]
