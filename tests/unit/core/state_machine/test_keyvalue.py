import pytest

from tests.keyvalue import KeyValue
from wraft.core import Call
from wraft.testing import Replica


@pytest.mark.parametrize(
    "before,command,result,after",
    [
        ({}, KeyValue.put("k", "1"), None, {"k": "1"}),
        ({"k": "0"}, KeyValue.put("k", "1"), "0", {"k": "1"}),
        ({"k": "0", "l": "5"}, KeyValue.delete("k"), "0", {"l": "5"}),
        ({}, KeyValue.delete("k"), None, {}),
        ({}, KeyValue.compare_and_set("k", None, "1"), None, {"k": "1"}),
        ({"k": "0"}, KeyValue.compare_and_set("k", None, "1"), "0", {"k": "0"}),
        ({"k": "0"}, KeyValue.compare_and_set("k", "0", "1"), "0", {"k": "1"}),
        ({"k": "2"}, KeyValue.compare_and_set("k", "0", "1"), "2", {"k": "2"}),
    ],
)
def test_a_command_returns_the_previous_value(
    before: dict[str, str],
    command: Call[KeyValue, str | None],
    result: str | None,
    after: dict[str, str],
) -> None:
    state = KeyValue(dict(before))
    assert Replica(state).propose(command) == result
    assert state.items == after
