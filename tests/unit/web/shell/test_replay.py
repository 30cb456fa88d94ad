"""A page shows a state that may be wrong, but says so."""

from typing import Any

import pytest

from tests.unit.core.releases import disguise
from tests.unit.web.shell.browser import Add, Browser, Counter, Devices
from wraft.core import Context
from wraft.web._shell.ui.document import Document


async def explains(device: Browser) -> None:
    await device.shows("problem", "differently than last time")
    await device.shows("saving", "What you see may be wrong.")
    assert (device.page.screen, device.app.member.state.total) == ("running", 14)


async def test_it_warns_until_the_user_accepts_the_data(devices: Devices, edit: Any) -> None:
    device = await devices.add(bootstrap=True)
    await device.app.member.propose(Add(7))
    edit()
    await devices.reload(device)
    await device.click("accept-replay")
    await explains(device)
    await device.click("confirm")
    await device.shows("saving", "Saved")
    await devices.reload(device)
    await device.shows("saving", "Saved")
    assert await device.app.member.propose(Add(0)) == 14


@pytest.mark.parametrize("fault", [None, "edited", "stuck"])
async def test_it_asks_before_it_saves_a_file_that_may_be_wrong(
    devices: Devices, edit: Any, monkeypatch: pytest.MonkeyPatch, fault: str | None
) -> None:
    class Stuck(Counter):
        app_name = "Counter"

        def apply(self, command: Add, context: Context) -> int:
            raise MemoryError

    disguise(Stuck, Counter)
    files: list[str] = []
    monkeypatch.setattr(Document, "download", staticmethod(files.append))
    device = await devices.add(bootstrap=True)
    await device.app.member.propose(Add(7))
    if fault == "edited":
        edit()
    elif fault == "stuck":
        monkeypatch.setattr("tests.unit.web.shell.browser.Counter", Stuck)
    await devices.reload(device)
    await device.click("panel-toggle", "save-file")
    if fault:
        assert not files
        await device.click("confirm")
    assert len(files) == 1
