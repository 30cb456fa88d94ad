"""Starts browsers for tests, and deletes what pages have stored."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Page

from tools.harness.browsers import FIREFOX, STORAGE_TYPES, launch_options

TIMEOUT = 180_000
"""Milliseconds after which a wait fails. It is long, as the machine may be busy."""

START_FIREFOX = Path(__file__).with_name("firefox")
MOUSE = {"ui.primaryPointerCapabilities": 6, "ui.allPointerCapabilities": 6}
"""Firefox preferences: without a display it would detect no mouse."""
CLEAR_STORAGE = """async () => {
    localStorage.clear();
    for (const { name } of await indexedDB.databases()) await new Promise((resolve, reject) => {
        const request = indexedDB.deleteDatabase(name);
        request.onsuccess = resolve;
        request.onerror = () => reject(request.error);
    });
    for (const worker of await navigator.serviceWorker.getRegistrations())
        await worker.unregister();
}"""


def browser_options(browser: str, **preferences: Any) -> dict[str, Any]:
    """Return the options to launch "chromium" or "firefox"; skip the test without a Firefox.

    :param preferences: more preferences of Firefox, as in `about:config`
    """
    options = launch_options(browser)
    if browser == "firefox":
        if not FIREFOX:
            pytest.skip("Firefox is not on PATH: run `make browser`")
        options["executable_path"] = str(START_FIREFOX)
        options["firefox_user_prefs"] = {**MOUSE, **preferences}
    return options


def clear_storage(page: Page, browser: str, origins: list[str]) -> None:
    """Delete what pages of these origins have stored, but not what the browser has cached."""
    if browser == "chromium":
        devtools = page.context.new_cdp_session(page)
        for origin in origins:
            devtools.send(
                "Storage.clearDataForOrigin", {"origin": origin, "storageTypes": STORAGE_TYPES}
            )
        devtools.detach()
        return
    for origin in origins:
        page.goto(f"{origin}/licences.txt")
        page.evaluate(CLEAR_STORAGE)
    page.goto("about:blank")
