"""What people do in a window of the booking app."""

from __future__ import annotations

from tests.browser.cluster.window import Window


def add(window: Window, label: str) -> None:
    """Add a slot, as people do."""
    window.page.get_by_label("New slot").fill(label)
    window.page.get_by_label("New slot").press("Enter")


def take(window: Window, label: str, name: str) -> None:
    """Take a first slot, which asks for a name."""
    window.page.get_by_role("button", name=f"Take: {label}").click()
    window.by_id("own-name").fill(name)
    window.by_id("save-person").click()
