"""A view in a real DOM: what survives a change, and what handlers get."""

from __future__ import annotations

import json
import random
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.console import collect_errors
from tests.browser.page_scripts import TRANSLATE
from tests.browser.site import Site

pytestmark = pytest.mark.both

PAGE = """<!doctype html><title>view</title><div></div><script type="module">
import { startPython } from "/python.mjs";
import { mount } from "/VIEW";
window.python = await startPython("/empty.py");
python.registerJsModule("wraft_view", { mount });
window.source = await (await fetch("/view_page.py")).text();
document.title = "ready";
</script>"""


RANDOM_TRANSLATED_VIEWS = """async (script) => {
    const { mount } = await import(script);
    const [translated, plain] = [document.body, document.createDocumentFragment()].map(
        (parent) => parent.appendChild(document.createElement("div")));
    const shows = [translated, plain].map((root) => mount(root, () => {}));
    let seed = 1;
    const below = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
    const children = (depth) => Array.from({ length: below(4) }, (_, place) => [
        () => null,
        () => "abc"[below(3)],
        () => "text",
        () => children(depth - 1),
        () => ({ tag: "bi"[below(2)], props: {}, children: children(depth - 1) }),
        () => ({ tag: "u", key: `${place}${below(2)}`, props: {}, children: children(depth - 1) }),
    ][below(depth ? 6 : 3)]());
    try {
        for (let round = 0; round < 2000; round++) {
            const json = JSON.stringify([[], children(3)]);
            for (const show of shows) show(json);
            await null;  // the translator's turn
            const before = [...translated.querySelectorAll(":scope > :not(font) font")];
            shows[0](json);
            const html = translated.innerHTML.replace(/<.?font>|[«»]/g, "");
            if (html !== plain.innerHTML) return `${round}: ${html} is not ${plain.innerHTML}`;
            if (!before.every((n) => n.isConnected)) return `${round}: a translation was lost`;
        }
    } finally {
        translator.disconnect();
        translated.remove();
    }
}"""


@pytest.fixture(scope="module")
def python_page(profile: BrowserContext, served: Site) -> Iterator[Page]:
    script = next(served.folder.glob("static/*/view.mjs")).relative_to(served.folder)
    served.add("/view.html", PAGE.replace("VIEW", script.as_posix()))
    served.add("/empty.py", "import json")
    served.add("/view_page.py", Path(__file__).with_name("view_page.py").read_text())
    page = profile.new_page()
    errors: list[str] = []
    collect_errors(page, errors)
    page.goto(f"{served.origins[0]}/view.html")
    page.wait_for_function("document.title === 'ready'")
    yield page
    page.close()
    assert errors == []


@pytest.fixture
def page(python_page: Page) -> Page:
    """The view of `view_page.py`, mounted anew."""
    python_page.evaluate("python.runPython(source)")
    return python_page


def change(page: Page, **values: object) -> None:
    page.evaluate("code => python.runPython(code)", f"change(**{values!r}); page.refresh()")


def calls(page: Page) -> Any:
    return json.loads(page.evaluate("python.runPython('json.dumps(calls)')"))


@pytest.mark.parametrize("moves", ["moveBefore", "insertBefore"])
def test_focus_selection_and_text_survive_when_rows_come_go_and_move(
    page: Page, moves: str
) -> None:
    if moves == "insertBefore":
        page.evaluate("document.querySelector('ul').moveBefore = undefined")
    field = page.get_by_label("b", exact=True)
    field.fill("half typed")
    field.evaluate("field => field.setSelectionRange(2, 4)")
    for rows in ("xabc", "bc", "cdeb", "bcde", "edcb"):
        change(page, rows=list(rows), editing=False)
        expect(page.get_by_role("listitem")).to_have_text(list(rows))
        expect(field).to_be_focused()
    assert field.evaluate("f => [f.value, f.selectionStart, f.selectionEnd]") == [
        "half typed",
        2,
        4,
    ]
    change(page, rows=["a"])
    page.get_by_role("button", name="a", exact=True).click()
    assert calls(page) == ["a"], "a row that comes back has its handler"


