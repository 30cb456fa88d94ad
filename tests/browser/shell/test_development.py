"""`wraft web new` and `wraft web dev`: a new app in three windows that follow its code."""

from __future__ import annotations

import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from importlib import resources
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, FrameLocator, Locator, Page, Route, expect
from playwright.sync_api import TimeoutError as TimedOut

from tests.browser.browsers import TIMEOUT
from tests.browser.shell.conftest import until
from tests.browser.site import Site
from tests.docs.follow import SAVE, blocks_of
from tools.harness.repository import ROOT
from wraft.web._tools.builder.inspection import release_app
from wraft.web._tools.builder.pages import static_part
from wraft.web._tools.builder.project import read_app

pytestmark = pytest.mark.nightly

PROGRAM = Path(sys.executable).with_name("wraft")
STORED_NAMES = "async () => JSON.stringify([localStorage, await indexedDB.databases()])"
COUNTS_RELOADS = """<body>0<script>
    let count = 0;
    onmessage = ({ data }) => data.kind === "reload" && (document.body.textContent = ++count);
    document.currentScript.remove();
</script>"""


class App:
    """An app that `wraft web dev` serves."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.source = folder / "src" / folder.name
        self.url = ""
        self.url_alone = ""
        """Of one window without the others. Each window starts Python at each change."""

    def edit(self, file: str, old: str, new: str) -> None:
        """Replace text in a source file, as somebody who writes the app."""
        path = self.source / file
        text = path.read_text()
        assert old in text
        path.write_text(text.replace(old, new))


@pytest.fixture
def app() -> Iterator[App]:
    # In the repository, so that it uses its cache of wheels. Other tests run at the same time.
    parent = ROOT / "build" / "new-apps" / str(os.getpid())
    folder = parent / "groceries"
    shutil.rmtree(folder, ignore_errors=True)
    parent.mkdir(parents=True, exist_ok=True)
    subprocess.run([PROGRAM, "web", "new", folder.name], cwd=parent, check=True)
    release_app(read_app(folder), print)  # Edits must work although the first code is a release.
    command = [str(PROGRAM), "web", "dev", "--no-open", "--port", "0"]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as process:
        app = App(folder)
        assert process.stdout is not None
        for line in process.stdout:
            if line.strip().startswith("http://"):
                app.url = line.strip()
            elif line.startswith("One window alone: "):
                app.url_alone = line.split()[-1]
                break
        try:
            yield app
        finally:
            process.send_signal(signal.SIGINT)
            process.stdout.read()
    assert process.returncode == 0
    assert not list(app.source.glob("_releases/r2_*"))
    shutil.rmtree(parent)


def error(frame: FrameLocator | Page, text: str) -> Locator:
    """A message of `wraft web dev`. Those of the shell are no sections."""
    return frame.locator("section[role=alert]").filter(has_text=text)


def add(frame: FrameLocator | Page, text: str) -> None:
    entry = frame.get_by_role("textbox").first
    while entry.input_value() != text:  # text can be lost while another frame opens
        entry.focus()
        entry.fill(text)
    entry.press("Enter")  # a click could hit a message: errors are shown above the page


def window(page: Page, number: int) -> FrameLocator:
    return page.frame_locator("iframe").nth(number)


def test_three_windows_follow_the_code_and_keep_their_data(
    context: BrowserContext, app: App
) -> None:
    page = context.new_page()
    page.goto(app.url.replace("window0.wraft-web.localhost", "localhost"))
    first, last = window(page, 0), window(page, 2)
    add(first, "milk")
    expect(last.get_by_role("listitem").filter(has_text="milk")).to_be_visible()

    app.edit("page.py", 'h1("Groceries"', 'h1("What we need"')
    for app_window in (first, last):
        expect(app_window.get_by_role("heading", name="What we need")).to_be_visible()
        expect(app_window.get_by_role("listitem").filter(has_text="milk")).to_be_visible()

    app.edit("page.py", "def view(", "def view")
    alert = error(first, "SyntaxError")
    expect(alert).to_contain_text("src/groceries/page.py, line 8")
    app.edit("page.py", "def view", "def view(")
    expect(alert).to_be_hidden()

    app.edit("state.py", "from msgspec", "import random\nfrom msgspec")
    app.edit("state.py", "Item(text.strip())", "Item(text + str(random.random()))")
    alert = error(first, "uses random.random")
    expect(alert).to_contain_text(re.compile(r"state\.py:\d+"))
    app.edit("state.py", "Item(text + str(random.random()))", "Item(text.strip())")
    expect(alert).to_be_hidden()

    # A stored item has a text, so it no longer fits.
    app.edit("state.py", "    text: str", "    text: int")
    alert = error(first, "stored data does not fit the new code")
    expect(alert).to_contain_text("Expected `int`, got `str`")
    alert.get_by_role("button", name="Start with empty data").click()
    expect(first.get_by_placeholder("Something new")).to_be_visible()
    expect(last.get_by_placeholder("Something new")).to_be_visible()
    expect(alert).to_be_hidden()


def test_the_windows_keep_their_data_when_a_command_changes(
    context: BrowserContext, app: App
) -> None:
    page = context.new_page()
    page.goto(app.url.replace("window0.wraft-web.localhost", "localhost"))
    windows = [window(page, number) for number in range(3)]

    def expect_everywhere(heading: str, *texts: str) -> None:
        for frame in windows:
            expect(frame.get_by_role("heading", name=heading)).to_be_visible()
            expect(frame.get_by_role("listitem").filter(has_text="Remove")).to_contain_text(texts)

    add(windows[0], "milk")
    expect_everywhere("Groceries", "milk")

    app.edit("state.py", "def add(", "def append(")
    app.edit("page.py", "room.do.add,", "room.do.append,")
    app.edit("page.py", 'h1("Groceries"', 'h1("Renamed"')
    expect_everywhere("Renamed", "milk")
    add(windows[1], "tea")
    expect_everywhere("Renamed", "milk", "tea")

    app.edit("state.py", "Context, text: str", "Context, count: int, text: str")
    app.edit("page.py", "room.do.append,", "lambda text: room.do.append(1, text),")
    app.edit("page.py", 'h1("Renamed"', 'h1("Counted"')
    expect_everywhere("Counted", "milk", "tea")
    add(windows[2], "rice")
    expect_everywhere("Counted", "milk", "tea", "rice")


@pytest.fixture
def counting(context: BrowserContext, site: Site) -> Page:
    """The page with three windows, each of which only shows how often it was told to reload."""
    folder = resources.files("wraft.web._tools.development")
    site.add("/windows.html", (folder / "windows.html").read_text().replace("{{name}}", "counting"))
    site.add("/dev/front.mjs", (folder / "front.mjs").read_bytes())
    for name in "hosts.mjs", "windows.css", "windows.mjs":
        site.add(f"/dev/{name}", static_part(name))
    page = context.new_page()
    page.route(
        re.compile("/counting/"),
        lambda route: route.fulfill(body=COUNTS_RELOADS, content_type="text/html"),
    )
    page.goto(f"{site.origins[0]}/windows.html")
    expect_reloads(page, 0, 0, 0)
    return page


def tell(page: Page, number: int, **message: str) -> None:
    window(page, number).locator("body").evaluate(
        "(_, data) => parent.postMessage(data, '*')", message
    )


def expect_reloads(page: Page, *counts: int) -> None:
    for number, count in reversed(list(enumerate(counts))):
        expect(window(page, number).locator("body")).to_have_text(str(count))


def test_after_a_start_with_empty_data_no_window_waits_for_a_reload(counting: Page) -> None:
    tell(counting, 0, kind="outdated")
    expect_reloads(counting, 1, 0, 0)
    tell(counting, 1, kind="outdated")
    counting.locator("#start-over").click()
    expect_reloads(counting, 0, 0, 0)
    tell(counting, 2, kind="outdated")
    expect_reloads(counting, 0, 0, 1)


def test_two_quick_changes_do_not_reload_a_window_just_after_it_has_started(counting: Page) -> None:
    """Saving a file can be two changes. The second reload would swallow the user's first click."""
    tell(counting, 0, kind="outdated")
    expect_reloads(counting, 1, 0, 0)
    tell(counting, 1, kind="outdated")
    tell(counting, 0, kind="outdated")
    expect(window(counting, 0).locator("body")).to_have_text("2")
    expect_reloads(counting, 2, 0, 0)
    tell(counting, 0, kind="screen", screen="running")
    expect_reloads(counting, 2, 1, 0)


