"""All members end up with the same addresses, and each decides about its own."""

import itertools
from pathlib import Path

import pytest

from wraft.transport.tcp._addresses import Address, AddressBook, Addresses

ONE, TWO = "1" * 16, "2" * 16


def make(file: Path | None = None) -> tuple[AddressBook, list[dict[str, Addresses]]]:
    news: list[dict[str, Addresses]] = []
    return AddressBook(ONE, file, news.append), news


def test_only_newer_addresses_are_news() -> None:
    book, news = make()
    for version, expected in ((2, 1), (2, 1), (1, 1), (3, 2)):
        book.merge({TWO: Addresses(version, (f"db{version}:7400",))})
        assert len(news) == expected
    assert list(book.addresses_of(TWO)) == [Address("db3", 7400)]


def test_all_take_the_same_of_two_entries_with_one_version() -> None:
    entries = [Addresses(1, ("db1:7400",)), Addresses(1, ("db2:7400",))]
    ends = set()
    for order in itertools.permutations(entries):
        book, _ = make()
        for entry in order:
            book.merge({TWO: entry})
        ends.add(book.entries[TWO])
    assert len(ends) == 1


def test_a_member_corrects_an_old_entry_about_itself() -> None:
    book, news = make()
    book.set_own(("new:7400",))
    book.merge({ONE: Addresses(7, ("old:7400",))})
    assert news[-1] == {ONE: Addresses(8, ("new:7400",))}


def test_a_new_address_has_a_higher_version_also_after_a_restart(tmp_path: Path) -> None:
    store = tmp_path / "addresses.json"
    make(store)[0].set_own(("a:1",))
    book, news = make(store)
    book.set_own(("a:1",))
    assert news == []
    book.set_own(("b:1",))
    assert book.entries[ONE] == Addresses(2, ("b:1",))


@pytest.mark.parametrize("data", [b"", b"\xff", b"[]", b'{"1": {}}'])
def test_damaged_data_is_ignored(data: bytes, tmp_path: Path) -> None:
    (tmp_path / "addresses.json").write_bytes(data)
    assert make(tmp_path / "addresses.json")[0].entries == {}


def test_a_file_that_cannot_be_written_is_only_logged(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    book, news = make(tmp_path / "missing" / "addresses.json")
    book.set_own(("a:1",))
    assert len(news) == 1
    assert "cannot be written" in caplog.text


def test_a_malformed_address_of_a_peer_is_left_out() -> None:
    book, _ = make()
    book.merge({TWO: Addresses(1, ("nonsense", "db2:7400"))})
    assert list(book.addresses_of(TWO)) == [Address("db2", 7400)]


def test_the_oldest_entries_are_forgotten() -> None:
    book, _ = make()
    for number in range(600):
        book.merge({f"{number:016x}": Addresses(1, ("db:1",))})
    assert list(book.entries) == [f"{number:016x}" for number in range(600 - 512, 600)]
