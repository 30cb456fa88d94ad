"""New code may not rely on a check that only decoding makes. Code that has data still runs."""

import logging
import re
from contextlib import contextmanager

import pytest

from tests.unit.core.test_releasing import author
from wraft.core import CommandFailed, Node
from wraft.core._release import rules
from wraft.core.errors import InvalidState, NondeterminismError, UnstorableValue
from wraft.core.memory import MemoryStorage
from wraft.core.unstable import ReleaseError
from wraft.testing import Replica, check_state

__all__ = ["author"]

SHOP = """
import functools, time
from dataclasses import dataclass
from functools import cache, cached_property
from typing import Annotated, NamedTuple, NewType
from uuid import UUID
from msgspec import Meta, Struct
from wraft.core import command

type Cents = Annotated[int, Meta(ge=0)]

def require(condition):
    if not condition:
        raise ValueError

{item}

class Shop(Struct):
    items: dict[str, list[Item]] = {{}}
    sold: int = 0

    @command
    def sell(self, count: Annotated[int, Meta(gt=0)]) -> int:
        self.sold += count
        {body}
        return self.sold
"""
FIELD = "class Item(Struct{}):\n    cents: {}"
MUTABLE = "class Item(Struct, dict=True):\n    cents: int = 0\n    "
HOOK = f"{MUTABLE}def __post_init__(self): "
CONSTRAINT, VALIDATES = r"Item\.cents has the constraint Meta\(", r"Item\.__post_init__ validates"
REFUSED = [
    (FIELD.format("", "Annotated[int, Meta(ge=0)]"), CONSTRAINT),
    (FIELD.format(", frozen=True", "Annotated[int, Meta(ge=0)]"), CONSTRAINT),
    (FIELD.format("", "list[Cents | None]"), CONSTRAINT),
    (FIELD.format("", "dict[Annotated[str, Meta(pattern='a')], int]"), CONSTRAINT),
    (FIELD.format("", "NewType('Short', Annotated[list[int], Meta(max_length=2)])"), CONSTRAINT),
    ("class Item(NamedTuple):\n    cents: Cents", CONSTRAINT),
    (HOOK + "assert self.cents >= 0", VALIDATES),
    (HOOK + "require(self.cents >= 0)", VALIDATES),
    (HOOK + "self.cents = require(self.cents >= 0) or self.cents", VALIDATES),
    (HOOK + "self.check()\n    def check(self): raise ValueError", VALIDATES),
    (HOOK + "UUID(int=self.cents)", VALIDATES),
    ("@dataclass\nclass Item:\n    cents: int\n    def __post_init__(self): require(1)", VALIDATES),
    (MUTABLE + "@cached_property\n    def tax(self): ...", r"Item\.tax is a cached_property"),
    (MUTABLE + "@cache\n    def tax(self): ...", r"Item\.tax is a cached function"),
]


def shop(item=f"{MUTABLE}pass", body="pass"):
    return SHOP.format(item=item, body=body)


@pytest.mark.parametrize("item, error", REFUSED)
def test_drafts_tests_and_releases_refuse_it(author, item, error):
    error = rf"1 problem:\n.*generated_shop\.py:\d+: {error}"
    for start in Node, Replica:
        with pytest.raises(InvalidState, match=error):
            start(author.load(shop(item))())
    with pytest.raises(ReleaseError, match=error):
        author.release(shop(item))


@pytest.mark.parametrize(
    "item",
    [
        FIELD.format("", "Annotated[int, Meta(description='in cents')]"),
        FIELD.format(", frozen=True", "int\n    def __post_init__(self): require(self.cents)"),
        HOOK + "self.cents = self.cents or len('a')",
        MUTABLE + "@property\n    def tax(self): ...\n    @classmethod\n    def new(cls): ...",
        MUTABLE + "@staticmethod\n    @cache\n    def rate(year): ...",
        MUTABLE + "@functools.singledispatchmethod\n    def add(self, other): ...",
    ],
)
def test_anything_that_always_holds_is_allowed(author, item):
    assert author.release(shop(item)).startswith("made release 1")


OLD = [
    shop(REFUSED[0][0]),
    shop(REFUSED[6][0]),
    shop(REFUSED[-2][0]),
    shop(body="clock = time"),
    shop(body="time.mktime(time.gmtime(10**9))"),
]


@contextmanager
def earlier_version():
    """Within this block, WRaft lacks the rules that it only tolerates."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(rules, "stored_data_problems", lambda _: ())
        patch.setattr(rules, "find_effects", lambda *_: ())
        yield


async def sell(kind, storage):
    async with Node(kind(), node_id="ann", storage=storage, bootstrap=True, draft=False) as node:
        return await node.propose(kind.sell(1))


@pytest.mark.parametrize("source", OLD, ids=range(len(OLD)))
async def test_unreleased_code_keeps_its_cluster_but_starts_no_other(author, source, caplog):
    storage = MemoryStorage()
    with earlier_version():
        assert await sell(author.load(source), storage) == 1
    with caplog.at_level(logging.WARNING):
        assert await sell(author.load(source), storage) == 2
    assert "Shop has 1 problem" in caplog.text
    with pytest.raises(InvalidState, match="1 problem"):
        await sell(author.load(source), MemoryStorage())


@pytest.mark.parametrize("source", OLD, ids=range(len(OLD)))
async def test_released_code_works_until_its_next_release(author, source):
    with earlier_version():
        author.release(source)
    assert "no changes" in author.release(source)
    kind, storage = author.load(source), MemoryStorage()
    assert await sell(kind, storage) == 1
    Replica(kind())
    with pytest.raises(ReleaseError, match="No data is lost: correct the State"):
        author.release(source.replace("+= count", "+= count + 0"))
    assert author.release(shop()).startswith("made release 2")
    assert await sell(author.load(shop()), storage) == 2


async def report_of_draft(kind):
    async with Node(kind()) as node:
        await node.propose(kind.sell(1))


async def report_of_replica(kind):
    Replica(kind()).propose(kind.sell(1))


@pytest.mark.parametrize("report", [report_of_draft, report_of_replica])
@pytest.mark.parametrize("body", ["self.items['a'] = None", "self.items = dict.fromkeys('ab', [])"])
async def test_an_unstorable_value_raises_one_error(author, report, body):
    with pytest.raises(UnstorableValue, match="a real cluster would have kept") as raised:
        await report(author.load(shop(body=body)))
    assert isinstance(raised.value, CommandFailed)
    assert isinstance(raised.value, NondeterminismError)
    assert re.search(r"\bsell\b", str(raised.value))


@pytest.mark.real_clock
async def test_a_local_cluster_raises_it_too(author, tmp_path):
    testing = pytest.importorskip("wraft.node.testing")
    kind = author.load(shop(body="self.items['a'] = None"))
    with pytest.raises(UnstorableValue, match="a real cluster would have kept"):
        async with testing.LocalCluster(kind, directory=tmp_path / "data") as cluster:
            await cluster.leader.propose(kind.sell(1))


def test_the_conformance_suite_does_not_take_it_for_a_failed_command(author):
    kind = author.load(shop(body="self.items = dict.fromkeys('ab', [])"))
    with pytest.raises(UnstorableValue):
        check_state(kind, kind.sell(1))
