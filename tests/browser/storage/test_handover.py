"""Tabs in separate processes, each with its own cache of local storage, pass a cluster on."""

from __future__ import annotations

from contextlib import suppress

from playwright.sync_api import Error, Page

from tests.browser.storage.conftest import StorageBrowser
from tests.browser.storage.test_storages import run

WAIT = "turn = Handover(); opening = asyncio.ensure_future(turn.open()); 'null'"
OPENED = "json.dumps(await opening)"


def test_the_next_tab_sees_the_last_writes_however_the_first_one_ends(
    own_browser: StorageBrowser,
) -> None:
    first, second, third = own_browser.start(), own_browser.open_page(), own_browser.open_page()
    run(first, WAIT)
    assert run(first, OPENED) == [[], None, False]

    def write(writer: Page, reader: Page, last: str, then: str = "pass") -> None:
        run(reader, WAIT)
        run(writer, f"await turn.write({last!r})\n{then}\n'null'")

    for number in range(4):
        write(first, second, f"released {number}", "await turn.storage.close()")
        assert run(second, OPENED) == [[f"released {number}"], f"released {number}", False]
        first, second = second, first

    write(first, second, "left")
    first.goto("about:blank")
    assert run(second, OPENED) == [["left"], "left", False]

    write(second, third, "crashed")
    with suppress(Error):
        second.goto("chrome://crash")
    found = run(third, OPENED)
    assert found == [["crashed"], "crashed", True]
