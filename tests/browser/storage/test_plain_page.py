"""`examples/plain_page`: the packages are safe without wraft-web and wraft-node."""

import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.killable import KillableBrowser
from tests.browser.recipes import run
from tests.documents import blocks
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import serve_folder

INTRODUCER = "ws://localhost:8765/v1"


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Follow the README in a new environment. Return the folder of the page."""
    scratch = tmp_path_factory.mktemp("plain")
    install, collect, _ = blocks(ROOT / "examples/plain_page/README.md", "sh")
    activate = f"'{sys.executable}' -m venv '{scratch}/venv'\n. '{scratch}/venv/bin/activate'\n"
    run(activate + install + collect.replace("build/plain", f"'{scratch}/page'"), ROOT)
    return scratch / "page"


@pytest.fixture
def port(folder: Path, introducer: IntroducerProcess) -> Iterator[int]:
    """Serve the page. `raftStatus()` returns its member's status."""
    code = (folder / "page.py").read_text().replace(INTRODUCER, introducer.url)
    code += "    window.raftStatus = lambda: node.status()\n"
    with serve_folder(folder, {"/page.py": code.encode(), "/blank.html": b""}) as port:
        yield port


class Process:
    """`member.py`, with its output in a file."""

    def __init__(self, process: subprocess.Popen[bytes], output: Path) -> None:
        self.kill = process.kill
        self._output = output

    def find_all(self, pattern: str) -> list[str]:
        return re.findall(pattern, self._output.read_text(), re.MULTILINE)

    def wait_for(self, pattern: str) -> str:
        return wait_until(lambda: self.find_all(pattern), self._output.read_text)[-1]

    @property
    def node_id(self) -> str:
        return self.wait_for(r"^member (\w+) ")

    @property
    def count(self) -> int:
        return int(self.wait_for(r"^Count: (\d+)$"))

    def wait_for_voters(self, *voters: "Process") -> None:
        expected = ", ".join(sorted(voter.node_id for voter in voters))
        self.wait_for(rf"has the voters {expected}(;|$)")

    def wait_for_a_write(self) -> None:
        before = self.count
        wait_until(lambda: self.count > before, self._output.read_text)


@pytest.fixture
def start(
    folder: Path, introducer: IntroducerProcess, tmp_path: Path
) -> Iterator[Callable[..., Process]]:
    """Start `member.py` in the README's environment."""
    code = (folder / "member.py").read_text().replace(INTRODUCER, introducer.url)
    # On a busy machine a restart outlasts the default, and the page would rightly get the vote.
    code = code.replace("import Node", "import Config, Node")
    code = code.replace("=is_new,", "=is_new, config=Config(replacement_timeout=300),")

    def start(*key: str) -> Process:
        output = tmp_path / f"{len([*tmp_path.glob('*.log')])}.log"
        command = [str(folder.parent / "venv/bin/python"), "-c", code, *key]
        with output.open("w") as file:
            process = subprocess.Popen(command, cwd=folder, stdout=file, stderr=file)
        stack.enter_context(process)
        stack.callback(process.kill)
        return Process(process, output)

    with ExitStack() as stack:
        yield start


def test_three_processes_survive_a_restart_a_closed_tab_and_a_killed_browser(
    start: Callable[..., Process], own_browser: KillableBrowser, port: int
) -> None:
    first = start()
    key = first.wait_for(r"^Key: (\w+)$")
    second, third = start(key), start(key)
    second.wait_for_voters(first, second, third)

    def add_in_a_page(browser: BrowserContext) -> Page:
        page = browser.new_page()
        page.goto(f"http://localhost:{port}/index.html#{key}")
        expect(page.locator("body")).to_contain_text("learner, voters: 3")
        before = second.count
        page.get_by_role("button").click()
        wait_until(lambda: second.count > before + 100)
        return page

    page = add_in_a_page(own_browser.launch())
    page_id = page.evaluate("raftStatus().node_id")
    first.kill()
    # The page is the only learner when the vote becomes vacant.
    page.wait_for_function("raftStatus().connected.length == 2")
    second.wait_for_a_write()
    restarted = start(key)
    second.wait_for_voters(restarted, second, third)

    page.close()
    restarted.wait_for_a_write()
    add_in_a_page(own_browser.context)
    own_browser.kill()
    restarted.wait_for_a_write()
    assert not second.find_all(rf"has the voters [^;\n]*{page_id}")


def test_a_process_says_why_it_does_not_vote_in_the_cluster_of_a_page(
    start: Callable[..., Process], context: BrowserContext, port: int
) -> None:
    page = context.new_page()
    page.goto(f"http://localhost:{port}/index.html")
    expect(page.locator("body")).to_contain_text("leader, voters: 1")
    page_id = page.evaluate("raftStatus().node_id")
    process = start(page.evaluate("location.hash.slice(1)"))
    process.wait_for("does not vote, because it stores nothing")
    page.close()
    process.wait_for(f"the only voter, {page_id}, is not connected")


@pytest.mark.nightly
@pytest.mark.timeout(600)  # It starts six pages, and a lost write shows only after a full wait.
def test_a_plain_page_keeps_a_write_that_a_killed_browser_forgot(
    context: BrowserContext, own_browser: KillableBrowser, port: int
) -> None:
    def visit(browser: BrowserContext, host: str, key: str = "") -> Page:
        page = browser.new_page()
        page.goto(f"http://{host}.localhost:{port}/index.html{key}")
        expect(page.locator("body")).to_contain_text("voters")
        return page

    a = visit(context, "a")
    key = a.evaluate("location.hash")
    b, c = visit(own_browser.launch(), "b", key), visit(context, "c", key)
    # Two members can commit the promotion of the third before that one has stored it.
    has_stored_voters = """() => {
        const { voters, configuration, log } = raftStatus();
        const isStored = log.durable_index >= configuration.index;
        return voters.length == 3 && configuration.settled && isStored;
    }"""
    for page in (a, b, c):
        page.wait_for_function(has_stored_voters)
    flushed = b.evaluate("({...localStorage})")

    c.close()
    a.get_by_role("button").click()
    expect(a.locator("output")).to_have_text("100")
    own_browser.kill()
    a.close()

    # A browser flushes whenever it likes, so make sure that exactly the write is lost.
    blank = own_browser.launch().new_page()
    blank.goto(f"http://b.localhost:{port}/blank.html")
    blank.evaluate("items => { localStorage.clear(); Object.assign(localStorage, items) }", flushed)
    b, c = visit(own_browser.context, "b", key), visit(context, "c", key)
    c.wait_for_function("raftStatus().recovery.recovering_members.length || raftStatus().leader")
    assert not c.evaluate("raftStatus().recovering"), "closing a tab is a clean shutdown"

    a = visit(context, "a", key)
    for page in (a, b, c):
        expect(page.locator("output")).to_have_text("100")
    b.get_by_role("button").click()
    for page in (a, b, c):
        expect(page.locator("output")).to_have_text("200")
