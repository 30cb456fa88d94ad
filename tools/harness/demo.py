"""Serves a site as `make demo` does, and uses its front page as a visitor does."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple
from urllib.parse import urlsplit

from playwright.sync_api import Locator, Page, expect


class Server(NamedTuple):
    """A running `wraft web serve`."""

    url: str
    process: subprocess.Popen[str]

    @property
    def port(self) -> int:
        return urlsplit(self.url).port or 80

    def stop(self) -> None:
        """Stop it, and wait until it has exited. Idempotent."""
        self.process.terminate()
        self.process.wait()


@contextmanager
def serve(site: Path, port: int = 0, options: Sequence[str] = ()) -> Iterator[Server]:
    """Serve a site with an introducer and a keeper, by default on a free port."""
    command = [sys.executable, "-u", "-m", "wraft", "web", "serve", str(site), f"--port={port}"]
    with (
        TemporaryDirectory() as kept,
        subprocess.Popen(
            [*command, *options, "--keep", kept], stdout=subprocess.PIPE, text=True
        ) as process,
    ):
        try:
            lines = map(str.strip, process.stdout or ())
            yield Server(next(line for line in lines if line.startswith("http://")), process)
        finally:
            process.terminate()


class DemoWindow:
    """One of the three windows, with the panel above it."""

    def __init__(self, page: Page, name: str) -> None:
        self.name = name
        self.panel = page.locator(f'.window[aria-label="{name}"]')
        self.app = self.panel.frame_locator("iframe")
        self.role = self.panel.locator(".role")
        self.error = self.panel.locator(".error")

    def press(self, label: str) -> None:
        """Press one of the panel's buttons."""
        self.panel.get_by_role("button", name=label).click()

    def add(self, title: str) -> None:
        """Type an item into the list."""
        field = self.app.locator(".new-todo")
        field.click()
        field.fill(title)
        field.press("Enter")

    def entry(self, title: str) -> Locator:
        """Return the row of the log that adds an item."""
        return self.panel.get_by_role("row").filter(has_text=f"add “{title}”")

    def expect_saved(self, *titles: str) -> None:
        """Wait until exactly these items are shown as saved."""
        expect(self.app.locator(".new-todo")).to_be_visible()
        expect(self.app.locator(".todo-list li:not(.pending) label")).to_have_text(list(titles))


class Demo:
    """The front page."""

    def __init__(self, page: Page, url: str) -> None:
        self.page = page
        self.summary = page.locator("#summary")
        self.windows = [DemoWindow(page, f"Window {number}") for number in (1, 2, 3)]
        page.goto(url, wait_until="commit")

    def expect_connected(self) -> None:
        """Wait until all three windows vote."""
        expect(self.summary).to_contain_text("All three windows are connected.")

    def leader_first(self) -> list[DemoWindow]:
        """Wait for a leader, and return all windows."""
        text = self.summary.filter(has_text="leads in term").inner_text()
        return sorted(self.windows, key=lambda window: not text.startswith(window.name))

    def race(self) -> str:
        """Let two windows try to take the last seat. Returns the item."""
        self.page.get_by_role("button", name="Take the last seat").click()
        refused = self.refused_window()
        seat = refused.app.locator("li label", has_text="Last seat: Window")
        return seat.filter(has_not_text=refused.name).inner_text()

    def refused_window(self) -> DemoWindow:
        """Wait until a rule has refused a window's change, and return that window."""
        text = self.page.locator("#refuse.done output").inner_text()
        return next(window for window in self.windows if text.startswith(window.name))

    def expect_confirmed(self, *suggestions: str) -> None:
        """Wait until exactly these suggestions are ticked off."""
        expect(self.page.locator("#suggestions .done b")).to_have_text(list(suggestions))
