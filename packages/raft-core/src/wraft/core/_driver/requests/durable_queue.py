"""Commands that wait for a majority, survive restarts, and are applied in order, exactly once.

A command is persisted when it is added, and removed once this member has applied it.

- **Ordering.** Commands share batches, and only one batch is in flight. Otherwise the network could
  lose the command that adds an item, and a command that changes the item would arrive first.
- **Deduplication.** A command is stored with its client and sequence number, and gets its
  `proposed_at` stored before it is first proposed, so `_state_machine.sessions` recognizes a
  duplicate even after a restart. Each incarnation is a new client, so that a crash that loses the
  last records cannot cause a number to be reused for another command.
- **A restart or a snapshot** can hide a batch's result, so the result is looked up in this member's
  own sessions. A command completes as soon as the state includes it, even without a leader;
  otherwise a host would show it twice. If the session has expired, it is impossible to tell whether
  it was applied, and the caller must decide (`OutcomeUnknown`).
- **An update** converts a command (`_release.conversion`) or drops it, in which case it is
  refused unless already applied. One that is too new for the cluster waits, as do those behind it.
- **Without a majority**, nothing is proposed, because a member must first have applied an entry
  from its leader's term. A command that waited for a year thus gets a fresh `proposed_at` and
  cannot expire.

A refused command stays in the queue with its error until it is discarded, without blocking later
commands. The caller supplies the time.

The queue shares only its limits with `Proposals`, which numbers a single client's commands, keeps
many batches in flight, and gives up after a timeout.
"""

import logging
from collections.abc import Callable, Iterable, Mapping, Sequence
from math import inf
from typing import Any, Final, TypeAlias

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core._commands import Outcome, command_failure, encode_failure
from wraft.core._config import MAX_PENDING, Config
from wraft.core._consensus.effects import Proposed
from wraft.core._consensus.raft import Raft
from wraft.core._driver.health import active_version
from wraft.core._driver.requests.proposals import max_batch_bytes, require_proposable
from wraft.core._driver.timer_queue import Timed
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import (
    COMMAND_OVERHEAD,
    SessionCommands,
    Sessions,
    StateMachine,
    encode_session_commands,
)
from wraft.core._types import Index, RequestId
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core._wire.messages import APPLIED, EXPIRED, FAILED
from wraft.core.errors import (
    OutcomeUnknown,
    Overloaded,
    RaftError,
    Refused,
    ResultLost,
    StorageFailed,
    UnsupportedVersion,
)
from wraft.core.interfaces import QueueStorage

Done: TypeAlias = Callable[[Any], None]
"""Called once with the result or a `RaftError`. Its exceptions are logged."""

OwnerCheck: TypeAlias = Callable[[Mapping[str, bytes]], bool]
"""Tells from a cluster's metadata whether this member acts for an owner."""

_log = logging.getLogger("wraft.core")


class _Record(Struct, frozen=True, array_like=True):
    """A stored command."""

    client: str
    sequence: RequestId
    command: bytes
    version: int
    """See `SessionCommands`."""
    proposed_at: int | None = None
    """None if it was never proposed."""
    refusal: Outcome | None = None
    sender: str = ""
    """As in `SessionCommands`; "" for the member that proposes it."""
    is_owner: bool = False


_encode: Final = msgspec.msgpack.Encoder().encode
_decode: Final = MsgpackDecoder(_Record).decode
_decode_plain: Final = MsgpackDecoder(Any).decode
_OBSOLETE: Final = Outcome(
    FAILED, encode_failure(Refused("this version of the program lacks this command"))
)


class QueuedCommand:
    """A command in the queue, possibly from before a restart."""

    __slots__ = ("command", "done", "error", "is_obsolete", "key", "record")

    def __init__(self, key: int, record: _Record, command: Any, *, obsolete: bool = False) -> None:
        self.command = command
        self.is_obsolete = obsolete
        """Whether an earlier program added it and this one has dropped it. If so, `command` is
        plain data."""
        self.error = None if record.refusal is None else _error(record.refusal)
        """Why it was refused, or None while it is pending. A refused command is never retried."""
        self.done: Done | None = None
        """Called when the command completes. Set it for commands from before a restart."""
        self.key = key
        self.record = record
        """`key` and `record` are private to `DurableQueue`."""

    @property
    def was_proposed(self) -> bool:
        """Whether another member may have applied it already."""
        return self.record.proposed_at is not None

    def outcome_in(self, sessions: Sessions) -> Outcome | None:
        """Return its outcome, if the state with these sessions is known to include it."""
        outcome = sessions.find_outcomes(_session_commands([self], "")).get(self.record.sequence)
        return None if outcome is None or outcome.status == EXPIRED else outcome


