"""A window's member without a browser: a fake page, fake storages and a network in memory."""

from __future__ import annotations

import asyncio
import operator
from collections import defaultdict
from collections.abc import Callable
from functools import partial
from typing import Any

import msgspec

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.unit.web.fake_page import FakePage
from tests.waiting import eventually
from wraft.core import Context, Refused
from wraft.core.memory import MemoryNetwork, MemoryTransport
from wraft.transport.common import Durability, Kind, PeerStats, new_key
from wraft.transport.keeper.native import NativeKeeperTransport, NativePlatform
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.session.presenter import Presenter
from wraft.web._shell.session.runner import MemberRunner
from wraft.web._shell.storage.catalogue import stored_clusters
from wraft.web._shell.storage.cluster_store import ClusterStore
from wraft.web._shell.ui.overview import Overview
from wraft.web.app import PageOptions

HOSTS = ("a.localhost", "b.localhost", "c.localhost")


class Add(msgspec.Struct, tag=True):
    amount: int


class Counter(msgspec.Struct):
    total: int = 0

    def apply(self, command: Add, context: Context) -> int:
        if command.amount == 7000:
            raise Refused(f"{context.sender} {context.is_owner}")
        if command.amount == 99:
            raise Refused("That is too much.")
        if command.amount == 13:
            raise ValueError("13 is not counted")
        self.total += command.amount
        return self.total


class CounterApp:
    """An app that writes its state into the page."""

    member: Any
    root: Any
    options = PageOptions(lambda now, old: [("rest", Add(old.total - now.total))], viewable=True)

    def make_state(self) -> Counter:
        return Counter()

    def mount(self, member: Any, root: Any) -> None:
        self.member, self.root = member, root

    def refresh(self) -> None:
        if self.member.route == "/broken":
            raise RuntimeError("no such route")
        self.root.textContent = f"{self.member.route} {self.member.optimistic_state.total}"


class Transport(MemoryTransport):
    """A transport with the other methods of `BrowserTransport`."""

    introducer_state = "joined"
    introducers = ()
    error: str | None = None
    left = False
    schedule_yield: Any = operator.call

    def leave(self) -> None:
        self.left = True

    def stats(self) -> dict[str, PeerStats]:
        return {}

    def drop(self, peer: str) -> bool:
        return False


class PartTransport(Transport):
    """One that can be combined with the transport to keepers."""

    def set_incarnation(self, *_: object) -> None: ...
    def choose_peers(self, *_: object, accept_others: bool) -> None: ...


class Browser:
    """A browser's storages, and the page that is open in it."""

    def __init__(self, *, durability: str = "disk", target_size: int = 1) -> None:
        self.area = FakeArea()
        self.tab_area = FakeArea()
        self.databases = FakeIndexedDb()
        self.network = MemoryNetwork()
        self.key = new_key(Durability(durability))
        self.settings = Settings(
            "counter", "counter:CounterApp", "counter", hosts=HOSTS, target_size=target_size
        )
        self.open()

    def open(self) -> None:
        """Open a new page."""
        self.page = FakePage(self.settings, self.tab_area)
        self.app = CounterApp()
        store = self.store = ClusterStore(
            self.area, fake_browser(self.databases), "counter", self.key
        )
        self.runner = MemberRunner(
            self.page,
            self.app,
            store,
            "/",
            connect=self._connect,
            connect_keepers=NativeKeeperTransport,
            evict=ClusterStore.lock,
            platform=NativePlatform(),
        )

    def _connect(self, _url: str, _key: str, *, on_event: Callable[[Any], None]) -> Any:
        kind = PartTransport if self.settings.keepers else Transport
        self.transport = kind(self.network, 1024 * 1024)
        self.transport_event = on_event
        return self.transport

    async def run(self, *, bootstrap: bool = True) -> asyncio.Task[bool]:
        """Run the member until it shows its screen."""
        task = asyncio.create_task(self.runner.run(bootstrap=bootstrap, entered=lambda: None))
        await self.until(lambda: task.done() or self.page.screen != "loading")
        return task

    async def until(self, condition: Callable[[], bool]) -> None:
        """Wait for the condition, drawing as a page does."""

        def holds() -> bool:
            if condition():
                return True
            if self.runner.presenter is not None:
                self.runner.presenter.poll()
            self.page.flush()
            return condition()

        await eventually(holds)

    @property
    def session(self) -> Presenter:
        assert self.runner.presenter is not None
        return self.runner.presenter

    async def click(self, *names: str) -> None:
        """Click each of these elements as soon as it is shown."""
        for name in names:
            await self.until(partial(self.page.is_shown, name))
            self.page.click(name)

    async def overview(self) -> list[str]:
        """Open "Your lists" in a new page, and return its rows."""
        self.open()
        await Overview(
            self.page, self.area, self.store.browser, enter=lambda *_: None, make_state=Counter
        ).show()
        return self.page.rows()

    async def shows(self, testid: str, text: str) -> None:
        """Wait until an element has this text."""
        await self.until(lambda: text in self.page.text(testid))

    @property
    def app_text(self) -> str:
        return str(self.app.root.textContent)

    @property
    def messages(self) -> list[str]:
        return self.page.lines


