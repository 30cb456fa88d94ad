"""Applies committed commands, and detects which of a peer's proposals were already applied."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from msgspec import Struct

from wraft.core._commands import Outcome
from wraft.core._consensus.configuration import decode_configuration
from wraft.core._consensus.effects import ApplyFailed, Input, UpgradeOffered
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.state import RaftState
from wraft.core._driver.health import Blocked, StateHealth, active_version
from wraft.core._driver.requests import Requests
from wraft.core._driver.results import Results
from wraft.core._driver.throttle import SLOW_ENTRY_SECONDS
from wraft.core._journal.saved_log import unpack
from wraft.core._journal.writer import ORDINARY_SECONDS, Compaction
from wraft.core._state_machine import (
    ENTRY_INDEX,
    StateMachine,
    decode_mark,
    decode_session_commands,
    last_digest_mark,
)
from wraft.core._types import (
    COMMAND,
    NOOP,
    SKIPPED,
    Entry,
    Index,
    NodeId,
    RequestId,
    begins_generation,
)
from wraft.core._wire.messages import APPLIED, EXPIRED, Answer, Forward
from wraft.core.errors import MissingRelease, RaftError, StateFailed, UnsupportedVersion


class Applier(Struct, frozen=True):
    """Applies snapshots and committed entries, and delivers the results to their proposers.

    If something cannot be applied, it sets `StateHealth.blocked` and ignores what follows.
    """

    machine: StateMachine
    health: StateHealth
    requests: Requests
    results: Results
    compaction: Compaction
    clock: Callable[[], float]
    put: Callable[[Input], None]
    """Queues an input for the next step."""
    on_runtime_change: Callable[[Index], None]
    """Called with the last applied entry, if a leader with another runtime than this member's
    follows one with the same."""

    def install(self, snapshot: Snapshot) -> None:
        """Replace the state, which may get this member past an entry that it could not apply."""
        self.health.blocked = None
        self.health.heal()
        try:
            install(snapshot, self.machine)
        except (UnsupportedVersion, StateFailed) as error:
            self._stop(0, str(error), error)
        else:
            self.results.on_state_replaced()
            self._announce_release()

    def apply(
        self, entries: Sequence[Entry], proposers: Mapping[Index, tuple[NodeId, RequestId]]
    ) -> bool:
        """Apply entries, and send their results to `proposers` (see `Output.proposers`).

        Returns whether there was anything but commands, which may have changed the evidence.
        """
        has_others = False
        is_single_command = len(entries) == 1 and entries[0].kind == COMMAND
        for entry in entries if is_single_command else self._in_parts(entries):
            try:
                if entry.kind not in (COMMAND, SKIPPED):
                    has_others = True
                    _apply_other(entry, self.machine)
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
            self.results.on_applied(entry, client, first, outcomes, proposers.get(entry.index))
        if proposers:
            self.results.send()
        return has_others

    def _in_parts(self, entries: Sequence[Entry]) -> Iterator[Entry]:
        """Yield entries to apply, and stop between two of them for `on_runtime_change`."""
        start = 0
        for end in _runtime_changes(entries, self.machine):
            yield from noting_digest(entries[start:end], self.machine)
            self.on_runtime_change(entries[end].index - 1)
            start = end
        yield from noting_digest(entries[start:] if start else entries, self.machine)

    def _record_duration(self, first: int, commands: int, started: float, seconds: float) -> None:
        # In a draft, the checks or a debugger make commands slow.
        if seconds > ORDINARY_SECONDS and not self.machine.programs.releases.is_draft:
            self.compaction.on_slow_entry(seconds, commands)
        if seconds > SLOW_ENTRY_SECONDS or self.requests.throttle.window:
            self.requests.throttle.on_applied(first, commands, seconds, started + seconds)
            self.requests.proposals.window = self.requests.throttle.window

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
        self.health.vouches = False
        self.put(ApplyFailed(applied))
        self._announce_release()

    def _announce_release(self) -> None:
        version = active_version(self.machine, self.health)
        self.requests.proposals.on_release(version)
        self.requests.clients.on_release(version)


def install(snapshot: Snapshot, machine: StateMachine) -> None:
    """Replace the machine's state and quota with those of a snapshot.

    If the snapshot is a `SavedLog`, the machine must be new, as for a cluster's first entry.

    :raises UnsupportedVersion: the snapshot cannot be read
    :raises StateFailed: an entry of its saved log cannot be applied
    """
    saved = unpack(snapshot)
    if saved.snapshot is not None:
        machine.restore(saved.snapshot.data)
        machine.quota.limit = saved.snapshot.configuration.quota_bytes
    if saved.entries:
        apply_again(saved.entries, machine)
        if not machine.programs.is_lazy:
            machine.programs.update_own()


def noting_digest(entries: Sequence[Entry], machine: StateMachine) -> Iterator[Entry]:
    """Yield entries to apply, and between two of them compute the digest that a later one marks."""
    mark = None if machine.programs.releases.is_draft else last_digest_mark(entries)
    noted = machine.noted_digest[0] if machine.noted_digest else 0
    if mark is None or mark.index in (noted, machine.awaited_digest):
        yield from entries
        return
    count = max(0, mark.index + 1 - entries[0].index)
    yield from entries[:count]
    if mark.index >= min(entries[0].index - 1, machine.evidence.changed):
        machine.note_digest(mark.index)
    yield from entries[count:]


def _runtime_changes(entries: Sequence[Entry], machine: StateMachine) -> list[int]:
    """Return the position of each mark with which this runtime ceases to be the leader's."""
    evidence = machine.evidence
    if not entries or entries[-1].term == evidence.term or machine.programs.releases.is_draft:
        return []
    own = machine.programs.runtime
    was_own = evidence.author is not None and evidence.author.runtime == own
    positions = []
    for position, entry in enumerate(entries):
        if entry.kind == NOOP and (mark := decode_mark(entry)):
            is_own = mark.author.runtime == own
            if was_own and not is_own:
                positions.append(position)
            was_own = is_own
    return positions


