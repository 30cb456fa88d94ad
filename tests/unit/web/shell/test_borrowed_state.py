"""Whom a page asks for its state, and which state it shows."""

import asyncio
from collections.abc import Coroutine
from functools import partial
from typing import Any, cast
from unittest.mock import Mock

from msgspec.structs import replace

from tests.unit.statuses import make_status
from wraft.core import Status, errors
from wraft.core.status import OtherCluster
from wraft.web._shell.model.borrowed_state import BorrowedState

NEWCOMER = make_status(node_id="new", voters=(), leader=None, connected=("a", "b", "c"))


class Page:
    """Each peer answers with an index, or an error. Its state is a list with its name."""

    def __init__(self, **answers: int | Exception) -> None:
        self.answers = answers
        self.asked: list[str] = []
        self.tasks: list[Coroutine[Any, Any, None]] = []
        self.borrowed: list[str] | None = None
        document = Mock(spawn=self.tasks.append)
        self.states = BorrowedState(
            document, cast("Any", self), list, partial(setattr, self, "borrowed")
        )

    async def fetch_state(self, peer: str, into: list[str], *, newer_than: int) -> tuple[int, Any]:
        self.asked.append(peer)
        answer = self.answers[peer]
        if isinstance(answer, Exception):
            raise answer
        into.append(peer)
        return answer if answer > newer_than else 0, into

    async def poll(self, status: Status) -> list[str]:
        """Let a second pass; return who was asked."""
        await asyncio.sleep(1)
        self.asked = []
        self.states.poll(status)
        while self.tasks:
            await self.tasks.pop(0)
        return self.asked


async def test_a_newcomer_waits_for_a_leader_and_then_shows_the_newest_state() -> None:
    page = Page(a=5, b=9, c=7)
    assert await page.poll(NEWCOMER) == []
    await page.poll(NEWCOMER)
    assert page.borrowed == ["b"]
    page.answers["a"] = 10
    await page.poll(NEWCOMER)
    assert page.borrowed == ["a"]
    assert await page.poll(replace(NEWCOMER, leader="a")) == []


async def test_a_silent_peer_is_asked_again_but_not_one_with_an_unreadable_state() -> None:
    page = Page(a=errors.OperationRefused("late"), b=errors.UnsupportedVersion("new"), c=0)
    await page.poll(NEWCOMER)
    assert await page.poll(NEWCOMER) == ["a", "b", "c"]
    assert await page.poll(NEWCOMER) == ["a", "c"]
    assert page.borrowed is None


async def test_a_device_of_another_cluster_is_not_asked() -> None:
    page = Page(a=5, b=9)
    split = replace(
        NEWCOMER, peers=replace(NEWCOMER.peers, other_clusters={"c": OtherCluster("c2", 1, 5)})
    )
    await page.poll(split)
    assert await page.poll(split) == ["a", "b"]