@pytest.mark.parametrize("moves", ["moveBefore", "insertBefore"])
def test_rows_of_a_grouped_list_keep_their_nodes_in_any_order(page: Page, moves: str) -> None:
    page.evaluate("() => { window.moveBefore = Element.prototype.moveBefore }")
    if moves == "insertBefore":
        page.evaluate("delete Element.prototype.moveBefore")
    change(page, grouped=True)
    field = page.get_by_label("b", exact=True)
    field.fill("half typed")
    field.evaluate("field => field.setSelectionRange(2, 4)")
    many = [str(number) for number in range(200)]
    orders = [["b", *many], [*many, "b"], [*many[50:], "b", *many[:50]], ["7", "b", "150"]]
    orders += [random.Random(size).sample(["b", *many[:size]], size + 1) for size in (200, 99, 150)]
    for rows in orders:
        change(page, rows=rows)
        assert page.locator("ul li").all_text_contents() == rows
        sizes = page.locator("ul > div").evaluate_all("all => all.map(one => one.children.length)")
        assert 0 < min(sizes) <= max(sizes) < 64
        expect(field).to_be_focused()
    page.evaluate("() => { Element.prototype.moveBefore = moveBefore }")
    kept = field.evaluate("f => [f.value, f.selectionStart, f.selectionEnd]")
    assert kept == ["half typed", 2, 4]
    change(page, rows=["a", "b"], grouped=False)
    assert page.locator("ul > *").all_text_contents() == ["a", "b"]


def test_a_field_follows_the_state_unless_it_has_an_edit(page: Page) -> None:
    title = page.get_by_label("Title")
    title.focus()
    change(page, title="Trip")
    expect(title).to_have_value("Trip")
    title.press("End")
    title.press_sequentially(" to")
    change(page, title="Party")
    expect(title).to_have_value("Trip to")
    title.press("Tab")
    assert calls(page) == ["Trip to"]
    expect(title).to_have_value("Party")  # the handler has not taken the edit


def test_after_a_failure_typed_text_stays_and_a_checkbox_goes_back(page: Page) -> None:
    page.get_by_label("Long").press_sequentially("my text")
    page.keyboard.press("Tab")
    page.get_by_label("Stuck").click()
    change(page, title="Drawn again")
    assert len(calls(page)) == 2
    expect(page.get_by_label("Long")).to_have_value("my text")
    expect(page.get_by_label("Stuck")).not_to_be_checked()


def test_a_handler_decides_what_its_field_shows(page: Page) -> None:
    page.get_by_label("Echo").press_sequentially("abc")
    expect(page.get_by_label("Echo")).to_have_value("ABC")
    page.get_by_label("Done").click()
    assert calls(page) == [True]
    expect(page.get_by_label("Done")).not_to_be_checked()
    change(page, done=True)
    expect(page.get_by_label("Done")).to_be_checked()


def test_a_form_gives_its_fields_and_is_reset(page: Page) -> None:
    page.get_by_label("Text").fill("milk")
    page.get_by_role("spinbutton").press("ArrowUp")
    page.get_by_role("button", name="Add").click()
    assert calls(page) == [{"text": "milk", "count": 3, "urgent": False, "how": "add"}]
    expect(page.get_by_label("Text")).to_have_value("")
    expect(page.get_by_role("spinbutton")).to_have_value("2")


def test_a_form_that_is_refused_gets_its_text_back(page: Page) -> None:
    page.get_by_label("Text").fill("milk")
    page.get_by_role("button", name="Other").click()
    page.wait_for_function("python.runPython('len(calls)') === 2")
    expect(page.get_by_label("Text")).to_have_value("milk")


def test_a_form_that_replaces_another_shows_what_the_view_says(page: Page) -> None:
    page.get_by_label("Name").fill("Ann")
    page.keyboard.press("Enter")
    expect(page.get_by_label("For all")).to_be_checked()
    page.get_by_label("Amount").fill("12")
    change(page, joined=False)
    expect(page.get_by_label("Name")).to_have_value("")


