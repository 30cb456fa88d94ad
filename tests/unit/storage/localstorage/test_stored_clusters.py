import pytest

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea, Missing
from tests.unit.storage.localstorage.support import (
    APP,
    CLUSTER,
    MEMBER,
    OTHER_CLUSTER,
    OTHER_MEMBER,
    PREFIX,
    append,
    checkpoint,
    loaded,
    opened,
)
from tests.unit.storage.refusals import is_refusal
from wraft.core import InvalidConfig
from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb.unstable import journal_prefix
from wraft.storage.localstorage import QUOTA, clear, clusters, find_member, free_units
from wraft.storage.localstorage._stored_clusters import remove_orphans

FOREIGN = {
    "theme": "dark",
    "raft": "x",
    f"raft/{APP}/odd": "x",
    f"raft/{APP}2/{CLUSTER}/{MEMBER}/r000000000001": "x",
    f"xraft/{APP}/{CLUSTER}/{MEMBER}/r000000000001": "x",
}


@pytest.fixture
def area() -> FakeArea:
    """An area with keys of other programs."""
    area = FakeArea()
    area.items.update(FOREIGN)
    return area


def write(area: FakeArea, cluster_name: str, member: str, app: str = APP) -> None:
    append(opened(area, journal_prefix(app, cluster_name, member)), b"record")


async def test_members_are_found_by_their_cluster(area: FakeArea) -> None:
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) is None
    assert clusters(area, APP) == {}
    write(area, OTHER_CLUSTER, MEMBER)
    write(area, CLUSTER, OTHER_MEMBER)
    write(area, CLUSTER, MEMBER, app="bench")
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) == OTHER_MEMBER
    checkpoint(opened(area), b"checkpoint")
    assert clusters(area, APP) == {CLUSTER: (MEMBER, OTHER_MEMBER), OTHER_CLUSTER: (MEMBER,)}
    assert list(clusters(area, APP)) == [CLUSTER, OTHER_CLUSTER]
    with pytest.raises(JournalDamaged, match=f"2 members.*{MEMBER}, {OTHER_MEMBER}.*Clear"):
        await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER)


async def test_a_member_that_has_stored_nothing_does_not_count(area: FakeArea) -> None:
    opened(area)
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) is None
    write(area, CLUSTER, OTHER_MEMBER)
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) == OTHER_MEMBER


async def test_records_without_a_beginning_are_remains(area: FakeArea) -> None:
    area.items[f"{PREFIX}r000000000007"] = area.items[f"{PREFIX}r000000000008"] = "record"
    assert clusters(area, APP) == {}
    write(area, CLUSTER, OTHER_MEMBER)
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) == OTHER_MEMBER
    assert remove_orphans(area, APP, CLUSTER) == 2
    assert remove_orphans(area, APP, CLUSTER) == 0
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) == OTHER_MEMBER
    assert FOREIGN.items() <= area.items.items()


@pytest.mark.parametrize("name", ["owner", "checkpoint", "r000000000001"])
async def test_a_damaged_journal_is_no_remains(name: str) -> None:
    area = FakeArea()
    area.items[PREFIX + name] = area.items[f"{PREFIX}r000000000007"] = "something"
    assert await find_member(area, fake_browser(FakeIndexedDb()), APP, CLUSTER) == MEMBER
    assert remove_orphans(area, APP, CLUSTER) == 0
    assert area.length == 2


def test_free_units_reads_no_value_of_the_cluster() -> None:
    class Watched(FakeArea):
        def getItem(self, key: str) -> str | Missing:
            assert not key.startswith(PREFIX)
            return super().getItem(key)

    area = Watched()
    area.setItem("other", "12")
    area.setItem(f"{PREFIX}checkpoint", "a long value")
    assert free_units(area, APP, CLUSTER, 1000) == QUOTA - len("other12") - 1000


def test_clear_removes_one_cluster_and_its_owner_keys_first(area: FakeArea) -> None:
    write(area, OTHER_CLUSTER, MEMBER)
    write(area, CLUSTER, MEMBER, app="bench")
    others = dict(area.items)
    write(area, CLUSTER, OTHER_MEMBER)
    area.setItem(f"raft/{APP}/{CLUSTER}/odd", "x")
    running = opened(area)
    append(running, b"record")
    removed: list[str] = []
    area.before_change = lambda _operation, key: removed.append(key.rpartition("/")[2])
    clear(area, APP, CLUSTER)
    assert removed[:2] == ["owner", "owner"]
    assert area.items == others
    assert is_refusal(append(running, b"late"), "was removed")
    assert loaded(area).records == []


def test_the_names_are_checked() -> None:
    with pytest.raises(InvalidConfig):
        clear(FakeArea(), APP, "")
    with pytest.raises(InvalidConfig):
        clusters(FakeArea(), "a/b")
