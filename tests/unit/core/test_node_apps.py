"""A cluster and a journal belong to one app."""

from typing import ClassVar

import pytest
from msgspec import Struct

from tests.unit.core.cluster import A, B, node_with
from tests.waiting import eventually
from wraft.core import Context, Stopped
from wraft.core.errors import WrongApp
from wraft.core.memory import MemoryNetwork, MemoryStorage

pytestmark = pytest.mark.anyio


class Shop(Struct):
    total: int = 0

    def apply(self, command: int, context: Context) -> int:
        self.total += command
        return self.total


class Game(Shop):
    """Another app, whose commands happen to fit."""


class Store(Shop):
    app_name: ClassVar[str] = "Shop"


async def test_a_member_of_another_app_stops_and_the_cluster_does_not_change() -> None:
    network = MemoryNetwork()
    async with node_with(Shop(), A, network, bootstrap=True) as shop:
        await shop.propose(1)
        before = shop.status()
        async with node_with(Game(), B, network) as game:
            with pytest.raises(Stopped, match='the app "Shop", but this program is "Game"'):
                await game.propose(5)
            after = shop.status()
        assert (after.commit_index, after.learners) == (before.commit_index, ())
        assert (after.peers.incompatible, after.error) == ({}, None)
        assert await shop.propose(1) == 2


async def test_an_empty_cluster_does_not_yield_to_one_of_another_app() -> None:
    network = MemoryNetwork()
    async with node_with(Shop(), A, network, bootstrap=True) as shop:
        await shop.propose(1)
        async with node_with(Game(), B, network, bootstrap=True) as game:
            await eventually(lambda: A in game.status().peers.incompatible)
            assert game.status().peers.incompatible[A].startswith('it belongs to the app "Shop"')
            assert (await game.propose(5), await shop.propose(1)) == (5, 2)


async def test_only_its_app_starts_on_a_journal_whatever_the_name_of_the_class() -> None:
    network, storage = MemoryNetwork(), MemoryStorage()
    async with node_with(Shop(), A, network, storage=storage) as shop:
        shop.admin.bootstrap()
        await shop.propose(1)
    with pytest.raises(WrongApp, match=r'stored data .* app_name: ClassVar\[str\] = "Shop"'):
        await node_with(Game(), A, network, storage=storage).__aenter__()
    async with node_with(Store(), A, network, storage=storage) as store:
        assert store.status().state.missing_release, "the same app, whose edit needs a release"
