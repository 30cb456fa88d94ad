"""Collects errors of pages, so that they fail the test."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from playwright.sync_api import ConsoleMessage, Error, Page


def collect_errors(page: Page, errors: list[str]) -> None:
    """Add errors that the page logs or does not catch from now on to `errors`."""

    def add(text: str) -> None:
        # Browsers log an error when a WebSocket to an introducer fails. Firefox also logs each
        # attempt to connect that fails, as one to a closed window does. Members try again.
        if "ws://" not in text and not text.startswith("ICE failed"):
            errors.append(text)

    def on_console(message: ConsoleMessage) -> None:
        if message.type == "error":
            add(message.text)

    def on_error(error: Error) -> None:
        add(str(error))

    page.on("console", on_console)
    page.on("pageerror", on_error)
