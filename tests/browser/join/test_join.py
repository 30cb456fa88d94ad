"""`join` in pages that start their own Python: with Pyodide alone, and with PyScript."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.console import collect_errors
from tests.browser.recipes import INTRODUCER, run
from tests.docs.follow import SAVE, blocks_of
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import serve_folder
from wraft.core import Config

pytestmark = pytest.mark.nightly

KEEPER = "ws://localhost:8000/keeper/v1"
EXAMPLE = ROOT / "examples/pyscript"
GUIDE = blocks_of((ROOT / "docs/how_to/join_from_a_page.md").read_text())

IN_A_WORKER = """async () => {
  const script = `
    import { loadPyodide } from "${location.origin}/node_modules/pyodide/pyodide.mjs";
    const get = (name) => fetch("${location.origin}/" + name);
    const python = await loadPyodide();
    python.unpackArchive(await (await get("wraft.zip")).arrayBuffer(), "zip");
    const code = "import wraft.web; await wraft.web.join(dict, introducer='/v1')";
    postMessage(await python.runPythonAsync(code).catch(String));`;
  const url = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
  const worker = new Worker(url, { type: "module" });
  const { data } = await new Promise((done) => (worker.onmessage = worker.onerror = done));
  worker.terminate();
  return data;
}"""

START_WORKER = """key => {
  window.worker = new Worker("worker.js", { type: "module" });
  worker.onmessage = ({ data }) => (window.claps = data);
  worker.postMessage(key);
}"""

PYSCRIPT_WORKER = """<!doctype html>
<link rel="icon" href="data:,">
<script>new BroadcastChannel("claps").onmessage = ({ data }) => (window.claps = data);</script>
<script type="module" src="pyscript/core.js"></script>
<script type="py" worker config='{
  "interpreter": "/node_modules/pyodide/pyodide.mjs",
  "files": {"./wraft.zip": "./*", "./applause.py": "", "./worker.py": ""}
}'>
from js import BroadcastChannel
from worker import run

await run("KEY", BroadcastChannel.new("claps").postMessage)
</script>"""

Open = Callable[[str], Page]


@pytest.fixture
def folder() -> Iterator[Path]:
    # In the repository, so that it uses its cache of wheels. Other tests run at the same time.
    made = ROOT / "build" / "joining" / str(os.getpid())
    made.mkdir(parents=True)
    yield made
    shutil.rmtree(made)


@pytest.fixture
def open_page(profile: BrowserContext) -> Iterator[Open]:
    """Opens pages. The test fails if one logs an error. Each new port has an empty storage."""
    errors: list[str] = []
    pages: list[Page] = []

    def open_one(url: str) -> Page:
        pages.append(page := profile.new_page())
        collect_errors(page, errors)
        page.goto(url)
        return page

    yield open_one
    for page in pages:
        page.close()
    assert errors == []


def elsewhere(link: str | None, host: str) -> str:
    """The link on another host, where this browser is another device."""
    return (link or "").replace("//a.localhost", f"//{host}.localhost")


def test_a_pyscript_page_shares_a_poll(
    folder: Path, open_page: Open, introducer: IntroducerProcess
) -> None:
    steps = blocks_of((EXAMPLE / "README.md").read_text())[0].code
    run(steps.replace("build/poll", f"'{folder}'"), ROOT)
    html = (folder / "index.html").read_text().replace(INTRODUCER, introducer.url)
    with serve_folder(folder, {"/": html.encode()}) as port:
        ann = open_page(f"http://a.localhost:{port}/")
        ann.get_by_role("button", name="Pizza: 0").click()
        ann.get_by_test_id("cancel-person").click()
        ann.get_by_role("button", name="Invite").click()
        link = ann.get_by_test_id("invite-link").input_value()
        expect(ann.get_by_test_id("code")).to_have_attribute("src", re.compile("svg"))
        ann.get_by_role("button", name="Done").click()

        ben = open_page(elsewhere(link, "b").replace("#", "%23"))  # as a messenger damages it
        ben.get_by_role("button", name="Pizza: 1").click()
        ben.get_by_test_id("cancel-person").click()
        assert ben.url == elsewhere(link, "b")
        ann.get_by_role("button", name="Pizza: 2").click()
        expect(ann.get_by_test_id("message")).to_contain_text("You have voted for this already.")
        expect(ann.get_by_test_id("saving")).to_contain_text("2 devices")

        # The address has no key, and she is the same member.
        ann.reload()
        assert ann.url == f"http://a.localhost:{port}/"
        expect(ann.locator("button.mine")).to_have_text("Pizza: 2")
        ann.get_by_role("button", name="Salad").click()
        ann.get_by_test_id("cancel-person").click()
        expect(ben.locator("#poll button")).to_have_text(["Pizza: 1", "Curry: 0", "Salad: 1"])

        # The styles of the page and of the bar do not meet.
        expect(ben.get_by_role("button", name="Curry")).to_have_css("color", "rgb(0, 128, 128)")
        expect(ben.get_by_test_id("invite")).to_have_css("font-family", "system-ui, sans-serif")
        assert ben.evaluate("document.styleSheets.length + document.adoptedStyleSheets.length") == 1
        expect(ben.locator(".py-error")).to_have_count(0)


@pytest.fixture
def guide(folder: Path, introducer: IntroducerProcess) -> Iterator[str]:
    """Follow the guide; give the address of its page. There `python` is its Pyodide."""
    for package in "pyodide", "preact":
        shutil.copytree(ROOT / "node_modules" / package, folder / "node_modules" / package)
    shutil.copy(EXAMPLE / "wraft.zip.lock", folder)  # Then it needs no index.
    for block in GUIDE:
        if saved := SAVE.search(block.before):
            code = block.code.replace(INTRODUCER, introducer.url)
            code = code.replace("const pyodide =", "const pyodide = self.python =")
            (folder / saved[1]).write_text(code)
        elif block.language == "sh":
            run(block.code, folder)
    with serve_folder(folder) as port:
        yield f"http://a.localhost:{port}/"


def python(page: Page, code: str) -> Any:
    """Run code after the guide's `main.py`; return the value of its last line."""
    return page.evaluate("code => python.runPythonAsync(code)", code)


