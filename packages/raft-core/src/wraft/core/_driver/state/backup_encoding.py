"""Encodes a backup: a snapshot of the state, or else the last snapshot and the log after it."""

from typing import Final

from msgspec import Struct
from msgspec.msgpack import encode

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.state import RaftState
from wraft.core._driver.peers.state_transfer import configuration_at
from wraft.core._journal.saved_log import SavedLog, encode_saved_log, is_saved_log, unpack
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index
from wraft.core._wire.records import DigestRecord

WITH_LOG: Final = b"wraft backup with log 1\n"
"""Precedes a backup that has a log. An earlier version would otherwise restore it unread."""


class Backup(Struct, frozen=True, array_like=True):
    """What `Admin.backup` encodes: the state machine, and the configuration at that point."""

    configuration: Configuration
    data: bytes
    """A snapshot, or a `SavedLog` if none could be taken."""

    @property
    def has_log(self) -> bool:
        """Whether the state could not be saved."""
        return is_saved_log(self.data)


def take_backup(raft: RaftState, machine: StateMachine, index: Index) -> bytes:
    """Return a backup of a state that has applied this entry, whatever it holds."""
    try:
        snapshot = machine.snapshot()
    except Exception:  # noqa: BLE001 - the user's code or values; `machine.unstorable` reports it
        return _encode_with_log(raft, machine, index)
    return encode_backup(raft, snapshot, index)


def encode_backup(raft: RaftState, snapshot: bytes, index: Index) -> bytes:
    """Return a backup from a snapshot of the state after this entry."""
    return encode(Backup(configuration_at(raft, index), snapshot))


def _encode_with_log(raft: RaftState, machine: StateMachine, index: Index) -> bytes:
    stored = 0 if raft.snapshot is None else raft.snapshot.index
    last = max(stored, index)  # A leader's snapshot is applied once it is durable.
    saved = unpack(raft.snapshot, raft.log.slice(stored + 1, last + 1))
    is_checked = machine.sessions.is_large_draft and last == index
    digest = _digest_of(machine, last) if is_checked else None
    data = encode_saved_log(SavedLog(saved.snapshot, saved.entries, digest))
    return WITH_LOG + encode(Backup(configuration_at(raft, last), data))


def _digest_of(machine: StateMachine, index: Index) -> DigestRecord | None:
    try:
        digest = machine.digest()
    except Exception:  # noqa: BLE001 - the user's code; a backup is better unchecked than missing
        return None
    parts = digest.recorded_parts()
    return DigestRecord(sequence=0, index=index, parts=parts, failed_count=digest.failed_count)
