"""Forced recovery: creates a new cluster from a single survivor, or from a backup.

This is the last resort when a majority of the voters is permanently lost, or when no member can
apply an entry. Skipping an entry changes the survivor's log, but replicas cannot diverge: any
members that applied the entry belong to an earlier generation, and new members get the changed log.
Nothing here applies entries, so it does not matter how `State.apply` fails.
"""

import logging
import time
from collections.abc import Callable, Collection
from secrets import token_hex
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from wraft.core._checks import printable, requester
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.log import Restored
from wraft.core._driver.state.backups import read_backup
from wraft.core._journal.drafts import promote_snapshot
from wraft.core._journal.records import restore
from wraft.core._journal.startup import (
    append_and_wait,
    begin_with_snapshot,
    drop_torn_record,
    latest_configuration,
)
from wraft.core._state_machine import decode_session_commands
from wraft.core._types import (
    ANY_APP,
    COMMAND,
    CONFIGURATION,
    MAX_NAME,
    NOOP,
    SKIPPED,
    TOKEN_PREFIX,
    Entry,
    Index,
    NodeId,
    Term,
    generation_of,
    next_generation,
)
from wraft.core._wire.records import Incarnation, Step, encode_record
from wraft.core.errors import OperationRefused, UnsupportedVersion
from wraft.core.interfaces import State, Storage

_log = logging.getLogger("wraft.core")

_SKIPPED_STARTS: Final = 1_000_000
"""The survivor may be an old copy, such as a disk image. It must count as newer than every start of
the original, or an old member that remembers one of those would stop it as a clone."""


class NewCluster(Struct, frozen=True):
    """The result of `force_new_cluster`. All entries up to `last_index` were kept."""

    node_id: NodeId
    generation: int
    gone: tuple[NodeId, ...]
    """The other members, which are permanently removed."""
    last_index: Index
    not_known_committed: int
    """How many entries are now committed that may not have been before."""
    awaits_voters: bool = False
    """Whether commands wait until other members vote."""
    is_draft: bool = False


class Survivor(Struct, frozen=True):
    """A summary of a survivor's data.

    Choose the survivor with the highest `last_term`, breaking ties by `last_index`.
    """

    node_id: NodeId
    voters: tuple[NodeId, ...]
    gone: tuple[NodeId, ...]
    """The members that would be removed."""
    last_index: Index
    last_term: Term
    known_committed: Index
    recovering: bool = False
    """Whether it may have lost acknowledged entries. If so, prefer another survivor."""
    skipped: dict[Index, tuple[bytes, ...]] = {}
    """The encoded commands of each entry that would be skipped."""
    cluster: str = ""
    """The id of its cluster."""


async def survey(storage: Storage, node_id: NodeId, *, skip: Collection[Index] = ()) -> Survivor:
    """Return what could be recovered from a member, without changing anything.

    :param storage: the unloaded storage of a stopped member; it is closed on return
    :param skip: as for `force_new_cluster`
    :raises OperationRefused: there is nothing to recover, or an entry cannot be skipped
    :raises StorageError, UnsupportedVersion: as for `force_new_cluster`
    """
    restored = await _read(storage, node_id)
    configuration = _recoverable_configuration(restored)
    return Survivor(
        node_id,
        tuple(sorted(configuration.all_voters)),
        _others(configuration, node_id),
        restored.base_index + len(restored.entries),
        restored.entries[-1].term if restored.entries else restored.base_term,
        restored.commit_index,
        restored.incarnation.recovering,
        {index: _commands(_entry_to_skip(restored, index)) for index in sorted(skip)},
        configuration.cluster,
    )


async def log_end(storage: Storage, node_id: NodeId) -> tuple[Term, Index]:
    """Return the term and index of a member's last entry, without changing anything.

    A log with a higher pair may have committed entries that one with a lower pair lacks (paper,
    5.4.1). Trailing entries appended by `force_new_cluster` are ignored. `storage` and the
    errors are as for `has_more_than`.
    """
    return _log_end(await _read(storage, node_id))