def test_a_form_gives_types_and_lists_and_keeps_its_entries(page: Page) -> None:
    change(page, joined=True)
    amount = page.get_by_label("Amount")
    page.get_by_label("For off").uncheck()
    amount.fill("x")
    page.get_by_role("button", name="Share").click()
    assert amount.evaluate("field => field.validationMessage") == "Enter a whole number."
    expect(amount).to_be_focused()
    amount.fill("12")
    page.get_by_role("button", name="Share").click()
    page.wait_for_function("python.runPython('len(calls)') === 2")
    assert calls(page)[0] == {"amount": 12, "people": ["on", "all"], "how": "other"}
    expect(amount).to_have_value("12")
    expect(page.get_by_label("For off")).not_to_be_checked()


def test_what_a_form_gives_can_be_given_back(page: Page) -> None:
    page.evaluate("python.runPython('plan(); page.refresh()')")
    day, seats, save = (
        page.get_by_label("Day"),
        page.get_by_label("Seats"),
        page.get_by_text("Save trip"),
    )
    save.click()
    assert calls(page) == [["0026-01-02", "09:30:00", "2026-03-04 18:00:00", [2, 10]]]
    expect(day).to_have_value("0026-01-02")
    expect(seats).to_have_values(["2", "10"])
    page.evaluate("python.runPython('state.trip.update(day=None, seats=[1]); page.refresh()')")
    expect(day).to_have_value("")
    expect(seats).to_have_values(["1"])
    seats.select_option(["1", "10"])
    change(page, title="Drawn again")
    save.click()
    assert calls(page)[1] == ["None", "09:30:00", "2026-03-04 18:00:00", [1, 10]]


@pytest.mark.only_browser("chromium")  # A test cannot compose text in Firefox.
def test_an_input_method_is_not_disturbed(page: Page) -> None:
    page.get_by_label("Echo").focus()
    keyboard = page.context.new_cdp_session(page)
    for text in ("k", "ka"):
        composition = {"text": text, "selectionStart": len(text), "selectionEnd": len(text)}
        keyboard.send("Input.imeSetComposition", composition)
        change(page, echo="by another person")
        expect(page.get_by_label("Echo")).to_have_value(text)
    keyboard.send("Input.insertText", {"text": "か"})
    expect(page.get_by_label("Echo")).to_have_value("か")


def test_a_field_that_appears_gets_the_focus_and_goes_without_a_blur(page: Page) -> None:
    page.get_by_label("Text").fill("stays")
    page.get_by_role("button", name="Edit").click()
    expect(page.get_by_label("Editor")).to_be_focused()
    page.keyboard.type("x")
    change(page, title="Trip")
    expect(page.get_by_label("Editor")).to_have_value("x")
    page.keyboard.press("Escape")
    expect(page.get_by_label("Editor")).to_be_hidden()
    expect(page.get_by_label("Text")).to_have_value("stays")
    assert calls(page) == [True], "mounted once, in the page"


def test_a_dialog_takes_the_focus_and_gives_it_back(page: Page) -> None:
    ask = page.get_by_role("button", name="Ask")
    for by_escape in True, False:
        ask.press("Enter")
        expect(page.locator("dialog:modal").get_by_text("No")).to_be_focused()
        if by_escape:
            page.keyboard.press("Escape")
        else:
            change(page, asking=False)
        change(page, title="Drawn again")
        expect(page.locator("dialog")).to_be_hidden()
        expect(ask).to_be_focused()


def test_async_raw_and_failing_handlers(page: Page) -> None:
    page.get_by_role("button", name="Later").click()
    expect(page.get_by_label("Title")).to_have_value("Later")
    page.locator("circle").click()
    page.get_by_role("button", name="Fail").click()
    assert calls(page) == ["pointerdown", "ZeroDivisionError('division by zero')"]


def test_what_an_app_puts_into_a_node_stays(page: Page) -> None:
    change(page, title="Trip")
    expect(page.locator("figure")).to_have_text("by hand")


