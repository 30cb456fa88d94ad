"""The HTML of the pages."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from tests.unit.web.builder.html_reader import Reader
from wraft.web._tools.builder.pages import (
    PARTS,
    app_page,
    check_page,
    front_page,
    service_worker,
    static_part,
)
from wraft.web._tools.builder.project import App

APP = App(Path("/apps/x"), "x", "x", "x:X", "A <b> & c", 'Says "hello"', ())

EARLY = ["../static/aa/python.mjs", "../pyodide/1/pyodide.mjs"]


def page(**config: Any) -> str:
    return app_page(
        APP,
        "../static/aa/",
        config,
        imports={"mqtt": "../packages/bb/mqtt.mjs"},
        styles=["../static/bb/x.css"],
        scripts=["../static/cc/x.js"],
        preloads=EARLY,
    )


def test_every_placeholder_is_filled_except_the_version() -> None:
    worker = service_worker("1", ["x/"], [], {})
    made = page() + front_page([APP], "static/aa/", {}) + worker
    assert set(re.findall("{{.*?}}", made)) == {"{{version}}"}
    assert "{{" not in worker


def test_the_apps_texts_are_escaped() -> None:
    read = Reader(page())
    assert "A <b> & c" in read.text
    assert "b" not in [tag for tag, _ in read.elements]
    assert 'Says "hello"' in read.all("content"), "messengers show it beside the link"
    front = Reader(front_page([APP], "static/aa/", {}))
    assert "A <b> & c" in front.text
    assert 'Says "hello"' in front.text


def test_the_configuration_is_escaped() -> None:
    made = page(title="</script><script>alert(1)</script>")
    read = Reader(made)
    assert [found.get("id") for tag, found in read.elements if tag == "script"] == [
        None,
        None,
        "raft-config",
        None,
        None,
        None,
        None,
    ]
    text = made.partition('id="raft-config">')[2].partition("</script>")[0]
    assert json.loads(text) == {"title": "</script><script>alert(1)</script>"}


def test_no_page_sends_its_address_as_a_referrer() -> None:
    """Some hosts answer a damaged link, with the key in its path, with the front page."""
    for made in page(), front_page([APP], "static/aa/", {}), check_page("../static/aa/", {}):
        elements = Reader(made).elements
        policy = elements.index(("meta", {"name": "referrer", "content": "strict-origin"}))
        assert not any({"src", "href"} & found.keys() for _, found in elements[:policy])


def test_ids_are_unique_and_referenced_ids_exist() -> None:
    read = Reader(page())
    ids = read.all("id")
    assert len(ids) == len(set(ids))
    for attribute in ("aria-labelledby", "aria-controls", "for"):
        assert set(read.all(attribute)) <= set(ids)


@pytest.mark.parametrize("attribute", ["data-testid", "data-part", "data-field", "data-screen"])
def test_names_of_elements_are_unique(attribute: str) -> None:
    names = Reader(page()).all(attribute)
    assert len(names) == len(set(names))


TEXTS = [name for name in PARTS if not name.endswith(".png")]


@pytest.mark.parametrize("name", [*TEXTS, "page.html", "front.html", "guard.js", "sw.js"])
def test_no_file_refers_to_another_host(name: str) -> None:
    text = static_part(name).decode().replace('xmlns="http://www.w3.org/2000/svg"', "")
    assert re.findall(r"//\w.*", text) == []


def test_the_front_page_links_to_every_app() -> None:
    other = App(Path("/apps/y"), "y", "y", "y:Y", "Y", "", ())
    read = Reader(front_page([APP, other], "static/aa/", {}))
    links = [found["href"] for tag, found in read.elements if tag == "a"]
    assert links == ["x/", "x/#three-windows", "y/", "y/#three-windows", "check/", "licences.txt"]
    assert read.all("data-app") == []


def test_the_front_page_opens_the_only_app() -> None:
    read = Reader(front_page([APP], "static/aa/", {}))
    assert read.all("src") == ["static/aa/only_app.js", "static/aa/front.mjs"]
    assert read.all("data-app") == ["x/"]