async def has_more_than(storage: Storage, node_id: NodeId, survivor: tuple[Term, Index]) -> bool:
    """Whether a member may have a committed command that a survivor lacks. This only reads.

    :param storage: as for `survey`
    :param survivor: the survivor's `log_end`
    :raises StorageError, UnsupportedVersion: as for `force_new_cluster`
    """
    restored = await _read(storage, node_id)
    if _log_end(restored) <= survivor:
        return False
    # Leaders elected after the stuck entry have often appended nothing but a NOOP.
    term, last_index = survivor
    for entry in reversed(restored.entries):
        if entry.term == term and entry.index <= last_index:
            return False  # The survivor has this entry, and thus all earlier ones (log matching).
        if entry.kind in (COMMAND, SKIPPED):
            break
    return True


def _log_end(restored: Restored) -> tuple[Term, Index]:
    ends = [(restored.base_term, restored.base_index)]
    ends += [(entry.term, entry.index) for entry in restored.entries]
    while len(ends) > 1 and generation_of(ends[-1][0]) > generation_of(ends[-2][0]):
        ends.pop()
    return ends[-1]


async def _read(storage: Storage, node_id: NodeId) -> Restored:
    try:
        return restore(await storage.load(), node_id)
    finally:
        await storage.close()


async def force_new_cluster(
    storage: Storage,
    node_id: NodeId,
    *,
    others_are_lost: bool,
    skip: Collection[Index] = (),
    now: float | None = None,
    await_voters: bool = False,
    by: str = "",
) -> NewCluster:
    """Create a new cluster from this journal's data, with its member as the only voter.

    Use this only if more voters are lost than the cluster tolerates, or if so many are recovering
    (`Status.recovery.recovering_members`) that no leader can be elected. The only other use is to
    `skip` an entry. While there is a leader, use `Admin.change_members` instead, which loses
    nothing.

    1. Stop all members. If several survive, choose the one with the most data (`survey`).
    2. Call this with its storage. It writes one record and logs a warning.
    3. Start the survivor as usual, without `bootstrap`. It becomes the leader immediately.
    4. If keepers voted, call `KeeperTransport.keep(replace=True)`, which deletes their old copy.
       Commands wait while a connected keeper has that copy, because new members can join it.
    5. Start all other members with empty storages and new ids, so that they join.

    Commands that only the lost members acknowledged may be lost. Conversely, every entry in this
    journal becomes committed, even if its proposer got no reply. A `RecoveryAwareState` is
    notified, so that it can avoid reissuing numbers that the lost commands handed out.

    The other members must never run again with their old journals: together they still have a
    majority of the old cluster, and would continue it separately. To limit the harm, the new
    cluster has a new generation, the upper half of its terms. Its members ignore messages of
    earlier generations, and tell old members that they are removed, if they can reach them.

    :param storage: the survivor's storage, not yet loaded; it is closed on return
    :param others_are_lost: pass True to confirm that you have read this
    :param now: seconds since 1970, for a `RecoveryAwareState` and to tell two recoveries from one
        journal apart. Defaults to this machine's clock
    :param skip: entries that no member can apply (`Status.state.stuck_entry`). All their commands
        fail with `CommandFailed`, even if retried. Skipping an entry without commands drops the
        timers that were due. Later entries are applied as usual
    :param await_voters: as for `Admin.bootstrap`, if keepers or several members voted before
    :param by: who requested this, as for `Admin`
    :raises OperationRefused: not confirmed, there is nothing to recover, or an entry cannot be
        skipped; nothing was changed
    :raises StorageError: the journal is damaged, belongs to another member, or cannot be written
    :raises UnsupportedVersion: a later version wrote the journal
    """
    if others_are_lost is not True:
        raise OperationRefused(
            "data that only other members have is lost, and they must never run again: read the "
            "documentation of force_new_cluster, then pass others_are_lost=True"
        )
    try:
        restored = restore(await storage.load(), node_id)
        now = time.time() if now is None else now
        record, recovery = _plan(restored, skip, now, await_voters=await_voters, by=requester(by))
        drop_torn_record(storage, restored)
        await append_and_wait(storage, record)
    finally:
        await storage.close()
    _warn(recovery)
    return recovery


def _warn(recovery: NewCluster) -> None:
    _log.warning(
        "RECOVERED FROM ONE SURVIVOR: member %s is the only voter of generation %d. Never start "
        "these members with their old journals again: %s. %d entries are now committed that may "
        "not have been before",
        recovery.node_id,
        recovery.generation,
        ", ".join(recovery.gone) or "none",
        recovery.not_known_committed,
    )