def test_text_is_never_html(page: Page) -> None:
    change(page, rows=["<img src=x>"])
    expect(page.get_by_role("listitem")).to_have_text("<img src=x>")


def test_a_translated_view_follows_changes_and_keeps_the_other_translations(
    profile: BrowserContext, served: Site
) -> None:
    script = next(served.folder.glob("static/*/view.mjs")).relative_to(served.folder)
    served.add("/blank.html", "<!doctype html><title>blank</title><body>")
    with profile.new_page() as page:
        page.goto(f"{served.origins[0]}/blank.html")
        page.evaluate(TRANSLATE)
        assert page.evaluate(RANDOM_TRANSLATED_VIEWS, f"/{script.as_posix()}") is None


EXPENSE_FORM = """
import datetime as dt
from decimal import Decimal
from wraft.web._i18n import format_date, format_list
from wraft.web._i18n.language import Language, use

async def book(amount: Decimal, weight: Decimal, receipts: list[bytes]):
    note([str(amount), str(weight), [list(data) for data in receipts]])
    if not amount:
        raise ValueError

def attach(data: bytes):
    note(list(data))

use(Language(LANGUAGE))
page = App(lambda: state, lambda *_: h.form(
    h.input(name="amount", type="number", step="any", required=True, aria_label="Amount"),
    h.input(name="weight", value=Decimal("1.200"), aria_label="Weight"),
    h.input(name="receipts", type="file", multiple=True, aria_label="Receipts"),
    h.input(type="file", aria_label="Logo", on_change=attach),
    h.input(type="number", aria_label="Echo", value=state.echo, on_input=lambda x: change(echo=x)),
    h.p(2027, " ", 10**21 + 1, " ", format_date(dt.date(2027, 1, 5)), " ", format_list("ab")),
    h.button("Book"),
    on_submit=book,
))()
page.mount(room, document.querySelector("div"))
"""


@pytest.fixture(params=["de", ""])
def language(page: Page, request: pytest.FixtureRequest) -> Iterator[str]:
    """Shows `EXPENSE_FORM`, in German or in an app without a language."""
    run = "code => void python.runPython(code)"
    page.evaluate(run, EXPENSE_FORM.replace("LANGUAGE", repr(request.param)))
    yield request.param
    page.evaluate(run, "use(Language())")


def test_a_form_reads_typed_numbers_and_files(page: Page, language: str) -> None:
    amount, receipts = page.get_by_label("Amount"), page.get_by_label("Receipts")

    def book(text: str) -> str:
        amount.clear()
        amount.press_sequentially(text)
        amount.press("Enter")
        return str(page.evaluate("document.activeElement.validationMessage"))

    def files(*contents: bytes) -> Any:
        return [{"name": "a,b", "mimeType": "image/png", "buffer": data} for data in contents]

    if language:
        expect(page.locator("p")).to_have_text(
            "2027 1.000.000.000.000.000.000.001 05.01.2027 a und b"
        )
        expect(page.get_by_label("Weight")).to_have_value("1,200")
        assert book("") == "Fill in this field."
        page.get_by_label("Echo").press_sequentially("1.200")
        expect(page.get_by_label("Echo")).to_have_value("1.200")
    assert "two ways" in book("1.200" if language else "1,200")
    receipts.set_input_files(files(bytes(250_001)))
    assert book("12,50") == "This file is too large. Choose one of up to 250 kB."

    receipts.set_input_files(files(b"\xff\x00", b""))
    page.evaluate("() => { for (const _ of 'ab') document.forms[0].requestSubmit() }")
    expect(amount).to_have_value("")
    assert receipts.evaluate("field => field.files.length") == 0
    assert calls(page) == [["12.50", "1.200", [[255, 0], []]]]

    receipts.set_input_files(files(b"a"))
    book("0")
    page.wait_for_function("python.runPython('len(calls)') === 3")
    assert receipts.evaluate("field => field.files.length") == 1, "restored after the failure"
    page.get_by_label("Logo").set_input_files(files(b"b"))
    page.wait_for_function("python.runPython('calls[-1] == [98]')")
