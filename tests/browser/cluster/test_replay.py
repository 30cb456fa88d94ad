"""A page that reads the saved changes differently says so, and offers a way out."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from playwright.sync_api import BrowserContext, BrowserType, expect

from tests.browser.accessible import violations
from tests.browser.browsers import TIMEOUT
from tests.browser.cluster.deployment import CHECK_NOW, Host, World
from tests.browser.cluster.expenses import PAGE, PROJECT, STATE, Device, Versions
from tests.browser.cluster.window import link_to_view
from tests.unit.web.builder.index import make_wheel
from tools.harness.site import build_site, release

pytestmark = pytest.mark.timeout(600)  # The first test that needs a version builds it.

FIRST, STRICTER, HARMLESS, AMENDED, AMENDED_BACK = range(1, 6)
"""Two upgrades of a library and an amended release start from FIRST. The last undoes the latter."""

LIST = ("1 me+shop", "2 Hotel")
MISREAD = ("1 Hotel",)

LIBRARY = """
from typing_extensions import Final

FORBIDDEN: Final = {!r}
"""
SAVE = """if set(label) & set(labels.FORBIDDEN):
            raise Refused("Check the label.")
        self.due = datetime(day.year, day.month, day.day).timestamp()
        self.last += 1"""
SHOW_RUNTIME = """
from wraft.core._release.runtime import runtime_of
from wraft.core.unstable import releases_of
from expenses.state import Expenses

releases = releases_of(Expenses)
LIBRARIES = runtime_of(releases, releases.own).libraries
"""
NOTE_THE_BAR = """() => {
    window.seen = [];
    new MutationObserver(() => seen.push([
        document.querySelector("[data-testid=committed]").textContent,
        document.querySelector("[data-testid=saving]").textContent,
    ])).observe(document.body, { subtree: true, childList: true, characterData: true });
}"""


class Upgrades(Versions):
    """Expenses whose State calls a library, and reads the time zone."""

    def site(self, number: int) -> Path:
        site = self._folder / f"site{number}"
        if not site.exists():
            self._write(number)
            with patch.dict(os.environ, self.environment(number)):
                if number == FIRST:
                    release(self.app(number))
                elif number >= AMENDED:
                    command = [sys.executable, "-m", "wraft", "release", "--amend"]
                    subprocess.run([*command, self.app(number)], check=True)
                build_site(site, str(self.app(number)))
            for modules in site.rglob("*.zip"):  # An offline page could not download them.
                modules.unlink()
        return site

    def environment(self, number: int) -> dict[str, str]:
        app = self.app(number)
        return {"PYTHONPATH": os.pathsep.join(map(str, (*app.glob("wheels/*"), app / "src")))}

    def _write(self, number: int) -> None:
        app = self.app(number)
        package = app / "src/expenses"
        if number == FIRST:
            package.mkdir(parents=True)
            state = STATE.replace("import date", "import date, datetime")
            state = state.replace("from msgspec", "import labels\nfrom msgspec")
            state = state.replace("last: int = 0", "last: int = 0\n    due: float = 0.0")
            (package / "__init__.py").touch()
            (package / "state.py").write_text(state.replace("self.last += 1", SAVE))
        else:
            self.site(before := AMENDED if number == AMENDED_BACK else FIRST)
            ignore = shutil.ignore_patterns("wheels", "wraft.lock")
            shutil.copytree(self.app(before), app, ignore=ignore)
        if number >= AMENDED:
            rules = "set(labels.FORBIDDEN)", 'set(labels.FORBIDDEN + "+")'
            old, new = rules if number == AMENDED else reversed(rules)
            for file in package.rglob("state.py"):
                file.write_text(file.read_text().replace(old, new))
        version = str(FIRST if number >= AMENDED else number)
        code = LIBRARY.format("+" if number == STRICTER else "")
        make_wheel(app / "wheels", "labels", version, "idna", "typing-extensions", code=code)
        project = PROJECT.replace('"msgspec"', f'"msgspec", "labels=={version}"')
        (app / "pyproject.toml").write_text(f'{project}\n[tool.uv]\nfind-links = ["wheels"]\n')
        facts = (
            'h.p(f"{state.due:.0f}", data_testid="due"), h.p(LIBRARIES, data_testid="libraries"), '
            'h.p(str(len(room.state.items)), data_testid="committed")'
        )
        page = PAGE.replace("Version 1", f"Version {number}")
        (package / "page.py").write_text(
            SHOW_RUNTIME + page.replace("h.ul(rows)", f"h.ul(rows), {facts}")
        )


@pytest.fixture(scope="session")
def upgrades(tmp_path_factory: pytest.TempPathFactory) -> Upgrades:
    return Upgrades(tmp_path_factory.mktemp("upgrades"))


@pytest.fixture
def world(
    browser_with_workers: BrowserContext, upgrades: Upgrades, tmp_path: Path
) -> Iterator[World]:
    world = World(browser_with_workers, upgrades, tmp_path, has_keeper=True)
    with world.stack:
        world.stack.callback(world.keeper.process.kill)
        world.keeper.start()
        yield world


@pytest.fixture
def host(world: World) -> Host:
    return world.host()


@pytest.fixture
def ann(world: World) -> Device:
    """The creator's device. It has its own host, so that it keeps the first version."""
    return world.host("first").devices[0]