def _plan(
    restored: Restored, skip: Collection[Index], now: float, *, await_voters: bool, by: str
) -> tuple[bytes, NewCluster]:
    """Return the record that a unanimously elected leader of a new term would write."""
    node_id = restored.node_id
    before = _recoverable_configuration(restored)
    gone = _others(before, node_id)
    term = next_generation(restored.term)
    generation = generation_of(term)
    forced_at = int(now * 1e6)
    configuration = replace(
        before.with_members([node_id], ()),
        tombstones=before.tombstones_with(gone),
        change=f"{node_id} recovered, generation {generation}",
        generation=generation,
        # Recoveries from copies of one journal share their leader and terms, but not their entries.
        survivor=f"{forced_at:x}/{node_id[: MAX_NAME // 2]}",
        forced_at=forced_at,
        awaits_voters=await_voters and _has_others(before),
        by=by,
        via=node_id,
    )
    last = restored.base_index + len(restored.entries)
    entry = Entry(last + 1, term, CONFIGURATION, encode_configuration(configuration))
    record = _record(restored, term, (*_log_with_skips(restored, skip), entry))
    unknown = last - restored.commit_index
    return record, NewCluster(
        node_id,
        generation,
        gone,
        last,
        unknown,
        configuration.awaits_voters,
        configuration.is_draft,
    )


def _log_with_skips(restored: Restored, skip: Collection[Index]) -> list[Entry]:
    """Return the log from the first changed entry onwards, with these entries skipped."""
    if not skip:
        return []
    skipped = {index: _skipped(_entry_to_skip(restored, index)) for index in skip}
    rest = restored.entries[min(skipped) - restored.base_index - 1 :]
    # Skipping changes the state, so the later marks no longer hold.
    rest = [replace(entry, data=b"") if entry.kind == NOOP else entry for entry in rest]
    return [skipped.get(entry.index, entry) for entry in rest]


def _skipped(entry: Entry) -> Entry:
    # Keep the data: it identifies the client, which would otherwise retry the commands. An entry
    # without commands is kept for its timers, which would otherwise fire at the next entry.
    try:
        decode_session_commands(entry.data)
    except UnsupportedVersion:
        return replace(entry, kind=NOOP, data=b"")
    return replace(entry, kind=SKIPPED)


def _commands(entry: Entry) -> tuple[bytes, ...]:
    try:
        return decode_session_commands(entry.data).commands
    except UnsupportedVersion:
        return ()


def _entry_to_skip(restored: Restored, index: Index) -> Entry:
    """Return the entry that an operator wants to skip.

    :raises OperationRefused: this member cannot skip it
    """
    member = restored.node_id
    last = restored.base_index + len(restored.entries)
    if not 0 < index <= last:
        raise OperationRefused(
            f"member {member} has no entry {index}, its last one is {last}: choose a member that "
            "has stopped at this entry"
        )
    if restored.snapshot is not None and index <= restored.snapshot.index:
        raise OperationRefused(
            f"entry {index} is applied in the snapshot of member {member}: choose a member that "
            "has stopped at this entry. To keep its effect, force a new cluster here without "
            "skipping it"
        )
    entry = restored.entries[index - restored.base_index - 1]
    if entry.kind not in (COMMAND, SKIPPED):
        raise OperationRefused(
            f"entry {index} of member {member} has no commands: check the number. If it switches "
            "to another release, start the program that has that release"
        )
    return entry


def _record(restored: Restored, term: Term, entries: tuple[Entry, ...]) -> bytes:
    """Use a single record, so that a crash cannot leave a changed log in the old generation."""
    truncate_from = entries[0].index if len(entries) > 1 else 0
    sequence = restored.sequence + 1
    commit_index = restored.commit_index
    before = restored.incarnation
    incarnation = Incarnation(
        before.memory_epoch,
        configuration_index=entries[-1].index,
        start=before.start + _SKIPPED_STARTS,
    )
    return encode_record(
        Step(
            sequence=sequence,
            term=term,
            voted_for=restored.node_id,
            truncate_from=truncate_from,
            entries=entries,
            commit_index=commit_index,
            incarnation=incarnation,
        )
    )


