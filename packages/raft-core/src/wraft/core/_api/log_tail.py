"""The end of a member's log, decoded for display."""

from collections.abc import Container
from typing import Any, NamedTuple

from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._state_machine import SessionCommands, decode_mark, decode_session_commands
from wraft.core._types import COMMAND, CONFIGURATION, SKIPPED, Entry, Index, Term
from wraft.core.host import Host


class DecodedEntry(NamedTuple):
    """A log entry. One with neither `batch` nor `configuration` was skipped, or is a no-op."""

    position: Index
    term: Term
    batch: SessionCommands | None = None
    configuration: Configuration | None = None
    is_skipped: bool = False
    has_refusal: bool = False
    """Whether this member has recently applied it, and the State refused one of its commands."""


def latest_entries(host: Host[Any], count: int) -> list[DecodedEntry]:
    """Return up to `count` entries from the end of a started member's log, committed or not.

    Marks are left out: they follow most commands, and would crowd them out.
    """
    driver = host._started()  # noqa: SLF001 - entries are not public API
    log = driver.raft.log
    stop = log.last_index + 1
    entries = log.last_compacted + log.slice(max(log.first_index, stop - count), stop)
    refusals = driver.machine.recent_refusals
    return [_decode(entry, refusals) for entry in entries[-count:] if not _is_mark(entry)]


def _is_mark(entry: Entry) -> bool:
    """The no-op that begins a term also has a mark, but one that covers no entries."""
    mark = decode_mark(entry)
    return mark is not None and mark.index > 0


def _decode(entry: Entry, refusals: Container[tuple[str, int]]) -> DecodedEntry:
    batch = decode_session_commands(entry.data) if entry.kind == COMMAND else None
    return DecodedEntry(
        entry.index,
        entry.term,
        batch,
        decode_configuration(entry.data) if entry.kind == CONFIGURATION else None,
        is_skipped=entry.kind == SKIPPED,
        has_refusal=batch is not None and (batch.client, batch.first) in refusals,
    )
