"""What a peer gets into the HTML of a page can neither run nor load anything."""

import pytest
from playwright.sync_api import BrowserContext

from tests.browser.shell.conftest import wait_for
from tests.browser.site import Site

INJECT = """(foreign) => new Promise((resolve) => {
    const refused = new Set();
    addEventListener("securitypolicyviolation", ({ effectiveDirective }) => {
        if (refused.add(effectiveDirective).size === 3) resolve([...refused].sort());
    });
    // A request that the policy allows can still fail, in which case no event reports it.
    setTimeout(() => resolve([...refused].sort()), 30_000);
    window.ran = () => resolve("an injected script ran");
    document.body.insertAdjacentHTML("beforeend", `
        <img src="data:," onerror="ran()">
        <p style="background: url(${foreign}/seen.png)">text</p>`);
    const onload = () => resolve("a foreign picture was loaded");
    Object.assign(new Image(), { onload, src: `${foreign}/seen.svg` });
    const src = `${foreign}/sw.js`;
    document.body.append(Object.assign(document.createElement("script"), { src }));
})"""


@pytest.mark.both
@pytest.mark.parametrize("path", ["", "check/", "counter/"])
def test_injected_html_runs_no_script_and_loads_nothing(
    context: BrowserContext, site: Site, path: str
) -> None:
    site.add("/seen.svg", '<svg xmlns="http://www.w3.org/2000/svg"/>')
    page = context.new_page()
    page.goto(f"{site.origins[0]}/{path}")
    if path == "counter/":
        wait_for(page, "running")
    refused = page.evaluate(INJECT, site.origins[1])
    assert refused == ["img-src", "script-src-attr", "script-src-elem"]


FOLLOW = """() => new Promise((resolve) => {
    addEventListener("securitypolicyviolation", () => resolve("refused"));
    window.ran = () => resolve("ran");
    const link = Object.assign(document.createElement("a"), { href: "javascript:ran()" });
    document.body.append(link);
    link.click();
})"""
FROM_A_BLOB = """() => new Promise((resolve) => {
    const src = URL.createObjectURL(new Blob([""], { type: "text/javascript" }));
    const events = { onload: () => resolve("ran"), onerror: () => resolve("refused") };
    document.body.append(Object.assign(document.createElement("script"), { src, ...events }));
})"""


def test_neither_a_javascript_link_nor_a_blob_runs(context: BrowserContext, site: Site) -> None:
    page = context.new_page()
    page.goto(site.url())
    assert page.evaluate(FOLLOW) == "refused"
    assert page.evaluate(FROM_A_BLOB) == "refused"
