"""Applies committed commands, and detects which of a peer's proposals were already applied."""

from collections.abc import Callable, Iterable, Mapping, Sequence

from msgspec import Struct

from wraft.core._consensus.configuration import decode_configuration
from wraft.core._consensus.effects import Applied, ApplyFailed, Input, UpgradeOffered
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.state import RaftState
from wraft.core._driver.durable_queue import DurableQueue
from wraft.core._driver.pauses import Pauses
from wraft.core._driver.proposals import Proposals
from wraft.core._driver.remote_clients import RemoteClients
from wraft.core._driver.throttle import SLOW_ENTRY_SECONDS, Throttle
from wraft.core._journal.writer import ORDINARY_SECONDS, Compaction
from wraft.core._state_machine.sessions import Outcome
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import (
    COMMAND,
    CONFIGURATION,
    SKIPPED,
    Entry,
    Index,
    NodeId,
    RequestId,
    begins_generation,
)
from wraft.core._wire.messages import EXPIRED, Answer, Forward
from wraft.core.errors import MissingRelease, RaftError, StateFailed, UnsupportedVersion


class Applier(Struct, frozen=True):
    """Applies snapshots and committed entries, and delivers the results to their proposers.

    If something cannot be applied, it sets ``StateMachine.error`` and ignores what follows.
    """

    machine: StateMachine
    proposals: Proposals
    queue: DurableQueue
    clients: RemoteClients
    compaction: Compaction
    throttle: Throttle
    pauses: Pauses
    clock: Callable[[], float]
    put: Callable[[Input], None]
    """Queues an input for the next step: results for other members, or a proposal to retry."""

    def install(self, snapshot: Snapshot) -> None:
        """Replace the state, which may get this member past an entry that it could not apply."""
        machine = self.machine
        machine.error = machine.replay_error = None
        machine.stuck_entry = machine.missing_release = 0
        started = self.clock()
        try:
            install(snapshot, machine)
        except UnsupportedVersion as error:
            self._stop(0, str(error), error)
        else:
            self.pauses.on_pass("snapshot", self.clock() - started, len(snapshot.data))
            self.proposals.on_snapshot_installed()
            self.queue.on_snapshot_installed()
            self.clients.on_snapshot_installed()
            self._announce_release()

    def apply(  # noqa: C901, PLR0912 - the hot path: no more calls
        self, entries: Sequence[Entry], proposers: Mapping[Index, tuple[NodeId, RequestId]]
    ) -> None:
        """Apply entries. ``proposers`` is ``Output.resolved``."""
        machine, clock = self.machine, self.clock
        remote: list[tuple[NodeId, Answer]] = []
        for entry in entries:
            try:
                if entry.kind != COMMAND and entry.kind != SKIPPED:  # noqa: PLR1714 - builds no tuple
                    _apply_configuration(entry, machine)
                    self._announce_release()
                    continue
                started = clock()
                client, first, outcomes = _apply_commands(entry, machine)
            except (UnsupportedVersion, StateFailed) as error:
                self._stop(
                    entry.index - 1, f"entry {entry.index} cannot be applied: {error}", error
                )
                machine.stuck_entry = entry.index if entry.kind == COMMAND else 0
                break
            # In development each edit replays the log, which a snapshot would prevent.
            if (seconds := clock() - started) > ORDINARY_SECONDS and not machine.releases.is_draft:
                self.compaction.on_slow_entry(seconds, len(outcomes))
                self.pauses.on_slow_entry(seconds - len(outcomes) * ORDINARY_SECONDS)
            if seconds > SLOW_ENTRY_SECONDS or self.throttle.window:
                self.throttle.on_applied(first, len(outcomes), seconds, started + seconds)
                self.proposals.window = self.throttle.window
            if seconds > ORDINARY_SECONDS or entry is not entries[-1]:
                machine.on_progress()
            if client == self.proposals.client:
                count = machine.sessions.command_count
                if again := self.proposals.on_applied(first, outcomes, entry.data, count):
                    self.put(again)
            elif client in self.queue.clients:
                self.queue.on_applied(first, outcomes, entry.data)
            elif client in self.clients.connected:
                count = machine.sessions.command_count
                self.clients.on_applied(client, first, outcomes, entry.data, count)
            elif entry.index in proposers:
                origin, first = proposers[entry.index]
                for request, outcome in enumerate(outcomes, first):
                    if outcome.status != EXPIRED:
                        remote.append((origin, Answer(request, outcome.status, outcome.data)))
        if remote and not machine.replay_error:  # Otherwise proposers compute their own results.
            self.put(Applied(tuple(remote)))

    def prepare_switch(self, raft: RaftState) -> None:
        """While an earlier release is active, migrate a copy of the state and offer this member's.

        A process does so once, as a trial. If ``migrate`` fails, only this member stops.
        """
        machine, old, new = self.machine, raft.configuration.release, self.machine.own.release
        may_offer = old == machine.release and old != new and raft.code.upgrade != (old, new)
        if machine.error is not None or (machine.is_lazy and not may_offer):
            return
        try:
            machine.update_state()
        except UnsupportedVersion as error:
            self._stop(raft.applied_index, str(error), error)
            return
        if may_offer and old and new:
            self.put(UpgradeOffered(old, new))

    def _stop(self, applied: Index, message: str, error: RaftError) -> None:
        self.machine.error = message
        self.machine.missing_release = error.number if isinstance(error, MissingRelease) else 0
        self.put(ApplyFailed(applied))
        self._announce_release()

    def _announce_release(self) -> None:
        self.proposals.on_release(self.machine.active_version)
        self.clients.on_release(self.machine.active_version)


