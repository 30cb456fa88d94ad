"""Safari deletes the data of a site that is not visited, so the page says what to keep."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from tests.unit.web.shell.browser import Add, Browser, Devices
from tests.unit.web.shell.test_keeping import keeper  # noqa: F401  a fixture
from wraft.web._shell.storage.storage_manager import StorageEstimate, may_expire

SAFARI = "Mozilla/5.0 (iPhone) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.5 Safari/604.1"


def use_safari(browser: Browser) -> None:
    browser.page.window.navigator.userAgent = SAFARI


async def change_in_safari(browser: Browser) -> None:
    use_safari(browser)
    await browser.app.member.propose(Add(1))


def is_warned(browser: Browser) -> bool:
    return any(banner.name == "expiry-notice" for banner in browser.session.screen().banners)


async def test_without_a_server_it_advises_a_file(devices: Devices) -> None:
    owner, guest = await devices.add(bootstrap=True), await devices.add()
    await change_in_safari(owner)
    await owner.shows("expiry-notice", "Save it as a file, and keep your owner link.")
    await owner.click("keep-owner-link")
    await owner.until(lambda: owner.page.is_shown("owner-link"))
    await change_in_safari(guest)
    await guest.shows("expiry-notice", "Save it as a file, and keep its link.")
    assert guest.page.is_shown("save-expiring")
    assert not guest.page.is_shown("keep-owner-link")


@pytest.mark.real_clock
@pytest.mark.usefixtures("keeper")
async def test_with_a_server_it_advises_the_link(devices: Devices) -> None:
    owner = await devices.add(bootstrap=True)
    await change_in_safari(owner)
    await owner.until(lambda: owner.page.is_shown("expiry-notice"))
    assert "Keep your owner link to get it and your rights" in owner.page.text("expiry-notice")
    guest = await devices.add()
    await change_in_safari(guest)
    await guest.shows("expiry-notice", "Keep its link to get it back.")


async def test_it_needs_a_change_by_the_user_and_stays_until_dismissed(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    use_safari(ann)
    assert not is_warned(ann)
    activation = SimpleNamespace(isActive=False, hasBeenActive=False)
    ann.page.window.navigator.userActivation = activation
    await change_in_safari(ann)
    assert not is_warned(ann), "the app made this change"
    activation.isActive = activation.hasBeenActive = True
    assert is_warned(ann)
    activation.isActive = activation.hasBeenActive = False
    await ann.click("dismiss-expiry")
    assert not is_warned(ann)
    await devices.reload(ann)
    await change_in_safari(ann)
    assert not is_warned(ann)


async def test_other_browsers_do_not_show_it(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(1))
    assert not is_warned(ann)


async def test_the_menu_names_the_cause_and_offers_no_futile_request(devices: Devices) -> None:
    ann = await devices.add(bootstrap=True)
    use_safari(ann)
    await ann.click("panel-toggle")
    await ann.shows("promise", "after 7 days")
    ann.page.storage_manager.estimate = StorageEstimate(persisted=False)
    ann.page.redraw()
    ann.page.flush()
    assert not ann.page.is_shown("keep")


@pytest.mark.parametrize(
    "standalone, persisted, expected",
    [(False, False, True), (False, None, True), (True, False, False), (False, True, False)],
)
def test_a_page_on_the_home_screen_is_exempt(
    standalone: bool, persisted: bool | None, expected: bool
) -> None:
    navigator = SimpleNamespace(userAgent=SAFARI, standalone=standalone)
    assert may_expire(navigator, StorageEstimate(persisted)) == expected
