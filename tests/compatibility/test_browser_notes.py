"""What a browser notes about a copy's origin, and about owner rights that a new link has ended."""

from tests.compatibility.kept import kept
from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from wraft.web._shell.model.link_rotation import _Notes
from wraft.web._shell.storage.catalogue import Origin, origin_of
from wraft.web._shell.storage.cluster_store import LINK_NOTES, ClusterStore


def test_the_notes_are_read() -> None:
    area = FakeArea()
    area.items = kept("browser_notes.json")
    key = "592314fc53e867c9db4a89c8afe3d5d6"
    store = ClusterStore(area, fake_browser(FakeIndexedDb()), "todo", key)
    assert origin_of(store) == Origin(1799136000, "Käse.json", is_announced=True)
    assert store.load(LINK_NOTES, _Notes).knows_demotion
