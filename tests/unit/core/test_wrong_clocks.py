"""A wrong clock does not move the cluster's time, and its member says so."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress
from math import nan
from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.core.kept_cluster import RunningKeeper
from tests.unit.core.wrong_clocks import DAY, HOUR, Alarms, Time
from tests.waiting import eventually
from wraft.core import Config, Node, OperationRefused, RaftError, Role
from wraft.core._driver.clock.clock_check import TOLERANCE
from wraft.core._driver.peers import peer_headers
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.status import ClockStatus


class Cluster:
    def __init__(self) -> None:
        self.time = Time()
        self.errors: dict[str, float] = {}
        """The seconds by which the clock of each member or keeper is ahead."""
        self.nodes: dict[str, Node[Alarms]] = {}
        self.keepers: list[RunningKeeper] = []
        self.config = Config(propose_timeout=30)
        self.reference_clock = None
        self._network = MemoryNetwork()
        self._storages: dict[str, MemoryStorage] = {}

    async def open(self, name: str) -> Node[Alarms]:
        is_first = not self._storages
        node = self.nodes[name] = Node(
            Alarms(),
            node_id=name,
            storage=self._storages.setdefault(name, MemoryStorage()),
            transport=self._network.transport(),
            config=self.config,
            bootstrap=is_first,
            environment=self.time.environment(
                self.errors, name, rng=Random(name), reference_clock=self.reference_clock
            ),
        )
        await node.start()
        return node

    async def close(self, *names: str) -> None:
        for name in names:
            await self.nodes.pop(name).stop()

    async def begin(self, members: str, keepers: int = 0) -> Node[Alarms]:
        """Return "a", which leads, after it has set an alarm for an hour from now."""
        self.config = replace(self.config, target_size=3 if len(members) > 2 else 1)
        for name in members:
            await self.open(name)
        leader = self.nodes["a"]
        for number in range(keepers):
            await self._add_keeper(f"@{number}")
        await asyncio.sleep(5)
        if keepers:
            await leader.admin.set_keepers([keeper.name for keeper in self.keepers])
        await leader.propose(Alarms.set(HOUR))
        assert leader.status().role is Role.LEADER
        return leader

    async def _add_keeper(self, name: str) -> None:
        keeper = RunningKeeper(self._network, name)
        keeper.wall_clock = lambda: self.time() + self.errors.get(name, 0)
        self.keepers.append(keeper)
        await keeper.start()

    async def error_of_command(self, node: Node[Alarms]) -> float:
        """Return the seconds by which `Context.now` is ahead."""
        return await node.propose(Alarms.set(1000 * DAY)) - self.time()


@pytest.fixture
async def cluster() -> AsyncIterator[Cluster]:
    cluster = Cluster()
    yield cluster
    await cluster.close(*cluster.nodes)


def about(seconds: float) -> object:
    return pytest.approx(seconds, abs=TOLERANCE)


@pytest.mark.parametrize("keepers", [1, 3])
async def test_a_visitor_whose_clock_is_ahead_fires_no_timer(cluster, keepers, caplog):
    await cluster.begin("a", keepers)
    await cluster.close("a")
    cluster.errors["b"] = DAY
    visitor = await cluster.open("b")
    await asyncio.sleep(30)
    assert visitor.status().role is Role.LEADER
    assert not visitor.state.rung
    assert await cluster.error_of_command(visitor) == about(0)
    assert visitor.now() - cluster.time() == about(0)
    assert visitor.status().clock.ahead_by == about(DAY)
    assert caplog.text.count("the clock of member b is 24 hours ahead of that of @0") == 1

    cluster.time.sleep(HOUR)
    await eventually(lambda: visitor.state.rung)
    del cluster.errors["b"]
    await eventually(lambda: visitor.status().clock == ClockStatus())


@pytest.mark.parametrize("members, keepers", [("a", 1), ("ab", 0), ("ab", 1), ("abc", 0)])
@pytest.mark.parametrize("error", [DAY, -DAY, nan])
async def test_a_jump_of_the_leaders_clock_moves_no_time(cluster, members, keepers, error):
    leader = await cluster.begin(members, keepers)
    cluster.errors["a"] = error
    assert await cluster.error_of_command(leader) == about(0)
    await asyncio.sleep(30)
    assert await cluster.error_of_command(leader) == about(0)
    assert not leader.state.rung
    assert leader.status().clock.ahead_by


@pytest.mark.parametrize("members, keepers", [("a", 0), ("a", 1), ("ab", 0), ("abc", 0)])
async def test_the_first_command_after_a_sleep_has_the_true_time(cluster, members, keepers):
    leader = await cluster.begin(members, keepers)
    cluster.time.sleep(DAY)
    assert await cluster.error_of_command(leader) == about(0)
    assert leader.state.rung
    assert leader.status().clock == ClockStatus()


async def test_a_clock_that_jumps_while_the_keeper_is_away_moves_no_time(cluster):
    leader = await cluster.begin("a", 1)
    await cluster.keepers[0].stop()
    cluster.errors["a"] = DAY
    error = asyncio.create_task(cluster.error_of_command(leader))
    await asyncio.sleep(3)
    await cluster.keepers[0].start()
    assert await error == about(0)
    assert not leader.state.rung


@pytest.mark.parametrize("members, keepers", [("abc", 0), ("ab", 1)])
@pytest.mark.parametrize("error", [DAY, -DAY])
async def test_two_clocks_outvote_the_leaders(cluster, members, keepers, error):
    leader = await cluster.begin(members, keepers)
    cluster.errors["a"] = error
    cluster.time.sleep(HOUR / 2)
    await asyncio.sleep(5)
    assert await cluster.error_of_command(leader) == about(0)
    assert leader.status().clock.ahead_by == about(error)
    assert cluster.nodes["b"].status().clock == ClockStatus(differing={"a": about(error)})


async def test_of_two_members_that_disagree_the_earlier_wins_and_both_are_told(cluster):
    leader = await cluster.begin("ab")
    cluster.errors["b"] = DAY
    await asyncio.sleep(10)
    assert await cluster.error_of_command(leader) == about(0)
    assert leader.status().clock.ahead_by == about(-DAY)
    assert cluster.nodes["b"].status().clock.ahead_by == about(DAY)


@pytest.mark.parametrize("keepers", [1, 3])
@pytest.mark.parametrize("error", [DAY, -DAY, 1e300])
async def test_keepers_cannot_fire_timers_or_stop_the_time(cluster, keepers, error):
    await cluster.begin("a", keepers)
    await cluster.close("a")
    cluster.errors |= {keeper.name: error for keeper in cluster.keepers}
    visitor = await cluster.open("b")
    await visitor.propose(Alarms.set(10))
    await asyncio.sleep(30)
    assert len(visitor.state.rung) == len(visitor.state.due) == 1


@pytest.mark.parametrize(
    "members, keepers, wrong", [("a", 1, "@0"), ("ab", 0, "a"), ("ab", 0, "b")]
)
async def test_a_clock_that_is_behind_the_log_delays_no_timer(cluster, members, keepers, wrong):
    leader = await cluster.begin(members, keepers)
    cluster.errors[wrong] = -1000 * DAY
    cluster.time.sleep(2 * HOUR)
    assert await cluster.error_of_command(leader) == about(0)
    assert leader.state.rung


async def test_a_keeper_whose_clock_was_corrected_is_noticed(cluster):
    cluster.errors["@0"] = -DAY
    leader = await cluster.begin("a", 1)
    await eventually(lambda: leader.status().clock.ahead_by)
    cluster.errors.clear()
    await asyncio.sleep(120)
    assert leader.status().clock == ClockStatus()
    assert await cluster.error_of_command(leader) == about(0)


async def test_a_small_difference_changes_nothing(cluster):
    cluster.errors["a"] = 5
    leader = await cluster.begin("abc")
    assert await cluster.error_of_command(leader) == pytest.approx(5, abs=0.5)
    assert leader.status().clock == ClockStatus()


@pytest.mark.parametrize("members, keepers", [("a", 1), ("abc", 0)])
async def test_peers_that_send_no_time_delay_nothing(cluster, members, keepers, monkeypatch):
    monkeypatch.setattr(peer_headers, "timestamp_of", lambda _: None)
    cluster.errors["@0"] = nan
    leader = await cluster.begin(members, keepers)
    cluster.time.sleep(DAY)
    assert await cluster.error_of_command(leader) == about(0)


# --- the first timestamp --------------------------------------------------------------------------


def add_site(cluster, *, delay=0.2, error=0.0):
    """Give the members a reference clock, and return when it was asked."""
    asked = []

    async def read():
        asked.append(cluster.time())
        await asyncio.sleep(delay)
        if error is None:
            raise OSError("offline")
        return cluster.time() + error

    cluster.reference_clock = read
    return asked


async def test_the_first_command_of_a_member_that_is_alone_has_the_sites_time(cluster):
    add_site(cluster)
    cluster.errors["a"] = DAY
    alone = await cluster.open("a")
    assert await cluster.error_of_command(alone) == about(0)
    await eventually(lambda: alone.status().clock.ahead_by == about(DAY))


@pytest.mark.parametrize("restarts", [False, True])
async def test_the_site_also_notices_a_later_jump(cluster, restarts):
    add_site(cluster)
    alone = await cluster.begin("a")
    cluster.errors["a"] = DAY
    if restarts:
        await cluster.close("a")
        alone = await cluster.open("a")
    assert await cluster.error_of_command(alone) == about(0)
    assert not alone.state.rung


@pytest.mark.parametrize("site", [{"delay": DAY}, {"error": None}, {"error": DAY}, {"error": nan}])
async def test_a_site_that_fails_or_is_ahead_neither_blocks_nor_moves_the_time(cluster, site):
    asked = add_site(cluster, **site)
    alone, started = await cluster.open("a"), cluster.time()
    assert await cluster.error_of_command(alone) == about(0)
    assert cluster.time() - started < 4  # virtual seconds
    await asyncio.sleep(300)
    assert len(asked) < 10


async def test_the_site_is_rarely_asked_and_never_beside_keepers(cluster):
    asked = add_site(cluster)
    await cluster.begin("a", keepers=1)
    await cluster.close("a")
    await cluster.open("a")
    await asyncio.sleep(100)
    assert len(asked) == 1


# --- setting the time back ------------------------------------------------------------------------


async def begin_a_day_ahead(cluster, others="bc"):
    """Return "a", whose clock was ahead at the first command and has been corrected since."""
    cluster.errors["a"] = DAY
    first = await cluster.open("a")
    await first.propose(Alarms.set(HOUR))
    del cluster.errors["a"]
    for name in others:
        await cluster.open(name)
    await asyncio.sleep(10)
    return first


@pytest.mark.parametrize("others, asker", [("", "a"), ("b", "b"), ("bc", "a"), ("bc", "c")])
async def test_only_an_operator_sets_the_time_back(cluster, others, asker, caplog):
    caplog.set_level("INFO", "wraft.audit")
    first = await begin_a_day_ahead(cluster, others)
    due = list(first.state.due)
    assert await cluster.error_of_command(first) == about(DAY)
    assert [node.status().clock.log_ahead_by for node in cluster.nodes.values()] == [about(DAY)] * (
        1 + len(others)
    )
    assert await cluster.nodes[asker].admin.set_time_back(by="ann") == about(DAY)
    assert f"by 'ann' through {asker}: set the time back by 86" in caplog.text
    for node in cluster.nodes.values():
        assert await cluster.error_of_command(node) == about(0)
        assert node.now() - cluster.time() == about(0)
        assert node.status().clock == ClockStatus()
    assert (first.state.due[:1], first.state.rung) == (due, [])
    with pytest.raises(OperationRefused, match="not ahead"):
        await first.admin.set_time_back()


async def test_the_time_stays_back_after_idling_and_restarts(cluster):
    first = await begin_a_day_ahead(cluster, "")
    await asyncio.sleep(HOUR / 2)
    await first.admin.set_time_back()
    for name in "bc":
        await cluster.open(name)
    await asyncio.sleep(10)
    await cluster.close("a")
    assert await cluster.error_of_command(cluster.nodes["b"]) == about(0)
    assert await cluster.error_of_command(await cluster.open("a")) == about(0)


@pytest.mark.parametrize("seed", range(12))
async def test_concurrent_commands_and_a_new_leader_do_not_undo_it(cluster, seed):
    rng = Random(seed)
    first = await begin_a_day_ahead(cluster)
    asker, errors = cluster.nodes["c"], []

    async def write(node):
        while True:
            errors.append(await cluster.error_of_command(node))
            await asyncio.sleep(rng.uniform(0, 0.002))

    writers = [asyncio.create_task(write(cluster.nodes[name])) for name in "bbcc"]
    setting = asyncio.create_task(asker.admin.set_time_back())
    for _ in range(seed):
        await asyncio.sleep(0)
    if seed % 2:
        first.host.halt(RaftError("it has crashed"))
    await setting
    before = len(errors)
    await eventually(lambda: len(errors) > before + 20)
    for writer in writers:
        writer.cancel()
    assert errors[-4:] == [about(0)] * 4
    assert await cluster.error_of_command(asker) == about(0)


async def test_one_clock_that_is_behind_does_not_set_the_time_back(cluster):
    leader = await cluster.begin("abc")
    cluster.errors["a"] = -DAY
    await asyncio.sleep(10)
    with pytest.raises(OperationRefused, match="not ahead"):
        await leader.admin.set_time_back()


async def test_two_clocks_that_disagree_do_not_set_it_back(cluster):
    first = await begin_a_day_ahead(cluster, "b")
    cluster.errors["b"] = -300 * DAY
    await asyncio.sleep(10)
    with pytest.raises(OperationRefused, match="correct them first"):
        await first.admin.set_time_back()
    assert await cluster.error_of_command(first) == about(DAY)


async def test_it_waits_until_all_members_understand_it(cluster, monkeypatch):
    with monkeypatch.context() as earlier:
        earlier.setattr(peer_headers, "OWN_VERSION", 0)
        first = await begin_a_day_ahead(cluster)
    assert first.status().peers.older_members == ("b", "c")
    for name, remaining in ("b", "b, c"), ("c", "c"):
        with pytest.raises(OperationRefused, match=f"upgrade, start or remove {remaining}$"):
            await first.admin.set_time_back()
        await cluster.close(name)
        await cluster.open(name)
        await asyncio.sleep(5)
    assert first.status().peers.older_members == ()
    assert await first.admin.set_time_back() == about(DAY)


@pytest.mark.slow
@pytest.mark.parametrize("members, keepers", [("abc", 0), ("ab", 1), ("abc", 3)])
@pytest.mark.parametrize("seed", range(5))
async def test_no_timer_fires_early_whatever_one_clock_does(cluster, members, keepers, seed):
    rng = Random(seed)
    await cluster.begin(members, keepers)
    wrong = rng.choice(["a", "a", "b", "@0"])
    for _ in range(60):
        name = rng.choice(members)
        match rng.choice(["jump", "jump", "restart", "sleep", "set", "set"]):
            case "jump":
                cluster.errors[wrong] = rng.choice([0, 60, DAY, 400 * DAY, -DAY, nan])
            case "restart" if name in cluster.nodes:
                await cluster.close(name)
            case "sleep":
                cluster.time.sleep(rng.uniform(0, HOUR))
            case _ if name not in cluster.nodes:
                await cluster.open(name)
            case _:
                with suppress(RaftError):
                    await cluster.nodes[name].propose(Alarms.set(rng.uniform(0, 2 * HOUR)))
        await asyncio.sleep(rng.choice([0, 0.01, 3]))
        for node in cluster.nodes.values():
            assert max(node.state.rung, default=0) <= cluster.time() + TOLERANCE
