"""An app that replaces the status bar with its own controls."""

import pytest

from tests.unit.statuses import make_status
from tests.unit.web.shell.browser import CounterApp, Devices
from wraft.web._shell.ui.facts import Facts
from wraft.web._shell.ui.screen import decide
from wraft.web.app import PageOptions


@pytest.fixture(autouse=True)
def _no_bar(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(CounterApp, "options", PageOptions(bar=False))


@pytest.mark.parametrize(
    "facts",
    [
        Facts(make_status(connected=(), leader=None), "list"),
        Facts(make_status(), "list", is_slow=True),
        Facts(make_status(), "list", is_borrowed=True),
        Facts(make_status(), "list", keeper_error="It is full."),
    ],
)
def test_a_warning_of_the_bar_becomes_a_banner(facts: Facts) -> None:
    with_bar, without = decide(facts), decide(facts._replace(has_bar=False))
    added = [banner.text for banner in without.banners if banner not in with_bar.banners]
    assert added == [with_bar.saving.text]
    assert all(banner in without.banners for banner in with_bar.banners)


async def test_the_room_offers_the_status_the_invitation_and_the_menu(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    room = ann.app.member
    await ann.until(lambda: room.saving.message == "Saved on this device.")
    ann.page.draw("bar")
    assert not any(map(ann.page.is_shown, ("saving", "saving-warning", "invite", "save-file")))
    room.open_menu()
    await ann.shows("save-file", "Save as a file")
    await ann.click("close-menu")
    assert not ann.page.is_shown("save-file")
    room.invite()
    assert ann.session.invitation.is_open


async def test_the_bar_returns_if_the_view_fails(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    ann.runner.set_route("/broken")
    await ann.click("panel-toggle")
    assert ann.page.is_shown("save-file")
