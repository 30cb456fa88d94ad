"""The expenses example, which has a component library, a router and no status bar."""

import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Locator, expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.keepers import Keeper
from tests.browser.cluster.window import Window
from tests.browser.shell.conftest import python_held
from tests.browser.site import Site, serve
from tools.harness.repository import ROOT
from tools.harness.site import build_site

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

CONFTEST = """import pytest

@pytest.fixture(scope="session")
def browser_type_launch_args():
    return {!r}
"""


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("example") / "expenses"
    generated = shutil.ignore_patterns("node_modules", "dist", "site")
    return shutil.copytree(ROOT / "examples/expenses", folder, ignore=generated)


@pytest.fixture(scope="module")
def built(project: Path) -> Path:
    return build_site(project / "site", str(project))


@pytest.fixture
def keeper(tmp_path: Path) -> Iterator[Keeper]:
    keeper = Keeper(tmp_path / "keeper")
    keeper.start()
    yield keeper
    keeper.process.kill()


@pytest.fixture
def site(built: Path, keeper: Keeper, tmp_path: Path) -> Iterator[Site]:
    with serve(shutil.copytree(built, tmp_path / "site")) as site:
        site.settings(introducer=keeper.process.page_url, keepers=[keeper.process.page_keeper_url])
        yield site


class Phone(Window):
    def __init__(self, context: BrowserContext, origin: str, fragment: str = "") -> None:
        super().__init__(context, origin, "expenses")
        self.open(fragment)
        self.page.set_viewport_size({"width": 360, "height": 800})
        self.wait_for("running")

    @property
    def rows(self) -> Locator:
        return self.by_id("app-root").get_by_role("listitem")

    def button(self, name: str) -> Locator:
        return self.by_id("app-root").get_by_role("button", name=name)

    def go_to(self, tab: str) -> None:
        self.page.get_by_role("link", name=tab).click()

    def pay(self, title: str, amount: str) -> None:
        self.page.get_by_label("What for").fill(title)
        self.page.get_by_label("Amount").fill(amount)
        self.button("Add").click()

    def give_name(self, name: str) -> None:
        self.by_id("own-name").fill(name)
        self.by_id("save-person").click()


def test_friends_split_costs_and_one_deletes_hers_on_a_second_device(
    context: BrowserContext, site: Site
) -> None:
    ann = Phone(context, site.origins[0])
    ann.pay("Groceries", "a lot")
    ann.give_name("Ann")
    amount = ann.page.get_by_label("Amount")
    expect(amount).to_have_accessible_description("Enter an amount such as 12.50.")
    expect(amount).to_have_value("a lot")
    ann.picture("refused")
    assert ann.by_id("message").is_hidden()
    ann.pay("Groceries", "40.01")
    expect(ann.page.locator("header [role=status]")).to_contain_text("Saved on a server")

    ben = Phone(context, site.origins[1], ann.fragment)
    ben.give_name("Ben")
    ann.go_to("Balances")
    expect(ann.rows).to_contain_text(["gets back €20.00", "owes €20.00"])
    ann.go_to("Expenses")
    ben.pay("Ferry tickets", "18")
    expect(ben.rows).to_contain_text(["Paid by Ben", "Paid by Ann"])
    expect(ben.button("Delete")).to_have_accessible_name("Delete Ferry tickets")
    ben.go_to("Balances")
    expect(ben.rows).to_contain_text(["gets back €11.00", "owes €11.00"])
    ben.picture("balances")
    problems = []
    for width, scheme in SHAPES:
        ann.page.emulate_media(color_scheme="dark" if scheme == "dark" else "light")
        # Mantine changes its background only in a later frame.
        expect(ann.page.locator("html")).to_have_attribute("data-mantine-color-scheme", scheme)
        problems += violations(ann.page, width, scheme)
        ann.picture(f"{width}-{scheme}")

    second = Phone(context, site.origins[2], ann.fragment)
    second.by_id("known-person").filter(has_text="Ann").click()
    second.by_id("confirm-person").click()
    ann.by_id("answer-request").click()
    ann.by_id("typed-code").fill(second.by_id("request-code").inner_text())
    ann.by_id("allow-request").click()
    second.button("Delete Groceries").click()
    expect(ben.rows).to_contain_text(["owes €9.00", "gets back €9.00"])

    ann.button("Invite").click()
    ann.picture("invite")
    ann.by_id("close-invite").click()
    ann.button("Menu").click()
    expect(ann.page.get_by_role("link", name="Your groups")).to_be_visible()
    ann.picture("menu")
    with python_held(ann.page):
        ann.reload()
        expect(ann.rows).to_contain_text(["Ferry tickets"])
        ann.picture("opening")
        ann.pay("Coffee", "3")
    expect(ben.rows).to_contain_text(["owes €7.50", "gets back €7.50"])
    expect(amount).to_have_value("")
    assert problems == []
    assert ann.errors + ben.errors + second.errors == []


def test_the_site_opens_the_app_and_no_redirect_traps_back(
    context: BrowserContext, site: Site
) -> None:
    page = context.new_page()
    page.goto(before := f"{site.origins[0]}/site.json")
    page.goto(site.origins[0], wait_until="commit")
    expect(page).to_have_url(re.compile(r"/expenses/.*#\w+/expenses$"))
    page.get_by_role("link", name="Balances").click()
    expect(page.get_by_text("split equally")).to_be_visible()
    page.go_back()
    expect(page.get_by_text("in total")).to_be_visible()
    page.go_back()
    expect(page).to_have_url(before)


def test_a_lazy_route_shows_pending_changes_when_a_first_visit_goes_offline(
    browser_with_workers: BrowserContext, site: Site, keeper: Keeper, tmp_path: Path
) -> None:
    ann = Phone(browser_with_workers, site.origins[0])
    ann.pay("Groceries", "40")
    ann.give_name("Ann")
    expect(ann.page.locator("header [role=status]")).to_contain_text("Saved on a server")
    ann.page.wait_for_function("() => navigator.serviceWorker.controller")
    keeper.process.kill()
    site.folder.rename(tmp_path / "away")
    browser_with_workers.set_offline(True)
    ann.pay("Taxi", "2")
    expect(ann.by_id("saving-warning")).to_be_visible()
    ann.picture("offline")
    ann.go_to("Balances")  # The click fails if the warning covers the tabs.
    expect(ann.page.get_by_text("€42.00, split equally")).to_be_visible()


@pytest.mark.only_browser("chromium")  # The example's tests launch Chromium.
def test_the_tests_of_the_example_pass(
    project: Path, browser_type_launch_args: dict[str, Any]
) -> None:
    (project / "conftest.py").write_text(CONFTEST.format(browser_type_launch_args))
    subprocess.run([sys.executable, "-m", "pytest"], cwd=project, check=True)
