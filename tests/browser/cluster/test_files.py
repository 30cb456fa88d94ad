"""People save a list as a file, and open that as a new list."""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.page_scripts import stored

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window


OVERFLOWING = """() => [...document.querySelectorAll("html, dialog[open]")]
    .filter(one => one.scrollWidth > one.clientWidth).map(one => one.tagName)"""


@pytest.mark.nightly
@pytest.mark.both
@pytest.mark.parametrize("durability", ["disk", "browser"])
def test_a_saved_file_opens_as_a_new_list_that_others_can_join(
    windows: list[Window], durability: str, tmp_path: Path
) -> None:
    first, second, _ = windows
    first.start_cluster()
    first.add("Käse")
    first.add("milk")
    first.by_id("panel-toggle").click()
    first.picture("details")
    text, old = first.save_file("save-file"), first.fragment
    (file := tmp_path / "list.json").write_text(text, encoding="utf-8")
    assert '"title": "Käse"' in text
    assert old[1:33] not in text

    first.choose("overview")
    first.by_id("options").click()
    first.by_id(f"durability-{durability}").check()
    first.picture("overview")
    first.open_file(file)
    first.expect_titles("Käse", "milk")
    first.picture("opened")
    assert first.fragment != old
    first.reload()
    first.wait_for("running")
    second.open(first.fragment)
    second.expect_titles("Käse", "milk")
    second.add("bread")
    first.expect_titles("Käse", "milk", "bread")


def test_a_bad_file_gets_a_sentence_and_changes_nothing(
    windows: list[Window], tmp_path: Path
) -> None:
    window = windows[0]
    window.open("#overview")
    window.by_id("options").click()
    window.by_id("durability-browser").check()
    before = stored(window.page)

    def saved(app: str, **state: object) -> bytes:
        return json.dumps({"app": app, "release": 0, "state": state}).encode()

    for content, sentence in (
        (b"\x89PNG\xff\x00", "is not UTF-8 text"),
        (b"", "“list.json” was not opened. This file is empty."),
        (b'\xef\xbb\xbf{"app": "todo",}', "line 1, column 16"),
        (saved("booking"), "belongs to another app, “booking”"),
        (b"[" * 100_000, "was not saved by this page"),
        (saved("todo", todos=5, name=""), "is damaged"),
        (saved("todo", todos={}, name="x" * 12_000_000), "cannot store this file"),
    ):
        (file := tmp_path / "list.json").write_bytes(content)
        window.open_file(file)
        expect(window.by_id("message")).to_contain_text(sentence)
        expect(window.by_id("message")).to_contain_text("Nothing was changed.")
        assert stored(window.page) == before


def test_the_text_of_others_stays_text_and_fits_a_phone(
    windows: list[Window], tmp_path: Path
) -> None:
    window, text = windows[0], "<img src=x>" + "W" * 400
    state = {"name": text, "todos": {'"]': {"title": text, "completed": False}}}
    file = tmp_path / "list.json"
    file.write_text(json.dumps({"app": "todo", "release": 0, "state": state}))
    window.open("#overview")
    window.page.set_viewport_size({"width": 390, "height": 700})
    window.open_file(file)
    window.expect_titles(text)
    for button in ("overview", "delete", "cancel"):
        assert window.page.locator("img[src=x]").count() == 0
        assert window.page.evaluate(OVERFLOWING) == []
        if button == "overview":
            window.choose(button)
        else:
            window.by_id(button).click()
        window.wait_for("overview")


TOMORROW = "const { now } = Date; Date.now = () => now() + 24 * 3600 * 1000;"


@pytest.mark.nightly
@pytest.mark.both
def test_yesterdays_items_are_added_again_or_restored_as_a_new_list(windows: list[Window]) -> None:
    window = windows[0]
    window.start_cluster()
    window.add("Käse")
    window.wait_until_stored()
    window.reload()
    window.wait_for("running")
    window.add("milk")
    window.wait_until_stored()
    link = window.fragment
    window.close()
    window.open(link, script=TOMORROW)
    window.wait_for("running")
    # Any other change before the deletions would make the page keep a third version.
    for rest in ["milk"], []:
        window.page.locator(".destroy").first.dispatch_event("click")
        window.expect_titles(*rest)
    window.add("bread")
    window.choose("earlier-versions")
    expect(window.by_id("restore-version")).to_have_count(2)
    for width, scheme in SHAPES:
        assert violations(window.page, width, scheme) == []
    assert window.page.evaluate(OVERFLOWING) == []
    window.page.set_viewport_size({"width": 390, "height": 844})
    window.page.emulate_media(color_scheme="light")
    window.picture("versions")
    window.by_id("add-version").first.click()
    expect(window.by_id("question-text")).to_contain_text("“Käse”, “milk”")
    window.by_id("confirm").click()
    window.expect_titles("bread", "Käse", "milk")

    window.choose("earlier-versions")
    window.by_id("restore-version").first.click()
    window.picture("restore")
    window.by_id("confirm").click()
    window.expect_titles("Käse", "milk")
    window.wait_for("running")
    assert window.fragment != link
    window.add("tea")
    window.picture("restored")
    window.page.go_back(wait_until="commit")
    window.expect_titles("bread", "Käse", "milk")
