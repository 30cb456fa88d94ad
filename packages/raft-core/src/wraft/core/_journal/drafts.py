"""Drafts: clusters whose State can be edited without releases (`docs/how_to/drafts.md`).

A draft has `DRAFT` as the release in its configuration, so every member and backup knows that it
is one. Real data becomes a draft only if its sole member is started as one. A draft never becomes
real, because nobody knows which code applied its log. Instead, a new cluster starts from its data.
"""

import logging
from collections.abc import Iterable

from msgspec.structs import replace

from wraft.core._config import Config
from wraft.core._consensus.configuration import (
    Configuration,
    decode_configuration,
    encode_configuration,
)
from wraft.core._consensus.log import Restored, Snapshot
from wraft.core._consensus.membership.other_clusters import are_other_apps, wrong_app, wrong_mode
from wraft.core._journal.saved_log import is_saved_log, unpack
from wraft.core._journal.startup import append_and_wait, latest_configuration
from wraft.core._release import check_state, releases_of
from wraft.core._state_machine import StateMachine, Timer, decode_session_commands
from wraft.core._types import AUTOMATIC, COMMAND, CONFIGURATION, DRAFT, Entry
from wraft.core._values import SchemaMismatch
from wraft.core._wire.records import Step, encode_record
from wraft.core.errors import OperationRefused, UnsupportedVersion, WrongApp
from wraft.core.interfaces import State, Storage

_log = logging.getLogger("wraft.core")


async def open_draft(
    storage: Storage, restored: Restored, machine: StateMachine, config: Config
) -> None:
    """Check that the edited code can read a journal, and convert it if it is real.

    :raises WrongApp: it is real, and the cluster has or expects other members, or other code must
        replay some of its commands
    :raises UnsupportedVersion: the data does not fit the code; nothing was written
    :raises StorageFailed: the storage rejected the conversion
    """
    stored = latest_configuration(restored)
    is_real = bool(stored.members) and not stored.is_draft
    if is_real and not _is_sole_member(restored, stored, config):
        raise wrong_mode("the stored data", is_draft=False)
    compacted = 0 if restored.snapshot is None else restored.snapshot.index
    log = unpack(restored.snapshot, restored.entries[compacted - restored.base_index :])
    if is_real:
        _require_same_code(log.snapshot, log.entries, type(machine.state))
    _load(machine, None if log.snapshot is None else log.snapshot.data, log.entries)
    if is_real:
        await _convert(storage, restored, stored)
        _log.warning("the data of member %s is a draft from now on", restored.node_id)


def _is_sole_member(restored: Restored, stored: Configuration, config: Config) -> bool:
    """A lossy storage may have lost the entry that added the others (`amnesia.on_start`)."""
    last_index = restored.base_index + len(restored.entries)
    is_latest = restored.incarnation.configuration_index <= last_index
    expects_others = stored.awaits_voters and (stored.target_size or config.target_size) > 2
    return is_latest and stored.members == {restored.node_id} and not expects_others


def _require_same_code(snapshot: Snapshot | None, later: Iterable[Entry], kind: type) -> None:
    """A draft replays commands with its own code, which must not change what real ones did."""
    release = None if snapshot is None else snapshot.configuration.release
    for entry in later:
        if entry.kind == CONFIGURATION:
            release = decode_configuration(entry.data).release
        elif entry.kind == COMMAND and release not in (None, releases_of(kind).own):
            raise WrongApp(
                "the stored data is real, and its latest commands are not in a snapshot, so the "
                "edited State could change their effect. Nothing was changed. First start it "
                "without draft=True or --draft, with the earlier code or its release, and stop it "
                "cleanly"
            )


def _load(machine: StateMachine, snapshot: bytes | None, later: Iterable[Entry] = ()) -> None:
    """Restore a snapshot, and check that its timers and the later commands can be read."""
    programs = machine.programs
    what = "the data"
    try:
        if snapshot is not None:
            machine.restore(snapshot)
        what = "a timer"
        programs.decode_timers(machine.timeline.timers.values())
        what = "a command that must be replayed"
        for entry in later:
            if entry.kind == COMMAND:
                programs.decode_batch(decode_session_commands(entry.data))
    except UnsupportedVersion as error:
        reason = str(error.__cause__ or error).removesuffix(". The stored data is unchanged")
        advice = "" if isinstance(error.__cause__, SchemaMismatch) else ". Undo the edit"
        raise UnsupportedVersion(
            f"{what} no longer fits {type(machine.state).__name__}: {reason}{advice}. Nothing is "
            "lost. To start again without the data, delete the draft's storage"
        ) from None


async def _convert(storage: Storage, restored: Restored, stored: Configuration) -> None:
    """Write what the only voter would write as the leader of a new term."""
    node_id, term = restored.node_id, restored.term + 1
    index = restored.base_index + len(restored.entries) + 1
    configuration = replace(stored, release=DRAFT, by=AUTOMATIC, via=node_id)
    entry = Entry(index, term, CONFIGURATION, encode_configuration(configuration))
    incarnation = replace(restored.incarnation, configuration_index=index)
    step = Step(
        sequence=restored.sequence + 1,
        term=term,
        voted_for=node_id,
        truncate_from=0,
        entries=(entry,),
        incarnation=incarnation,
    )
    record = encode_record(step)
    await append_and_wait(storage, record)
    restored.term, restored.voted_for, restored.incarnation = term, node_id, incarnation
    restored.entries = [*restored.entries, entry]
    restored.sequence = step.sequence
    restored.record_bytes += len(record)


def promote_snapshot(
    configuration: Configuration, data: bytes, state: State
) -> tuple[Configuration, bytes]:
    """Return the configuration and the snapshot of a draft, as the real `state` would have them.

    :raises OperationRefused: this is not a draft, or its state could not be saved
    :raises InvalidState, WrongApp, UnsupportedVersion: `state` cannot take over the data
    """
    if not configuration.is_draft:
        raise OperationRefused("this backup is not a draft's, so restore it without promoting it")
    if is_saved_log(data):
        raise OperationRefused(
            "this draft holds a value that cannot be stored, so it cannot be promoted. Replace "
            "that value with a command, and promote a new backup. If the draft is lost, first "
            "restore this backup without promoting it"
        )
    check_state(state)
    draft = StateMachine(state, is_draft=True)
    if are_other_apps(configuration.app, draft.programs.releases.app):
        raise wrong_app("the backup", configuration.app, draft.programs.releases.app)
    _load(draft, data)
    program = draft.programs.own
    real = StateMachine(state)
    real.programs.switch_to(real.programs.own.release)
    real.sessions, real.timeline = replace(draft.sessions, is_large_draft=False), draft.timeline
    real.timeline.timers = {
        number: Timer(timer.when, program.command_of(timer), timer.is_duration, program.version)
        for number, timer in draft.timeline.timers.items()
    }
    # The metadata holds the draft's tokens, which were not treated as secrets.
    return replace(configuration, release=real.programs.release, metadata=()), real.snapshot()