def failure(page: Page, call: str) -> str:
    """The error of an awaited call."""
    code = f"try:\n  await {call}\n  said = ''\nexcept Exception as e:\n  said = repr(e)\nsaid"
    return str(python(page, code))


@pytest.mark.nightly
def test_a_page_without_a_bar_opens_the_menu(guide: str, open_page: Open) -> None:
    ann = open_page(guide)
    expect(ann.locator("#status")).to_contain_text("Saved on this device")
    python(ann, "room.open_menu()")
    ann.get_by_test_id("close-menu").click()
    expect(ann.get_by_role("dialog")).to_have_count(0)


def test_the_guide_s_page_shares_a_room_without_a_bar(
    guide: str, open_page: Open, introducer: IntroducerProcess
) -> None:
    join = f"join(Applause, introducer='{introducer.url}'"
    ann = open_page(guide)
    expect(ann.locator("#status")).to_contain_text("Saved on this device")
    ann.click("#clap")
    ben = open_page(elsewhere(ann.get_attribute("#invitation", "href"), "b"))
    expect(ben.locator("#claps")).to_have_text("1")
    ben.click("#clap")
    expect(ann.locator("#claps")).to_have_text("2")
    expect(ann.locator("wraft-bar")).to_have_count(0)
    python(ben, "import asyncio\nanswer = asyncio.ensure_future(room.confirm('Sure?')); None")
    ben.get_by_test_id("confirm").click()
    assert python(ben, "await answer") is True
    python(ben, "answer = asyncio.ensure_future(room.ask_name()); None")
    ben.get_by_test_id("own-name").fill("Ben")
    ben.get_by_test_id("save-person").click()
    assert python(ben, "await answer and room.me.name") == "Ben"
    expect(ben.get_by_test_id("invite")).to_be_hidden()

    # Back also leads to the first address, which has no key.
    assert python(ann, "room.navigate('/sums')\nroom.route") == "/sums"
    assert ann.url.endswith(f"#{python(ann, 'room.key')}/sums")
    ann.go_back()
    ann.wait_for_function("python.runPython('room.route') === '/'")

    # The page's loop can still block, and takes anyio's deadlines.
    assert python(ann, "import asyncio\nasyncio.run(asyncio.sleep(0.01, 7))") == 7
    python(ann, "asyncio.get_running_loop().call_at(0, int); None")

    # One room at a time in a browser. After `close` the same member continues.
    assert "StorageInUse" in failure(ann, f"{join})")
    member = python(ann, "room.status.node_id")
    python(ann, f"old, room = room, await {join}, take_over=True)\nroom.observe(draw); None")
    assert python(ann, "old.error") == "This room is open in another tab now. Nothing is lost."
    python(ann, f"await room.close()\nroom = await {join}, fast_loop=True)")
    assert python(ann, "await room.do.clap()\nroom.status.node_id") == member
    expect(ben.locator("#claps")).to_have_text("3")

    # A second room beside it, in a page with links of its own.
    python(ben, f"own = await {join}, create=True, link='#/board?room={{key}}')")
    key = python(ben, "own.key")
    assert python(ben, "own.invitation") == f"{elsewhere(guide, 'b')}#/board?room={key}"
    assert "use its router" in failure(ben, "own.navigate('/sums')")
    assert python(ben, "await own.do.clap()\nown.state.claps") == 1
    assert python(ann, f"(await {join}, key='{key}')).state.claps") == 1

    assert "a worker has no RTCPeerConnection" in ben.evaluate(IN_A_WORKER)

    # Without a copy, the error says what is missing.
    python(ben, "await own.close(delete=True)")
    assert ben.evaluate("key => JSON.stringify(localStorage).includes(key)", key) is False
    # It says so four seconds after it has reached the introducer. The rest is for a busy machine.
    nobody = f"{join}, key='{key[:-8]}00000000', timeout=15)"
    python(ben, "heard = []")
    telling = f"{nobody[:-1]}, on_message=heard.append)"
    assert "CannotJoin('Nobody who has this room is here" in failure(ben, telling)
    assert python(ben, "heard[-1]").startswith("Nobody who has this room is here")
    lost = f"join(Applause, introducer='ws://127.0.0.1:1/v1', key='{key}', timeout=8)"
    assert "cannot be reached" in failure(ben, lost)

    # After waiting in vain, the page can make that room.
    python(ben, f"made = await {nobody[:-1]}, create=True)")
    assert python(ben, "await made.do.clap()\nmade.state.claps") == 1


