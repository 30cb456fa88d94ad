"""A page never shows a state that differs from the one that was saved."""

from typing import Any

import pytest

from tests.unit.web.shell.browser import Add, Browser, Counter, Devices


@pytest.fixture
def edit(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a function that makes the next page count everything twice."""

    class Edited(Counter):
        app_name = "Counter"

        def apply(self, command: Add) -> int:  # type: ignore[override]  # it needs no context
            self.total += 2 * command.amount
            return self.total

    return lambda: monkeypatch.setattr("tests.unit.web.shell.browser.Counter", Edited)


async def explains(device: Browser) -> None:
    await device.shows("opening", "differently from how it was saved")
    await device.shows("saving", "The data cannot be shown.")
    assert device.page.screen == "opening"


async def test_it_explains_and_continues_only_after_a_yes(devices: Devices, edit: Any) -> None:
    device = await devices.add(bootstrap=True)
    await device.app.member.propose(Add(7))
    edit()
    await devices.reload(device)
    await explains(device)
    assert "replaying entries 1 to" in device.page.text("problem")
    await device.click("panel-toggle", "save-file")
    assert "differently from how it was saved" in device.messages[-1]
    await device.click("stuck-options")
    assert device.runner._after_stop is None, "it asks first"
    await device.click("confirm")
    await devices.restarts(device)
    await device.until(lambda: device.page.screen == "running")
    assert await device.app.member.propose(Add(0)) == 14


async def test_it_shows_the_app_once_another_device_has_given_it_the_data(
    devices: Devices, edit: Any
) -> None:
    healthy = await devices.add(bootstrap=True)
    device = await devices.add()
    await devices.close(device)
    await healthy.app.member.propose(Add(7))
    last = healthy.app.member.status.last_log_index
    await healthy.until(lambda: healthy.app.member.status.last_log_index > last)  # the record
    edit()
    await devices.reload(device)
    await explains(device)
    await device.until(lambda: device.page.screen == "running")
    assert device.app.member.state.total == 7
    await device.shows("saving", "Devices had different data.")
