"""A tab can crash before any change. The next one loads everything acknowledged, in order."""

from collections.abc import Callable

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
)

from tests.fakes.localstorage import FakeArea
from tests.unit.storage.localstorage.support import (
    APP,
    CLUSTER,
    PREFIX,
    append,
    checkpoint,
    loaded,
    opened,
    run,
)
from wraft.core.errors import JournalDamaged, StorageFull
from wraft.storage.localstorage import clear, clusters
from wraft.storage.localstorage._unsynced import UnsyncedJournal

FOREIGN = {"theme": "dark", "raft/todo2/x": "1", f"raft/todo/{CLUSTER}0/y": "2"}
Contents = tuple[bytes | None, tuple[bytes, ...]]

CONTENT = st.one_of(
    st.binary(max_size=8), st.binary(min_size=50, max_size=400), st.just(b"\x00\xd8\x00\xdc" * 40)
)


class Crash(BaseException):
    """The tab has crashed. No `except Exception` may catch it."""


class CrashingTab(RuleBasedStateMachine):
    """A member that writes, fills the storage, crashes and starts again."""

    def __init__(self) -> None:
        super().__init__()
        self.area = FakeArea()
        self.area.items.update(FOREIGN)
        self.acknowledged: Contents = (None, ())
        self.refused = False

    @initialize()
    def start(self) -> None:
        self.storage = opened(self.area)

    def crashes(self, changes: int, call: Callable[[], object]) -> bool:
        """Make a call that crashes after so many changes. Return whether it did."""
        left = changes

        def count(_operation: str, _key: str) -> None:
            nonlocal left
            if left == 0:
                raise Crash
            left -= 1

        self.area.before_change = count
        try:
            call()
        except Crash:
            return True
        finally:
            self.area.before_change = None
        return False

    def restart(self) -> Contents:
        """Return what the next tab loads."""
        self.storage = UnsyncedJournal(self.area, PREFIX)
        self.refused = False
        journal = run(self.storage.load())
        return journal.checkpoint, tuple(journal.records)

    def after(self, operation: str, content: bytes) -> Contents:
        """The journal after a write."""
        old, records = self.acknowledged
        return (content, ()) if operation == "checkpoint" else (old, (*records, content))

    def write(self, operation: str, content: bytes) -> None:
        answer = {"append": append, "checkpoint": checkpoint}[operation](self.storage, content)
        if answer is None:
            assert not self.refused
            self.acknowledged = self.after(operation, content)
        else:
            assert isinstance(answer, StorageFull)
            self.refused = True

    @rule(content=CONTENT)
    def append(self, content: bytes) -> None:
        self.write("append", content)

    @rule(content=CONTENT)
    def checkpoint(self, content: bytes) -> None:
        self.write("checkpoint", content)

    @rule(
        operation=st.sampled_from(["append", "checkpoint", "checkpoint"]),
        content=CONTENT,
        changes=st.integers(0, 12),
    )
    def crash_during_a_write(self, operation: str, content: bytes, changes: int) -> None:
        before, after = self.acknowledged, self.after(operation, content)
        if self.crashes(changes, lambda: self.write(operation, content)):
            self.acknowledged = self.restart()
            assert self.acknowledged in {before, after}

    @rule()
    def reload(self) -> None:
        assert self.restart() == self.acknowledged

    @rule(changes=st.integers(0, 6))
    def crash_during_a_load(self, changes: int) -> None:
        self.crashes(changes, self.restart)
        assert self.restart() == self.acknowledged

    @rule(changes=st.integers(0, 12))
    def clear(self, changes: int) -> None:
        """Clear the cluster. If that crashes, the rest must not look like a shorter journal."""
        if self.crashes(changes, lambda: clear(self.area, APP, CLUSTER)) and changes:
            if CLUSTER in clusters(self.area, APP):
                with pytest.raises(JournalDamaged):
                    loaded(self.area)
            clear(self.area, APP, CLUSTER)
        elif changes:
            assert CLUSTER not in clusters(self.area, APP)
        if changes:
            self.acknowledged = (None, ())
        assert self.restart() == self.acknowledged

    @rule(free=st.integers(0, 700))
    def fill_the_storage(self, free: int) -> None:
        self.area.quota = self.area.used + free

    @precondition(lambda self: self.area.quota < 1_000_000)
    @rule()
    def free_the_storage(self) -> None:
        self.area.quota = 5_000_000

    @invariant()
    def other_keys_are_not_changed(self) -> None:
        assert FOREIGN.items() <= self.area.items.items()

    @invariant()
    def used_is_correct(self) -> None:
        if hasattr(self, "storage") and f"{PREFIX}owner" in self.area.items:
            others = sum(len(key) + len(value) for key, value in FOREIGN.items())
            assert self.storage.used == self.area.used - others


CrashingTab.TestCase.settings = settings(max_examples=80, stateful_step_count=40, deadline=None)
TestCrashingTab = CrashingTab.TestCase


def test_a_crash_at_each_change_of_a_checkpoint() -> None:
    records = [bytes([number]) * 100 for number in range(20)]
    outcomes = []
    for changes in range(60):
        machine = CrashingTab()
        machine.start()
        for record in records:
            append(machine.storage, record)
        machine.area.quota = machine.area.used
        if not machine.crashes(changes, lambda: checkpoint(machine.storage, b"all" * 200)):  # noqa: B023  called immediately
            break
        outcomes.append(machine.restart())
    else:
        raise AssertionError("the checkpoint has too many changes")
    stored = outcomes.index((b"all" * 200, ()))
    assert stored > 2, "some records were packed first"
    assert set(outcomes[:stored]) == {(None, tuple(records))}
    assert set(outcomes[stored:]) == {(b"all" * 200, ())}
    assert len(outcomes) == stored + len(records)
