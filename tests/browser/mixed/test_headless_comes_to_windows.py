"""A headless member joins a cluster that a window has started."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.mixed.headless import Headless

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window


@pytest.fixture
def member_and_windows(
    headless: Callable[[str], Headless], windows: list[Window]
) -> tuple[Headless, list[Window]]:
    """A window that started the cluster, and a window and a headless member that took the vote."""
    windows = windows[:2]
    one, two = windows
    link = next(link for link in one.start_cluster() if link.startswith(two.origin))
    two.follow(link)
    member = headless("member")
    member.start(link)
    for window in windows:
        window.wait_for("running")
        window.by_id("invite").click()
        expect(window.by_id("process-here")).to_contain_text("is here and keeps this list")
        window.by_id("close-invite").click()
    member.wait_for(role="leader", settled=True)
    return member, windows


def test_the_command_of_the_invitation_starts_a_member_that_keeps_the_list(
    windows: list[Window], tmp_path: Path
) -> None:
    window, other, _ = windows
    window.start_cluster()
    window.add("kept")
    window.by_id("invite").click()
    window.by_id("invite-options").click()
    window.by_id("always-there").click()
    command = window.by_id("keep-command").inner_text()
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    process = subprocess.Popen(
        ["/bin/sh", "-c", f"exec env {command}"], cwd=tmp_path, env={**os.environ, "PATH": path}
    )
    try:
        expect(window.by_id("process-here")).to_have_text(
            "A computer that stays on is here and keeps this list."
        )
        fragment = window.fragment
        window.close()
        other.open(fragment)
        other.expect_titles("kept")
    finally:
        process.terminate()
        process.wait()


@pytest.mark.nightly
@pytest.mark.both
def test_a_newcomer_reads_and_writes_after_two_windows_have_crashed_together(
    member_and_windows: tuple[Headless, list[Window]], windows: list[Window]
) -> None:
    member, (one, two) = member_and_windows
    newcomer, fragment = windows[2], one.fragment
    one.add("from a window")
    member.add(1, "from the process")
    two.expect_titles("from a window", "from the process")
    assert member.status["voters"] == [member.status["node_id"]]
    two.picture("together")
    one.kill()
    two.kill()
    newcomer.open(fragment)
    newcomer.add("from the newcomer")
    newcomer.expect_titles("from a window", "from the process", "from the newcomer")
    newcomer.picture("newcomer")


def test_a_headless_member_keeps_the_list_while_all_windows_are_closed(
    member_and_windows: tuple[Headless, list[Window]],
) -> None:
    member, (one, two) = member_and_windows
    one.add("kept")
    fragment = one.fragment
    one.close()
    member.add(1, "while one is closed")
    two.close()
    member.add(2, "while all are closed")
    for window in (one, two):
        window.open(fragment)
    for window in (one, two):
        window.wait_for("running")
        window.expect_titles("kept", "while one is closed", "while all are closed")