class Devices:
    """Browsers with one link. A fixture stops their members at the end."""

    def __init__(self) -> None:
        self.key = new_key(Durability.DISK)
        self.network = MemoryNetwork()
        self.keepers: tuple[str, ...] = ()
        self.owner_secret = ""
        self._later_networks: defaultdict[str, MemoryNetwork] = defaultdict(MemoryNetwork)
        self.tasks: dict[Browser, asyncio.Task[bool]] = {}

    def use_keeper(self, url: str, kind: Kind = Kind.KEPT) -> None:
        """Give the site a keeper, and start with a link of this kind."""
        self.keepers, self.key = (url,), new_key(kind=kind)

    async def add(
        self, *, bootstrap: bool = False, target_size: int = 1, as_owner: bool = False
    ) -> Browser:
        """Open the link in a new browser, and wait for the app."""
        browser = Browser(target_size=target_size)
        browser.key, browser.network = self.key, self.network
        browser.settings = msgspec.structs.replace(browser.settings, keepers=self.keepers)
        if as_owner and not bootstrap:
            Ownership(browser.store.with_key(self.key)).claim(self.owner_secret)
        await self.reload(browser, bootstrap=bootstrap)
        await browser.until(lambda: browser.page.screen == "running")
        if bootstrap:  # Otherwise the owners' digest would be written in the middle of a test.
            await browser.until(lambda: bool(browser.session.node.admin.metadata))
            self.owner_secret = browser.session.room.ownership.secret
        return browser

    async def close(self, browser: Browser) -> None:
        """Close its page, if that is open."""
        if browser in self.tasks:
            browser.runner.stop()
            await self.tasks.pop(browser)

    async def reload(self, browser: Browser, *, bootstrap: bool = False) -> None:
        """Open its page anew."""
        await self.close(browser)
        browser.open()
        self.tasks[browser] = await browser.run(bootstrap=bootstrap)

    async def restarts(self, browser: Browser) -> None:
        """Wait until its member asks for a new start, and make that."""
        await browser.until(self.tasks[browser].done)
        assert self.tasks[browser].result()
        await self.open(browser, browser.store.newest_key())

    async def open(self, browser: Browser, key: str) -> None:
        """Let it open the link with this key."""
        browser.key = key
        browser.network = self.network if key == self.key else self._later_networks[key]
        await self.reload(browser)


async def listed(browser: Browser) -> list[str]:
    """The names of the clusters in "Your lists"."""
    store = browser.store
    return [cluster.name for cluster in await stored_clusters(store.area, store.browser, store.app)]


async def has_total(browser: Browser, total: int) -> None:
    await browser.until(lambda: browser.page.screen == "running")
    await browser.until(lambda: browser.app.member.state.total == total)
