from typing import Any

import pytest

from tests.unit.storage.indexeddb.support import APP, CLUSTER, MEMBER, NAME, SYNCED_NAME
from wraft.core import InvalidConfig
from wraft.storage.indexeddb import journal_name
from wraft.storage.indexeddb._journal import check_name, parse_name
from wraft.storage.indexeddb.unstable import JOURNAL, SYNCED, synced_name


def test_a_name_has_app_cluster_member_and_purpose() -> None:
    assert f"raft/{APP}/{CLUSTER}/{MEMBER}/journal" == NAME
    assert parse_name(NAME) == (APP, CLUSTER, MEMBER, JOURNAL)
    assert parse_name(SYNCED_NAME) == (APP, CLUSTER, MEMBER, SYNCED)


@pytest.mark.parametrize(
    "parts, message",
    [
        (("", CLUSTER, MEMBER), "app must be 1 to 32 of a-z.*not ''"),
        (("To do", CLUSTER, MEMBER), "not 'To do'"),
        (("a/b", CLUSTER, MEMBER), "not 'a/b'"),
        ((APP, CLUSTER.upper(), MEMBER), "cluster_name must be the first 16 hexadecimal digits"),
        ((APP, CLUSTER * 2, MEMBER), "not 32 characters"),
        ((None, CLUSTER, MEMBER), "not None"),
        ((APP, None, MEMBER), "cluster_name must be the first 16 hexadecimal digits"),
        ((APP, CLUSTER, 5), "member must be 16 hexadecimal digits .*not 5"),
        ((APP, CLUSTER, "anna"), "member must be 16 hexadecimal digits .*not 'anna'"),
    ],
)
def test_a_part_that_cannot_be_in_a_name_is_refused(
    parts: tuple[Any, Any, Any], message: str
) -> None:
    for name in (journal_name, synced_name):
        with pytest.raises(InvalidConfig, match=message) as caught:
            name(*parts)
        assert CLUSTER * 2 not in str(caught.value), "it could be the cluster key"


@pytest.mark.parametrize("name", ["", f"{NAME}/x", f"t{NAME[1:]}", NAME.replace(MEMBER, "anna")])
def test_names_of_others_are_not_parsed(name: str) -> None:
    assert parse_name(name) is None
    with pytest.raises(InvalidConfig, match="is not the name of a journal database"):
        check_name(name, JOURNAL)
