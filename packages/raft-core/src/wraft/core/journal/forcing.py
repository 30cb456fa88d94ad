"""Forces a new cluster from one survivor, after the majority of the voters is lost for ever."""

import logging
import time

from msgspec import Struct
from msgspec.structs import replace

from wraft.core.consensus.configuration import Configuration, encode_configuration
from wraft.core.consensus.log import Restored
from wraft.core.errors import OperationRefused
from wraft.core.interfaces import Storage, TearingStorage
from wraft.core.journal.records import restore
from wraft.core.journal.startup import append_and_wait, check_cluster_id, latest_configuration
from wraft.core.types import Index, NodeId, Term, generation_of, next_generation
from wraft.core.wire.entries import CONFIGURATION, Entry
from wraft.core.wire.records import Incarnation, Step, encode_record

_log = logging.getLogger("wraft.core")


class NewCluster(Struct, frozen=True):
    """What ``force_new_cluster`` has done. All entries up to ``last_index`` are kept."""

    node_id: NodeId
    generation: int
    gone: tuple[NodeId, ...]
    """The other members, which are removed for ever."""
    last_index: Index
    not_known_committed: int
    """How many of the entries may never have been committed before. They are now."""


class Survivor(Struct, frozen=True):
    """What a survivor has.

    Choose the one with the highest ``last_term``, and among equals the highest ``last_index``.
    """

    node_id: NodeId
    voters: tuple[NodeId, ...]
    gone: tuple[NodeId, ...]
    """The members that would be removed."""
    last_index: Index
    last_term: Term
    known_committed: Index
    recovering: bool = False
    """It may have lost entries that it had acknowledged. Better choose another one."""


async def survey(storage: Storage, node_id: NodeId) -> Survivor:
    """Return what a member could recover. This changes nothing.

    :param storage: not loaded yet, of a member that does not run. It is closed on return
    :raises OperationRefused: there is nothing to recover
    :raises StorageError, UnsupportedVersion: as ``force_new_cluster``
    """
    try:
        restored = restore(await storage.load(), node_id)
    finally:
        await storage.close()
    configuration = _recoverable_configuration(restored)
    return Survivor(
        node_id,
        tuple(sorted(configuration.all_voters)),
        _others(configuration, node_id),
        restored.base_index + len(restored.entries),
        restored.entries[-1].term if restored.entries else restored.base_term,
        restored.commit_index,
        restored.incarnation.recovering,
    )


async def force_new_cluster(
    storage: Storage, node_id: NodeId, *, others_are_gone_for_ever: bool, now: float | None = None
) -> NewCluster:
    """Make the member that owns this journal the only voter of a new cluster with its data.

    Use this only if more voters are lost than the cluster tolerates, or if so many are recovering
    (``Status.recovering_members``) that no leader can be elected. While there is a leader, use
    ``Admin.change_members``: it loses nothing. Also use it to go on from a backup, even of a
    cluster with one member.

    1. Stop all members. Of several survivors choose the one with the most data (``survey``).
    2. Call this with its storage. It writes one record and logs a warning.
    3. Start the survivor as usual, without ``bootstrap``. It becomes the leader at once.
    4. Start all other members with empty storages and new ids. They join.

    Commands can be lost that were acknowledged only by lost members. On the other hand, all entries
    of this journal become committed, also those whose proposers got no answer. A
    ``ForcedState`` is told, so that it hands out no number of the lost commands again.

    The other members must never run again with their old journals: together they still have a
    majority of the old cluster, and would continue it separately. To limit the harm, the new
    cluster has a new generation, the upper half of its terms. Its members ignore messages of
    earlier generations, and tell old members that they are removed, if they can reach them.

    :param storage: the survivor's, not loaded yet. It is closed on return
    :param others_are_gone_for_ever: pass True to confirm that you have read this
    :param now: seconds since 1970, for a ``ForcedState``. The default is this machine's clock
    :raises OperationRefused: not confirmed, or there is nothing to recover; nothing was changed
    :raises StorageError: the journal is damaged, belongs to another member, or cannot be written
    :raises UnsupportedVersion: a later version wrote the journal
    """
    if others_are_gone_for_ever is not True:
        raise OperationRefused(
            "data that only other members have is lost, and they must never run again: read the "
            "documentation of force_new_cluster, then pass others_are_gone_for_ever=True"
        )
    try:
        restored = restore(await storage.load(), node_id)
        record, recovery = _plan(restored, time.time() if now is None else now)
        if restored.torn and isinstance(storage, TearingStorage):
            storage.drop_last()
        await append_and_wait(storage, record)
    finally:
        await storage.close()
    _warn(recovery)
    return recovery


def _warn(recovery: NewCluster) -> None:
    _log.warning(
        "RECOVERED FROM ONE SURVIVOR: member %s is the only voter of generation %d. Never start "
        "these members with their old journals again: %s. %d entries are committed now that may "
        "not have been before",
        recovery.node_id,
        recovery.generation,
        ", ".join(recovery.gone) or "none",
        recovery.not_known_committed,
    )


def _plan(restored: Restored, now: float) -> tuple[bytes, NewCluster]:
    """Return the record to write: what the leader of a new term with all votes would write."""
    node_id = restored.node_id
    before = _recoverable_configuration(restored)
    gone = _others(before, node_id)
    term = next_generation(restored.term)
    generation = generation_of(term)
    configuration = replace(
        before.with_members([node_id], ()),
        tombstones=before.tombstones_with(gone),
        change=f"{node_id} recovered, generation {generation}",
        generation=generation,
        survivor=node_id,
        forced_at=int(now * 1e6),
    )
    last = restored.base_index + len(restored.entries)
    entry = Entry(last + 1, term, CONFIGURATION, encode_configuration(configuration))
    record = _record(restored, term, entry)
    return record, NewCluster(node_id, generation, gone, last, last - restored.commit_index)


def _record(restored: Restored, term: Term, entry: Entry) -> bytes:
    sequence, commit_index = restored.sequence + 1, restored.commit_index
    before = restored.incarnation
    incarnation = Incarnation(
        before.memory_epoch,
        configuration_index=entry.index,
        start=before.start,
        nonces=before.nonces,
    )
    return encode_record(
        Step(sequence, term, restored.node_id, 0, (entry,), commit_index, incarnation)
    )


def _recoverable_configuration(restored: Restored) -> Configuration:
    """:raises OperationRefused: this member has nothing to recover, or must not be recovered"""
    node_id = restored.node_id
    check_cluster_id(restored)
    configuration = latest_configuration(restored)
    if not configuration.voters:
        raise OperationRefused(f"member {node_id} was never in a cluster: start it as a new one")
    if node_id in configuration.tombstones:
        raise OperationRefused(f"member {node_id} was removed from the cluster: choose another one")
    return configuration


def _others(configuration: Configuration, node_id: NodeId) -> tuple[NodeId, ...]:
    return tuple(sorted(configuration.members - {node_id}))
