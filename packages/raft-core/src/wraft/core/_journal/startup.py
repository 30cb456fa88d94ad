"""Opens a member's journal, writes its first records if it is new, and counts the starts.

If a journal is copied, both copies can run as the same member. Transports with fencing
(`interfaces.FencingTransport`) detect this by the start number: the incarnation with the lower
number is the older one, and stops permanently. The newer one also stops if it may lack something
that the older one acknowledged after the copy was made. It can tell from the nonces, which are
random identifiers of the latest starts that the journal stores (`extensions.clones`).
"""

import asyncio
from collections.abc import Callable, Sequence
from concurrent.futures import Future, InvalidStateError
from contextlib import suppress
from functools import partial
from inspect import iscoroutine
from secrets import token_hex
from threading import get_ident
from typing import Final
from weakref import finalize

from msgspec.structs import replace

from wraft.core._checks import check_node_id, check_type, not_plain
from wraft.core._concurrency.threads import wrong_thread
from wraft.core._consensus.configuration import Configuration, decode_configuration, encoded_size
from wraft.core._consensus.effects import Checkpoint
from wraft.core._consensus.log import Restored, Snapshot
from wraft.core._consensus.membership.other_clusters import are_other_apps, wrong_app, wrong_mode
from wraft.core._journal.records import (
    BOOTSTRAP_TERM,
    bootstrap_record,
    checkpoint_record,
    first_record,
    restore,
    synced_record,
)
from wraft.core._journal.saved_log import decode_saved_log, is_saved_log
from wraft.core._journal.writer import Done, write_raised
from wraft.core._state_machine import Contents, StateMachine
from wraft.core._types import (
    ANY_APP,
    CLOSED,
    CONFIGURATION,
    DRAFT,
    MAX_METADATA_BYTES,
    NodeId,
    Release,
)
from wraft.core._wire.records import Incarnation, encode_record
from wraft.core.errors import InvalidConfig, RaftError, StorageError, StorageFailed, Superseded
from wraft.core.interfaces import Journal, Storage, TearingStorage

MAX_NONCES: Final = 8
"""How many starts a journal remembers. A peer that knows only an earlier one proves no clone."""


async def open_journal(
    storage: Storage,
    node_id: NodeId,
    *,
    bootstrap: bool,
    cluster: str,
    app: str = ANY_APP,
    release: Release | None = None,
    check_release: Callable[[Release | None], None] = lambda _: None,
    check_bootstrap: Callable[[], None] = lambda: None,
) -> Restored:
    """Load a member's journal. If it is new, write its first records durably.

    :param bootstrap: start a new cluster, if the journal is new
    :param cluster: a random id for that cluster
    :param app: the name of this member's app
    :param release: the cluster's initial release of the app, or `DRAFT`
    :param check_release: gets the journal's release, and may raise before anything is written
    :param check_bootstrap: may likewise raise before a new cluster is started
    :raises WrongApp: the journal belongs to another app, or to a draft and `release` is real
    :raises JournalDamaged: a record is damaged or missing
    :raises WrongJournal: the journal belongs to another member
    :raises UnsupportedVersion: a later version wrote it
    :raises Superseded: another copy of this journal has been used
    :raises StorageFailed: the storage rejected a record
    """
    restored = restore(await _load(storage), node_id)
    stored = latest_configuration(restored)
    if are_other_apps(stored.app, app):
        raise wrong_app("the stored data", stored.app, app)
    if stored.is_draft and release != DRAFT:
        raise wrong_mode("the stored data", is_draft=True)
    check_release(stored.release)
    drop_torn_record(storage, restored)
    if restored.incarnation.superseded:
        raise Superseded
    if restored.sequence and not restored.bootstraps:
        return restored
    records = [first_record(node_id, bootstraps=bootstrap or restored.bootstraps)]
    if bootstrap or restored.bootstraps:
        check_bootstrap()
        records.append(bootstrap_record(node_id, cluster, app, release))
    return await _write_first_records(storage, restored, records)


async def _load(storage: Storage) -> Journal:
    try:
        journal = await storage.load()
    except RaftError:
        raise
    except Exception as error:
        raise StorageError(f"the storage cannot be loaded: {error!r}") from error
    check_type("the result of load", journal, Journal, "a Journal")
    return journal


def drop_torn_record(storage: Storage, restored: Restored) -> None:
    """Remove a torn last record, which would make all later ones unreadable."""
    if restored.torn:
        if not isinstance(storage, TearingStorage):
            raise InvalidConfig(f"the last record is torn: define drop_last in {type(storage)}")
        storage.drop_last()


def latest_configuration(restored: Restored) -> Configuration:
    """Return the last configuration in a journal, which is empty for a new member."""
    for entry in reversed(restored.entries):
        if entry.kind == CONFIGURATION:
            return decode_configuration(entry.data)
    return Configuration() if restored.snapshot is None else restored.snapshot.configuration


async def prepare_bootstrap(storage: Storage, node_id: NodeId, contents: Contents) -> None:
    """Prepare a new member to bootstrap a cluster on its next start.

    :param storage: not yet loaded, and closed on return. A used storage is left unchanged
    :param contents: the cluster's initial data, which joining members receive as a snapshot. After
        an error or a crash, the member has none of it and does not bootstrap
    :raises StorageFailed: the storage rejected a record
    :raises InvalidState: the state cannot be saved
    :raises InvalidConfig: `node_id` or the metadata is invalid; nothing was written
    """
    try:
        machine = StateMachine(contents.state)
        machine.timeline = contents.timeline
        programs = machine.programs
        programs.switch_to(programs.own.release)
        first = Configuration(
            (node_id,),
            cluster=token_hex(8),
            app=programs.releases.app,
            release=programs.releases.pinned,
            metadata=tuple(sorted(item for item in contents.metadata.items() if item[0] != CLOSED)),
        )
        await begin_with_snapshot(storage, node_id, first, machine.snapshot())
    finally:
        await storage.close()