def write(world: World, ann: Device, end: Callable[[Device], None]) -> str:
    """Make the list, and leave. Return its view-only link."""
    ann.open()
    ann.shows(FIRST)
    ann.save("me+shop")
    expect(ann.by_id("saving")).to_contain_text("Saved on a server.")
    world.link, view_link = ann.fragment, link_to_view(ann)
    ann.save("Hotel")
    ann.shows(FIRST, *LIST)
    ann.wait_until_stored()
    expect(ann.by_id("saving")).to_contain_text("Saved on a server.")
    end(ann)
    return view_link


def pictures(device: Device, step: str) -> None:
    for name, width, height in ("phone", 360, 740), ("laptop", 1280, 720):
        device.page.set_viewport_size({"width": width, "height": height})
        device.picture(f"{step}-{name}")


def warns(device: Device) -> None:
    expect(device.by_id("problem")).to_contain_text("What you see may be wrong. Nothing is lost.")
    expect(device.by_id("saving")).to_have_text("What you see may be wrong. Changes wait here.")


def is_well(device: Device, version: int, *rows: str) -> None:
    device.shows(version, *rows)
    expect(device.by_id("saving")).to_contain_text("Saved on a server.")
    expect(device.by_id("problem")).to_be_hidden()
    expect(device.by_id("replay")).to_be_hidden()


def saved_labels(device: Device) -> list[str]:
    device.by_id("save-misread").click()
    expect(device.by_id("question-title")).to_have_text("Save a file that may be wrong?")
    return list(json.loads(device.save_file("confirm"))["state"]["items"].values())


ENDS = [pytest.param(Device.close, id="closed"), pytest.param(Device.kill, id="killed")]


@pytest.mark.parametrize(
    "end",
    [
        pytest.param(Device.close, id="closed", marks=pytest.mark.nightly),
        pytest.param(Device.kill, id="killed"),
    ],
)
def test_a_newer_library_is_repaired_by_a_device_that_has_the_data(
    world: World, host: Host, ann: Device, end: Callable[[Device], None]
) -> None:
    bob = host.devices[0]
    write(world, ann, end)
    host.deploy(STRICTER)
    bob.open(world.link)
    warns(bob)
    bob.shows(STRICTER, *MISREAD)
    bob.save("Taxi")
    pictures(bob, "warning")
    assert violations(bob.page, 360, "light") == []
    assert saved_labels(bob) == ["Hotel", "Taxi"]

    ann.open(world.link)
    is_well(bob, STRICTER, *LIST, "3 Taxi")
    is_well(ann, FIRST, *LIST, "3 Taxi")
    expect(bob.by_id("mismatch")).to_contain_text("now shows the same")
    pictures(bob, "repaired")
    pictures(ann, "healthy")
    bob.by_id("dismiss-mismatch").click()
    expect(bob.by_id("mismatch")).to_be_hidden()
    ann.close()
    bob.reload()
    is_well(bob, STRICTER, *LIST, "3 Taxi")


@pytest.mark.nightly
@pytest.mark.parametrize("version, undone", [(STRICTER, FIRST), (AMENDED, AMENDED_BACK)])
def test_undoing_the_update_brings_the_data_back(
    world: World, host: Host, ann: Device, version: int, undone: int
) -> None:
    bob, viewer, *_ = host.devices
    view_link = write(world, ann, Device.close)
    host.deploy(version)
    viewer.open(view_link)
    viewer.shows(version, *MISREAD)
    expect(viewer.by_id("problem")).to_contain_text("What you see may be wrong.")
    pictures(viewer, "viewer")
    assert saved_labels(viewer) == ["Hotel"]
    bob.open(world.link)
    warns(bob)
    bob.save("Taxi")

    host.deploy(undone)
    for device in bob, viewer:
        device.page.evaluate(CHECK_NOW)
    is_well(bob, undone, *LIST, "3 Taxi")
    viewer.shows(undone, *LIST, "3 Taxi")
    expect(viewer.by_id("view-state")).to_have_text("Changes appear as they are made.")


