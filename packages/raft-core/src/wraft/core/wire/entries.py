"""The entries of the log. They have the same form in messages, records and snapshots."""

from typing import Final, Literal, TypeAlias

from msgspec import Struct

from wraft.core.types import Index, Term, Time

NOOP: Final = 0
"""The first entry of each leader, which can commit earlier entries only with one of its own term
(paper, 5.4.2 and 8)."""
COMMAND: Final = 1
CONFIGURATION: Final = 2
SKIPPED: Final = 3
"""Was a COMMAND until an operator skipped it (``journal.forcing``). Its commands fail."""

EntryKind: TypeAlias = Literal[0, 1, 2, 3]


class Entry(Struct, frozen=True, array_like=True, gc=False):
    """One entry. Its kind says what ``data`` contains; a NOOP has at most a nonce.

    ``time`` is when the leader appended a COMMAND (``driver.log_clock``). It is 0 if the State
    takes no context.
    """

    index: Index
    term: Term
    kind: EntryKind
    data: bytes
    time: Time = 0