async def begin_with_snapshot(
    storage: Storage, node_id: NodeId, first: Configuration, data: bytes
) -> None:
    """Write a journal that starts with this snapshot, or finish a partial one. See `Admin`.

    The snapshot replaces the first entry, so that no member can catch up without it. If `data` is a
    `SavedLog`, it replaces as many entries as that reaches. A journal that a member has already
    used is left unchanged, because it may contain a vote.
    """
    try:
        check_node_id(node_id)
        _check_first_configuration(first)
        saved = decode_saved_log(data) if is_saved_log(data) else None
        index, term = (1, BOOTSTRAP_TERM) if saved is None else saved.end
        restored = restore(await _load(storage), node_id)
        if restored.snapshot or restored.entries or restored.term > BOOTSTRAP_TERM:
            return
        drop_torn_record(storage, restored)
        if not restored.sequence:
            await append_and_wait(storage, first_record(node_id))
        sequence = max(restored.sequence, 1)
        incarnation = Incarnation(configuration_index=index)
        record = synced_record(sequence + 1, term, None, incarnation)
        await append_and_wait(storage, record)
        checkpoint = Checkpoint(
            id=0,
            term=term,
            voted_for=None,
            snapshot=Snapshot(index, term, index, first, data),
            base_index=index,
            base_term=term,
            entries=(),
            commit_index=index,
            incarnation=incarnation,
        )
        record = checkpoint_record(sequence + 2, node_id, checkpoint)
        await _wait_for("checkpoint", partial(storage.checkpoint, record))
        if saved is not None and saved.digest is not None:
            digest = replace(saved.digest, sequence=sequence + 3)
            await append_and_wait(storage, encode_record(digest))
    finally:
        await storage.close()


def _check_first_configuration(first: Configuration) -> None:
    """Reject what the member could store, but could not read back or send to others."""
    check_node_id(first.cluster, "cluster")
    for name, value in first.metadata:
        check_node_id(name, "a name in the metadata")
        if type(value) is not bytes:  # Errors must not show values, which may be secret.
            raise InvalidConfig(f"the metadata {name!r} must be bytes, not {type(value).__name__}")
    if encoded_size(first.metadata) > MAX_METADATA_BYTES:
        raise InvalidConfig(f"metadata is limited to {MAX_METADATA_BYTES} bytes in total")


async def _write_first_records(
    storage: Storage, before: Restored, records: Sequence[bytes]
) -> Restored:
    """Write the missing records, as a crash may have occurred between the two."""
    recovering = before.incarnation.recovering
    for record in records[before.sequence :]:
        # After a loss, the newest synced record may be the only one with the term and the vote.
        await append_and_wait(storage, record, sync=not recovering)
    restored = restore(Journal(records), before.node_id)
    if recovering:
        restored.incarnation = before.incarnation
        if before.term:
            restored.term, restored.voted_for = before.term, before.voted_for
    return restored


async def record_start(storage: Storage, restored: Restored, nonce: str) -> StorageFailed | None:
    """Record the number and nonce of this start in the journal and in `restored`.

    Returns the error if the write fails. The member is then read-only and must not tell its peers
    about this start, because the next start would have the same number.
    """
    before = restored.incarnation
    nonces = (*before.nonces, nonce)[-MAX_NONCES:]
    incarnation = replace(before, start=before.start + 1, nonces=nonces)
    sequence = restored.sequence + 1
    record = synced_record(sequence, restored.term, restored.voted_for, incarnation)
    try:
        await append_and_wait(storage, record)
    except StorageFailed as error:
        restored.incarnation = replace(before, recovering=False)
        return error
    restored.incarnation = incarnation
    restored.sequence = sequence
    restored.record_bytes += len(record)
    return None


async def append_and_wait(storage: Storage, record: bytes, *, sync: bool = True) -> None:
    """Append a record to a loaded storage. It is durable when this returns.

    :raises StorageFailed: the storage rejected it
    """
    await _wait_for("append", lambda done: storage.append(record, done, sync=sync))


async def _wait_for(method: str, write: Callable[[Done], object]) -> None:
    """Start a write, and wait until it is durable. Diagnose a storage that breaks its contract.

    :raises StorageFailed: the storage rejected the write
    :raises InvalidConfig: the storage is faulty
    """
    thread = get_ident()
    written: Future[Exception | None] = Future()

    def finish(error: Exception | None) -> None:
        with suppress(InvalidStateError):  # It has ended, or was cancelled.
            written.set_result(error)

    def done(error: Exception | None) -> None:
        finish(error if get_ident() == thread else InvalidConfig(wrong_thread("done")))

    # Once the storage has discarded the callback, waiting would never end.
    finalize(done, finish, InvalidConfig(f"the storage's {method} never called done"))
    try:
        result = write(done)
    except Exception as error:
        raise write_raised(method, error) from error
    del done
    if iscoroutine(result):
        result.close()
        raise InvalidConfig(not_plain("storage", method))
    # The simulator has no event loop, and its storage answers immediately.
    refusal = written.result() if written.done() else await asyncio.wrap_future(written)
    check_type("the argument of done", refusal, Exception | None, "None or an exception")
    if isinstance(refusal, InvalidConfig):
        raise refusal
    if refusal is not None:
        raise StorageFailed(f"the storage refused a record: {refusal}") from refusal
