"""Applies committed commands, and detects which of a peer's proposals were already applied."""

from collections.abc import Callable, Iterable, Mapping, Sequence

from msgspec import Struct

from wraft.core._commands import Outcome
from wraft.core._consensus.configuration import decode_configuration
from wraft.core._consensus.effects import Applied, ApplyFailed, Input, UpgradeOffered
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.state import RaftState
from wraft.core._driver.health import Blocked, StateHealth, active_version
from wraft.core._driver.requests import Requests
from wraft.core._driver.throttle import SLOW_ENTRY_SECONDS
from wraft.core._journal.writer import ORDINARY_SECONDS, Compaction
from wraft.core._state_machine import ENTRY_INDEX, StateMachine, decode_session_commands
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

    If something cannot be applied, it sets `StateHealth.blocked` and ignores what follows.
    """

    machine: StateMachine
    health: StateHealth
    requests: Requests
    compaction: Compaction
    clock: Callable[[], float]
    put: Callable[[Input], None]
    """Queues an input for the next step: results for other members, or a proposal to retry."""

    def install(self, snapshot: Snapshot) -> None:
        """Replace the state, which may get this member past an entry that it could not apply."""
        self.health.blocked = None
        self.health.replay_error = None
        try:
            install(snapshot, self.machine)
        except UnsupportedVersion as error:
            self._stop(0, str(error), error)
        else:
            self.requests.proposals.on_snapshot_installed()
            self.requests.queue.on_snapshot_installed()
            self.requests.clients.on_snapshot_installed()
            self._announce_release()

    def apply(
        self, entries: Sequence[Entry], proposers: Mapping[Index, tuple[NodeId, RequestId]]
    ) -> None:
        """Apply entries, and send their results to `proposers` (see `Output.proposers`)."""
        remote: list[tuple[NodeId, Answer]] = []
        for entry in entries:
            try:
                if entry.kind not in (COMMAND, SKIPPED):
                    _apply_configuration(entry, self.machine)
                    self._announce_release()
                    continue
                started = self.clock()
                client, first, outcomes = _apply_commands(entry, self.machine)
            except (UnsupportedVersion, StateFailed) as error:
                message = f"entry {entry.index} cannot be applied: {error}"
                stuck_entry = entry.index if entry.kind == COMMAND else 0
                self._stop(entry.index - 1, message, error, stuck_entry)
                break
            seconds = self.clock() - started
            if seconds > ORDINARY_SECONDS or self.requests.throttle.window:
                self._record_duration(first, len(outcomes), started, seconds)
            if seconds > ORDINARY_SECONDS or entry is not entries[-1]:
                self.machine.observers.report_progress()
            is_local = self._deliver(client, first, outcomes, entry.data)
            if not is_local and entry.index in proposers:
                origin, first = proposers[entry.index]
                for request, outcome in enumerate(outcomes, first):
                    if outcome.status != EXPIRED:
                        remote.append((origin, Answer(request, outcome.status, outcome.data)))
        if remote and not self.health.replay_error:  # Otherwise proposers compute the results.
            self.put(Applied(tuple(remote)))

    def _record_duration(self, first: int, commands: int, started: float, seconds: float) -> None:
        # In a draft, the checks or a debugger make commands slow.
        if seconds > ORDINARY_SECONDS and not self.machine.programs.releases.is_draft:
            self.compaction.on_slow_entry(seconds, commands)
        if seconds > SLOW_ENTRY_SECONDS or self.requests.throttle.window:
            self.requests.throttle.on_applied(first, commands, seconds, started + seconds)
            self.requests.proposals.window = self.requests.throttle.window

    def _deliver(self, client: str, first: int, outcomes: list[Outcome], data: bytes) -> bool:
        """Give outcomes to their client. Return False if it does not use this member."""
        count = self.machine.sessions.command_count
        if client == self.requests.proposals.client:
            if again := self.requests.proposals.on_applied(first, outcomes, data, count):
                self.put(again)
        elif client in self.requests.queue.clients:
            self.requests.queue.on_applied(first, outcomes, data)
        elif client in self.requests.clients.connected:
            self.requests.clients.on_applied(client, first, outcomes, data, count)
        else:
            return False
        return True

    def prepare_switch(self, raft: RaftState) -> None:
        """While an earlier release is active, migrate a copy of the state and offer this member's.

        A member that `is_lazy` migrates once, as a trial. Any other does so after every change,
        because it shows the copy. If `migrate` fails, only this member stops.
        """
        programs = self.machine.programs
        old = raft.configuration.release
        new = programs.own.release
        has_applied_old = programs.release == old
        has_offered = raft.releases.upgrade == (old, new)
        may_offer = has_applied_old and old != new and not has_offered
        if self.health.blocked or (programs.is_lazy and not may_offer):
            return
        try:
            programs.update_own()
        except UnsupportedVersion as error:
            self._stop(raft.applied_index, str(error), error)
            return
        if may_offer and old and new:
            self.put(UpgradeOffered(old, new))

    def _stop(self, applied: Index, message: str, error: RaftError, stuck_entry: Index = 0) -> None:
        missing_release = error.number if isinstance(error, MissingRelease) else 0
        self.health.blocked = Blocked(message, stuck_entry, missing_release)
        self.put(ApplyFailed(applied))
        self._announce_release()

    def _announce_release(self) -> None:
        version = active_version(self.machine, self.health)
        self.requests.proposals.on_release(version)
        self.requests.clients.on_release(version)


def install(snapshot: Snapshot, machine: StateMachine) -> None:
    """Replace the machine's state and quota with those of a snapshot.

    :raises UnsupportedVersion: the snapshot cannot be read
    """
    machine.restore(snapshot.data)
    machine.quota.limit = snapshot.configuration.quota_bytes


def apply_again(entries: Iterable[Entry], machine: StateMachine) -> None:
    """Reapply entries whose results the clients and observers have already received.

    Call `Programs.update_own` afterwards.

    :raises UnsupportedVersion, StateFailed: an entry cannot be applied
    """
    with machine.observers.replaced(on_applied=None, on_failed=None):
        for entry in entries:
            if entry.kind in (COMMAND, SKIPPED):
                _apply_commands(entry, machine)
            else:
                _apply_configuration(entry, machine)


def apply_to_copy(entries: Sequence[Entry], machine: StateMachine) -> StateMachine:
    """Return a copy of `machine` with these entries, up to the first that cannot be applied."""
    copy = machine.copy()
    for count, entry in enumerate(entries):
        try:
            apply_again([entry], copy)
            copy.programs.update_own()
        except (UnsupportedVersion, StateFailed):  # It may have been partly applied.
            return apply_to_copy(entries[:count], machine)
    return copy


def _apply_commands(entry: Entry, machine: StateMachine) -> tuple[str, int, list[Outcome]]:
    machine.observers.applying[ENTRY_INDEX] = entry.index
    try:
        return machine.apply(entry.data, entry.time / 1e6, skipped=entry.kind == SKIPPED)
    finally:
        machine.observers.applying[ENTRY_INDEX] = 0


def _apply_configuration(entry: Entry, machine: StateMachine) -> None:
    """Apply a configuration's release and quota, and any new generation."""
    if entry.kind == CONFIGURATION:
        configuration = decode_configuration(entry.data)
        machine.programs.switch_to(configuration.release)
        machine.quota.limit = configuration.quota_bytes
        machine.timeline.cluster = configuration.cluster
        if begins_generation(entry.term):
            machine.on_forced_recovery(configuration.forced_at)


def known_outcomes(data: bytes, machine: StateMachine, health: StateHealth) -> list[Outcome] | None:
    """Return the outcomes of an entry's commands if all of them were already applied.

    Otherwise the entry must go into the log, even if its session has expired, because the
    proposer has to determine the outcome from its own log.

    :raises UnsupportedVersion: this version cannot decode a command
    """
    batch = decode_session_commands(data)
    known = machine.sessions.find_outcomes(batch)
    outcomes = [outcome for outcome in known.values() if outcome.status != EXPIRED]
    if len(outcomes) == len(batch.commands) and not health.replay_error:
        return outcomes
    if machine.programs.release is None and not health.missing_release:
        machine.programs.decode_batch(batch)
    return None


def split_forwarded(
    message: Forward, machine: StateMachine, health: StateHealth
) -> tuple[Forward, list[Answer], dict[RequestId, UnsupportedVersion]]:
    """Split a peer's proposals into new ones, answers to duplicates, and errors.

    A proposal yields an error if this member could not apply it.
    """
    new = []
    answers = []
    errors = {}
    for proposal in message.proposals:
        try:
            outcomes = known_outcomes(proposal.data, machine, health)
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
