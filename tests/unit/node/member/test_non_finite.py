"""`wraft propose`, `query` and `state` never print a float as null."""

import json
from math import inf, nan
from pathlib import Path

import pytest
from msgspec import Struct

from tests.unit.node.member.members import result
from wraft.core import Context, command, query
from wraft.core.unstable import export_json, to_json
from wraft.node._member import state_requests
from wraft.node._member.state_requests import GetState, Propose, RunQuery
from wraft.node.testing import LocalCluster


class Auction(Struct):
    lowest: float = inf
    bids: list[float | None] = []

    @command
    def bid(self, context: Context) -> float:
        self.bids += [None, -inf, 1.5]
        return -inf

    @query
    def best(self) -> float:
        return self.lowest


class Grid(Struct):
    cells: dict[tuple[int, int], float]


@pytest.mark.real_clock
async def test_infinity_differs_from_none_in_every_result(tmp_path: Path) -> None:
    async with LocalCluster(Auction, directory=tmp_path) as cluster:
        member = cluster._members[0].member
        assert await result(member, Propose(b'{"type": "bid"}', 60)) == "-Infinity"
        assert await result(member, RunQuery("best", b"{}", 60)) == "Infinity"
        assert await result(member, GetState(60)) == {
            "lowest": "Infinity",
            "bids": [None, "-Infinity", 1.5],
        }


def test_the_other_values_are_encoded_as_usual() -> None:
    others = [None, 2**70, 0.1, b"\xff", "é null", {1: {2}}]
    assert json.loads(to_json([nan, others])) == ["NaN", json.loads(to_json(others))]


def test_a_state_that_json_cannot_hold_shows_infinity_too() -> None:
    assert json.loads(export_json(Grid({(0, 0): inf}), to_json))["cells"] == {"(0, 0)": "Infinity"}


def test_a_token_cannot_have_a_large_state_converted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(state_requests, "_MAX_STATE_JSON", 2**16)
    assert state_requests._is_cheap_as_json(Auction(inf))
    assert state_requests._is_cheap_as_json(Auction(0.0, [None] * 1000))
    assert not state_requests._is_cheap_as_json(Auction(inf, [None] * 1000))
