import pytest

from tests.unit.storage.localstorage.support import (
    APP,
    MEMBER,
    OTHER_MEMBER,
    OTHER_SESSION,
    PREFIX,
    SESSION,
    append,
    checkpoint,
    loaded,
    opened,
)
from wraft.storage.localstorage import QUOTA, journal_prefix
from wraft.storage.localstorage.errors import InvalidName, SeveralMembers, StorageAltered
from wraft.storage.localstorage.fake import FakeArea, Missing
from wraft.storage.localstorage.stored_sessions import (
    clear,
    find_member,
    free_space,
    remove_remains,
    sessions,
    usage,
)

FOREIGN = {
    "theme": "dark",
    "raft": "x",
    f"raft/{APP}/odd": "x",
    f"raft/{APP}2/{SESSION}/{MEMBER}/r000000000001": "x",
    f"xraft/{APP}/{SESSION}/{MEMBER}/r000000000001": "x",
}


@pytest.fixture
def area() -> FakeArea:
    """An area with keys of other programs."""
    area = FakeArea()
    area.items.update(FOREIGN)
    return area


def write(area: FakeArea, session: str, member: str, app: str = APP) -> None:
    append(opened(area, journal_prefix(app, session, member)), b"record")


def test_members_are_found_by_their_session(area: FakeArea) -> None:
    assert find_member(area, APP, SESSION) is None
    assert sessions(area, APP) == {}
    write(area, OTHER_SESSION, MEMBER)
    write(area, SESSION, OTHER_MEMBER)
    write(area, SESSION, MEMBER, app="bench")
    assert find_member(area, APP, SESSION) == OTHER_MEMBER
    checkpoint(opened(area), b"checkpoint")
    assert sessions(area, APP) == {SESSION: (MEMBER, OTHER_MEMBER), OTHER_SESSION: (MEMBER,)}
    assert list(sessions(area, APP)) == [SESSION, OTHER_SESSION]
    with pytest.raises(SeveralMembers, match=f"2 members.*{MEMBER}, {OTHER_MEMBER}.*Clear"):
        find_member(area, APP, SESSION)


def test_a_member_that_has_stored_nothing_does_not_count(area: FakeArea) -> None:
    opened(area)
    assert find_member(area, APP, SESSION) is None
    write(area, SESSION, OTHER_MEMBER)
    assert find_member(area, APP, SESSION) == OTHER_MEMBER


def test_records_without_a_beginning_are_remains(area: FakeArea) -> None:
    area.items[f"{PREFIX}r000000000007"] = area.items[f"{PREFIX}r000000000008"] = "record"
    assert sessions(area, APP) == {}
    write(area, SESSION, OTHER_MEMBER)
    assert find_member(area, APP, SESSION) == OTHER_MEMBER
    assert remove_remains(area, APP, SESSION) == 2
    assert remove_remains(area, APP, SESSION) == 0
    assert find_member(area, APP, SESSION) == OTHER_MEMBER
    assert FOREIGN.items() <= area.items.items()


@pytest.mark.parametrize("name", ["owner", "checkpoint", "r000000000001"])
def test_a_damaged_journal_is_no_remains(name: str) -> None:
    area = FakeArea()
    area.items[PREFIX + name] = area.items[f"{PREFIX}r000000000007"] = "something"
    assert find_member(area, APP, SESSION) == MEMBER
    assert remove_remains(area, APP, SESSION) == 0
    assert area.length == 2


def test_usage_counts_keys_and_values() -> None:
    area = FakeArea()
    area.setItem("smile", "\U0001f600")
    storage = opened(area)
    append(storage, b"record")
    assert usage(area, PREFIX) == storage.used
    assert usage(area, "") == storage.used + 7


def test_free_space_reads_no_value_of_the_session() -> None:
    class Watched(FakeArea):
        def getItem(self, key: str) -> str | Missing:
            assert not key.startswith(PREFIX)
            return super().getItem(key)

    area = Watched()
    area.setItem("other", "12")
    area.setItem(f"{PREFIX}checkpoint", "a long value")
    assert free_space(area, APP, SESSION, 1000) == QUOTA - len("other12") - 1000


def test_clear_removes_one_session_and_its_owner_keys_first(area: FakeArea) -> None:
    write(area, OTHER_SESSION, MEMBER)
    write(area, SESSION, MEMBER, app="bench")
    others = dict(area.items)
    write(area, SESSION, OTHER_MEMBER)
    area.setItem(f"raft/{APP}/{SESSION}/odd", "x")
    running = opened(area)
    append(running, b"record")
    removed: list[str] = []
    area.before_change = lambda _operation, key: removed.append(key.rpartition("/")[2])
    clear(area, APP, SESSION)
    assert removed[:2] == ["owner", "owner"]
    assert area.items == others
    assert isinstance(append(running, b"late"), StorageAltered)
    assert loaded(area).records == []


def test_the_names_are_checked() -> None:
    with pytest.raises(InvalidName):
        clear(FakeArea(), APP, "")
    with pytest.raises(InvalidName):
        find_member(FakeArea(), "a/b", SESSION)
