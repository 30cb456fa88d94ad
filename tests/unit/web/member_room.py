"""The room that an app sees, for a given node on a fake page."""

from typing import Any

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.unit.web.fake_page import FakePage
from wraft.core import Node
from wraft.web._shell.model.identity import Identity
from wraft.web._shell.session.room import MemberRoom
from wraft.web._shell.storage.cluster_store import ClusterStore

KEY = "0123456789abcdef0123456789abcdef"
INTERNALS: Any = object()


def make_member(page: FakePage, node: Node[Any], **options: bool) -> MemberRoom:
    store = ClusterStore(FakeArea(), fake_browser(FakeIndexedDb()), "counter", KEY)
    return MemberRoom(page, node, store, "/", INTERNALS, identity=Identity(store), **options)
