"""Members of a kept cluster need not run at the same time."""

import asyncio
from copy import deepcopy

import pytest
from msgspec.structs import replace

from tests.unit.core.kept_cluster import CONFIG, People
from tests.waiting import eventually
from wraft.core import InvalidConfig, NoLeader, OperationRefused, Role
from wraft.core.errors import Removed
from wraft.core.recovery import force_new_cluster


@pytest.mark.parametrize("keepers", [1, 3])
async def test_people_who_are_never_there_together_share_a_list(keepers: int) -> None:
    people = People()
    await people.begin(keepers)
    expected = ["first"]
    for name in "bob", "ann", "eve", "bob", "bob", "ann":
        expected.append(f"{len(expected)} from {name}")
        assert await people.add(name, expected[-1]) == expected


async def test_one_of_three_keepers_may_be_away_at_a_time() -> None:
    people = People()
    await people.begin(3)
    for number, keeper in enumerate(people.keepers, start=2):
        await keeper.stop()
        assert len(await people.add(f"guest{number}", "x")) == number
        await keeper.start()


async def test_without_a_majority_of_keepers_writes_wait() -> None:
    people = People()
    await people.begin(3)
    for keeper in people.keepers[1:]:
        await keeper.stop()
    async with people.visit("ann") as ann:
        with pytest.raises(NoLeader):
            await ann.propose("refused", timeout=0.5)
        await people.keepers[2].start()
        assert await ann.propose("second") == ["first", "second"]


async def test_a_keeper_compacts_its_log_and_a_newcomer_gets_its_snapshot() -> None:
    people = People(replace(CONFIG, snapshot_entries=8, trailing_entries=0))
    await people.begin()
    stored = people.keepers[0].storage
    async with people.visit("ann") as ann:
        for number in range(40):
            await ann.propose(f"item number {number}")
        await eventually(lambda: stored.state.base_index == ann.status().log.snapshot_index)
    assert len(stored.entries) < 10
    assert len(stored.chunks) == 1
    assert len(await people.add("bob", "last")) == 42


async def test_members_that_run_together_have_one_leader_and_the_next_takes_over() -> None:
    people = People()
    await people.begin()
    async with people.visit("bob") as bob:
        async with people.visit("eve") as eve:
            await asyncio.gather(bob.propose("x"), eve.propose("x"))
            await bob.admin.transfer_leadership("eve")
            assert eve.status().role is Role.LEADER
        assert await bob.propose("y") == ["first", "x", "x", "y"]


async def test_a_member_that_was_away_when_keeping_began_continues_alone() -> None:
    people = People()
    async with people.visit("ann") as ann:
        async with people.visit("bob") as bob:
            await bob.propose("first")
        await people.keep(ann)
    assert await people.add("bob", "second") == ["first", "second"]


async def test_the_votes_never_return_to_the_members() -> None:
    people = People()
    await people.begin()
    async with people.visit("bob") as bob:
        with pytest.raises(InvalidConfig, match="at least one keeper"):
            await bob.admin.set_keepers([])
        with pytest.raises(OperationRefused, match="only keepers vote"):
            await bob.admin.change_members(add=["bob"])


async def test_other_keepers_take_the_place_of_the_first() -> None:
    people = People()
    await people.begin()
    async with people.visit("bob") as bob:
        await people.keep(bob, 3)
    await people.keepers[0].stop()
    assert await people.add("ann", "second") == ["first", "second"]


async def test_a_member_learns_from_a_keeper_that_a_forcing_has_removed_it() -> None:
    people = People()
    await people.begin()
    await people.add("bob", "second")
    await people.keepers[0].stop()
    await force_new_cluster(people.storages["ann"], "ann", others_are_lost=True)
    async with people.visit("ann") as ann:
        await people.keep(ann)
    async with people.visit("bob") as bob:
        await eventually(lambda: bob.status().stopped_by(Removed))
        assert vars(bob.state)["items"] == ["first", "second"]
    assert await people.add("eve", "last") == ["first", "last"]


async def test_keepers_and_members_do_not_vote_together() -> None:
    people = People()
    await people.begin()
    async with people.visit("ann") as ann:
        await ann.propose("second")
        for change in {"add": ["ann"]}, {"remove": ["@0"]}:
            with pytest.raises(OperationRefused, match="keepers"):
                await ann.admin.change_members(**change)  # type: ignore[arg-type]
    with pytest.raises(InvalidConfig, match="keeper"):
        await people.add("@ann", "third")


@pytest.mark.parametrize("within_term", [False, True])
async def test_a_member_that_has_seen_more_repairs_a_keeper_that_was_rolled_back(
    within_term: bool,
) -> None:
    people = People()
    await people.begin()
    backup = deepcopy(people.keepers[0].storage)
    async with people.visit("ann") as ann:
        await ann.propose("second")
        if within_term:
            backup = deepcopy(people.keepers[0].storage)
        await ann.propose("third")
    people.keepers[0].storage = backup
    async with people.visit("ann") as ann:
        await ann.propose("fourth")
        assert "lost committed entries" in ann.status().peers.incompatible["@0"]
    assert list(backup.entries) == list(range(1, backup.state.last_index + 1))
    assert await people.add("bob", "last") == ["first", "second", "third", "fourth", "last"]


@pytest.mark.parametrize("writes", [(1, 1), (1, 5), (5, 1)], ids=str)
@pytest.mark.parametrize("meets", ["keeper", "leader"])
async def test_a_member_stops_at_a_second_history_and_keeps_its_own(
    writes: tuple[int, int], meets: str
) -> None:
    people = People()
    await people.begin()
    backup = deepcopy(people.keepers[0].storage)
    async with people.visit("ann") as ann:
        for _ in range(writes[0]):
            await ann.propose("from ann")
    people.keepers[0].storage = backup
    people.network.disconnect("ann", "@0" if meets == "leader" else "bob")
    async with people.visit("bob") as bob:
        for _ in range(writes[1]):
            await bob.propose("from bob")
        async with people.visit("ann") as ann:
            await eventually(lambda: ann.status().error)
            assert "another history" in str(ann.status().error)
            assert vars(ann.state)["items"] == ["first", *["from ann"] * writes[0]]
