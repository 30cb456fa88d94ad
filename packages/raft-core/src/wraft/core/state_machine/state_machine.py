"""The replicated state machine: a user's State behind bytes, with each command applied once."""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any, Final, Generic, TypeVar

import msgspec

from wraft.core.config import DEFAULT_QUOTA
from wraft.core.errors import (
    InvalidState,
    OutcomeUnknown,
    QuotaExceeded,
    StateFailed,
    UnsupportedVersion,
    command_failure,
)
from wraft.core.interfaces import ForcedState, SizedState, State
from wraft.core.state_machine.introspection import (
    serializer_of,
    supported_version,
    takes_version,
    types_of_apply,
)
from wraft.core.state_machine.sessions import (
    MAX_CLIENTS,
    MAX_RESULT_BYTES,
    Outcome,
    Sessions,
    decode_session_commands,
)
from wraft.core.types import Index
from wraft.core.wire.decoding import MsgpackDecoder
from wraft.core.wire.messages import APPLIED, EXPIRED, FAILED

Command = TypeVar("Command")
Result = TypeVar("Result")

MAX_ERROR_CHARACTERS: Final = 1000
"""The length of an exception's message in a reply. It may quote a whole command."""


_SKIPPED: Final = Outcome(
    FAILED,
    b"not applied: this command, or one that was proposed together with it, could not be applied "
    b"and was skipped",
)


class _Snapshot(msgspec.Struct, frozen=True, array_like=True):
    sessions: Sessions
    state: bytes


_decode_snapshot = MsgpackDecoder(_Snapshot).decode


