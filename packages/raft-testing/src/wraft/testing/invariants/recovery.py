"""A recovery from one survivor keeps the survivor's journal and adds one configuration.

Source: ``wraft.core.journal.recovery.recover_from_survivor``.

The journal keeps uncommitted entries, too, since they may be committed. The configuration starts a
new generation; in the old one, votes and entries of the lost members would still count.
"""

from typing import Final

from wraft.core.log.restored import Restored
from wraft.core.types import generation_of
from wraft.core.wire.entries import CONFIGURATION
from wraft.testing.invariants.base import InvariantViolated
from wraft.testing.invariants.durable import Durable

NAME: Final = "recovery"


def check_recovery(before: Restored, after: Durable) -> None:
    """Compare a survivor's journal before and after its recovery.

    :raises InvariantViolated: the recovery did not change exactly what it must
    """
    last = after.entries[-1] if after.entries else None
    if (
        last is None
        or (after.snapshot, after.base_index) != (before.snapshot, before.base_index)
        or after.entries[:-1] != before.entries
        or last.kind != CONFIGURATION
        or last.term != after.term
        or generation_of(after.term) != generation_of(before.term) + 1
    ):
        raise InvariantViolated(
            NAME,
            f"{after.node_id} had entries {before.entries} in term {before.term}, and has "
            f"{after.entries} in term {after.term}",
        )