def test_a_start_with_empty_data_reaches_a_window_that_is_reloading(
    context: BrowserContext, app: App
) -> None:
    page = context.new_page()
    page.goto(app.url)
    first, last = window(page, 0), window(page, 2)
    add(first, "milk")
    expect(last.get_by_role("listitem").filter(has_text="milk")).to_be_visible()
    link = page.get_by_role("link", name="Alone").first
    old_link = link.get_attribute("href") or ""

    held: list[Route] = []
    page.route("**/dev/reload.js", lambda route: held.append(route), times=1)  # noqa: PLW0108
    app.edit("state.py", "Context, text: str", "Context, text: int")
    until(page, lambda: held)  # The first window has no script that could receive a message.
    page.locator("#start-over").click()
    held[0].fallback()

    expect(link).not_to_have_attribute("href", old_link)
    for app_window in (first, last):
        expect(app_window.locator("html")).to_have_attribute("data-raft", "running")
        expect(error(app_window, "stored data does not fit")).to_be_hidden()
        stored = app_window.locator("html").evaluate(STORED_NAMES)
        assert old_link.partition("#")[2] not in stored


def test_errors_of_python_are_shown_with_file_and_line(context: BrowserContext, app: App) -> None:
    app.edit("page.py", "room.do.add,", "lambda text: room.do.add(text) and nothing,")
    page = context.new_page()
    page.goto(app.url_alone)
    add(page, "milk")
    alert = error(page, "NameError: name 'nothing'")
    expect(alert).to_contain_text("src/groceries/page.py, line 16")

    app.edit("state.py", "Item(text.strip())", "Item(context.amount)")
    app.edit("page.py", 'h1("Groceries"', 'h1("Next"')
    expect(page.get_by_role("heading", name="Next")).to_be_visible()
    expect(alert).to_be_hidden()
    add(page, "bread")
    alert = error(page, "AttributeError")
    expect(alert).to_contain_text("src/groceries/state.py, line 28")
    expect(alert).to_contain_text("Item(context.amount)")