class StateMachine(Generic[Command, Result]):
    """Applies the commands of the log to ``state``, each once.

    :param max_clients: see ``sessions.MAX_CLIENTS``. Only tests may pass another number
    :raises InvalidState: ``apply`` is not annotated, or the state cannot be saved
    """

    def __init__(self, state: State[Command, Result], *, max_clients: int = MAX_CLIENTS) -> None:
        command_type, result_type = types_of_apply(state)
        self.state = state
        self.sessions = Sessions(max_clients=max_clients)
        self.supported_version = supported_version(state)
        """The latest version of the state that this member can apply."""
        self.version = 0
        """The version in force at the next command (``interfaces.VersionedState``)."""
        self.quota_bytes = DEFAULT_QUOTA
        """The quota in force at the next command."""
        self.sized = state if isinstance(state, SizedState) else None
        """The state, if it stops growing at the quota."""
        self.problem: str | None = None
        """Why this member cannot apply the next entry; None while it can."""
        self.stuck_entry: Index = 0
        """That entry if it has commands, so that an operator can skip it; otherwise 0."""
        self.applying: list[Index] | memoryview = [0]
        """Its one item is the entry whose commands are being applied now; otherwise 0."""
        self.on_applied: Callable[[Command, Result], None] | None = None
        """Called after each applied command, but not for failed or repeated ones."""
        self._encode = msgspec.msgpack.Encoder().encode
        try:
            self._commands: MsgpackDecoder[Command] = MsgpackDecoder(command_type)
            self._decode_result = MsgpackDecoder(result_type).decode
        except TypeError as error:
            raise InvalidState(
                f"msgspec cannot decode the types of {type(state).__name__}.apply: {error}"
            ) from error
        self._serializer = serializer_of(state)
        self._takes_version = takes_version(state)

    def encode_command(self, command: Command) -> bytes:
        """Encode a command, and check that every member can decode it.

        :raises TypeError: ``apply`` does not take this command
        """
        try:
            data = self._encode(command)
            self._commands.decode(data)
        except (TypeError, ValueError, OverflowError, RecursionError) as error:
            name = type(command).__name__
            raise TypeError(f"this {name} is not a command of this state: {error}") from error
        return data

    def decode_command(self, data: bytes) -> Command:
        """Return an encoded command. :raises UnsupportedVersion: this version cannot decode it."""
        return self._decode_commands((data,))[0]

    def version_needed_by(self, command: Command) -> int:
        """Return the version of the state from which on members can apply this command.

        :raises TypeError: this State has an older version
        """
        if not self.supported_version:
            return 0
        needed: int = getattr(command, "state_version", 0)
        if needed > self.supported_version:
            raise TypeError(
                f"{type(command).__name__} needs state_version {needed}, but that of "
                f"{type(self.state).__name__} is {self.supported_version}: increase it"
            )
        return needed

    def decode_result(self, outcome: Outcome) -> Result:
        """Return the result of ``apply``.

        :raises CommandFailed: ``apply`` raised an exception
        :raises OutcomeUnknown: it did not, but its result is lost or has another type than it says
        """
        data = outcome.data
        if outcome.status == FAILED:
            raise command_failure(data)
        try:
            result: Result = self._decode_result(data)
        except msgspec.DecodeError as error:
            raise OutcomeUnknown(
                f"applied, but the result does not have the type that apply says: {error}"
            ) from error
        return result

    def known_outcomes(self, data: bytes) -> list[Outcome] | None:
        """Return the outcomes of an entry's commands if all of them were applied before.

        Otherwise the entry belongs into the log, even if its session has expired: the proposer must
        find out from its own log.

        :raises UnsupportedVersion: this version cannot decode a command
        """
        batch = decode_session_commands(data)
        known = self.sessions.find_outcomes(batch)
        outcomes = [outcome for outcome in known.values() if outcome.status != EXPIRED]
        if len(outcomes) == len(batch.commands):
            return outcomes
        self._decode_commands(batch.commands)
        return None

    def apply(self, data: bytes, *, skipped: bool = False) -> tuple[str, int, list[Outcome]]:
        """Apply the data of a COMMAND entry.

        :param skipped: the entry is SKIPPED, so all of its commands fail

        Returns the client, the sequence number of its first command, and all outcomes. An exception
        in ``State.apply`` is an outcome as well: it happens on every member alike.

        :raises UnsupportedVersion: this version cannot decode a command
        :raises StateFailed: there was no more memory or stack, which may be so only on this
            member, or ``apply`` called ``sys.exit``
        """
        batch = decode_session_commands(data)
        known = self.sessions.find_outcomes(batch)
        apply_all = _skip_all if skipped else self._apply_all
        if not known and batch.commands:  # The usual case.
            all_new = apply_all(batch.commands)
            self.sessions.record(batch, enumerate(all_new, batch.first))
            return batch.client, batch.first, all_new
        commands = dict(zip(batch.sequences, batch.commands, strict=True))
        for sequence in known:
            del commands[sequence]
        applied = apply_all(commands.values())
        new = dict(zip(commands, applied, strict=True))
        if new:
            self.sessions.record(batch, new.items())
        outcomes = {**known, **new}
        return batch.client, batch.first, [outcomes[sequence] for sequence in batch.sequences]

    def snapshot(self) -> bytes:
        """Encode the state and the sessions.

        Exceptions of ``State.snapshot`` are not caught.

        :raises TypeError: the snapshot could not be restored, so it must not replace the log
        :raises ValueError: likewise
        """
        state: object = self._serializer.save()
        if not isinstance(state, bytes):
            kind = type(state).__name__
            raise TypeError(f"{type(self.state).__name__}.snapshot must return bytes, not {kind}")
        return self._encode(_Snapshot(self.sessions, state))

    def use_version(self, version: int) -> None:
        """Apply the next commands in this version of the state.

        :raises UnsupportedVersion: this member cannot apply it
        """
        if version > self.supported_version:
            raise UnsupportedVersion(
                f"the cluster uses version {version} of the state, and this program knows only "
                f"version {self.supported_version}: update this member"
            )
        self.version = version

    def on_forced(self, forced_at: int) -> None:
        """A new cluster was forced after the last command. See ``ForcedState``.

        :raises StateFailed: the State has raised an exception
        """
        # Clients have seen the counts of lost commands. A ``proposed_at`` must not be ahead.
        self.sessions.command_count = max(self.sessions.command_count, forced_at)
        if isinstance(self.state, ForcedState):
            try:
                self.state.on_forced(forced_at)
            except Exception as error:
                raise StateFailed(f"on_forced has raised {error!r}: correct it") from error

    def restore(self, data: bytes, version: int = 0) -> None:
        """Replace the state and the sessions with a snapshot, perhaps of another member.

        :param version: the version of the state that is in force after the snapshot
        :raises UnsupportedVersion: this member cannot read it
        """
        self.use_version(version)
        try:
            snapshot = _decode_snapshot(data)
            self._serializer.load(snapshot.state)
        except Exception as error:
            # The user's code may have restored half of the state, so nothing more can be applied.
            raise UnsupportedVersion(
                f"a snapshot cannot be read by this version of the state: {error}"
            ) from error
        self.sessions = snapshot.sessions

    def _decode_commands(self, encoded: Iterable[bytes]) -> list[Command]:
        try:
            return self._commands.decode_all(encoded)
        except msgspec.DecodeError as error:
            raise UnsupportedVersion(
                f"a command in the log cannot be read by this version of the state: {error}"
            ) from error

    def _apply_all(self, encoded: Iterable[bytes]) -> list[Outcome]:
        commands = self._decode_commands(encoded)
        apply, encode, on_applied = self.state.apply, self._encode, self.on_applied
        if self._takes_version:
            apply = partial(_apply_in_version, apply, self.version)
        if self.sized is not None and self.is_full():
            apply = partial(self._apply_at_quota, apply, self.sized)
        outcomes = []
        applied = []
        for command in commands:
            try:
                result = apply(command)
                try:
                    data = encode(result)
                except (TypeError, ValueError, OverflowError) as error:
                    message = f"applied, but its result cannot be encoded: {type(error).__name__}"
                    outcomes.append(Outcome(FAILED, message.encode()))
                    continue
            except (MemoryError, RecursionError, SystemExit) as error:
                raise StateFailed(
                    f"a command could not be applied here: {type(error).__name__}: {error}"
                ) from error
            except Exception as error:  # noqa: BLE001 - the user's code; see apply()
                message = f"{type(error).__name__}: {error}"[:MAX_ERROR_CHARACTERS]
                outcomes.append(Outcome(FAILED, message.encode(errors="backslashreplace")))
                continue
            if on_applied is not None:
                applied.append((command, result))
            if len(data) > MAX_RESULT_BYTES:
                limit = MAX_RESULT_BYTES
                message = f"applied, but its result has {len(data)} bytes; the limit is {limit}"
                outcomes.append(Outcome(FAILED, message.encode()))
            else:
                outcomes.append(Outcome(APPLIED, data))
        if on_applied is not None:  # Not before: an entry that fails may be skipped whole.
            for command, result in applied:
                on_applied(command, result)
        return outcomes

    def counted_size(self) -> int | None:
        """Return the size that is compared with the quota; None if the state does not tell it."""
        try:
            return None if self.sized is None else int(self.sized.state_size())
        except Exception:  # noqa: BLE001 - the user's code. It fails on every member alike.
            return None

    def is_full(self) -> bool:
        """Whether commands that make the state larger are refused."""
        return (self.counted_size() or 0) >= self.quota_bytes

    def _apply_at_quota(
        self, apply: Callable[[Command], Result], sized: SizedState, command: Command
    ) -> Result:
        if sized.grows_with(command) and self.is_full():
            raise QuotaExceeded(
                f"the state has reached its quota of {self.quota_bytes:,} bytes, and this command "
                "would make it larger, so nothing was changed: delete data, or raise the quota"
            )
        return apply(command)


def _skip_all(commands: Iterable[bytes]) -> list[Outcome]:
    return [_SKIPPED for _ in commands]


def _apply_in_version(apply: Callable[..., Any], version: int, command: object) -> Any:
    return apply(command, version)
