"""The menu and its banners: what it shows, and what clicks do."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import AsyncMock, Mock

import anyio
import pytest

from tests.unit.statuses import make_status
from tests.unit.web.fake_page import FakePage
from wraft.core import Status
from wraft.core.status import PeerStatus
from wraft.web._shell.model.lost_majority import ASK_AFTER, OFFER_AFTER
from wraft.web._shell.ui.bar import banners_view
from wraft.web._shell.ui.facts import Facts
from wraft.web._shell.ui.menu import STORAGE_INTERVAL, AfterStop, Menu
from wraft.web._shell.ui.messages import BRIEF
from wraft.web._shell.ui.screen import decide
from wraft.web.html import Child

X_LEARNS = {"connected": ("b", "x"), "learners": ("x",)}


class Node:
    """A node with the status that the test sets."""

    def __init__(self, status: Status) -> None:
        self.admin = self
        self.current = status
        self.changes: list[tuple[str, ...]] = []
        self.released = anyio.Event()

    def status(self) -> Status:
        return self.current

    def survey_logs(self) -> None:
        pass

    async def change_members(self, *, remove: tuple[str, ...]) -> int:
        self.changes.append(remove)
        await self.released.wait()
        return 1


class Window:
    """An open panel."""

    def __init__(self, page: FakePage, status: Status, *, local_space: int | None = None) -> None:
        self.node = Node(status)
        self.page = page
        self.restarts: list[AfterStop] = []
        self.measure = Mock(return_value=local_space)
        self.panel = Menu(
            page,
            cast("Any", self.node),
            restart=self.restarts.append,
            local_space=self.measure,
            with_names=str,
            keep_copy=lambda: False,
            can_reload=lambda: True,
            on_removed=lambda: None,
        )
        page.show("bar", self._view)
        page.click("panel-toggle")

    def _view(self) -> Child:
        panel, status = self.panel, self.node.current
        facts = Facts(
            status, "list", should_recover=panel.majority.asks, local_space=panel.local_space
        )
        banners = banners_view("Notices", decide(facts).banners, panel.actions)
        return banners, panel.view(status, (), ()), panel.toggle()

    async def wait(self, seconds: float) -> None:
        for _ in range(int(seconds * 2)):
            self.panel.poll(self.node.current)
            self.page.redraw()
            await anyio.sleep(0.5)


@pytest.fixture
async def alone(html: FakePage) -> Window:
    """One of three members; the others have been gone for long enough."""
    window = Window(html, make_status(leader=None, connected=()))
    await window.wait(OFFER_AFTER + 1)
    return window


async def test_each_known_node_is_listed_once(html: FakePage) -> None:
    status = make_status(
        outgoing=("a", "old"),
        learners=("new",),
        connected=("b", "new", "other"),
        progress={"b": PeerStatus(6, 7, 1, "replicate")},
        recovering_members=("b",),
    )
    assert Window(html, status).page.rows() == [
        "This device (a) leader, connected",
        "b voter, connected, recovers lost data, has 6, next 7, 1 in flight",
        "c voter, not connected",
        "old leaving, not connected",
        "new learner, connected",
        "other not a member yet, connected",
    ]


async def test_a_new_cluster_is_offered_and_needs_a_confirmation(
    alone: Window, html: FakePage
) -> None:
    assert (html.is_shown("new-cluster-title"), html.is_shown("lost")) == (True, False)
    html.click("panel-toggle")
    await alone.wait(ASK_AFTER)
    assert html.text("logs").startswith("This device changes")
    html.click("new-cluster-options", "force-new-cluster", "cancel")
    assert html.tags("details")[0].attributes["open"]
    assert alone.restarts == []
    html.click("force-new-cluster", "confirm")
    assert alone.restarts == [AfterStop.FORCE_NEW_CLUSTER]


@pytest.mark.parametrize(
    "changes, text",
    [
        ({}, "Enough devices are back: nothing was changed."),
        # Another window has forced a new cluster, which removed this member.
        (
            {"leader": None, "error_type": "Removed", "error": "removed"},
            "This device has stopped",
        ),
    ],
)
async def test_a_new_cluster_that_is_no_longer_possible_changes_nothing(
    alone: Window, html: FakePage, changes: dict[str, object], text: str
) -> None:
    html.click("force-new-cluster")
    alone.node.current = make_status(**changes)
    html.click("confirm")
    assert alone.restarts == []
    await alone.wait(BRIEF - 1)
    assert html.lines[0].startswith(text)
    assert not html.is_shown("new-cluster-title")
    await alone.wait(2)
    assert html.lines == []


async def test_a_removed_member_can_join_again(html: FakePage) -> None:
    window = Window(html, make_status(leader=None, error_type="Removed", error="it was removed"))
    for answer in "cancel", "confirm":
        html.click("rejoin")
        assert window.restarts == []
        html.click(answer)
    assert window.restarts == [AfterStop.REJOIN]


async def test_a_missing_member_is_removed_after_a_confirmation(html: FakePage) -> None:
    window = Window(html, make_status(**X_LEARNS))
    html.click("remove", "confirm")
    await window.wait(1)
    assert html.text("remove") == "Removing…"
    html.click("remove")
    assert not html.is_shown("confirm"), "one change at a time"
    window.node.released.set()
    await window.wait(1)
    assert window.node.changes == [("c",)]
    assert html.lines[-1] == "c was removed."
    assert html.text("remove") == "Remove"


async def test_a_member_that_is_back_is_not_changed(html: FakePage) -> None:
    window = Window(html, make_status(**X_LEARNS))
    html.click("remove")
    window.node.current = make_status(connected=("b", "c", "x"), learners=("x",))
    html.click("confirm")
    await html.finish()
    assert window.node.changes == []
    assert html.lines == ["c is back: nothing was changed."]


async def test_the_storage_is_checked_at_intervals(html: FakePage) -> None:
    window = Window(html, make_status(), local_space=10)
    await window.wait(STORAGE_INTERVAL - 1)
    assert window.measure.call_count == 1
    assert "almost full" in html.text("storage-warning")
    await window.wait(STORAGE_INTERVAL)
    assert window.measure.call_count == 2


async def test_the_user_can_ask_the_browser_to_keep_the_data(html: FakePage) -> None:
    window = Window(html, make_status())
    assert not html.is_shown("keep"), "the browser has not said anything yet"
    manager = SimpleNamespace(persisted=AsyncMock(return_value=False), persist=AsyncMock())
    html.storage_manager._manager = manager
    await window.wait(1)
    html.click("keep")
    await html.finish()
    manager.persist.assert_awaited_once()


async def test_a_change_can_be_dropped_only_if_no_voter_here_can_apply_it(html: FakePage) -> None:
    stuck: dict[str, Any] = {"leader": None, "stuck_entry": 7, "state_error": "too deep"}
    window = Window(html, make_status(**stuck, outdated_members=("a", "b")))
    await window.wait(OFFER_AFTER + 1)
    assert not html.is_shown("new-cluster-title")
    window.node.current = make_status(**stuck, outdated_members=("a", "b"), connected=("b",))
    await window.wait(OFFER_AFTER + 1)
    assert (html.is_shown("stuck"), html.is_shown("lost")) == (True, False)
    html.click("force-new-cluster", "confirm")
    assert window.restarts == [AfterStop.FORCE_NEW_CLUSTER]
