"""Several States work in one cluster, each under its name."""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from typing import Any, ClassVar

import msgspec
import pytest
from msgspec import Struct

from tests.unit.coordination.client.members import member
from tests.unit.core.state_machine.table import Player, Table
from wraft.coordination import Cluster, Coordination, NamedNode, NamedStates
from wraft.core import CommandFailed, Context, OutcomeUnknown, Refused
from wraft.core.state_machine.keyvalue import KeyValue, Put
from wraft.core.state_machine.state_machine import StateMachine
from wraft.testing import Replica
from wraft.testing.conformance import StateConformance


class New(Struct, frozen=True, tag="new"):
    state_version: ClassVar[int] = 2


class Versions(Struct):
    """Lists the versions in which its commands were applied."""

    seen: list[int] = []

    def apply(self, _command: New | int, context: Context) -> int:
        if len(self.seen) == 3:
            raise ValueError("full")
        self.seen.append(context.version)
        return context.version


def states() -> NamedStates:
    return NamedStates({"shop": KeyValue(), "locks": Coordination(), "versions": Versions()})


class TestNamedStates(StateConformance):
    def make(self) -> Any:
        return states()

    def commands(self) -> Sequence[Any]:
        wrap = states().wrap
        return [
            wrap("shop", Put("a", "1")),
            wrap("shop", Put("a", "2")),
            *(wrap("versions", 0) for _ in range(5)),
        ]

    def encode(self, state: Any) -> bytes:
        data: bytes = state.snapshot()
        return data


async def test_each_state_has_its_own_commands_and_results() -> None:
    async with member(states()) as node:
        shop: NamedNode[Any, Any] = NamedNode(node, "shop")
        cluster = Cluster(node, name="locks")
        await shop.propose(Put("a", "1"))
        assert await shop.propose(Put("a", "2")) == "1"
        assert await cluster.get("a") is None
        async with cluster.lock("a"):
            assert await shop.read(lambda state: state.items) == {"a": "2"}
        await cluster.put("a", "1", ttl=0.1)
        async for change in cluster.watch("a", after=0):
            if change.value is None:
                break
        with pytest.raises(TypeError):
            await shop.propose("no command")
        versions: NamedNode[Any, Any] = NamedNode(node, "versions")
        for _ in range(3):
            assert await versions.propose(0) == 0
        with pytest.raises(CommandFailed, match="full"):
            await versions.propose(0)
        with pytest.raises(LookupError, match="shop, locks, versions are here"):
            NamedNode(node, "other")
        with pytest.raises(TypeError, match="KeyValue, not Coordination"):
            Cluster(node, name="shop")


def test_commands_keep_the_version_that_they_need() -> None:
    versioned = NamedStates({"versions": Versions()}, state_version=2)
    machine = StateMachine[Any, Any](versioned)
    assert machine.version_needed_by(versioned.wrap("versions", New())) == 2
    assert machine.version_needed_by(versioned.wrap("versions", 0)) == 0


def test_a_part_with_commands_has_timers_and_refusals() -> None:
    named = NamedStates({"shop": KeyValue(), "table": Table()})
    replica = Replica(named)
    sit = Table.sit()
    assert named.decode_result("table", replica.propose(named.wrap("table", sit)), sit) == Player()
    replica.propose(named.wrap("table", Table.deal()))
    replica.propose(named.wrap("shop", Put("a", "1")))
    with pytest.raises(Refused):
        replica.propose(named.wrap("table", Table.play(99)))
    replica.advance(30)
    player = named["table"].players["me"]
    assert (player.card, player.points, named["shop"].items) == (None, 1, {"a": "1"})


def test_a_copy_is_independent_and_can_be_shown() -> None:
    original = states()
    copy = deepcopy(original)
    copy.apply(copy.wrap("shop", Put("a", "1")), Context())
    assert copy["shop"].items == {"a": "1"}
    assert original["shop"].items == {}
    assert msgspec.to_builtins(copy)["states"]["shop"] == {"items": {"a": "1"}}


def test_a_state_can_be_added_but_not_taken_away() -> None:
    one = NamedStates({"shop": KeyValue({"a": "1"})})
    more = states()
    more["locks"].revision = 7
    more.restore(one.snapshot())
    assert more["shop"].items == {"a": "1"}
    assert more["locks"].revision == 0
    with pytest.raises(LookupError, match="locks, versions"):
        one.restore(more.snapshot())


class Sum(Struct):
    total: int = 0

    def apply(self, command: int) -> int:
        self.total += command
        return self.total


async def test_a_result_that_cannot_be_sent_is_no_failure_of_its_command() -> None:
    async with member(NamedStates({"sum": Sum()})) as node:
        total: NamedNode[int, int] = NamedNode(node, "sum")
        await total.propose(2**63)
        with pytest.raises(OutcomeUnknown, match="applied, but its result cannot be encoded"):
            await total.propose(2**63)
        assert await total.propose(-(2**63)) == 2**63
