"""A browser that has used the site of an earlier commit continues with that of the checkout."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.keepers import Keeper
from tests.browser.cluster.window import Window, link_to_view
from tests.browser.killable import KillableBrowser
from tests.browser.site import build_todo, serve
from tools.harness.upgrade import STORED, old_version

# The test may have to install the old version, and builds both sites.
pytestmark = [pytest.mark.nightly, pytest.mark.timeout(1200)]


@pytest.fixture
def keeper(tmp_path: Path) -> Iterator[Keeper]:
    keeper = Keeper(tmp_path / "keeper")
    yield keeper
    keeper.process.kill()


@pytest.fixture
def restartable(browser_type, browser_type_launch_args, tmp_path) -> Iterator[KillableBrowser]:
    """A browser that runs service workers, and keeps its profile between launches."""
    launch = browser_type.launch_persistent_context
    browser = KillableBrowser(lambda: launch(tmp_path / "profile", **browser_type_launch_args))
    yield browser
    browser.kill()


def version_of(site: Path) -> str:
    return re.search(r"raft-end-(\w+)", (site / "todo/index.html").read_text(encoding="utf-8"))[1]


def expect_running(window: Window, site: Path) -> None:
    """Wait until the window runs the code of this site."""
    page = window.page.locator(f'html[data-version="{version_of(site)}"][data-raft=running]')
    expect(page).to_be_attached()


def make_list(window: Window, site: Path, kind: str, title: str) -> str:
    """Make a list with one item, and return the fragment of its link."""
    window.open(f"#new-{kind}")
    expect_running(window, site)
    window.add(title)
    window.wait_until_stored()
    return window.fragment


def choose_name(window: Window, name: str) -> None:
    window.by_id("own-person").click()
    window.by_id("own-name").fill(name)
    window.by_id("save-person").click()


def owner_link(window: Window) -> str:
    window.choose("for-owners")
    link = window.by_id("owner-link").input_value()
    window.by_id("close-owner-link").click()
    return link


@pytest.mark.parametrize("commit", STORED, ids=lambda commit: commit[:8])
def test_a_profile_keeps_its_lists_its_pending_change_and_its_rights(
    restartable: KillableBrowser, keeper: Keeper, tmp_path: Path, commit: str
) -> None:
    old = old_version(commit)
    old_site, new_site = old.site(), build_todo()
    assert version_of(old_site) != version_of(new_site)
    deployed = tmp_path / "site"
    deployed.symlink_to(old_site)
    with old.selected():
        keeper.start()
    assert old.runs_in(keeper.process.pid)

    with serve(deployed) as site:
        server = keeper.process
        site.settings(introducer=server.page_url, keepers=[server.page_keeper_url], kind="kept")
        ann = Window(restartable.launch(), site.origins[0])
        private_link = make_list(ann, old_site, "devices", "Diary")
        ann.close()
        link = make_list(ann, old_site, "kept", "Milk")
        choose_name(ann, "Ann Smith")
        expect(ann.by_id("saving")).to_contain_text("Saved on a server.")
        view_link, old_owner_link = link_to_view(ann), owner_link(ann)
        ann.page.evaluate("navigator.serviceWorker.ready.then(Boolean)")
        server.kill()
        expect(ann.by_id("saving")).to_contain_text("Changes wait here.")
        ann.type("Bread")
        expect(ann.pending).to_have_count(1)
        ann.close()
        restartable.close()

        deployed.unlink()
        deployed.symlink_to(new_site)
        ann.reopen(restartable.launch(), link)
        expect_running(ann, old_site)  # Only the installed service worker still has it.
        ann.reload()
        expect_running(ann, new_site)
        expect(ann.items).to_have_text(["Milk", "Bread"])
        expect(ann.pending.locator("label")).to_have_text(["Bread"])
        ann.close()

        keeper.start()
        assert not old.runs_in(server.pid)
        bob, viewer = (Window(restartable.context, origin) for origin in site.origins[1:3])
        bob.open(link)
        bob.expect_titles("Milk")  # Only the keeper can give him the list.
        ann.open(link)
        viewer.open(view_link)
        for window in ann, bob, viewer:
            window.expect_titles("Milk", "Bread")
        expect(bob.by_id("others-here").get_by_label("Ann Smith")).to_be_visible()
        assert owner_link(ann) == old_owner_link
        ann.close()

        ann.open(private_link)
        expect_running(ann, new_site)
        ann.add("Letter")
        ann.expect_titles("Diary", "Letter")
        assert [error for window in (ann, bob, viewer) for error in window.errors] == []
