"""The states of this repository pass the state suite."""

from collections.abc import Sequence

from bench.state import KEYS, MAX_VALUE, BenchState
from todo.state import MAX_TITLE_LENGTH, Todo, TodoState
from wraft.coordination import Coordination
from wraft.coordination._state import commands
from wraft.core import Call
from wraft.core.keyvalue import KeyValue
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

    def commands(self) -> Sequence[commands.Command]:
        return [
            commands.Put("a", "1"),
            commands.Put("a", "2", revision=0),
            commands.Put("é€😀", "\0", ttl=5.0),
            commands.Delete("a", revision=7),
            commands.Transaction((commands.Check("a", 1), commands.Put("b", "3"))),
            commands.Transaction((commands.Put("b", "4", ttl=1.0),)),
            commands.Add("n", 2**40),
            commands.Add("b"),
            commands.Add("a"),
            commands.Grant(10.0),
            commands.Grant(-1.0),
            commands.Renew(7),
            commands.Put("c", "5", lease=7),
            commands.Acquire("lock", 7, 1, owner="x"),
            commands.Acquire("lock", 7, 2),
            commands.Acquire("lock", 99, 2),
            commands.Push("queue", "item"),
            commands.Push("queue", "item"),
            commands.Take("queue", 7, 3),
            commands.Take("queue", 7, 4),
            commands.Take("queue", 7, 5),
            commands.Finish("queue", 7, 4, done=False),
            commands.Release("lock", 7, 1),
            commands.Release("lock", 7, 7),
            commands.Expire(7, 0),
            commands.Expire(7, 1),
            commands.Revoke(7),
            commands.Delete("a"),
        ]
