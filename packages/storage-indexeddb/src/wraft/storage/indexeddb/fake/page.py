"""A page that sees the fake databases."""

from wraft.storage.indexeddb.browser import Browser
from wraft.storage.indexeddb.fake.indexed_db import FakeIndexedDb
from wraft.storage.indexeddb.fake.javascript import FakeKeyRange, FakeProxy, FakeUint8Array


class FakePage:
    """One page. Several pages can share the databases."""

    def __init__(self, databases: FakeIndexedDb) -> None:
        self.proxies: set[FakeProxy] = set()
        """The proxies that are not destroyed yet: a test can check that none is left."""
        self.browser = Browser(
            indexed_db=databases,
            key_range=FakeKeyRange,
            storage_manager=databases,
            proxy=lambda function: FakeProxy(function, self.proxies),
            to_js=FakeUint8Array,
            strict={"durability": "strict"},
        )


def fake_browser(databases: FakeIndexedDb) -> Browser:
    """Return the `Browser` of a new page, as `this_browser` does in a real page."""
    return FakePage(databases).browser