class DurableQueue(Timed):
    """The queue of one incarnation of a member.

    :param storage: holds the commands of earlier incarnations
    :param client: unique among all clients that ever existed
    :param first: the first sequence number; random, as in `Proposals`
    :param sender: the id of the member
    :param is_owner: see `Host.is_owner`
    """

    def __init__(
        self,
        storage: QueueStorage,
        machine: StateMachine,
        trust: Trust,
        config: Config,
        *,
        client: str,
        first: RequestId,
        sender: str = "",
        is_owner: OwnerCheck | None = None,
    ) -> None:
        self.clients = {client}
        """The clients of the stored commands, and that of this incarnation."""
        self.commands: dict[int, QueuedCommand] = {}
        """All commands in order, by their keys in the storage."""
        self.newer_commands = 0
        """How many pending commands stay in the storage because a later release added them."""
        self._storage = storage
        self._machine = machine
        self._own = machine.programs.own
        self._trust = trust
        self._health = trust.health
        self._config = config
        self._client = client
        self._sender = sender
        self._is_owner = is_owner
        self._endings = 0
        self._next_sequence = first
        self._next_key = 0
        self._proposed: Proposed | None = None
        """The batch in flight."""
        self._in_flight: dict[RequestId, QueuedCommand] = {}
        """Its commands that have no result yet."""
        self._included: set[int] = set()
        """The keys of those that have succeeded here, and only wait for the leader to agree."""
        self._found_at: dict[int, Index] = {}
        """For commands that were found in the sessions: the entry that a mark must cover."""
        self._load()
        # A frozen incarnation that thaws after another has taken over may still delete commands
        # that it has applied. Incarnations never reuse keys, so that this cannot hit a newer
        # command.
        self._next_key += first % 2**32

    def _load(self) -> None:
        for key, data in sorted(self._storage.items()):
            self._next_key = key + 1
            try:
                record = _decode(data)
                if record.version > self._own.version and record.refusal is None:
                    self.newer_commands += 1
                self.commands[key] = self._read(key, record)
            except (UnsupportedVersion, msgspec.DecodeError) as error:
                # Leave it in the storage, because a newer program can propose it.
                _log.warning("a queued command cannot be read by this version: %s", error)
                continue
            self.clients.add(record.client)

    def _read(self, key: int, record: _Record) -> QueuedCommand:
        converter = self._own.converter
        if record.version > converter.version:
            raise UnsupportedVersion(f"it needs release {record.version}")
        data = converter.convert(record.command, record.version)
        try:
            return QueuedCommand(key, record, self._own.decode_command(data))
        except UnsupportedVersion:
            return QueuedCommand(key, record, _decode_plain(record.command), obsolete=True)

    # --- commands ------------------------------------------------------------------------------

    def add(
        self, command: Any, done: Done | None, sender: str = "", *, is_owner: bool = False
    ) -> QueuedCommand:
        """Store a command, for `take` to propose.

        :param sender: the sender, if it is not this member
        :raises Overloaded, TooLarge, StorageFailed, TypeError: the command was not added
        """
        data = self._machine.codec.encode_command(command)
        version = self._version_for(data)
        record = _Record(
            self._client, self._next_sequence, data, version, sender=sender, is_owner=is_owner
        )
        require_proposable(data, sender or self._sender)
        if len(self.commands) >= MAX_PENDING:
            raise Overloaded("queued commands", MAX_PENDING)
        item = QueuedCommand(self._next_key, record, self._own.decode_command(data))
        item.done = done
        try:
            self._storage[item.key] = _encode(record)
        except Exception as error:
            raise StorageFailed(f"the storage refused the command: {error}") from error
        self._next_key += 1
        self._next_sequence += 1
        self.commands[item.key] = item
        return item

    def outstanding(self) -> tuple[QueuedCommand, ...]:
        """Return the commands that the state lacks: those that are pending or were refused."""
        if not self._included:
            return tuple(self.commands.values())
        return tuple(item for key, item in self.commands.items() if key not in self._included)

    @property
    def revision(self) -> tuple[int, int]:
        """While this stays the same, `outstanding` changes only by `add`."""
        return self._endings, len(self._included)

    def discard(self, item: QueuedCommand) -> None:
        """Remove a refused command. A pending command is left in the queue."""
        if item.error is not None and self.commands.pop(item.key, None) is not None:
            self._endings += 1
            self._delete(item)

    # --- to the log ----------------------------------------------------------------------------

    def take(self, now: float, raft: Raft) -> list[Proposed]:
        """Return the next batch, if none is in flight and a majority was recently reachable."""
        if self._health.error is not None:
            return []
        active = active_version(self._machine, self._health)
        is_ahead = active < self._own.version
        if is_ahead and self._config.switch_immediately:
            return []  # This member's code has shown the commands, and is about to take over.
        while self._proposed is None and _is_current(raft) and (batch := self._next_batch()):
            if batch[0].record.version > active:
                break
            self.wake_at(now + self._config.retry_interval)
            if batch[0].record.proposed_at is None and not self._store_proposed_at(batch):
                break
            commands = _session_commands(batch, self._sender)
            if self._is_owner is not None:
                is_owner = self._is_owner(raft.configuration.metadata_by_name)
                commands = replace(commands, is_owner=is_owner)
            if self._own.converter.may_nest:
                commands = replace(commands, limits_nesting=True)
            known = self._machine.sessions.find_outcomes(commands)
            if len(known) == len(batch):
                ended = list(zip(batch, known.values(), strict=True))
                if not self._are_final(ended):
                    break  # The leader would append nothing for a duplicate.
                self._end(ended)
                continue
            if batch[0].is_obsolete and not is_ahead:
                self._end([(batch[0], _OBSOLETE)])
                continue
            self._in_flight = dict(zip(commands.sequences, batch, strict=True))
            data = encode_session_commands(commands)
            self._proposed = Proposed(commands.first, data)
            return [self._proposed]
        return []

    def retry(self, now: float, raft: Raft) -> list[Proposed]:
        """Return the batch in flight again, or the next one. Call this for each new leader."""
        self.deadline = inf
        if self._proposed is None:
            return self.take(now, raft)
        if raft.leader is None:
            return []
        self.wake_at(now + self._config.retry_interval)
        return [self._proposed]

    def _next_batch(self) -> list[QueuedCommand]:
        """Return the first commands that can share an entry of the log."""
        batch: list[QueuedCommand] = []
        space = 0
        for item in self.commands.values():
            if item.error is not None:
                continue
            if not batch:
                space = max_batch_bytes(self._config, item.record.sender or self._sender)
            space -= len(item.record.command) + COMMAND_OVERHEAD
            if batch and (
                space < 0
                or item.is_obsolete
                or batch[0].is_obsolete
                or not _is_next(item.record, batch[0].record, len(batch))
            ):
                break
            batch.append(item)
        return batch

    def _version_for(self, command: bytes) -> int:
        """Prefer the cluster's version, in which a command need not wait for a switch."""
        converter = self._own.converter
        active = active_version(self._machine, self._health)
        is_waiting = active < converter.version and not self._config.switch_immediately
        if not is_waiting or not converter.are_unchanged_since(active, [command]):
            return converter.version
        # After a rollback, it must not overtake a command that the earlier program cannot read.
        pending = (
            command.record.version for command in self.commands.values() if command.error is None
        )
        return max([active, *pending])

    def _store_proposed_at(self, batch: Sequence[QueuedCommand]) -> bool:
        """Persist `proposed_at` before a batch's first attempt. Return whether it succeeded."""
        proposed_at = self._machine.sessions.command_count
        for item in batch:
            item.record = replace(item.record, proposed_at=proposed_at)
        if all(self._store(item) for item in batch):
            return True
        for item in batch:
            item.record = replace(item.record, proposed_at=None)
        return False

    # --- results -------------------------------------------------------------------------------

    def on_applied(self, first: RequestId, outcomes: Sequence[Outcome], attempt: bytes) -> None:
        """Handle commands from one of `clients` that this member has applied.

        :param attempt: the data of their entry
        """
        ended = []
        for sequence, outcome in enumerate(outcomes, first):
            item = self._in_flight.get(sequence)
            if item is None:
                continue  # It was applied before.
            if outcome.status == EXPIRED:
                if self._proposed is None or attempt != self._proposed.data:
                    continue  # An earlier attempt. The latest one can still be applied.
                # This member would know if it had been applied. Unchanged, it never will be.
                item.record = replace(item.record, proposed_at=None)
            else:
                ended.append((item, outcome))
            self._proposed = None
        if self._proposed is None:
            self._in_flight = {}
            self._included.clear()
        self._end(ended or self._find_applied())

    def on_withheld(self, first: RequestId, outcomes: Sequence[Outcome]) -> None:
        """Handle commands that this member has applied, but whose outcomes must wait."""
        for sequence, outcome in enumerate(outcomes, first):
            if outcome.status == APPLIED and sequence in self._in_flight:
                self._included.add(self._in_flight[sequence].key)
        self._end(self._find_applied())

    def on_snapshot_installed(self) -> None:
        """A snapshot replaced entries that this member did not apply."""
        self._proposed = None
        self._in_flight = {}
        self._included.clear()
        self._found_at.clear()
        self._end(self._find_applied())

    def _are_final(self, found: Sequence[tuple[QueuedCommand, Outcome]]) -> bool:
        """Whether to report outcomes from the sessions, or to wait for a mark."""
        trust = self._trust
        are_final = True
        for item, outcome in found:
            if outcome.status == APPLIED:
                self._included.add(item.key)
            index = self._found_at.setdefault(item.key, trust.last_change)
            are_final &= trust.may_repeat(index, [outcome], needs_leader=False)
        return are_final

    def _find_applied(self) -> list[tuple[QueuedCommand, Outcome]]:
        """Return the pending commands that the state includes, unless a batch is in flight."""
        if self._proposed is not None:
            return []
        found = []
        for item in self.commands.values():
            if item.error is None:
                outcome = item.outcome_in(self._machine.sessions)
                if outcome is None:
                    break
                found.append((item, outcome))
        final = [self._are_final([pair]) for pair in found]
        return found if all(final) else found[: final.index(False)]

    def on_superseded(self) -> None:
        """The queue was copied with the journal, so the other copy may have proposed any of it.

        A new member can still take the commands over. With the earliest `proposed_at`, each is
        either recognized as a duplicate, or ends as unknown if its session may have expired.
        """
        for item in self.commands.values():
            if item.record.client != self._client:  # Otherwise it was added after the copy.
                item.record = replace(item.record, proposed_at=0)
                self._store(item)

    def _end(self, ended: Iterable[tuple[QueuedCommand, Outcome]]) -> None:
        """Remove the applied commands, mark the refused ones, and then notify their callers."""
        results = []
        for item, outcome in ended:
            self._endings += 1
            self._included.discard(item.key)
            self._found_at.pop(item.key, None)
            result, refusal = self._result_of(item, outcome)
            if refusal is None:
                del self.commands[item.key]
                self._delete(item)
            else:
                item.record = replace(item.record, refusal=refusal)
                result = item.error = _error(refusal)
                self._store(item)
            results.append((item, result))
        for item, result in results:
            if item.done is not None:
                try:
                    item.done(result)
                except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
                    _log.exception("a callback of a queued command failed")

    def _result_of(self, item: QueuedCommand, outcome: Outcome) -> tuple[Any, Outcome | None]:
        """Return a command's result, and its outcome if that counts as a refusal."""
        if outcome.status != APPLIED:
            error = command_failure(outcome.data)
            return error, None if isinstance(error, OutcomeUnknown | ResultLost) else outcome
        if item.is_obsolete:
            return ResultLost("applied, but by an earlier version of the program"), None
        try:
            return self._machine.codec.decode_outcome(outcome, item.command), None
        except Exception as error:  # noqa: BLE001 - the user's code; the member must not stop for it
            _log.exception("the result of a queued command cannot be read")
            return ResultLost(f"applied, but its result cannot be read: {error}"), None

    # --- storage -------------------------------------------------------------------------------

    def _store(self, item: QueuedCommand) -> bool:
        try:
            self._storage[item.key] = _encode(item.record)
        except Exception as error:  # noqa: BLE001 - any storage
            _log.warning("the storage of the queue refused a change: %s", error)
            return False
        return True

    def _delete(self, item: QueuedCommand) -> None:
        """If this fails, the next incarnation finds out that the command was applied."""
        try:
            del self._storage[item.key]
        except Exception as error:  # noqa: BLE001 - any storage
            _log.warning("the storage of the queue refused a change: %s", error)


def _is_current(raft: Raft) -> bool:
    """Whether the state includes everything committed before the leader's term."""
    return raft.leader is not None and raft.log.term_at(raft.applied_index) == raft.term


def _is_next(record: _Record, first: _Record, count: int) -> bool:
    """Whether `record` continues the batch of `count` commands that starts with `first`."""
    return record == replace(first, sequence=first.sequence + count, command=record.command)


def _session_commands(batch: Sequence[QueuedCommand], sender: str) -> SessionCommands:
    first = batch[0].record
    commands = tuple(item.record.command for item in batch)
    sender = first.sender or sender
    # All earlier commands of this client have ended.
    return SessionCommands(
        first.client,
        first.sequence,
        first.sequence,
        commands,
        first.proposed_at or 0,
        sender,
        first.version,
        is_owner=first.is_owner,
    )


def _error(refusal: Outcome) -> RaftError:
    if refusal.status == EXPIRED:
        return OutcomeUnknown("the session has expired: the command may have been applied")
    return command_failure(refusal.data)
