"""A window cannot follow `wraft key rotate`. The command names a way, and that way works."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.browser.cluster.window import Window
from tests.browser.mixed.headless import Headless, new_cluster_key
from tests.waiting import wait_until

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.site import Site


@pytest.mark.nightly
def test_a_window_is_closed_and_comes_back_with_the_new_key(
    context: BrowserContext, introduced: Site, headless: Callable[[str], Headless], tmp_path: Path
) -> None:
    server, old, file = headless("server"), new_cluster_key(), tmp_path / "new.key"
    server.start(old, "--target-size", "1")
    server.wait_for(voters=[])
    server.command("init")
    server.add(1, "before")
    window = Window(context, introduced.origins[0])
    window.open(f"#{old}/")
    window.expect_titles("before")
    member = window.fact("node-id")
    server.wait_for(learners=[member])

    rotate = ("key", "rotate", "--out", str(file), "--wait", "0.1")
    assert f"{member} is a browser window" in server.run(*rotate).stderr
    window.close()
    wait_until(lambda: not server.status["connected"])
    assert server.command(*rotate)["members"] == [server.status["node_id"]]
    server.add(2, "after")
    window.open(f"#{file.read_text().strip()}/")
    window.expect_titles("before", "after")
