"""Values are converted at one entry, however the members of a rolling update restart."""

import asyncio
from collections import Counter
from contextlib import AsyncExitStack
from typing import Any, ClassVar

import pytest
from msgspec import Struct

from tests.unit.core.test_node_replay import RECORDED, Site
from wraft.core import Context, Node, command, query
from wraft.testing import check_update


class Shop(Struct):
    app_name: ClassVar[str] = "Shop"
    state_version: ClassVar[int] = 1
    sold: dict[str, int] = {}

    @command
    def sell(self, context: Context, item: str) -> int:
        item = item.lower() if context.version >= 2 else item
        self.sold[item] = self.sold.get(item, 0) + 1
        return self.sold[item]


def in_lower_case(sold: dict[str, int]) -> dict[str, int]:
    return dict(Counter(item.lower() for item in Counter(sold).elements()))


class Upgrading(Shop):
    state_version: ClassVar[int] = 2

    def on_upgrade(self, version: int) -> None:
        assert version == 2
        self.sold = in_lower_case(self.sold)


class Migrating(Shop):
    state_version: ClassVar[int] = 2

    @staticmethod
    def migrate(data: dict[str, Any], version: int) -> dict[str, Any]:
        return {"sold": in_lower_case(data["sold"])}


class Renaming(Shop, rename={"sold": "counts"}):
    """It hides the conversion from the check at the start."""

    state_version: ClassVar[int] = 2
    sold: dict[str, int] = {}

    @staticmethod
    def migrate(data: dict[str, Any], version: int) -> dict[str, Any]:
        return {"counts": in_lower_case(data["sold"])}


async def update(program: type[Shop], stacks: AsyncExitStack) -> list[Node[Any]]:
    site, nodes = Site(), dict[str, Node[Any]]()
    for name in "ann", "ben", "cem":
        nodes[name] = await stacks.enter_async_context(site.run(Shop(), name))
    await asyncio.sleep(RECORDED)
    for name, node in tuple(nodes.items()):
        await node.propose(Shop.sell("Tea"))
        node.admin.take_snapshot()
        await node.__aexit__(None, None, None)
        nodes[name] = await stacks.enter_async_context(site.run(program(), name))
        await asyncio.sleep(RECORDED)
        if nodes[name].status().state.error:
            break
    await asyncio.sleep(10 * RECORDED)
    return list(nodes.values())


async def test_on_upgrade_converts_the_values_of_all_members_alike() -> None:
    async with AsyncExitStack() as stacks:
        for node in await update(Upgrading, stacks):
            assert (node.state.sold, node.status().comparison.mismatch) == ({"tea": 3}, None)


async def test_a_migrate_that_changes_values_stops_the_first_member_that_has_it() -> None:
    async with AsyncExitStack() as stacks:
        ann, ben, _ = await update(Migrating, stacks)
        assert "Change them in on_upgrade" in str(ann.status().state.error)
        assert await ben.propose(Shop.sell("Tea")) == 2


async def test_a_mismatch_after_an_update_names_migrate() -> None:
    async with AsyncExitStack() as stacks:
        ann, *_ = await update(Renaming, stacks)
        assert "`migrate` probably changes values" in ann.status().comparison.cause


def test_check_update_accepts_only_the_correct_conversion() -> None:
    check_update(Shop, Upgrading, Shop.sell("Tea"))
    for wrong in Migrating, Renaming:
        with pytest.raises(AssertionError, match="on_upgrade"):
            check_update(Shop, wrong, Shop.sell("Tea"))


class InEuros(Struct):
    state_version: ClassVar[int] = 1
    price: int = 10

    @command
    def double(self, context: Context) -> None:
        self.price *= 2

    @query
    def euros(self) -> int:
        return self.price


class InCents(InEuros):
    state_version: ClassVar[int] = 2

    def on_upgrade(self, version: int) -> None:
        self.price *= 100

    @query
    def euros(self) -> int:
        return self.price // 100


class InUnits(InEuros):
    state_version: ClassVar[int] = 2
    per_euro: int = 1

    def on_upgrade(self, version: int) -> None:
        self.price, self.per_euro = self.price * 100, 100

    @query
    def euros(self) -> int:
        return self.price // self.per_euro


def test_check_update_finds_a_query_that_expects_converted_values() -> None:
    check_update(InEuros, InUnits, InEuros.double(), InEuros.euros)
    with pytest.raises(AssertionError, match="Queries also run before on_upgrade"):
        check_update(InEuros, InCents, InEuros.double(), InEuros.euros)