def test_the_apps_of_the_tutorial_work(context: BrowserContext, app: App) -> None:
    def save(part: str, name: str) -> None:
        for block in blocks_of(part):
            if saved := SAVE.search(block.before):
                file = saved[1].replace(name, "groceries")
                (app.folder / file).write_text(block.code.replace(f"{name}.", "groceries."))

    shopping, _, cards = re.split(r"## [78]\.", (ROOT / "docs/tutorials/web_page.md").read_text())
    page = context.new_page()
    page.goto(app.url)
    first, last = window(page, 0), window(page, 2)
    add(first, "milk")
    expect(last.get_by_role("listitem").filter(has_text="milk")).to_be_visible()
    save(shopping, "shopping")
    not_now = last.get_by_test_id("cancel-person")
    end = time.monotonic() + TIMEOUT / 1000
    button = last.get_by_role("button", name="Got it")
    expect(button).to_be_visible()
    row = first.get_by_role("listitem").filter(has_text="milk")
    while not row.filter(has_text="has it").count():  # It is refused until all have the new code.
        with suppress(TimedOut):
            (not_now if not_now.is_visible() else button).click(timeout=1000)
        page.wait_for_timeout(500)
        assert time.monotonic() < end, last.locator("body").inner_text()

    save(cards, "cards")
    first.get_by_role("button", name="Start with empty data").click()
    for app_window in (first, last):
        app_window.get_by_role("button", name="Sit down").click()
        app_window.get_by_test_id("cancel-person").click()
    expect(first.get_by_text("Points: 0")).to_have_count(2)
    first.get_by_role("button", name="Deal").click()
    for app_window in (first, last):
        app_window.get_by_role("button", name=re.compile(r"^\d+$")).first.click()
    expect(window(page, 1).get_by_text("Points: 1")).to_have_count(1)


def test_mistakes_of_the_state_are_shown_immediately(context: BrowserContext, app: App) -> None:
    app.edit("state.py", "Item(text.strip())", 'Item(" ".join(set(text.split())))')
    page = context.new_page()
    page.goto(app.url_alone)
    add(page, "rye bread")
    alert = error(page, "depends on the order of a set")
    expect(alert).to_contain_text("src/groceries/state.py, line 28")

    app.edit("state.py", '" ".join(set(text.split()))', 'text + str(__import__("time").time())')
    expect(alert).to_be_hidden()  # The page has reloaded, from a snapshot.
    add(page, "tea")
    expect(error(page, "src/groceries/state.py, line 28 reads the clock")).to_be_visible()

    app.edit("state.py", ' + str(__import__("time").time())', "")
    # After a reload, the first view may come before the command is applied again.
    mistake = "state.items.clear() or "
    app.edit("page.py", 'h1("Groceries"', f'h1({mistake}"Groceries"')
    expect(error(page, "Items.items was changed outside a command")).to_be_visible()