def install(snapshot: Snapshot, machine: StateMachine) -> None:
    """:raises UnsupportedVersion: the snapshot cannot be read"""
    machine.restore(snapshot.data)
    machine.quota_bytes = snapshot.configuration.quota_bytes


def apply_again(entries: Iterable[Entry], machine: StateMachine) -> None:
    """Reapply entries whose results the clients and observers have already received.

    Call ``StateMachine.update_state`` afterwards.

    :raises UnsupportedVersion, StateFailed: an entry cannot be applied
    """
    observers = machine.on_applied, machine.on_failed
    machine.on_applied = machine.on_failed = None
    try:
        for entry in entries:
            if entry.kind in (COMMAND, SKIPPED):
                _apply_commands(entry, machine)
            else:
                _apply_configuration(entry, machine)
    finally:
        machine.on_applied, machine.on_failed = observers


def apply_to_copy(entries: Sequence[Entry], machine: StateMachine) -> StateMachine:
    """Return a copy of ``machine`` with these entries, up to the first that cannot be applied."""
    copy = machine.copy()
    for count, entry in enumerate(entries):
        try:
            apply_again([entry], copy)
            copy.update_state()
        except (UnsupportedVersion, StateFailed):  # It may have been partly applied.
            return apply_to_copy(entries[:count], machine)
    return copy


def _apply_commands(entry: Entry, machine: StateMachine) -> tuple[str, int, list[Outcome]]:
    machine.applying[0] = entry.index
    try:
        return machine.apply(entry.data, entry.time / 1e6, skipped=entry.kind == SKIPPED)
    finally:
        machine.applying[0] = 0


def _apply_configuration(entry: Entry, machine: StateMachine) -> None:
    """Apply a configuration's release and quota, and any new generation."""
    if entry.kind == CONFIGURATION:
        configuration = decode_configuration(entry.data)
        machine.use_release(configuration.release)
        machine.quota_bytes = configuration.quota_bytes
        machine.timeline.cluster = configuration.cluster
        if begins_generation(entry.term):
            machine.on_forced(configuration.forced_at)


def split_forwarded(
    message: Forward, machine: StateMachine
) -> tuple[Forward, list[Answer], dict[RequestId, UnsupportedVersion]]:
    """Split a peer's proposals into new ones, answers to duplicates, and errors.

    A proposal yields an error if this member could not apply it.
    """
    new = []
    answers = []
    errors = {}
    for proposal in message.proposals:
        try:
            outcomes = machine.known_outcomes(proposal.data)
        except UnsupportedVersion as error:
            errors[proposal.request] = error
            continue
        if outcomes is None:
            new.append(proposal)
            continue
        for request, outcome in enumerate(outcomes, proposal.request):
            answers.append(Answer(request, outcome.status, outcome.data))
    is_new = len(new) == len(message.proposals)
    return message if is_new else Forward(tuple(new)), answers, errors
