"""The entries of the log. They have the same form in messages, records and snapshots."""

from typing import Final, Literal, TypeAlias

from msgspec import Struct

from wraft.core.types import Index, Term

NOOP: Final = 0
"""The first entry of each leader, which can commit earlier entries only with one of its own term
(paper, 5.4.2 and 8)."""
COMMAND: Final = 1
CONFIGURATION: Final = 2
HOLD: Final = 3
"""No member applies the entry that ``named_entry`` returns, until this is decided."""
SKIP: Final = 4
"""No member ever applies that entry (``consensus.faults.state_versions``)."""

EntryKind: TypeAlias = Literal[0, 1, 2, 3, 4]


class Entry(Struct, frozen=True, array_like=True, gc=False):
    """One entry. Its kind says what ``data`` contains; a NOOP has none."""

    index: Index
    term: Term
    kind: EntryKind
    data: bytes


def name_entry(index: Index) -> bytes:
    """Encode the data of a HOLD or a SKIP for the entry at ``index``."""
    return index.to_bytes(8, "big")


def named_entry(entry: Entry) -> Index:
    """Return the index of the entry for which this HOLD or SKIP is."""
    return int.from_bytes(entry.data, "big")
