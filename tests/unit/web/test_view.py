"""Views without a browser: elements, what crosses to JavaScript, and `Visit`."""

import json
import subprocess
import sys
from collections.abc import Callable
from typing import Any

import pytest
from msgspec import Struct

from tests.docs.follow import blocks_of
from tools.harness.repository import ROOT
from wraft.core import Context, command
from wraft.web import App, Room
from wraft.web import html as h
from wraft.web._view.rendering import Encoder
from wraft.web.testing import Visit


@pytest.mark.parametrize(
    "make, advice",
    [
        (lambda: h.p({"a": 1}), "use an element, a string"),
        (lambda: h.p(style={"a": 1}), "style of <p> must be a string"),
        (lambda: h.p(onclick=print), "Write on_click"),
        (lambda: h.p(ONCLICK="go()"), "Write on_click"),
        (lambda: h.p(On_Click="go()"), "Write on_click"),
        (lambda: h.tag("iframe")(SRCDOC="<b>"), "would read a string as HTML"),
        (lambda: h.p(on_click="go()"), "on_click=lambda"),
        (lambda: h.p(on_key=print), "must be a dict"),
        (lambda: h.p(innerHTML="<b>"), "would read a string as HTML"),
    ],
)
def test_a_mistake_in_an_element_says_what_to_do(make: Callable[[], object], advice: str) -> None:
    with pytest.raises(TypeError, match=advice):
        make()


@pytest.mark.parametrize(
    "url", ["javascript:go()", "JavaScript:go()", " \x01javascript:go()", "ja\tva\nscript\r:go()"]
)
@pytest.mark.parametrize(
    "tag, keyword",
    [
        *(("a", keyword) for keyword in ("href", "HREF", "href_", "xlink:href", "xlinkHref")),
        *(("form", "action"), ("button", "formAction"), ("iframe", "src"), ("object", "data")),
        *(("set", "to"), ("animate", "values")),
    ],
)
def test_a_url_that_would_run_a_script_is_omitted(tag: str, keyword: str, url: str) -> None:
    element = h.tag(tag)("text", **{keyword: url}, title=url)
    assert (element.children, element.attributes) == (["text"], {"title": url})


def test_a_script_in_a_frame_or_an_animation_is_omitted() -> None:
    assert h.tag("iframe")(src="data:text/html,<script>go()</script>").attributes == {}
    assert h.tag("animate")(values="#a; javascript:go()").attributes == {}


@pytest.mark.parametrize(
    "url",
    ["https://a.example/;javascript:", "#javascript:", "mailto:a@b.example", "data:image/png,", ""],
)
def test_other_urls_are_kept(url: str) -> None:
    assert h.a(href=url).attributes == {"href": url}
    assert h.img(src=url).attributes == {"src": url}


def test_a_row_is_sent_once_and_freed_when_it_leaves_the_page() -> None:
    encoder, row = Encoder(), h.memo(lambda number: h.li(f"row {number}", key=number))
    encoder.encode(h.ul(map(row, (0, 1, 2))))
    gone = id(row(0))
    assert encoder.encode(h.ul(map(row, (1, 2, 3)))).count("row") == 1
    assert encoder.element(gone) is None
    freed, (shown,) = json.loads(encoder.encode(h.ul(row(1), row(2), row(3))))
    assert (freed, shown["children"]) == ([gone], [id(row(number)) for number in (1, 2, 3)])


def test_rows_of_a_view_that_could_not_be_sent_are_sent_again() -> None:
    encoder, row = Encoder(), h.li("row", key=1)
    with pytest.raises(UnicodeEncodeError):
        encoder.encode([row, "\ud83d"])
    assert "row" in encoder.encode(row)


def test_the_guide_runs() -> None:
    names: dict[str, Any] = {}
    for block in blocks_of((ROOT / "docs/how_to/write_a_page.md").read_text()):
        exec(block.code, names)
    names["test_only_the_author_changes_a_note"]()
    names["test_an_offline_edit_reaches_the_right_note"]()
    names["test_the_egg_is_ready_after_three_minutes"]()


@pytest.mark.slow
def test_importing_the_package_loads_neither_the_core_nor_the_builder() -> None:
    code = "import sys, wraft.web; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    assert not {"wraft.core", "wraft.web._shell", "wraft.web._tools"} & set(loaded)


class Log(Struct):
    lines: list[str] = []

    @command
    def write(self, context: Context, line: str) -> None:
        self.lines.append(f"{context.sender}: {line}")


def view(_log: Log, room: Room[Log]) -> h.Element:
    async def sign() -> None:
        if await room.ask_name() and await room.confirm("Sign?"):
            await room.do.write(room.me.name)

    return h.main(
        h.form(
            h.label("Text", h.input(name="text", required=True)),
            h.label("Count", for_="count"),
            h.input(id="count", name="count", type="number", value=2),
            h.input(name="urgent", type="checkbox", aria_label="Urgent"),
            [h.input(name="size", type="radio", value=size, aria_label=size) for size in "SL"],
            h.select(h.option("red"), h.option("blue"), name="colour"),
            h.button("Send"),
            on_submit=lambda **fields: room.do.write(json.dumps(fields, sort_keys=True)),
        ),
        [
            h.p(name, h.button("Sign", on_click=sign, disabled=name == "b"), key=name)
            for name in "ab"
        ],
        h.a("Next", href=room.link("/next")),
        h.p("Here: ", [person.name for person in room.people]),
        h.p("secret", hidden=True),
    )


def test_a_form_of_a_visit_gives_what_a_browser_gives() -> None:
    visit = Visit(App(Log, view))
    ann = visit.open("Ann")
    ann.fill("Text", "milk")
    for label in ("Urgent", "L", "S", "Send", "Send"):  # The second time, the text is missing.
        ann.click(label)
    fields = {"colour": "red", "count": 2, "size": "S", "text": "milk", "urgent": True}
    assert visit.state.lines == [f"Ann: {json.dumps(fields)}"]


def test_people_of_a_visit_answer_questions_follow_links_and_leave() -> None:
    visit = Visit(App(Log, view))
    ann, ben = visit.open("Ann", has_name=False), visit.open("Ben")
    assert ben.text.endswith("Here: Quiet Otter")
    ann.click("Sign", near="a")
    assert (visit.state.lines, ann.questions) == (["Ann: Ann"], ["Sign?"])
    ann.click("Next")
    assert (ann.room.route, ben.room.route) == ("/next", "/")
    ann.close()
    assert (ben.room.people, ben.room.name_of("Ann")) == ([], "Ann")


def test_a_handler_navigates_as_a_link_does() -> None:
    def view(_: object, room: Room[Any]) -> h.Child:
        go = h.button("Go", on_click=lambda: room.navigate("/Zoë 1?a=%20"))
        return room.route, go, h.a("Link", href=room.link("/ä"))

    ann = Visit(App(Log, view)).open("Ann")
    ann.click("Go")
    assert ann.text == "/Zo%C3%AB%201?a=%20 Go Link"
    ann.click("Link")
    assert ann.room.route == "/%C3%A4"
    with pytest.raises(ValueError, match="must start with a slash"):
        ann.room.navigate("done")