def apply_again(entries: Sequence[Entry], machine: StateMachine) -> None:
    """Reapply entries whose results the clients and observers have already received.

    Call `Programs.update_own` afterwards.

    :raises UnsupportedVersion, StateFailed: an entry cannot be applied
    """
    with machine.observers.replaced(on_applied=None, on_failed=None):
        for entry in noting_digest(entries, machine):
            apply_entry(entry, machine)


def apply_entry(entry: Entry, machine: StateMachine) -> None:
    """Apply an entry whose results nobody waits for. Raises as `apply_again` does."""
    if entry.kind in (COMMAND, SKIPPED):
        _apply_commands(entry, machine)
    else:
        _apply_other(entry, machine)


def apply_to_copy(entries: Sequence[Entry], machine: StateMachine) -> StateMachine:
    """Return a copy of `machine` with these entries, up to the first that cannot be applied."""
    copy = machine.copy()
    for count, entry in enumerate(entries):
        try:
            apply_entry(entry, copy)
            copy.programs.update_own()
        except UnsupportedVersion, StateFailed:  # It may have been partly applied.
            return apply_to_copy(entries[:count], machine)
    return copy


def _apply_commands(entry: Entry, machine: StateMachine) -> tuple[str, int, list[Outcome]]:
    machine.observers.applying[ENTRY_INDEX] = machine.evidence.changed = entry.index
    try:
        return machine.apply(entry.data, entry.time / 1e6, skipped=entry.kind == SKIPPED)
    finally:
        machine.observers.applying[ENTRY_INDEX] = 0


def _apply_other(entry: Entry, machine: StateMachine) -> None:
    """Apply a mark, or a configuration's release and quota, and any new generation."""
    if entry.kind == NOOP:
        machine.on_noop(entry)
        return
    configuration = decode_configuration(entry.data)
    programs, evidence = machine.programs, machine.evidence
    is_switch = programs.release not in (None, configuration.release)
    if is_switch or begins_generation(entry.term):
        evidence.note_runtime(programs.runtime)
        evidence.changed = evidence.noted = entry.index  # No client was told of this change.
    programs.switch_to(configuration.release)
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
    if len(outcomes) == len(batch.commands) and _are_final(outcomes, machine, health):
        return outcomes
    if machine.programs.release is None and not health.missing_release:
        machine.programs.decode_batch(batch)
    return None


def _are_final(outcomes: Sequence[Outcome], machine: StateMachine, health: StateHealth) -> bool:
    """Whether this member may report these outcomes from its sessions. See `results`."""
    evidence = machine.evidence
    if health.replay_error or evidence.suspect_since:
        return False
    if evidence.author is None or evidence.changed <= evidence.marked:
        return True
    has_succeeded = all(outcome.status == APPLIED for outcome in outcomes)
    decides = health.vouches and evidence.are_successes_final(machine.programs.runtime)
    return decides and (has_succeeded or not evidence.failures)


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