def test_a_removed_device_gets_the_room_again_from_a_keeper(
    guide: str, open_page: Open, introducer: IntroducerProcess, tmp_path: Path
) -> None:
    introducer.kill()
    introducer.start("--keep", str(tmp_path))
    keepers = [introducer.page_keeper_url]
    join = f"join(Applause, introducer='{introducer.url}', keepers={keepers}"
    ann, ben = open_page(guide), open_page(elsewhere(guide, "b"))
    for page in ann, ben:
        expect(page.locator("#status")).to_contain_text("Saved on this device")
    python(ann, f"room = await {join}, create=True)\nroom.observe(draw)\nawait room.do.clap()")
    key = python(ann, "room.key")
    python(ben, f"await room.close()\nroom = await {join}, key='{key}', bar=True)")
    python(ben, "room.observe(draw)\nawait room.do.clap()")
    person, before = python(ben, "room.me.id"), python(ben, "room.status.node_id")
    secret = python(ann, "room.ownership.secret")

    python(ann, f"await room._tab.presenter.node.admin.change_members(remove=['{before}'])")
    expect(ben.locator("#status")).to_contain_text("This device was removed.")
    python(ann, "await room.keep()\nawait room.do.clap()\nawait room.close()")

    # The member starts again in the same page, and behind the same room.
    ben.get_by_test_id("rejoin").click()
    expect(ben.locator("#claps")).to_have_text("3")
    ben.click("#clap")
    expect(ben.locator("#status")).to_contain_text("Saved on a server.")
    expect(ben.locator("#claps")).to_have_text("4")
    assert python(ben, "room.status.node_id") != before
    assert python(ben, "room.me.id") == person

    # It moves to a new link in the same way, also if the page names the old one again.
    python(ben, f"room.ownership.claim('{secret}')\nroom.presence.update()")
    for name in "invite", "invite-options", "new-link", "make-link":
        ben.get_by_test_id(name).click()
    expect(ben.get_by_test_id("link-is-new")).to_be_visible()
    ben.get_by_test_id("close-invite").click()
    assert (new_key := python(ben, "room.key")) != key
    python(ben, f"await room.close()\nroom = await {join}, key='{key}', bar=True)")
    assert python(ben, "room.key") == new_key
    python(ben, "room.observe(draw)\nawait room.do.clap()")
    expect(ben.locator("#claps")).to_have_text("5")
    python(ben, "await room.close(delete=True)")
    assert new_key not in ben.evaluate("JSON.stringify(localStorage)")
    expect(ben.locator("wraft-bar")).to_have_count(0)


def test_the_guide_s_worker_shares_a_room_and_the_page_outlives_it(
    guide: str, folder: Path, open_page: Open, introducer: IntroducerProcess, tmp_path: Path
) -> None:
    introducer.kill()
    introducer.start("--keep", str(tmp_path))
    keeper = introducer.page_keeper_url.format(hostname="a.localhost")
    recipe = folder / "worker.py"
    recipe.write_text(recipe.read_text().replace(KEEPER, keeper))
    state = (folder / "main.py").read_text().partition("def draw")[0]
    (folder / "applause.py").write_text(re.sub(r"from (js|wraft\.web) .*", "", state))
    page = open_page(guide)
    expect(page.locator("#status")).to_contain_text("Saved on this device")
    join = f"join(Applause, introducer='{introducer.url}', keepers={[keeper]}, kind='devices'"
    python(page, f"room = await {join}, create=True)\nroom.observe(draw)\nawait room.do.clap()")
    key = python(page, "room.key")

    page.evaluate(START_WORKER, key)
    expect(page.locator("#claps")).to_have_text("2")
    page.click("#clap")
    page.wait_for_function("window.claps === 3")

    shutil.copytree(ROOT / "node_modules/@pyscript/core/dist", folder / "pyscript")
    (folder / "pyscript.html").write_text(PYSCRIPT_WORKER.replace("KEY", key))
    other = open_page(f"{guide}pyscript.html")
    other.wait_for_function("window.claps === 4")

    # By now a process would have taken the page's vote.
    page.wait_for_timeout(1200 * Config().replacement_timeout)
    page.evaluate("worker.terminate()")
    other.close()
    assert python(page, "list(room.status.voters) == [room.status.node_id]")
    assert python(page, "await room.do.clap()\nroom.state.claps") == 5
