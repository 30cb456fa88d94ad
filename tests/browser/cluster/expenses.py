"""An expenses app in four versions, and a host that can serve any of them."""

from __future__ import annotations

import shutil
from pathlib import Path

from playwright.sync_api import Locator, expect

from tests.browser.cluster.window import Window
from tools.harness.site import build_site, release

PROJECT = """
[build-system]
requires = ["hatchling"]
build-backend = "hatchling.build"

[project]
name = "expenses"
version = "0.1.0"
dependencies = ["msgspec"]

[tool.wraft]
entry = "expenses.page:app"
title = "expenses"
noun = "list"
"""

STATE = """
from datetime import date
from typing import Any

from msgspec import Struct

from wraft.core import Context, Refused, command


class Expenses(Struct):
    items: dict[int, str] = {}
    last: int = 0

    @command
    def save(self, context: Context, label: str, day: date) -> None:
        self.last += 1
        self.items[self.last] = label

    @command
    def delete(self, context: Context, number: int) -> None:
        self.items.pop(number, None)
"""

PAGE = """
from expenses.state import Expenses
from wraft.web import App
from wraft.web import html as h


def view(state, room):
    rows = (
        h.li(
            h.span(f"{number} {label}"),
            h.button(f"Delete {label}", on_click=lambda n=number: room.do.delete(n)),
            key=number,
        )
        for number, label in state.items.items()
    )
    return h.main(
        h.h1("Version 1"),
        h.a("This month", href=room.link("/month")),
        h.p(room.route, data_testid="route"),
        h.ul(rows),
        h.form(
            h.input(name="label", aria_label="Label"),
            h.input(name="day", type="date", aria_label="Day"),
            h.button("Save"),
            on_submit=room.do.save,
        ),
    )


app = App(Expenses, view)
"""

VALIDATION = """if day.year < 2000:
            raise Refused("Check the year.")
        self.last += 1"""

MIGRATE = """last: int = 0

    @staticmethod
    def migrate(data: dict[str, Any], version: int) -> dict[str, Any]:
        if version < 3:
            data["labels"] = data.pop("items")
            assert "Typo" not in data["labels"].values()
        return data

    @staticmethod
    def migrate_command(command: dict[str, Any], version: int) -> dict[str, Any] | None:
        return None if command["type"] == "delete" else command"""

EDITS: dict[int, dict[str, str]] = {
    2: {"self.last += 1": VALIDATION},
    # Renames a field and a command. Its `migrate` fails, but only with real data.
    3: {
        "items: dict": "labels: dict",
        "self.items": "self.labels",
        "state.items": "state.labels",
        "delete(": "remove(",
        "last: int = 0": MIGRATE,
    },
    4: {'assert "Typo" not in data["labels"].values()': "", "self.last += 1": "self.last += 10"},
}
"""What each version replaces in the one before."""


class Versions:
    """Builds each version when a test first needs it."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def site(self, number: int) -> Path:
        site = self._folder / f"site{number}"
        if not site.exists():
            self._write(number)
            build_site(site, release(self.app(number)))
        return site

    def app(self, number: int) -> Path:
        return self._folder / f"app{number}"

    def _write(self, number: int) -> None:
        app = self.app(number)
        package = app / "src/expenses"
        if number == 1:
            package.mkdir(parents=True)
            (app / "pyproject.toml").write_text(PROJECT)
            for name, text in ("__init__", ""), ("state", STATE), ("page", PAGE):
                (package / f"{name}.py").write_text(text)
            return
        self.site(number - 1)  # This saves the previous release.
        shutil.copytree(self.app(number - 1), app)
        for file in package / "state.py", package / "page.py":
            text = file.read_text().replace(f"Version {number - 1}", f"Version {number}")
            for old, new in EDITS[number].items():
                text = text.replace(old, new)
            file.write_text(text)


class Device(Window):
    """A window of the expenses app."""

    @property
    def label(self) -> Locator:
        return self.page.get_by_label("Label")

    @property
    def day(self) -> Locator:
        return self.page.get_by_label("Day")

    def save(self, label: str, day: str = "2026-05-01") -> None:
        self.label.fill(label)
        self.day.fill(day)
        self.page.get_by_role("button", name="Save", exact=True).click()

    def delete(self, label: str) -> None:
        self.page.get_by_role("button", name=f"Delete {label}").click()

    def shows(self, version: int, *rows: str) -> None:
        """Wait until this version of the app runs, and shows exactly these rows."""
        app = self.page.locator("html[data-raft=running] #app-root")
        expect(app.locator("h1")).to_have_text(f"Version {version}")
        expect(app.locator("li span")).to_have_text(list(rows))

    def keep_site(self) -> None:
        """Wait until the browser has stored the site, so that it opens that version next time."""
        self.page.evaluate("navigator.serviceWorker.ready.then(Boolean)")
