"""The states of this repository pass the state suite."""

from collections.abc import Sequence

from bench.state import KEYS, MAX_VALUE, BenchState
from tests.keyvalue import KeyValue
from todo.state import MAX_TITLE_LENGTH, Todo, TodoState
from wraft.coordination import Coordination
from wraft.core import Call
from wraft.testing.conformance import StateConformance


class TestKeyValue(StateConformance):
    def make(self) -> KeyValue:
        return KeyValue()

    def commands(self) -> Sequence[Call[KeyValue, str | None]]:
        return [
            KeyValue.put("a", "1"),
            KeyValue.put("a", "2"),
            KeyValue.put("", ""),
            KeyValue.put("é€😀", "\0"),
            KeyValue.delete("a"),
            KeyValue.delete("a"),
            KeyValue.compare_and_set("a", None, "3"),
            KeyValue.compare_and_set("a", None, "4"),
            KeyValue.compare_and_set("a", "3", "5"),
            KeyValue.compare_and_set("never", "there", "6"),
        ]


class TestTodoState(StateConformance):
    def make(self) -> TodoState:
        return TodoState()

    def commands(self) -> Sequence[Call[TodoState, None]]:
        return [
            TodoState.add("  milk ", id="a"),
            TodoState.add("milk again", id="a"),
            TodoState.add("bread", id="b"),
            TodoState.add("x" * MAX_TITLE_LENGTH, id="c"),
            TodoState.add(" \u2003 ", id="absent"),
            TodoState.retitle("b", "rye bread"),
            TodoState.retitle("absent", "nothing"),
            TodoState.move("c", "a"),
            TodoState.set_completed("a", completed=True),
            TodoState.remove_all({"a": Todo("milk", completed=True)}),
            TodoState.restore({"a": Todo("milk", completed=True)}, {"a": "b"}),
            TodoState.mark_all({"b": Todo("rye bread")}, completed=True),
            TodoState.remove("c"),
            TodoState.remove("c"),
            TodoState.rename("Shopping"),
        ]


class TestBenchState(StateConformance):
    def make(self) -> BenchState:
        return BenchState()

    def commands(self) -> Sequence[Call[BenchState, int]]:
        return [
            BenchState.put(0, "1"),
            BenchState.put(0, "2"),
            BenchState.put(KEYS - 1, ""),
            BenchState.put(1, "x" * MAX_VALUE),
            BenchState.put(1, "x" * (MAX_VALUE + 1)),
            BenchState.put(KEYS, "no such register"),
            BenchState.put(-1, "no such register"),
            BenchState.put(2, "é€😀"),
        ]


class TestCoordination(StateConformance):
    def make(self) -> Coordination:
        return Coordination()

    def commands(self) -> Sequence[Call[Coordination, object]]:
        return [
            Coordination.put("a", "1"),
            Coordination.put("a", "2", revision=0),
            Coordination.put("é€😀", "\0", ttl=5.0),
            Coordination.put("b", "3", ttl=-1.0),
            Coordination.delete("a", revision=7),
            Coordination.claim("1", "lock", "lock", ttl=10.0, owner="x"),
            Coordination.claim("2", "lock", "lock", ttl=10.0),
            Coordination.renew("1"),
            Coordination.enqueue("queue", "first"),
            Coordination.enqueue("queue", "second"),
            Coordination.claim("3", "queue", "queue", ttl=10.0),
            Coordination.claim("4", "queue", "queue", ttl=10.0),
            Coordination.claim("5", "queue", "queue", ttl=10.0),
            Coordination.finish("3"),
            Coordination.release("4"),
            Coordination.release("1"),
            Coordination.release("unknown"),
            Coordination.delete("a"),
            Coordination.delete_prefix("é"),
        ]
