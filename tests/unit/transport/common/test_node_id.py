"""The ids of members, with and without a name."""

import pytest

from wraft.core import name_of
from wraft.transport.common import new_node_id, node_id
from wraft.transport.common.node_id import is_member_name, is_node_id


@pytest.mark.parametrize("name", ["", "db1", "a-b-12345678", "x" * 32])
def test_new_ids_begin_with_the_name_and_differ(name: str) -> None:
    ids = {new_node_id(name) for _ in range(100)}
    assert len(ids) == 100
    assert all(map(is_node_id, ids))
    assert set(map(name_of, ids)) == {name}


@pytest.mark.parametrize("name", ["", "DB1", "-a", "a.b", "a/b", "x" * 33, "a\n"])
def test_invalid_names_are_refused(name: str) -> None:
    assert not is_member_name(name)
    assert not is_node_id(f"{name}-12345678")
    if name:
        with pytest.raises(ValueError, match="but must be 1 to 32 of a-z"):
            new_node_id(name)


@pytest.mark.parametrize("text", ["db1-9c81d2e0", "a-b-12345678", "db-1", "0123456789abcdef", ""])
def test_the_transports_and_the_core_agree_on_the_name_in_an_id(text: str) -> None:
    assert node_id.name_of(text) == name_of(text)
