"""Reads a backup, and checks that a State can open it."""

from msgspec import DecodeError

from wraft.core._checks import printable
from wraft.core._consensus.membership.other_clusters import are_other_apps
from wraft.core._driver.state_transfer import Backup
from wraft.core._journal.drafts import promote_snapshot
from wraft.core._release import releases_of
from wraft.core._state_machine import StateMachine
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import UnsupportedVersion, WrongApp
from wraft.core.interfaces import State


def read_backup(backup: bytes, app: str) -> Backup:
    """Decode the result of `Admin.backup`.

    :raises UnsupportedVersion: this version cannot read it
    :raises WrongApp: it belongs to another app
    """
    try:
        saved = MsgpackDecoder(Backup).decode(backup)
    except DecodeError as error:
        raise UnsupportedVersion(f"this version cannot read the backup: {error}") from error
    if are_other_apps(saved.configuration.app, app):
        raise WrongApp(
            f'the backup belongs to the app "{printable(saved.configuration.app)}", not to '
            f'"{app}", so nothing was changed. Restore it with the State that its cluster ran'
        )
    return saved


def check_backup(backup: bytes, state: State, *, promote: bool) -> None:
    """Load a backup as the restored member would, without writing anything.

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
        machine.restore(saved.data)
        machine.programs.decode_timers(machine.timeline.timers.values())
    except UnsupportedVersion as error:
        raise UnsupportedVersion(
            f"this program cannot open the backup, so nothing was restored: {error}"
        ) from error
