"""The end of a member's log, decoded for display."""

from typing import Any, NamedTuple

from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._state_machine import SessionCommands, decode_session_commands
from wraft.core._types import COMMAND, CONFIGURATION, SKIPPED, Entry, Index, Term
from wraft.core.host import Host


class DecodedEntry(NamedTuple):
    """A log entry. One with neither ``batch`` nor ``configuration`` was skipped, or is a no-op."""

    position: Index
    term: Term
    batch: SessionCommands | None = None
    configuration: Configuration | None = None
    is_skipped: bool = False


def latest_entries(host: Host[Any], count: int) -> list[DecodedEntry]:
    """Return up to ``count`` entries from the end of a started member's log, committed or not."""
    log = host._started().raft.log  # noqa: SLF001 - entries are not public API
    stop = log.last_index + 1
    entries = log.last_compacted + log.slice(max(log.first_index, stop - count), stop)
    return [_decode(entry) for entry in entries[-count:]]


def _decode(entry: Entry) -> DecodedEntry:
    return DecodedEntry(
        entry.index,
        entry.term,
        decode_session_commands(entry.data) if entry.kind == COMMAND else None,
        decode_configuration(entry.data) if entry.kind == CONFIGURATION else None,
        entry.kind == SKIPPED,
    )
