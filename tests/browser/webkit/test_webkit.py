"""WebKit: lists work through a keeper, and the core's tests hold in JavaScriptCore too."""

from __future__ import annotations

import json
import re
import time
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect
from selenium.webdriver import Keys
from selenium.webdriver.common.by import By

from tests.browser.cluster.keepers import MakeWorld
from tests.browser.site import Site, python_config
from tests.pyodide.inside import ARGUMENTS, PACKAGES, SEEDS, UNITS
from tests.waiting import TIMEOUT
from tools.in_pyodide import bundle

if TYPE_CHECKING:
    from selenium.webdriver import WebKitGTK


PATIENCE = 600
"""Seconds until the core's tests count as hanging."""

TESTS = (f"{UNITS}/consensus/test_log.py", f"{UNITS}/consensus/test_raft.py", SEEDS)
"""Node.js runs all tests of the core. A few show whether this engine differs."""

PAGE = """<!doctype html><title>tests</title><script>
window.said = [];
const worker = new Worker("/tests.mjs", { type: "module" });
worker.onmessage = ({ data }) => {
    if (typeof data === "string") said.push(data); else window.code = data;
};
worker.onerror = (error) => { said.push(error.message); window.code = -1; };
</script>"""

WORKER = """import { loadPyodide } from "PYODIDE";
const python = await loadPyodide({
    stdout: (line) => postMessage(line),
    stderr: (line) => postMessage(line),
    stdLibURL: "LIBRARY",
    lockFileContents: { info: { abi_version: "ABI" }, packages: {} },
});
python.unpackArchive(await (await fetch("/bundle.zip")).arrayBuffer(), "zip", { extractDir: "/" });
python.FS.chdir("/repo");
python.runPython(`
import glob, sys
sys.path[:0] = ["/repo", *glob.glob("/repo/*/*/src"), "/site"]
`);
postMessage(python.pyimport("tests.pyodide.inside").main(python.toPy(ARGUMENTS)));
"""


class Phone:
    """The WebKit window, at an origin that has stored nothing."""

    def __init__(self, webkit: WebKitGTK, origin: str) -> None:
        self.webkit = webkit
        self.origin = origin
        webkit.set_window_size(390, 900)

    def open(self, fragment: str = "") -> None:
        self.close()
        self.webkit.get(f"{self.origin}/todo/{fragment}")

    def close(self) -> None:
        self.webkit.get("about:blank")

    def expect(self, testid: str, text: str) -> None:
        element = f"document.querySelector('[data-testid={testid}]')"
        wait_for(self.webkit, f"{element}?.innerText.includes({json.dumps(text)})")

    def expect_titles(self, *titles: str) -> None:
        """Wait until the list has exactly these titles, and all writes are acknowledged."""
        wait_for(self.webkit, "document.documentElement.dataset.raft === 'running'")
        labels = "document.querySelectorAll('.todo-list li:not(.pending) .view label')"
        shown = f"[...{labels}].map((label) => label.textContent).join()"
        wait_for(self.webkit, f"{shown} === {json.dumps(','.join(titles))}")

    def type(self, title: str) -> None:
        self.webkit.find_element(By.CSS_SELECTOR, ".new-todo").send_keys(title, Keys.ENTER)

    def click(self, testid: str) -> None:
        selector = f"[data-testid={testid}]"
        wait_for(self.webkit, f"document.querySelector('{selector}')?.checkVisibility()")
        self.webkit.find_element(By.CSS_SELECTOR, selector).click()

    def link(self) -> str:
        """Return the fragment of the link in the dialog "Invite"."""
        field = "document.querySelector('[data-testid=invite-link]')"
        wait_for(self.webkit, f"{field}?.checkVisibility()")
        return str(self.webkit.execute_script(f"return new URL({field}.value).hash"))


@pytest.mark.nightly
def test_a_list_made_in_webkit_is_shared_through_a_keeper(
    webkit: WebKitGTK, make_world: MakeWorld
) -> None:
    world = make_world()
    ann, bob = Phone(webkit, world.phones[0].origin), world.phones[1]
    ann.open()
    ann.expect_titles()
    ann.type("Milk")
    ann.click("invite")
    ann.expect("saving", "Saved on a server.")
    ann.expect("expiry-notice", "Keep your owner link to get it and your rights back.")
    world.link = ann.link()
    ann.close()

    world.open(bob).expect_titles("Milk")  # never online together
    bob.add("Bread")
    bob.close()
    ann.open(world.link)
    ann.expect_titles("Milk", "Bread")

    world.keepers[0].process.kill()  # a change waits, also over a reload
    ann.type("Eggs")
    ann.expect("saving", "Changes wait here.")
    ann.close()
    world.keepers[0].start()
    ann.open(world.link)
    ann.expect_titles("Milk", "Bread", "Eggs")

    world.open(bob).add("Tea")  # together, through the keeper's relay
    ann.expect_titles("Milk", "Bread", "Eggs", "Tea")
    ann.type("Jam")
    bob.expect_titles("Milk", "Bread", "Eggs", "Tea", "Jam")
    ann.close()


@pytest.mark.nightly
def test_webkit_opens_a_devices_only_list_and_a_view_only_link(
    webkit: WebKitGTK, make_world: MakeWorld
) -> None:
    world = make_world(default_kind=True)
    ann, bob = world.phones[1], Phone(webkit, world.phones[2].origin)
    world.open(ann).add("Milk")
    bob.open(world.link)
    bob.expect_titles("Milk")
    for name in "invite", "change-kind", "make-link":
        ann.by_id(name).click()
    expect(ann.by_id("saving")).to_contain_text("Saved on a server.")
    ann.by_id("link-to-view").click()
    expect(ann.by_id("invite-link")).to_have_value(re.compile("#view"))
    bob.open("#" + ann.by_id("invite-link").input_value().partition("#")[2])
    ann.by_id("close-invite").click()
    ann.add("Bread")
    bob.expect_titles("Milk", "Bread")
    bob.close()


@pytest.mark.nightly
@pytest.mark.timeout(2 * PATIENCE)
def test_the_core_holds(webkit: WebKitGTK, site: Site) -> None:
    (pyodide,) = site.folder.glob("pyodide/*/pyodide.mjs")
    (library,) = site.folder.glob("packages/*/python_stdlib.zip")
    given = {
        "LIBRARY": f"/{library.relative_to(site.folder)}",
        "PYODIDE": f"/{pyodide.relative_to(site.folder)}",
        "ABI": python_config(site.folder)["abi"],
        "ARGUMENTS": json.dumps([*ARGUMENTS, *TESTS]),
    }
    site.add("/tests.html", PAGE)
    site.add("/tests.mjs", re.sub("|".join(given), lambda name: given[name[0]], WORKER))
    site.add("/bundle.zip", bundle(PACKAGES))
    webkit.get(f"{site.origins[0]}/tests.html")
    wait_for(webkit, "'code' in window", PATIENCE)
    said = "\n".join(webkit.execute_script("return said"))
    print(said)
    assert webkit.execute_script("return code") == 0
    passed = re.search(r"^(\d+) passed", said, re.MULTILINE)
    assert passed is not None
    assert int(passed[1]) >= 30


def wait_for(webkit: WebKitGTK, condition: str, timeout: float = TIMEOUT) -> None:
    """Wait until JavaScript finds that it is so."""
    end = time.monotonic() + timeout
    while not webkit.execute_script(f"return {condition}"):
        assert time.monotonic() < end, webkit.execute_script("return document.body.innerText")
        time.sleep(0.1)
