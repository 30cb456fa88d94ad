"""The administration panel: what it shows, and what clicks do."""

from __future__ import annotations

from collections.abc import Callable, Coroutine
from types import SimpleNamespace
from typing import Any, cast

import anyio
import anyio.lowlevel
import pytest

from tests.unit.statuses import make_status
from tests.unit.web.shell.browser import Browser
from wraft.core import Status
from wraft.web.administration.lost_majority import ASK_AFTER, OFFER_AFTER
from wraft.web.administration.panel import (
    BRIEF,
    STORAGE_INTERVAL,
    AdministrationPanel,
    AfterStop,
)

X_LEARNS = {"connected": ("b", "x"), "learners": ("x",)}


class Node:
    """A node with the status that the test sets."""

    def __init__(self, status: Status) -> None:
        self.admin = self
        self.current = status
        self.changes: list[dict[str, str] | None] = []
        self.released = anyio.Event()

    def status(self) -> Status:
        return self.current

    def survey_logs(self) -> None:
        pass

    async def change_members(
        self, *, remove: tuple[str, ...] = (), replace: dict[str, str] | None = None
    ) -> int:
        self.changes.append(replace)
        await self.released.wait()
        return 1


class Window:
    """A panel with its page."""

    def __init__(self, status: Status, *, local_space: int | None = None) -> None:
        self.node = Node(status)
        browser = Browser()
        self.page = browser.page
        self.now = 100.0
        self.tasks: list[Coroutine[Any, Any, None]] = []
        self.timers: list[tuple[float, Callable[[], None]]] = []
        self.restarts: list[AfterStop] = []
        self.persistence_requests = 0
        self.names: dict[str, str] = {}
        self.messages = browser.services.messages
        self.dialog = browser.services.dialog
        self.storage_manager = browser.services.storage_manager
        services: Any = browser.services
        services.spawn = self.tasks.append
        services.call_later = lambda seconds, callback: self.timers.append((seconds, callback))
        services.request_persistence = self._request_persistence
        self.panel = AdministrationPanel(
            cast("Any", self.node),
            services,
            redraw=lambda: None,
            restart=self.restarts.append,
            local_space=lambda: local_space,
            with_names=lambda text: self.names.get(text, text),
            keep_copy=lambda: False,
            clock=lambda: self.now,
        )

    def _request_persistence(self) -> None:
        self.persistence_requests += 1

    def wait(self, seconds: float) -> None:
        for _ in range(int(seconds * 2)):
            self.now += 0.5
            self.panel.poll(self.node.current)
        self.panel.draw(self.node.current)

    def click(self, action: str) -> None:
        """Click the first button with this action."""
        button = self.page.buttons(action)[0]
        self.panel.act(action, lambda name: str(getattr(button.dataset, name)))

    async def run_tasks(self) -> None:
        for task in self.tasks:
            await task
        self.tasks.clear()

    def drop_tasks(self) -> None:
        for task in self.tasks:
            task.close()
        self.tasks.clear()

    def is_shown(self, part: str) -> bool:
        return self.page.shell.is_shown(part)

    @property
    def asks(self) -> bool:
        return bool(self.page.find("part", "question").open)

    @property
    def texts(self) -> list[str]:
        return [message.text for message in self.messages.messages]


@pytest.fixture
def alone() -> Window:
    """One of three members; the others have been gone for long enough."""
    window = Window(make_status(leader=None, connected=()))
    window.wait(OFFER_AFTER + 1)
    window.drop_tasks()
    return window


def test_a_new_cluster_is_offered_and_needs_a_confirmation(alone: Window) -> None:
    assert (alone.is_shown("new-cluster"), alone.is_shown("lost")) == (True, False)
    alone.wait(ASK_AFTER)
    alone.drop_tasks()
    assert alone.is_shown("lost")
    assert alone.page.find("field", "logs").textContent.startswith("This devicechanges")
    alone.click("new-cluster")
    assert alone.is_shown("panel")
    alone.click("force-new-cluster")
    alone.dialog.answer(confirmed=False)
    assert alone.restarts == []
    alone.click("force-new-cluster")
    alone.dialog.answer(confirmed=True)
    assert alone.restarts == [AfterStop.FORCE_NEW_CLUSTER]


