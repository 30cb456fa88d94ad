"""The page of a link to view shows the newest of its sources, and says whether that is live."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.unit.web.shell.browser import Add, Browser, Counter, Devices
from wraft.core import Refused, SourceStatus, Viewer
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.log import Snapshot
from wraft.core.state_machine.state_machine import StateMachine
from wraft.transport.common.view_key import ViewKey
from wraft.transport.keeper.feed import INVITED
from wraft.web.shell.viewing import Viewing


class Source:
    async def __call__(self, viewer: Viewer[Any], report: Callable[[SourceStatus], None]) -> None:
        self.viewer, self.report = viewer, report

    def has(self, total: int, *, is_live: bool = True, **configuration: Any) -> None:
        """The total is also the index."""
        data = StateMachine(Counter(total)).snapshot()
        self.viewer.restore(Snapshot(total, 1, 1, Configuration(**configuration), data))
        self.report(SourceStatus(has_data=True, is_live=is_live))


class Screen:
    def __init__(self) -> None:
        self.browser, self.keepers, self.members = Browser(), Source(), Source()
        key = ViewKey(bytes(16), bytes(32))
        self.viewing = Viewing(self.browser.services, self.browser.app, key, "/")

    def text(self, name: str) -> str:
        self.viewing.poll()
        return self.browser.page.text(name)

    def total(self) -> int:
        self.viewing.poll()
        return int(self.browser.app.root.textContent.split()[1])


@pytest.fixture
async def screen() -> Screen:
    screen = Screen()
    await screen.viewing.run([screen.keepers, screen.members])
    return screen


async def test_it_never_goes_back_within_a_generation(screen: Screen) -> None:
    screen.members.has(5, is_live=False)
    screen.keepers.has(4)
    assert screen.total() == 5
    assert screen.text("view-state").startswith("It may be out of date.")
    screen.keepers.has(5)
    assert screen.text("view-state") == "Changes appear as they are made."
    screen.members.has(2, generation=1)
    assert screen.total() == 2


async def test_of_two_clusters_it_stays_with_one_while_that_is_live(screen: Screen) -> None:
    screen.members.has(5, cluster="one")
    assert screen.total() == 5
    screen.keepers.has(9, cluster="other")
    assert screen.total() == 5
    screen.members.has(5, cluster="one", is_live=False)
    assert screen.total() == 9


async def test_an_app_that_ignores_can_write_is_disabled_and_refused(screen: Screen) -> None:
    screen.keepers.has(1)
    assert screen.total() == 1
    app = screen.browser.app
    assert "disabled" in app.root.attributes
    with pytest.raises(Refused, match="ask for the link to edit"):
        await app.member.propose(Add(1))
    assert "You can only look" in screen.text("message")
    assert (screen.total(), app.member.can_write, app.member.status.leader) == (1, False, None)


@pytest.mark.slow
async def test_a_link_to_view_that_was_given_without_a_majority_works_later(
    devices: Devices,
) -> None:
    ann, bob = await devices.add(bootstrap=True), await devices.add()
    await devices.close(ann)
    bob.runner.act("link-to-view", bob.page.shell.find("testid", "link-to-view"))
    for device in bob, ann:
        await devices.reload(device)
    await ann.until(lambda: INVITED in ann.runner._node.admin.metadata)


async def test_it_says_that_the_link_was_replaced(screen: Screen) -> None:
    screen.members.report(SourceStatus(is_replaced=True))
    assert "has a new link" in screen.text("opening")
    screen.keepers.has(1)
    assert "has a new link" in screen.text("view-state")


@pytest.mark.parametrize(
    "configuration, sentence",
    [({"app": "chess"}, "another app"), ({"state_version": 1}, "version")],
)
async def test_it_shows_nothing_that_it_cannot_apply(
    screen: Screen, configuration: dict[str, Any], sentence: str
) -> None:
    screen.keepers.has(1, **configuration)
    assert sentence in screen.text("error-text")
    assert screen.browser.page.shell.screen == "error"
