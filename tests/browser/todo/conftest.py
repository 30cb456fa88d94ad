"""The todo app on a fake member, in one window for all tests."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext

from tests.browser.site import Site
from tests.browser.todo.window import TodoWindow
from tools.harness.repository import ROOT

HERE = Path(__file__).parent
FILES = {
    "/harness.html": HERE / "harness.html",
    "/harness.py": HERE / "harness.py",
    "/todomvc.css": ROOT / "node_modules/todomvc-app-css/index.css",
    "/todo.css": ROOT / "apps/todo/src/todo/static/todo.css",
    "/sortable.js": ROOT / "node_modules/sortablejs/Sortable.min.js",
}


@pytest.fixture(scope="session")
def harness(served: Site) -> str:
    """The URL of the page."""
    script = next(served.folder.glob("static/*/view.mjs")).relative_to(served.folder)
    for path, file in FILES.items():
        served.add(path, file.read_text(encoding="utf-8").replace("/VIEW", f"/{script}"))
    return f"{served.origins[0]}/harness.html"


@pytest.fixture(scope="session")
def open_window(profile: BrowserContext, harness: str) -> TodoWindow:
    """One window for all tests, because Python takes seconds to start."""
    window = TodoWindow(profile.new_page())
    window.open(harness)
    return window


@pytest.fixture
def window(open_window: TodoWindow) -> Iterator[TodoWindow]:
    """The todo app with an empty list, as after its start."""
    open_window.reset()
    open_window.page.mouse.move(0, 0)  # Otherwise it hovers where the previous test left it.
    yield open_window
    assert open_window.errors == []