@pytest.mark.parametrize(
    "changes, text",
    [
        ({}, "Enough devices are back: nothing was changed."),
        # Another window has forced a new cluster, which removed this member.
        ({"leader": None, "removed": True, "problem": "removed"}, "This device has stopped"),
    ],
)
def test_a_new_cluster_that_is_no_longer_possible_changes_nothing(
    alone: Window, changes: dict[str, object], text: str
) -> None:
    alone.click("force-new-cluster")
    alone.node.current = make_status(**changes)
    alone.dialog.answer(confirmed=True)
    assert alone.restarts == []
    assert alone.texts[0].startswith(text)
    ((seconds, callback),) = alone.timers
    callback()
    assert (seconds, alone.texts) == (BRIEF, [])
    alone.wait(0.5)
    assert not alone.is_shown("new-cluster")


def test_a_removed_member_can_join_again() -> None:
    window = Window(make_status(leader=None, removed=True, problem="it was removed"))
    window.panel.draw(window.node.current)
    assert window.is_shown("removed")
    for confirmed in (False, True):
        window.click("rejoin")
        assert window.restarts == []
        window.panel._services.dialog.answer(confirmed=confirmed)
    assert window.restarts == [AfterStop.REJOIN]


async def test_a_missing_member_is_replaced_after_a_confirmation() -> None:
    window = Window(make_status(**X_LEARNS))
    panel, page, node = window.panel, window.page, window.node
    panel.draw(node.current)
    (button,) = page.buttons("replace")
    window.click("replace")
    window.dialog.answer(confirmed=True)
    async with anyio.create_task_group() as tasks:
        tasks.start_soon(window.run_tasks)
        while not node.changes:
            await anyio.lowlevel.checkpoint()
        panel.draw(node.current)
        assert page.buttons("replace") == [button], "a redraw keeps the element"
        assert button.textContent == "Replacing with x…"
        window.click("remove")
        assert not window.asks, "one change at a time"
        node.released.set()
    assert node.changes == [{"c": "x"}]
    assert window.texts[-1] == "x has replaced c."
    panel.draw(node.current)
    assert button.textContent == "Replace with x"


@pytest.mark.parametrize("action", ["replace", "remove"])
async def test_a_member_that_is_back_is_not_changed(action: str) -> None:
    window = Window(make_status(**X_LEARNS))
    window.panel.draw(window.node.current)
    window.click(action)
    window.node.current = make_status(connected=("b", "c", "x"), learners=("x",))
    window.dialog.answer(confirmed=True)
    await window.run_tasks()
    assert window.node.changes == []
    assert window.texts == ["c is back: nothing was changed."]


async def test_the_storage_is_checked_at_intervals() -> None:
    window = Window(make_status(), local_space=10)
    window.wait(STORAGE_INTERVAL - 1)
    assert len(window.tasks) == 1
    await window.run_tasks()
    window.panel.draw(window.node.current)
    assert "almost full" in window.page.text("storage-warning")
    window.wait(STORAGE_INTERVAL)
    assert len(window.tasks) == 1
    window.drop_tasks()


async def test_the_user_can_ask_the_browser_to_keep_the_data() -> None:
    window = Window(make_status())
    window.panel.draw(window.node.current)
    assert not window.is_shown("ask-to-keep"), "the browser has not said anything yet"

    async def persisted() -> bool:
        return False

    window.storage_manager._manager = SimpleNamespace(persisted=persisted)
    await window.storage_manager.refresh()
    window.panel.draw(window.node.current)
    assert window.is_shown("ask-to-keep")
    window.click("keep")
    assert window.persistence_requests == 1


def test_a_change_can_be_dropped_only_if_no_voter_here_can_apply_it() -> None:
    stuck: dict[str, Any] = {"leader": None, "stuck_entry": 7, "state_problem": "too deep"}
    window = Window(make_status(**stuck, outdated_members=("a", "b")))
    window.wait(OFFER_AFTER + 1)
    assert not window.is_shown("new-cluster")
    window.node.current = make_status(**stuck, outdated_members=("a", "b"), connected=("b",))
    window.wait(OFFER_AFTER + 1)
    window.drop_tasks()
    assert (window.is_shown("stuck"), window.is_shown("lost")) == (True, False)
    window.click("force-new-cluster")
    window.dialog.answer(confirmed=True)
    assert window.restarts == [AfterStop.FORCE_NEW_CLUSTER]
