"""Twelve members have one list: four windows, and eight members without a browser."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import TIMEOUT
from tests.browser.cluster.window import Window
from wraft.core import name_of

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.mixed.headless import Headless
    from tests.browser.site import Site

SAFE = "Saved on 3 servers. You can close this page."


def wait_for_voters(member: Headless, names: set[str]) -> list[str]:
    """Wait until all three voters have one of these names; return theirs."""
    end = time.monotonic() + TIMEOUT / 1000
    while True:
        found = [name_of(voter) for voter in member.status.get("voters", ())]
        if len(found) == 3 and {*found} <= names:
            return found
        assert time.monotonic() < end, found


@pytest.mark.nightly
def test_twelve_members_share_a_list_and_replace_a_voter_that_dies(
    windows: list[Window],
    headless: Callable[[str], Headless],
    context: BrowserContext,
    introduced: Site,
) -> None:
    windows = [*windows, Window(context, introduced.origins[3])]
    first, *others = windows
    first.start_cluster()
    for window in others:
        window.open(first.fragment)
    processes = {name: headless(name) for name in (f"process-{number}" for number in range(8))}
    for name, process in processes.items():
        process.start(first.page.url, "--name", name)
    for window in windows:
        expect(window.by_id("members")).to_have_text("3 voters, 9 learners")

    titles = [f"from window {number}" for number in range(4)]
    for window, title in zip(windows, titles, strict=True):
        window.add(title)
    # They stay longer than windows, so only they vote.
    voters = wait_for_voters(processes["process-0"], {*processes})
    processes.pop(voters[0]).kill()
    windows[3].add("without one of the voters")
    wait_for_voters(next(iter(processes.values())), {*processes})
    for window in windows:
        window.expect_titles(*titles, "without one of the voters")
        expect(window.by_id("saving")).to_have_text(SAFE)
    assert windows[3].errors == []
