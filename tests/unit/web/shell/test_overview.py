"""The overview: starting, joining, continuing and clearing clusters."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from msgspec.structs import replace

from tests.fakes.indexeddb import fake_browser
from tests.unit.web.shell.browser import Browser
from wraft.core._state_machine.timeline import Contents, Timeline
from wraft.core.errors import StorageInUse
from wraft.transport.common import Durability, Kind, new_key
from wraft.transport.common.cluster_key import durability_of, kind_of
from wraft.web._shell.storage import data_file
from wraft.web._shell.storage.cluster_store import ClusterStore
from wraft.web._shell.storage.data_file import encode_file
from wraft.web._shell.storage.durable_area import REDO_LOG, STAMP
from wraft.web._shell.ui import overview
from wraft.web._shell.ui.overview import Overview

KEY = "0123456789abcdef" * 2


class Opened:
    """The overview in a browser that stores a cluster."""

    def __init__(self) -> None:
        self.browser = Browser()
        self.page = self.browser.page
        self.entered: list[tuple[str, bool]] = []
        self.in_use = False
        self.overview = Overview(
            self.browser.page,
            self.browser.area,
            fake_browser(self.browser.databases),
            enter=lambda key, bootstrap: self.entered.append((key, bootstrap)),
            make_state=self.browser.app.make_state,
        )

    async def store(self, durability: Durability, *, used: float | None = None) -> str:
        key = new_key(durability)
        store = ClusterStore(
            self.browser.area, fake_browser(self.browser.databases), "counter", key
        )
        storage = store.open("00000000000000aa")
        await storage.load()
        storage.append(b"record", lambda _: None, sync=True)
        await storage.close()
        if used is not None:
            store.save_bookmark(used=used, is_chosen=True)
        return key

    async def show(self) -> list[str]:
        await self.overview.show()
        return self.page.rows()

    async def click(self, name: str) -> None:
        self.page.click(name)
        await self.page.finish()

    @property
    def messages(self) -> list[str]:
        return self.browser.messages


@pytest.fixture
async def opened(monkeypatch: pytest.MonkeyPatch) -> Opened:
    opened = Opened()

    async def hold(*_names: str) -> Any:
        if opened.in_use:
            raise StorageInUse("another tab")
        return SimpleNamespace(release=lambda: None)

    monkeypatch.setattr(overview, "lock_member", hold)
    return opened


@pytest.mark.parametrize("durability", [None, *Durability])
async def test_a_new_cluster_has_the_selected_durability(
    opened: Opened, durability: Durability | None
) -> None:
    await opened.show()
    if durability is not None:
        opened.page.click(f"durability-{durability}")
    opened.page.click("start", "start")
    ((key, bootstrap),) = opened.entered
    assert (durability_of(key), bootstrap) == (durability or Durability.DISK, True)


@pytest.mark.parametrize(
    "keepers, button, kind",
    [
        ((), "start", Kind.DEVICES),
        (("/keeper",), "start", Kind.KEPT),
        (("/keeper",), "start-other-kind", Kind.DEVICES),
    ],
)
async def test_a_new_cluster_is_kept_by_default_if_the_site_has_a_keeper(
    opened: Opened, keepers: tuple[str, ...], button: str, kind: Kind
) -> None:
    opened.page.settings = replace(opened.page.settings, keepers=keepers)
    await opened.show()
    opened.page.click(button)
    assert [kind_of(key) for key, _ in opened.entered] == [kind]


@pytest.mark.parametrize("kind", Kind)
async def test_a_file_opens_as_the_kind_that_saved_it(opened: Opened, kind: Kind) -> None:
    opened.page.settings = replace(opened.page.settings, keepers=("/keeper",))
    text = encode_file("counter", Contents(opened.browser.app.make_state(), Timeline()), kind)
    await opened.overview._open_file(Mock(size=len(text), text=AsyncMock(return_value=text)))
    assert [kind_of(key) for key, _ in opened.entered] == [kind]


async def choose(opened: Opened, note: bytes = b"") -> None:
    """Open a saved file that has these bytes in an extra field."""
    text = encode_file("counter", Contents(opened.browser.app.make_state(), Timeline()))
    data = text.encode().replace(b"{", b'{"note": "%b",' % note, 1)
    file = SimpleNamespace(
        name="March.json",
        size=len(data),
        text=AsyncMock(return_value=data.decode(errors="replace")),
        arrayBuffer=AsyncMock(return_value=SimpleNamespace(to_bytes=lambda: data)),
    )
    await opened.overview._open_file(file)


async def test_a_file_in_another_encoding_is_refused_by_name(opened: Opened) -> None:
    await choose(opened, "Café crème".encode("cp1252"))
    [message] = opened.messages
    assert "“March.json”" in message
    assert "save it as UTF-8" in message
    assert not opened.entered


async def test_a_file_may_contain_the_replacement_character(opened: Opened) -> None:
    await choose(opened, "Caf\N{REPLACEMENT CHARACTER}".encode())
    assert opened.entered


async def test_the_quota_limits_the_state_in_a_file_and_not_its_text(
    opened: Opened, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(data_file, "_MAX_STATE_BYTES", 1)
    await choose(opened)
    assert "too large" in opened.messages[0]
    assert not opened.entered
    monkeypatch.setattr(data_file, "_MAX_STATE_BYTES", 1000)
    await choose(opened, b"x" * 2000)
    assert opened.entered


@pytest.mark.parametrize("link", [KEY, f"http://a.localhost/counter/#{KEY}/active"])
async def test_a_cluster_is_joined_by_its_link_or_id(opened: Opened, link: str) -> None:
    await opened.show()
    for text in ("hello", "", link):
        opened.page.submit(link=text)
        field = opened.page.all("join-input")[0].attributes
        assert (field["aria-invalid"], field["value"]) == (
            (False, "") if text == link else (True, text)
        )
        assert len(opened.messages) == 1, "a new message replaces the one of the last try"
    assert opened.entered == [(KEY, False)]


async def test_stored_clusters_can_be_continued(opened: Opened) -> None:
    assert await opened.show() == []
    assert not opened.page.is_shown("clear-storage")
    await opened.store(Durability.DISK)
    key = await opened.store(Durability.BROWSER, used=5.0)
    first, second = await opened.show()
    assert first.startswith("counter Last used 5")
    assert first.endswith("saved in the browser Open ✕")
    assert "Its link opens it" in second
    await opened.click("continue")
    assert opened.entered == [(key, False)]


async def test_stored_clusters_are_cleared_after_a_confirmation(opened: Opened) -> None:
    await opened.store(Durability.DISK, used=1.0)
    await opened.store(Durability.BROWSER, used=2.0)
    await opened.show()
    await opened.click("clear-storage")
    assert opened.page.text("question-title").startswith("Delete 2 documents")
    opened.page.click("cancel")
    assert len(await opened.show()) == 2
    await opened.click("clear-storage")
    opened.page.click("confirm")
    await opened.page.finish()
    assert all(key.startswith(STAMP) for key in opened.browser.area.items)
    assert list(opened.browser.databases.stored) == [REDO_LOG]
    assert not opened.page.is_shown("clear-storage")


async def test_one_stored_cluster_can_be_deleted(opened: Opened) -> None:
    await opened.store(Durability.DISK, used=1.0)
    await opened.store(Durability.BROWSER, used=2.0)
    await opened.show()
    await opened.click("delete")
    assert opened.page.text("question-title").startswith("Delete “counter”")
    opened.page.click("confirm")
    await opened.page.finish()
    (left,) = await opened.show()
    assert left.startswith("counter Last used 1")


async def test_a_cluster_entered_during_the_clearing_stays_on_the_page(opened: Opened) -> None:
    await opened.store(Durability.DISK, used=1.0)
    await opened.show()
    await opened.click("clear-storage")
    opened.page.click("confirm")
    opened.page.show_screen("running")
    await opened.click("start")
    assert set(opened.browser.databases.stored) <= {REDO_LOG}
    assert opened.page.screen == "running"


async def test_a_cluster_in_another_tab_is_not_cleared(opened: Opened) -> None:
    await opened.store(Durability.DISK, used=1.0)
    await opened.show()
    await opened.click("clear-storage")
    opened.in_use = True
    opened.page.click("confirm")
    await opened.page.finish()
    assert "open in another tab" in opened.messages[0]
    assert len(await opened.show()) == 1
