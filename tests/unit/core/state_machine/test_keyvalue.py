import pytest

from wraft.core.state_machine.keyvalue import CompareAndSet, Delete, KeyValue, KeyValueCommand, Put


@pytest.mark.parametrize(
    "before,command,result,after",
    [
        ({}, Put("k", "1"), None, {"k": "1"}),
        ({"k": "0"}, Put("k", "1"), "0", {"k": "1"}),
        ({"k": "0", "l": "5"}, Delete("k"), "0", {"l": "5"}),
        ({}, Delete("k"), None, {}),
        ({}, CompareAndSet("k", None, "1"), None, {"k": "1"}),
        ({"k": "0"}, CompareAndSet("k", None, "1"), "0", {"k": "0"}),
        ({"k": "0"}, CompareAndSet("k", "0", "1"), "0", {"k": "1"}),
        ({"k": "2"}, CompareAndSet("k", "0", "1"), "2", {"k": "2"}),
    ],
)
def test_a_command_returns_the_previous_value(
    before: dict[str, str], command: KeyValueCommand, result: str | None, after: dict[str, str]
) -> None:
    state = KeyValue(dict(before))
    assert state.apply(command) == result
    assert state.items == after