def _recoverable_configuration(restored: Restored) -> Configuration:
    """Return the configuration from which a forced recovery starts.

    :raises OperationRefused: this member has nothing to recover, or must not be recovered
    """
    node_id = restored.node_id
    configuration = latest_configuration(restored)
    if not configuration.voters:
        raise OperationRefused(f"member {node_id} was never in a cluster: start it as a new one")
    if node_id in configuration.tombstones:
        raise OperationRefused(f"member {node_id} was removed from the cluster: choose another one")
    return configuration


def _has_others(configuration: Configuration) -> bool:
    """Whether keepers or several members vote, or are expected to."""
    voters = configuration.all_voters
    return configuration.awaits_voters or bool(configuration.keepers) or len(voters) > 1


def _others(configuration: Configuration, node_id: NodeId) -> tuple[NodeId, ...]:
    return tuple(sorted(configuration.members - {node_id}))


# --- backups --------------------------------------------------------------------------------------


async def restore_backup(
    backup: bytes,
    open_storage: Callable[[], Storage],
    node_id: NodeId,
    *,
    app: str = ANY_APP,
    promote: State | None = None,
    keep_tokens: bool | None = None,
    await_voters: bool = False,
    by: str = "",
) -> NewCluster:
    """Create a new cluster from a backup, by writing the journal of its only voter.

    Start that member without `bootstrap`, and the others with empty storage. The new cluster has
    its own id, so it and the old cluster ignore each other. To the State and to clients, this looks
    like a forced recovery. See `force_new_cluster`, also for `await_voters` and `by`.

    If the backup has a log (see `Admin.backup`), each member replays it, so the program needs every
    release that applied a part of it.

    :param backup: the result of `Admin.backup`
    :param open_storage: returns the member's empty storage, not yet loaded, and is called several
        times. After an error or a crash, discard the storage
    :param app: the `app_name` or class name of the State that will run, to check it in advance
    :param promote: a new State. The backup must be a draft's, and the new cluster is real, with
        this State's code as its release. It keeps the data and the timers, but not the tokens
    :param keep_tokens: required if the backup has client tokens. True restores them, including any
        that were revoked after the backup was taken. False drops them
    :raises OperationRefused: the storage is not empty, `keep_tokens` is missing, or the backup to
        promote is not a draft's or has a log; nothing was changed
    :raises WrongApp: the backup belongs to another app; nothing was changed
    :raises InvalidState: `promote` cannot take over the data; nothing was changed
    :raises UnsupportedVersion: this version cannot read the backup; nothing was changed
    :raises StorageError: the journal cannot be written
    """
    saved = read_backup(backup, app)
    old, data = saved.configuration, saved.data
    if promote is not None:
        old, data = promote_snapshot(old, data, promote)
    metadata = _metadata_to_restore(old, keep_tokens=keep_tokens)
    # Only now, because opening a storage may bind it to this id.
    if (await _read(open_storage(), node_id)).sequence:
        raise OperationRefused("the storage is not empty: restore into an empty one")
    first = Configuration(
        (node_id,),
        # Clients compare only the first part, so they keep working with the restored cluster.
        cluster=f"{old.cluster.partition('/')[0]}/{token_hex(4)}",
        tombstones=tuple(sorted(old.keepers)),  # See `bootstrap.old_copies`.
        target_size=old.target_size,
        quota_bytes=old.quota_bytes,
        awaits_voters=_has_others(old),
        app=old.app,
        metadata=metadata,
        release=old.release,
    )
    await begin_with_snapshot(open_storage(), node_id, first, data)
    return await force_new_cluster(
        open_storage(), node_id, others_are_lost=True, await_voters=await_voters, by=by
    )


def _metadata_to_restore(
    old: Configuration, *, keep_tokens: bool | None
) -> tuple[tuple[str, bytes], ...]:
    """Return a backup's metadata, with or without its tokens.

    :raises OperationRefused: it has tokens, and the caller has not decided about them
    """
    names = [name for name, _ in old.metadata if name.startswith(TOKEN_PREFIX)]
    if names and not isinstance(keep_tokens, bool):
        ids = ", ".join(printable(name.removeprefix(TOKEN_PREFIX)) for name in names)
        raise OperationRefused(
            f"nothing was restored: the backup has tokens that may have been revoked since: {ids}. "
            "Pass keep_tokens=False to drop them, or keep_tokens=True to make them work again"
        )
    return old.metadata if keep_tokens else old.metadata_with((name, None) for name in names)