@pytest.mark.nightly
@pytest.mark.parametrize("version", [STRICTER, AMENDED])
def test_a_change_is_lost_only_if_somebody_agrees(
    world: World, host: Host, ann: Device, version: int
) -> None:
    bob, viewer, *_ = host.devices
    view_link = write(world, ann, Device.close)
    host.deploy(version)
    viewer.open(view_link)
    expect(viewer.by_id("problem")).to_be_visible()
    bob.open(world.link)
    warns(bob)
    bob.save("Taxi")
    bob.by_id("accept-replay").click()
    expect(bob.by_id("question-text")).to_contain_text("Everybody else gets this version too")
    pictures(bob, "question")
    bob.by_id("confirm").click()
    is_well(bob, version, *MISREAD, "2 Taxi")
    viewer.shows(version, *MISREAD, "2 Taxi")
    expect(viewer.by_id("problem")).to_be_hidden()

    if version == STRICTER:  # Her host lacks the amended release.
        ann.open(world.link)
        is_well(ann, FIRST, *MISREAD, "2 Taxi")


@pytest.mark.nightly
@pytest.mark.parametrize("end", ENDS)
def test_another_time_zone_is_noticed_and_repaired(
    world: World,
    ann: Device,
    browser_type: BrowserType,
    browser_type_launch_args: dict[str, Any],
    end: Callable[[Device], None],
) -> None:
    write(world, ann, end)
    midnight = world.context.pages[0].evaluate("new Date(2026, 4, 1) / 1000")
    with browser_type.launch_persistent_context(
        "", timezone_id="Pacific/Chatham", **browser_type_launch_args
    ) as abroad:
        abroad.set_default_timeout(TIMEOUT)
        bob = Device(abroad, ann.origin, "expenses")
        bob.open(world.link)
        warns(bob)
        assert bob.page.evaluate("performance.getEntriesByName('raft-snapshot').length")
        expect(bob.by_id("due")).to_have_text(str(bob.page.evaluate("new Date(2026, 4, 1) / 1000")))
        ann.open(world.link)
        is_well(bob, FIRST, *LIST)
        bob.by_id("dismiss-mismatch").click()
        for device in ann, bob:
            expect(device.by_id("due")).to_have_text(str(midnight))


@pytest.mark.nightly
@pytest.mark.parametrize("end", ENDS)
def test_an_upgrade_that_changes_nothing_shows_no_banner(
    world: World, host: Host, ann: Device, end: Callable[[Device], None]
) -> None:
    bob, viewer, *_ = host.devices
    view_link = write(world, ann, end)
    host.deploy(HARMLESS)
    viewer.open(view_link)
    bob.open(world.link)
    is_well(bob, HARMLESS, *LIST)
    bob.save("Taxi")
    ann.open(world.link)
    for device, version in (ann, FIRST), (bob, HARMLESS), (viewer, HARMLESS):
        device.shows(version, *LIST, "3 Taxi")
        expect(device.page.locator(".banner:visible")).to_have_count(0)
        assert device.errors == []


@pytest.mark.nightly
def test_a_follower_never_calls_a_change_saved_that_its_leader_refused(world: World) -> None:
    world.has_keeper = False  # Then only Bob votes, so Ann cannot take over and accept the change.
    host = world.host()
    host.deploy(STRICTER)
    ann, bob = world.host("first").devices[0], host.devices[0]
    bob.open()
    bob.shows(STRICTER)
    bob.save("Hotel")
    ann.open(bob.fragment)
    ann.shows(FIRST, "1 Hotel")
    expect(ann.by_id("saving")).to_contain_text("Saved")
    ann.page.evaluate(NOTE_THE_BAR)
    ann.save("me+shop")
    # The rows would not do, because they include this window's pending changes.
    ann.page.wait_for_function("seen.some(([committed]) => committed === '2')")
    ann.shows(FIRST, "1 Hotel")
    expect(ann.by_id("saving")).to_contain_text("Saved")
    ann.picture("repaired")
    bars = [bar for committed, bar in ann.page.evaluate("seen") if committed == "2"]
    assert not any(bar.startswith("Saved") for bar in bars), bars


@pytest.mark.nightly
def test_a_page_and_a_process_agree_on_their_libraries(ann: Device, upgrades: Upgrades) -> None:
    ann.open()
    command = [sys.executable, "-c", f"{SHOW_RUNTIME}print(LIBRARIES)"]
    found = subprocess.check_output(
        command, env=os.environ | upgrades.environment(FIRST), text=True
    )
    expect(ann.by_id("libraries")).to_have_text(found.strip())
