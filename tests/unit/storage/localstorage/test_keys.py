from typing import Any

import pytest

from tests.unit.storage.localstorage.support import APP, CLUSTER, MEMBER
from wraft.core import InvalidConfig
from wraft.storage.indexeddb.unstable import app_prefix, cluster_prefix, journal_prefix
from wraft.storage.localstorage._journal import sequence_of


def test_each_prefix_starts_with_the_one_before() -> None:
    assert app_prefix("my-app_2") == "raft/my-app_2/"
    assert cluster_prefix("todo", CLUSTER) == f"raft/todo/{CLUSTER}/"
    assert journal_prefix("todo", CLUSTER, MEMBER) == f"raft/todo/{CLUSTER}/{MEMBER}/"


@pytest.mark.parametrize(
    "app", ["", "a/b", "../x", "Todo", "-a", "a b", "a\n", "größe", "x" * 33, "٣", None]
)
def test_a_name_that_cannot_be_an_app_is_refused(app: Any) -> None:
    with pytest.raises(InvalidConfig, match="app must be 1 to 32 of a-z"):
        app_prefix(app)


@pytest.mark.parametrize("cluster_name", ["", CLUSTER.upper(), f"{CLUSTER[:-1]}/", CLUSTER * 2, 5])
def test_a_name_that_cannot_be_a_cluster_is_refused_and_not_repeated(cluster_name: Any) -> None:
    """It could be the cluster key."""
    with pytest.raises(InvalidConfig, match="cluster_name must be the first 16") as caught:
        cluster_prefix(APP, cluster_name)
    assert not cluster_name or str(cluster_name) not in str(caught.value)


@pytest.mark.parametrize("member", ["", "zz", MEMBER + "0", None])
def test_a_name_that_cannot_be_a_member_is_refused(member: Any) -> None:
    with pytest.raises(InvalidConfig, match="member must be 16 hexadecimal digits"):
        journal_prefix(APP, CLUSTER, member)


@pytest.mark.parametrize(
    "name",
    [
        "owner",
        "",
        "r1",
        "r000000000000",
        "c000000000001",
        "r00000000000a",
        "r+00000000001",
        "r0000000000001",
        "r00000000000٣",
        "r00000000000²",
    ],
)
def test_other_names_have_no_number(name: str) -> None:
    assert sequence_of(name) == 0
