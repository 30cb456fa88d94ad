"""The entry that ends a large draft's check after each command, and a snapshot that follows it."""

from tests.compatibility.kept import kept
from tests.unit.core.test_large_drafts import Notes, status_of
from wraft.core._state_machine import StateMachine
from wraft.core._wire.messages import APPLIED


def test_the_entry_and_the_snapshot_both_end_the_check() -> None:
    sample = kept("large-draft.json")
    replayed, restored = (StateMachine(Notes(), is_draft=True) for _ in range(2))
    replayed.apply(bytes.fromhex(sample["entry"]))
    restored.restore(bytes.fromhex(sample["snapshot"]))
    assert restored.state == Notes([0, 0, 0])
    for machine in replayed, restored:
        assert status_of(machine, Notes.rename(None)) == APPLIED
