"""A window of an app, usually the todo app. Tests use it as users do."""

from __future__ import annotations

import os
import time
from pathlib import Path
from typing import TYPE_CHECKING

from playwright.sync_api import expect

from tests.browser.browsers import TIMEOUT
from tests.browser.console import collect_errors
from tests.browser.processes import kill

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext, Locator, Page

NOTE_SAVED = """() => {
    const create = URL.createObjectURL;
    URL.createObjectURL = (blob) => { window.saved = blob.text(); return create(blob); };
}"""


def choose(page: Page, name: str) -> None:
    """Open the menu unless it is open, and click the entry with this `data-testid`."""
    menu = page.get_by_test_id("panel-toggle")
    if menu.get_attribute("aria-expanded") != "true":
        menu.click()
    page.get_by_test_id(name).click()


class Window:
    """A window of one origin. It can be closed, killed and opened again with its data."""

    def __init__(self, context: BrowserContext, origin: str, app: str = "todo") -> None:
        self.origin = origin
        self.app = app
        self.errors: list[str] = []
        self._context = context
        self._page: Page | None = None

    # --- the window itself ---------------------------------------------------------------------

    @property
    def page(self) -> Page:
        """The open page."""
        assert self._page is not None, f"{self.origin} is closed"
        return self._page

    @property
    def is_open(self) -> bool:
        return self._page is not None

    def open(self, fragment: str = "", *, script: str = "") -> None:
        """Open the app in a new tab, without waiting until it is ready.

        :param script: JavaScript that runs before the page's own
        """
        assert self._page is None
        page = self._context.new_page()
        page.add_init_script(script)
        collect_errors(page, self.errors)
        self._page = page
        page.goto(f"{self.origin}/{self.app}/{fragment}", wait_until="commit")

    def reopen(self, context: BrowserContext, fragment: str) -> None:
        """Open it again after its browser has been restarted with a new `context`."""
        self._context, self._page = context, None
        self.open(fragment)

    def close(self) -> None:
        """Close it as a user does, with notice to the page."""
        self.page.close(run_before_unload=False)
        self._page = None

    def kill(self) -> None:
        """Kill the process that draws it, without notice to the page."""
        kill(self.page)
        self._page = None

    def reload(self) -> None:
        """Reload it, without waiting until it is ready."""
        self.page.reload(wait_until="commit")

    def wait_for(self, state: str) -> None:
        """Wait until the page is in this state."""
        self.page.wait_for_selector(f"html[data-raft={state}]", state="attached")

    @property
    def fragment(self) -> str:
        """The end of its address, from the # on."""
        _, mark, fragment = self.page.url.partition("#")
        return mark + fragment

    def by_id(self, name: str) -> Locator:
        """The element with this `data-testid`."""
        return self.page.get_by_test_id(name)

    def choose(self, name: str) -> None:
        """Open the menu, and click the entry with this `data-testid`."""
        choose(self.page, name)

    def picture(self, step: str) -> None:
        """Save a picture in the folder that the environment variable PICTURES names, if any."""
        if folder := os.environ.get("PICTURES"):
            test = os.environ["PYTEST_CURRENT_TEST"].partition("::test_")[2].split()[0]
            name = f"{time.time_ns()}-{test[:24]}{test[-10:]}-{step}.png"
            self.page.screenshot(path=Path(folder) / name)

    @property
    def _is_firefox(self) -> bool:
        """Its driver reports no download of a blob, and not every file dialog."""
        return "Firefox" in self.page.evaluate("navigator.userAgent")

    def save_file(self, button: str) -> str:
        """Click a button that saves a file; return the file's text."""
        if self._is_firefox:
            self.page.evaluate(NOTE_SAVED)
            self.by_id(button).click()
            return str(self.page.evaluate("saved"))
        with self.page.expect_download() as download:
            self.by_id(button).click()
        assert download.value.suggested_filename.endswith(".json")
        return Path(download.value.path()).read_text(encoding="utf-8")

    def open_file(self, file: Path) -> None:
        """Open a saved file in the overview."""
        self.wait_for("overview")
        if self._is_firefox:
            self.page.locator("input[type=file]").set_input_files(file)
            return
        with self.page.expect_file_chooser() as chooser:
            self.by_id("open-file").click()
        chooser.value.set_files(file)

    # --- the cluster ---------------------------------------------------------------------------

    def start_cluster(self, durability: str = "") -> list[str]:
        """Open the app, which starts a cluster; return the links for the other members.

        :param durability: "disk" or "browser"; "": what the app has chosen
        """
        if durability:
            self.open("#overview")
            self.by_id("options").click()
            self.by_id(f"durability-{durability}").check()
            self.by_id("start").click()
        else:
            self.open()
        self.wait_for("running")
        self.by_id("invite").click()
        self.by_id("other-windows").click()
        links = self.by_id("member-link")
        expect(links.first).to_be_visible()
        addresses = [link.get_attribute("href") for link in links.all()]
        self.by_id("close-invite").click()
        return [address for address in addresses if address]

    def follow(self, link: str) -> None:
        """Open a link from another window."""
        assert link.startswith(self.origin), (link, self.origin)
        self.open("#" + link.partition("#")[2])

    def fact(self, name: str) -> str:
        """Return a current value of the status panel, such as "term" or "leader"."""
        panel = self.by_id("panel-toggle")
        if panel.get_attribute("aria-expanded") == "true":
            panel.click()  # opening it draws the current values
        panel.click()
        return self.by_id(name).text_content() or ""

    def wait_until_stored(self) -> None:
        """Wait until this member has stored its log. It shows entries before that."""
        last = int(self.fact("last-log-index"))
        end = time.monotonic() + TIMEOUT / 1000
        while int(self.fact("durable-index")) < last:
            assert time.monotonic() < end, f"entry {last} is not stored"
        self.by_id("panel-toggle").click()

    @property
    def role(self) -> str:
        return self.by_id("role").text_content() or ""

    def expect_fault_tolerance(self) -> None:
        """Wait until this member shows that any one member may fail."""
        expect(self.by_id("fault-tolerance")).to_contain_text("any one may fail")

    # --- the list ------------------------------------------------------------------------------

    @property
    def items(self) -> Locator:
        """The titles in the list."""
        return self.page.locator(".todo-list li .view label")

    @property
    def titles(self) -> list[str]:
        # Not `innerText`, which is empty until the browser has painted the row's group.
        return self.items.all_text_contents()

    @property
    def pending(self) -> Locator:
        """Items whose write is not acknowledged yet."""
        return self.page.locator(".todo-list li.pending")

    @property
    def acknowledged(self) -> list[str]:
        """The titles of items whose write is acknowledged."""
        labels = self.page.locator(".todo-list li:not(.pending):not(.failed) label")
        return labels.all_text_contents()

    def type(self, title: str) -> None:
        """Type a new item and press Enter."""
        field = self.page.locator(".new-todo")
        field.fill(title)
        field.press("Enter")

    def add(self, title: str) -> None:
        """Type a new item, and wait until its write is acknowledged."""
        self.type(title)
        expect(self.items.filter(has_text=title)).to_have_count(1)
        expect(self.pending).to_have_count(0)

    def clear(self) -> None:
        """Delete all items, also those that this window has not received yet."""
        self.add("the last of all")
        self.page.locator(".toggle-all").dispatch_event("click")
        expect(self.page.locator(".todo-list li:not(.completed)")).to_have_count(0)
        self.page.locator(".clear-completed").dispatch_event("click")
        self.expect_titles()

    def expect_titles(self, *titles: str) -> None:
        """Wait until the list has exactly these titles, and all writes are acknowledged."""
        expect(self.items).to_have_text(list(titles))
        expect(self.pending).to_have_count(0)


def link_to_view(window: Window) -> str:
    """Return the fragment of the view-only link. The dialog must show no other key with it."""
    key = window.fragment.strip("#/")
    window.by_id("invite").click()
    window.by_id("link-to-view").click()
    window.picture("invitation")
    link = window.by_id("invite-link").input_value()
    window.page.evaluate("() => { navigator.clipboard.writeText = async (text) => copied = text }")
    window.by_id("copy-link").click()
    expect(window.by_id("copy-link")).to_have_text("Copied")
    assert window.page.evaluate("copied") == link
    expect(window.by_id("other-windows")).to_be_hidden()
    assert key not in link
    window.by_id("close-invite").click()
    return link[link.index("#") :]
