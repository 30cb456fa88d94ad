"""The cluster key in the URL's fragment."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.common import ViewKey
from wraft.web._shell.page.urls import Fragment, format_fragment, parse_fragment, repair_link

KEY = "0123456789abcdef0123456789abcdef"
keys = st.binary(min_size=16, max_size=16).map(bytes.hex)


@pytest.mark.parametrize(
    "text, expected",
    [
        ("", Fragment(None)),
        ("#", Fragment(None)),
        (f"#{KEY}", Fragment(KEY)),
        (f"#{KEY}/", Fragment(KEY)),
        (f"#{KEY}/active", Fragment(KEY, "/active")),
        (f"#{KEY.upper()}/active", Fragment(KEY, "/active")),
        (f"#{KEY}/a/b%20c", Fragment(KEY, "/a/b%20c")),
        ("#/active", Fragment(None, "/active")),
        ("#/", Fragment(None, "/")),
        ("#overview", Fragment(None, overview=True)),
        ("#active", Fragment(None, invalid=True)),
        (f"#{KEY[:-1]}/active", Fragment(None, invalid=True)),
        (f"#{KEY}0", Fragment(None, invalid=True)),
        (f"#{KEY}\n", Fragment(None, invalid=True)),
    ],
)
def test_a_fragment_has_a_key_a_route_both_or_neither(text: str, expected: Fragment) -> None:
    assert parse_fragment(text) == expected


@given(keys, st.text(alphabet="abc/%20", max_size=10).map("/".__add__))
def test_a_formatted_fragment_is_parsed_back(key: str, route: str) -> None:
    assert parse_fragment(format_fragment(key, route)) == Fragment(key, route)


def repair(end: str) -> str | None:
    """Repair what follows the path of a link."""
    query, mark, fragment = end.partition("#")
    return repair_link(query, mark + fragment if fragment else "")


@pytest.mark.parametrize(
    "end",
    [
        f"?shared%23{KEY}/",
        f"?shared%23{KEY}%2F",
        f"?shared%2523{KEY}%252F",
        f"?shared%23{KEY}%2F=&fbclid={'f' * 32}x",
        f"?shared#{KEY}%2F",
        f"?shared#%23{KEY}/",
        f"?shared#{KEY}?from=chat",
        *(f"?shared#{KEY}{end}" for end in (".", "/.", "/).", "/%3E", "/%E2%80%9D,", "/%20", "/_")),
    ],
)
def test_an_escaped_link_or_one_with_punctuation_is_repaired(end: str) -> None:
    assert repair(end) == f"#{KEY}/"


@pytest.mark.parametrize("mark", ["#", "%23", "%2523"])
def test_a_link_that_is_cut_anywhere_in_its_query_or_key_opens_nothing(mark: str) -> None:
    end = f"?shared{mark}{KEY}"
    assert {repair(end[:length]) for length in range(2, len(end))} == {None}


@pytest.mark.parametrize("query", ["", "?shared", "?utm_source=chat"])
@pytest.mark.parametrize("fragment", [f"#{KEY}", f"#{KEY}/a_(b)", "#/active", "#overview"])
def test_a_whole_link_stays_as_it_is(query: str, fragment: str) -> None:
    assert repair(query + fragment) == fragment


@pytest.mark.parametrize("query", ["", "?utm_source=chat", f"?id={KEY}"])
def test_the_address_of_the_app_is_no_damaged_link(query: str) -> None:
    assert repair(query) == ""


VIEW = ViewKey(bytes(range(16)), bytes(32))


def test_a_link_to_view_has_no_cluster_key() -> None:
    assert parse_fragment(f"#{VIEW}/active") == Fragment(None, "/active", view_key=VIEW)
    assert repair(f"?shared#{VIEW}/active") == f"#{VIEW}/active"


@pytest.mark.parametrize(
    "end", ["#{}/).", "#{}.", "#{}%2F", "?shared%23{}/", "?shared%2523{}%252F", "#{}/%3E"]
)
def test_a_damaged_link_to_view_is_repaired(end: str) -> None:
    assert repair(end.format(VIEW)) == f"#{VIEW}/"


@pytest.mark.parametrize("key", [str(VIEW)[:-1], "view", str(VIEW).replace("viewa", "viewb")])
def test_a_link_to_view_that_lacks_a_part_opens_nothing(key: str) -> None:
    assert repair(f"?shared#{key}/") is None
