from typing import Any

import pytest

from tests.unit.storage.indexeddb.support import APP, MEMBER, NAME, SESSION, SYNCED_NAME
from wraft.storage.indexeddb.errors import InvalidName
from wraft.storage.indexeddb.names import (
    JOURNAL,
    SYNCED,
    check_name,
    journal_name,
    parse_name,
    synced_name,
)


def test_a_name_has_app_session_member_and_purpose() -> None:
    assert f"raft/{APP}/{SESSION}/{MEMBER}/journal" == NAME
    assert parse_name(NAME) == (APP, SESSION, MEMBER, JOURNAL)
    assert parse_name(SYNCED_NAME) == (APP, SESSION, MEMBER, SYNCED)


@pytest.mark.parametrize(
    "parts, message",
    [
        (("", SESSION, MEMBER), "app must be 1 to 32 of a-z.*not ''"),
        (("To do", SESSION, MEMBER), "not 'To do'"),
        (("a/b", SESSION, MEMBER), "not 'a/b'"),
        ((APP, SESSION.upper(), MEMBER), "session must be the first 16 hexadecimal digits"),
        ((APP, SESSION * 2, MEMBER), "not 32 characters"),
        ((None, SESSION, MEMBER), "not None"),
        ((APP, None, MEMBER), "session must be the first 16 hexadecimal digits"),
        ((APP, SESSION, 5), "member must be 16 hexadecimal digits .*not 5"),
        ((APP, SESSION, "anna"), "member must be 16 hexadecimal digits .*not 'anna'"),
    ],
)
def test_a_part_that_cannot_be_in_a_name_is_refused(
    parts: tuple[Any, Any, Any], message: str
) -> None:
    for name in (journal_name, synced_name):
        with pytest.raises(InvalidName, match=message) as caught:
            name(*parts)
        assert SESSION * 2 not in str(caught.value), "it could be the secret key of the session"


@pytest.mark.parametrize("name", ["", f"{NAME}/x", f"t{NAME[1:]}", NAME.replace(MEMBER, "anna")])
def test_names_of_others_are_not_parsed(name: str) -> None:
    assert parse_name(name) is None
    with pytest.raises(InvalidName, match="is not the name of a journal database"):
        check_name(name, JOURNAL)
