"""Applies snapshots and entries of any kind to a state machine, without reporting results."""

from collections.abc import Iterator, Sequence

from wraft.core._commands import Outcome
from wraft.core._consensus.configuration import decode_configuration
from wraft.core._consensus.log import Snapshot
from wraft.core._journal.saved_log import unpack
from wraft.core._state_machine import ENTRY_INDEX, StateMachine, last_digest_mark
from wraft.core._types import COMMAND, NOOP, SKIPPED, Entry, begins_generation
from wraft.core.errors import StateFailed, UnsupportedVersion


def install(snapshot: Snapshot, machine: StateMachine) -> None:
    """Replace the machine's state and quota with those of a snapshot.

    If the snapshot is a `SavedLog`, the machine must be new, as for a cluster's first entry.

    :raises UnsupportedVersion: the snapshot cannot be read
    :raises StateFailed: an entry of its saved log cannot be applied
    """
    saved = unpack(snapshot)
    if saved.snapshot is not None:
        machine.restore(saved.snapshot.data)
        machine.quota.limit = saved.snapshot.configuration.quota_bytes
    if saved.entries:
        apply_again(saved.entries, machine)
        if not machine.programs.is_lazy:
            machine.programs.update_own()


def noting_digest(entries: Sequence[Entry], machine: StateMachine) -> Iterator[Entry]:
    """Yield entries to apply, and between two of them compute the digest that a later one marks."""
    mark = None if machine.programs.releases.is_draft else last_digest_mark(entries)
    noted = machine.noted_digest[0] if machine.noted_digest else 0
    if mark is None or mark.index in (noted, machine.awaited_digest):
        yield from entries
        return
    count = max(0, mark.index + 1 - entries[0].index)
    yield from entries[:count]
    if mark.index >= entries[0].index - 1 or machine.is_unchanged_since(mark.index):
        machine.note_digest(mark.index)
    yield from entries[count:]


def apply_again(entries: Sequence[Entry], machine: StateMachine) -> None:
    """Reapply entries whose results the clients and observers have already received.

    Call `Programs.update_own` afterwards.

    :raises UnsupportedVersion, StateFailed: an entry cannot be applied
    """
    with machine.observers.replaced(on_applied=None, on_failed=None):
        for entry in noting_digest(entries, machine):
            apply_entry(entry, machine)


def apply_entry(entry: Entry, machine: StateMachine) -> None:
    """Apply an entry whose results nobody waits for. Raises as `apply_again` does."""
    if entry.kind in (COMMAND, SKIPPED):
        apply_commands(entry, machine)
    else:
        apply_other(entry, machine)


def apply_to_copy(entries: Sequence[Entry], machine: StateMachine) -> StateMachine:
    """Return a copy of `machine` with these entries, up to the first that cannot be applied."""
    copy = machine.copy()
    for count, entry in enumerate(entries):
        try:
            apply_entry(entry, copy)
            copy.programs.update_own()
        except UnsupportedVersion, StateFailed:  # It may have been partly applied.
            return apply_to_copy(entries[:count], machine)
    return copy


def apply_commands(entry: Entry, machine: StateMachine) -> tuple[str, int, list[Outcome]]:
    """Apply an entry with commands. See `StateMachine.apply`."""
    machine.observers.applying[ENTRY_INDEX] = machine.evidence.changed = entry.index
    try:
        return machine.apply(entry.data, entry.time / 1e6, skipped=entry.kind == SKIPPED)
    finally:
        machine.observers.applying[ENTRY_INDEX] = 0


def apply_other(entry: Entry, machine: StateMachine) -> None:
    """Apply a mark, or a configuration's release and quota, and any new generation."""
    if entry.kind == NOOP:
        machine.on_noop(entry)
        return
    configuration = decode_configuration(entry.data)
    programs = machine.programs
    is_switch = programs.release not in (None, configuration.release)
    if is_switch or begins_generation(entry.term):
        machine.on_unreported_change(entry.index)
    programs.switch_to(configuration.release)
    machine.quota.limit = configuration.quota_bytes
    machine.timeline.cluster = configuration.cluster
    if begins_generation(entry.term):
        machine.on_forced_recovery(configuration.forced_at)
