"""The ids of the members that run in one window."""

from types import SimpleNamespace

from wraft.core.types import name_of
from wraft.web.shell.member_runner import identify_member


def open_window(name: str = "") -> SimpleNamespace:
    return SimpleNamespace(name=name, origin="http://a.localhost")


def test_members_of_a_window_have_one_name_and_different_ids() -> None:
    window = open_window()
    first, second = identify_member(window, None), identify_member(window, None)
    assert first != second
    assert name_of(first) == name_of(second) != ""
    assert name_of(identify_member(open_window(), None)) != name_of(first)


def test_a_new_window_takes_the_name_of_the_stored_member() -> None:
    window = open_window()
    assert identify_member(window, "anna-12345678") == "anna-12345678"
    assert name_of(identify_member(window, None)) == "anna"


def test_a_member_without_a_name_gives_none_to_the_window() -> None:
    window = open_window()
    assert identify_member(window, "0123456789abcdef") == "0123456789abcdef"
    assert window.name == ""


def test_the_name_that_another_page_gave_is_kept() -> None:
    window = open_window("popup")
    assert name_of(identify_member(window, None)) == ""
    assert identify_member(window, "anna-12345678") == "anna-12345678"
    assert window.name == "popup"


def test_at_another_origin_the_window_has_another_name() -> None:
    window = open_window()
    first = identify_member(window, None)
    window.origin = "http://b.localhost"  # with another storage: the first member is not lost
    second = identify_member(window, None)
    assert name_of(second) not in {"", name_of(first)}
    assert name_of(identify_member(window, None)) == name_of(second)
