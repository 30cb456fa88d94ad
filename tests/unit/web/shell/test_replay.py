"""A page shows a state that may be wrong, but says so."""

from math import inf
from typing import Any

import pytest

from tests.unit.core.releases import disguise
from tests.unit.web.shell.browser import Add, Browser, Counter, CounterApp, Devices
from tests.unit.web.shell.versions import totals
from wraft.core import Context, Stopped
from wraft.core._driver.agreement.marks import Marks
from wraft.core._release import Runtime
from wraft.core._state_machine.switching import Programs
from wraft.core.memory import MemoryNetwork
from wraft.transport.common import Kind
from wraft.web._shell.ui.document import Document
from wraft.web.app import PageOptions


@pytest.fixture
def upgrade(edit: Any, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Like `edit`, as if a library were the cause."""

    def runtime(programs: Programs) -> Runtime:
        return Runtime(libraries=int(type(programs.own.state) is not Counter), platform=0)

    monkeypatch.setattr(Programs, "runtime", property(runtime))
    return edit


async def explains(device: Browser) -> None:
    await device.shows("problem", "What you see may be wrong. Nothing is lost.")
    await device.shows("saving", "What you see may be wrong. Changes wait here.")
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


async def test_a_change_waits_for_the_repair(devices: Devices, edit: Any) -> None:
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    bob = await devices.add()
    await ann.until(lambda: len(ann.session.node.status().learners) == 1)
    edit()
    bob.network = MemoryNetwork()
    await devices.reload(bob)
    await explains(bob)
    bob.app.member.propose(Add(0))
    bob.network = devices.network
    await devices.reload(bob)
    await bob.shows("mismatch", "now shows the same")
    await bob.until(lambda: not bob.app.member.changes)
    await bob.shows("saving", "Saved")
    assert bob.app.member.state.total == 7
    await bob.click("dismiss-mismatch")
    await bob.until(lambda: not bob.page.is_shown("mismatch"))


async def test_a_state_that_was_repaired_becomes_no_daily_version(
    devices: Devices, upgrade: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(CounterApp, "options", PageOptions(lambda now, old: []))
    ann = await devices.add(bootstrap=True)
    await ann.app.member.propose(Add(7))
    upgrade()
    bob = await devices.add()
    await bob.shows("mismatch", "now shows the same")
    await ann.app.member.propose(Add(0))
    await bob.until(lambda: not bob.page.is_shown("old-version"))
    assert 14 not in totals(bob)


async def test_a_doubt_about_the_last_change_allows_no_daily_version_or_new_link(
    devices: Devices, upgrade: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(Marks, "due", lambda self, now: setattr(self, "deadline", inf))
        device = await devices.add(bootstrap=True)
        await device.app.member.propose(Add(7))
        device.session.node.host.halt(Stopped("killed"))
        await devices.close(device)
    upgrade()
    await devices.reload(device)
    await explains(device)
    assert 14 not in totals(device)
    rotation = device.session.rotation
    rotation.make(Kind.DEVICES)
    await device.until(lambda: rotation.error is not None)
    assert not device.session.node.status().closed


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
