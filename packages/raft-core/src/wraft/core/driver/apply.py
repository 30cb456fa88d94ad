"""Applies committed commands, and finds out which of a peer's proposals are applied already."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from wraft.core.consensus.configuration import decode_configuration
from wraft.core.consensus.effects import Applied, ApplyFailed, Input, Output, Resolved
from wraft.core.consensus.log import Snapshot
from wraft.core.driver.durable_queue import DurableQueue
from wraft.core.driver.proposals import Proposals
from wraft.core.driver.remote_clients import RemoteClients
from wraft.core.errors import (
    MissingRelease,
    RaftError,
    ReplayMismatch,
    StateFailed,
    UnsupportedVersion,
)
from wraft.core.journal.writer import ORDINARY_SECONDS, Compaction
from wraft.core.state_machine.sessions import Outcome
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import (
    COMMAND,
    CONFIGURATION,
    SKIPPED,
    Entry,
    Index,
    NodeId,
    RequestId,
    begins_generation,
)
from wraft.core.wire.messages import EXPIRED, Answer, Forward


def apply_committed(  # noqa: C901, PLR0912 - the hot path: no more calls
    out: Output,
    machine: StateMachine[Any, Any],
    proposals: Proposals,
    queue: DurableQueue,
    clients: RemoteClients,
    *,
    compaction: Compaction,
    clock: Callable[[], float],
) -> list[Input]:
    """Apply the snapshot and the committed entries, and give this member's clients their results.

    Returns the inputs of the next step: results for other members, and proposals of this member
    that must be repeated. If something cannot be applied, it sets ``StateMachine.problem`` and
    ignores everything from there on.
    """
    machine.problem, machine.stuck_entry, machine.missing_release = None, 0, 0
    if out.install is not None:
        try:
            install(out.install, machine)
        except UnsupportedVersion as error:
            _stop(machine, str(error), error)
            return [ApplyFailed(0)]
        proposals.on_snapshot_installed()
        queue.on_snapshot_installed()
        clients.on_snapshot_installed()
    proposers = {item.index: item for item in out.resolved}
    remote: list[tuple[NodeId, Answer]] = []
    follows: list[Input] = []
    records = machine.replay.select(out.apply)
    for entry in out.apply:
        try:
            if entry.index - 1 in records:
                machine.replay.check(records[entry.index - 1][1])
            if entry.kind not in (COMMAND, SKIPPED):
                _take_configuration(entry, machine)
                continue
            started = clock()
            client, first, outcomes = _apply_commands(entry, machine)
        except (UnsupportedVersion, StateFailed) as error:
            if isinstance(error, ReplayMismatch):
                _stop(machine, str(error), error)
                machine.stuck_entry = records[entry.index - 1][0]
            else:
                _stop(machine, f"entry {entry.index} cannot be applied: {error}", error)
                machine.stuck_entry = entry.index if entry.kind == COMMAND else 0
            follows.append(ApplyFailed(entry.index - 1))
            break
        # While an app is being written, each edit replays the log, which a snapshot would replace.
        if (seconds := clock() - started) > ORDINARY_SECONDS and not machine.releases.is_draft:
            compaction.on_slow_entry(seconds, len(outcomes))
        count = machine.sessions.command_count
        if client == proposals.client:
            again = proposals.on_applied(first, outcomes, entry.data, count)
            if again is not None:
                follows.append(again)
        elif client in queue.clients:
            queue.on_applied(first, outcomes, entry.data)
        elif client in clients.connected:
            clients.on_applied(client, first, outcomes, entry.data, count)
        elif entry.index in proposers:
            remote.extend(_answers(proposers[entry.index], outcomes))
    if remote:
        follows.append(Applied(tuple(remote)))
    if machine.program is not machine.own and out.apply:
        follows += _update_state(machine, out.apply[-1].index)
    return follows


def _update_state(machine: StateMachine[Any, Any], applied: Index) -> list[Input]:
    try:
        machine.update_state()
    except UnsupportedVersion as error:
        if machine.problem is None:
            _stop(machine, str(error), error)
            return [ApplyFailed(applied)]
    return []


def _stop(machine: StateMachine[Any, Any], problem: str, error: RaftError) -> None:
    machine.problem = problem
    machine.missing_release = error.number if isinstance(error, MissingRelease) else 0


def install(snapshot: Snapshot, machine: StateMachine[Any, Any]) -> None:
    """:raises UnsupportedVersion: the snapshot cannot be read"""
    machine.replay.on_snapshot(snapshot.index)
    machine.restore(snapshot.data, snapshot.configuration.state_version)
    machine.quota_bytes = snapshot.configuration.quota_bytes


def apply_again(entries: Iterable[Entry], machine: StateMachine[Any, Any]) -> None:
    """Apply entries whose results the clients and the observers have had already.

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
                _take_configuration(entry, machine)
    finally:
        machine.on_applied, machine.on_failed = observers


def _apply_commands(
    entry: Entry, machine: StateMachine[Any, Any]
) -> tuple[str, int, list[Outcome]]:
    machine.applying[0] = entry.index
    try:
        return machine.apply(entry.data, entry.time / 1e6, skipped=entry.kind == SKIPPED)
    finally:
        machine.applying[0] = 0


def _take_configuration(entry: Entry, machine: StateMachine[Any, Any]) -> None:
    """A configuration has the state's version, release and quota, and may begin a generation."""
    if entry.kind == CONFIGURATION:
        configuration = decode_configuration(entry.data)
        machine.use_version(configuration.state_version)
        machine.use_release(configuration.release)
        machine.quota_bytes = configuration.quota_bytes
        machine.timeline.cluster = configuration.cluster
        if begins_generation(entry.term):
            machine.on_forced(configuration.forced_at)


def _answers(item: Resolved, outcomes: Sequence[Outcome]) -> Iterable[tuple[NodeId, Answer]]:
    """Return the answers for the member that proposed an entry, except for expired sessions."""
    for request, outcome in enumerate(outcomes, item.request):
        if outcome.status != EXPIRED:
            yield item.origin, Answer(request, outcome.status, outcome.data)


def split_forwarded(
    message: Forward, machine: StateMachine[Any, Any]
) -> tuple[Forward, list[Answer], dict[RequestId, UnsupportedVersion]]:
    """Split a peer's proposals: those to append to the log, answers for applied ones, and errors.

    There is an error for each proposal that this member could not apply, although its proposer did
    not say that it needs a newer version of the state.
    """
    new = []
    answers = []
    errors = {}
    for proposal in message.proposals:
        if proposal.state_version > machine.supported_version:
            new.append(proposal)  # The leader refuses it.
            continue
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
