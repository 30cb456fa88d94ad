"""The React app of the guide, from `wraft web new --react` to an update."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Locator, expect

from tests.browser.cluster.keepers import Keeper
from tests.browser.cluster.window import Window, link_to_view
from tests.browser.javascript.projects import edit, seats
from tests.browser.shell.conftest import python_held
from tests.browser.site import serve
from tools.harness.site import build_site, release
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.builder.views import build_view
from wraft.web._tools.cli import create_app

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

THROW = """  if (room.get().route === "/broken") throw new Error("a typo");\n"""
MIGRATE = """    holders: dict[str, str] = {}

    @staticmethod
    def migrate(data: dict[str, object], version: int) -> dict[str, object]:
        if version < 2:
            data["holders"] = data.pop("taken")
        return data
"""


@pytest.fixture
def project() -> Iterator[Path]:
    with seats(react=True) as folder:
        yield folder


def seat(window: Window, name: str) -> Locator:
    return window.page.locator("html[data-raft=running] main p").filter(has_text=f"Take {name}")


def take(window: Window, name: str) -> None:
    seat(window, name).get_by_role("button").click()
    expect(seat(window, name)).to_contain_text("Waiting…")


def test_two_people_race_for_a_seat_reload_offline_and_get_an_update(
    browser_with_workers: BrowserContext, project: Path, tmp_path: Path
) -> None:
    context = browser_with_workers
    folder, keeper = build_site(tmp_path / "site", release(project)), Keeper(tmp_path / "keeper")
    keeper.start()
    try:
        with serve(folder) as site:
            server = keeper.process
            site.settings(introducer=server.page_url, keepers=[server.page_keeper_url])
            ann, bob, guest = (Window(context, origin, "seats") for origin in site.origins[:3])
            ann.open()
            ann.wait_for("running")
            guest.open(link_to_view(ann))
            bob.open(ann.fragment)
            for window in ann, bob:
                expect(window.by_id("saving")).to_contain_text("Saved on a server.")
            server.kill()
            for window in ann, bob:
                take(window, "A")
                window.by_id("cancel-person").click()
            keeper.start()
            for window in ann, bob:
                expect(seat(window, "A")).not_to_contain_text("Waiting…")
            (loser,) = (
                window for window in (ann, bob) if "Yours" not in seat(window, "A").inner_text()
            )
            expect(loser.by_id("message")).to_contain_text("Seat A is taken.")
            expect(seat(guest, "A")).not_to_contain_text("Free")
            expect(seat(guest, "B").get_by_role("button")).to_be_disabled()
            for window in bob, guest:
                window.close()

            ann.page.evaluate("navigator.serviceWorker.ready.then(Boolean)")
            server.kill()
            take(ann, "B")
            folder.rename(tmp_path / "away")
            ann.reload()
            expect(seat(ann, "B")).to_contain_text("Waiting…")
            (tmp_path / "away").rename(folder)

            edit(project / "src/seats/state.py", "self.taken", "self.holders")
            edit(project / "src/seats/state.py", "    taken: dict[str, str] = {}\n", MIGRATE)
            edit(project / "view/App.tsx", "state.taken", "state.holders")
            edit(project / "view/App.tsx", "<main>", "<main><h1>New</h1>")
            build_site(folder, release(project))
            keeper.start()
            ann.page.evaluate("dispatchEvent(new Event('online'))")
            ann.by_id("use-update").click()
            expect(ann.page.get_by_role("heading", name="New")).to_be_visible()
            expect(seat(ann, "B")).to_contain_text("Yours")
            expect(seat(ann, "A")).not_to_contain_text("Free")
    finally:
        keeper.process.kill()


def test_a_wrong_command_argument_or_field_stops_the_build(project: Path) -> None:
    app, view, state = read_app(project), project / "view/App.tsx", project / "src/seats/state.py"
    build_view(app, print)
    for file, right, wrong, message in (
        (view, "do.take", "do.tame", "'tame' does not exist"),
        (view, "{ seat }", "{ seat: 1 }", "'number' is not assignable"),
        (view, "state.taken", "state.token", "'token' does not exist"),
        (state, "taken", "token", "'taken' does not exist"),  # The types were up to date before.
    ):
        edit(file, right, wrong)
        with pytest.raises(BuildError, match=message):
            build_view(app, print)
        edit(file, wrong, right)


def test_a_new_app_takes_what_is_typed_before_python_starts(
    context: BrowserContext, tmp_path: Path
) -> None:
    create_app(tmp_path / "notes", react=True)
    with serve(build_site(tmp_path / "site", release(tmp_path / "notes"))) as site:
        window = Window(context, site.origins[0], "notes")
        window.open()
        window.wait_for("running")
        field, rows = window.page.get_by_label("Something new"), window.page.locator("#app-root li")
        field.fill("one")
        field.press("Enter")
        expect(rows).to_have_count(1)
        with python_held(window.page):
            window.reload()
            for text in "two", "three":
                field.fill(text)
                field.press("Enter")
            field.fill("draft")
        window.wait_for("running")
        expect(rows).to_have_text(["oneRemove", "twoRemove", "threeRemove"])
        expect(field).to_have_value("draft")
        expect(window.by_id("not-entered")).to_be_hidden()


def test_the_view_reloads_without_restarting_the_member(
    context: BrowserContext, project: Path
) -> None:
    command = [sys.executable, "-m", "wraft", "web", "dev", "--no-open", "--port", "0"]
    with subprocess.Popen(command, cwd=project, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            line = next(line for line in process.stdout if line.startswith("One window alone"))
            window = Window(context, line.split()[-1].removesuffix("/seats/"), "seats")
            window.open()
            seat(window, "A").get_by_role("button").click()
            window.by_id("cancel-person").click()
            window.page.evaluate("window.isSamePage = true")
            edit(project / "view/App.tsx", '"Yours"', '"Mine"')
            expect(seat(window, "A")).to_contain_text("Mine")
            assert window.page.evaluate("window.isSamePage")

            edit(
                project / "view/App.tsx", "  return (\n    <main>", THROW + "  return (\n    <main>"
            )
            window.page.evaluate("location.hash += 'broken'")
            expect(window.by_id("message")).to_contain_text("a typo. Nothing is lost.")
            window.page.go_back()
            expect(seat(window, "A")).to_contain_text("Mine")

            edit(project / "src/seats/state.py", "Take a free seat", "Book a seat")
            window.page.wait_for_function("!window.isSamePage")
            expect(seat(window, "A")).to_contain_text("Mine")
            assert "Book a seat" in (project / "view/room.d.ts").read_text()
        finally:
            process.send_signal(signal.SIGINT)
            process.communicate()  # This ends only when Vite, which shares the pipe, has exited.
    assert process.returncode == 0
