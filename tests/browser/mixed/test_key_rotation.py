"""A window has one key. While servers have two, links with either key work."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

import pytest

from tests.browser.cluster.window import Window
from tests.browser.mixed.headless import Headless, new_cluster_key

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.site import Site


@pytest.mark.nightly
def test_a_window_comes_back_with_the_new_key(
    context: BrowserContext, introduced: Site, headless: Callable[[str], Headless]
) -> None:
    server, old, new = headless("server"), new_cluster_key(), new_cluster_key()
    server.start(old, "--target-size", "1")
    server.wait_for(voters=[])
    server.command("init")
    server.add(1, "before")
    window = Window(context, introduced.origins[0])
    window.open(f"#{old}/")
    window.expect_titles("before")

    server.stop()
    server.start(f"{old}\n{new}", "--target-size", "1")
    server.wait_for(settled=True)
    server.add(2, "both")
    window.expect_titles("before", "both")
    window.close()
    server.stop()
    server.start(new, "--target-size", "1")
    server.wait_for(settled=True)
    server.add(3, "after")
    window.open(f"#{new}/")
    window.expect_titles("before", "both", "after")
