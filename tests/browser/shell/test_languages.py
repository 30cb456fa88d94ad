"""A page speaks the browser's language or the chosen one, even without a network."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserType, Page, expect

from tests.browser.browsers import TIMEOUT
from tests.browser.javascript.projects import edit
from tests.browser.shell.conftest import until, wait_for
from tests.browser.site import serve
from tests.compatibility.kept import kept
from tools.harness.repository import ROOT
from tools.harness.site import build_site, release
from wraft.web._tools.cli import create_app

GERMAN = """
msgid "Notes"
msgstr "Notizen"

msgid "Something new"
msgstr "Etwas Neues"

msgid "{n} note"
msgid_plural "{n} notes"
msgstr[0] "{n} Notiz"
msgstr[1] "{n} Notizen"

msgctxt "wraft"
msgid "Opening…"
msgstr "Wird geöffnet …"
"""
FRENCH = 'msgid "Something new"\nmsgstr "Du nouveau"\n'
NOTE_FIRST_PAINT = """requestAnimationFrame(function note() {
    window.firstText = document.querySelector("[data-screen=loading] p")?.textContent;
    if (!firstText) requestAnimationFrame(note);
})"""


@pytest.fixture
def app() -> Iterator[Path]:
    """A new app in three languages. It is in the repository, to share its build cache."""
    folder = ROOT / "build/new-apps" / f"{os.getpid()}-languages" / "notes"
    create_app(folder)
    edit(folder / "src/notes/page.py", '"Something new"', '_("Something new")')
    edit(folder / "src/notes/page.py", "as h\n", "as h\nfrom wraft.web.i18n import _, ngettext\n")
    count = 'h.h2(ngettext("{n} note", "{n} notes", len(state.items))), '
    edit(folder / "src/notes/page.py", "h.form(", f"{count}h.form(")
    (folder / "locales").mkdir()
    (folder / "locales/de.po").write_text(GERMAN, encoding="utf-8")
    (folder / "locales/fr.po").write_text(FRENCH, encoding="utf-8")
    release(folder)
    yield folder
    shutil.rmtree(folder.parent)


@pytest.fixture
def german(browser_type: BrowserType, browser_type_launch_args: dict[str, Any]) -> Iterator[Page]:
    launch = browser_type.launch_persistent_context
    with launch("", locale="de-DE", **browser_type_launch_args) as context:
        context.set_default_timeout(TIMEOUT)
        yield context.new_page()


def choose(page: Page, name: str) -> None:
    page.get_by_test_id("panel-toggle").click()
    if not (button := page.get_by_role("button", name=name)).is_visible():
        page.get_by_test_id("languages").click()
    button.click()


def test_a_language_lasts_from_the_first_paint_through_an_update_and_going_offline(
    app: Path, german: Page
) -> None:
    page, folder = german, build_site(app.parent / "site", str(app))
    page.add_init_script(NOTE_FIRST_PAINT)
    with serve(folder) as site:
        site.settings(target_size=1)
        page.goto(site.url(app="notes"), wait_until="commit")
        wait_for(page, "running")
        assert page.evaluate("firstText") == "Wird geöffnet …"
        expect(page.locator("html")).to_have_attribute("lang", "de")
        expect(page).to_have_title("Notizen")
        page.get_by_label("Etwas Neues").fill("Milch")
        page.evaluate("navigator.serviceWorker.ready.then(() => {})")

        edit(app / "locales/de.po", "Etwas Neues", "Ein Eintrag")
        build_site(folder, str(app))
        page.evaluate("dispatchEvent(new Event('online'))")
        until(page, page.get_by_test_id("update").is_visible)

    choose(page, "Français")
    expect(page.locator(".messages")).to_contain_text("Français")
    choose(page, "English")
    expect(page.get_by_label("Something new")).to_have_value("Milch")
    expect(page.locator("html")).to_have_attribute("lang", "en")
    assert page.evaluate("({...localStorage})").items() >= kept("language-choice.json").items()
    choose(page, "Deutsch")
    expect(page.get_by_label("Ein Eintrag")).to_have_value("Milch")
    expect(page.get_by_role("heading", name="0 Notizen")).to_be_visible()
