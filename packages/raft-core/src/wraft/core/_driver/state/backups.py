"""Reads a backup, and checks that a State can open it."""

from msgspec import DecodeError

from wraft.core._checks import printable
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.membership.other_clusters import are_other_apps
from wraft.core._driver.state.backup_encoding import WITH_LOG, Backup
from wraft.core._driver.state.entries import install
from wraft.core._journal.drafts import promote_snapshot
from wraft.core._journal.saved_log import decode_saved_log
from wraft.core._release import releases_of
from wraft.core._state_machine import StateMachine
from wraft.core._types import ANY_APP
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import StateFailed, UnsupportedVersion, WrongApp
from wraft.core.interfaces import State


def read_backup(backup: bytes, app: str = ANY_APP) -> Backup:
    """Decode the result of `Admin.backup`.

    :raises UnsupportedVersion: this version cannot read it
    :raises WrongApp: it belongs to another app
    """
    try:
        saved = MsgpackDecoder(Backup).decode(backup.removeprefix(WITH_LOG))
    except DecodeError as error:
        raise UnsupportedVersion(f"this version cannot read the backup: {error}") from error
    if saved.has_log:
        decode_saved_log(saved.data)  # Refuse it before a storage is opened.
    if are_other_apps(saved.configuration.app, app):
        raise WrongApp(
            f'the backup belongs to the app "{printable(saved.configuration.app)}", not to '
            f'"{app}", so nothing was changed. Restore it with the State that its cluster ran'
        )
    return saved


def check_backup(backup: bytes, state: State, *, promote: bool) -> None:
    """Load a backup as the restored member would, without writing anything.

    A replay that differs from its marks passes, because only a running member can accept it.

    :param state: a new State, which receives the data
    :param promote: whether the backup is to be promoted from a draft
    :raises RaftError: this program cannot open it; see `recovery.restore_backup`
    """
    releases = releases_of(type(state))
    saved = read_backup(backup, releases.app)
    configuration = saved.configuration
    if promote:
        promote_snapshot(configuration, saved.data, state)
        return
    # Lazy, because a member keeps running the earlier release if `migrate` fails on this data.
    machine = StateMachine(state, is_lazy=True, is_draft=configuration.is_draft)
    machine.programs.releases.require_number(configuration.release, is_volatile=False)
    try:
        install(Snapshot(0, 0, 0, configuration, saved.data), machine)
        machine.programs.decode_timers(machine.timeline.timers.values())
    except (UnsupportedVersion, StateFailed) as error:
        raise UnsupportedVersion(
            f"this program cannot open the backup, so nothing was restored: {error}"
        ) from error
