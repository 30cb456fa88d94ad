"""Detects which of the proposals from peers and clients were already applied."""

from wraft.core._commands import Outcome
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import StateMachine, decode_session_commands
from wraft.core._types import RequestId
from wraft.core._wire.messages import EXPIRED, Answer, Forward
from wraft.core.errors import UnsupportedVersion


def known_outcomes(data: bytes, machine: StateMachine, trust: Trust) -> list[Outcome] | None:
    """Return the outcomes of an entry's commands if all of them were already applied.

    Otherwise the entry must go into the log, even if its session has expired, because the
    proposer has to determine the outcome from its own log.

    :raises UnsupportedVersion: this version cannot decode a command
    """
    batch = decode_session_commands(data)
    if (known := machine.sessions.find_outcomes(batch)) or not batch.commands:
        outcomes = [outcome for outcome in known.values() if outcome.status != EXPIRED]
        is_applied = len(outcomes) == len(batch.commands)
        if is_applied and trust.may_repeat(trust.last_change, outcomes, needs_leader=True):
            return outcomes
    if machine.programs.release is None and not trust.health.missing_release:
        machine.programs.decode_batch(batch)
    return None


def split_forwarded(
    message: Forward, machine: StateMachine, trust: Trust
) -> tuple[Forward, list[Answer], dict[RequestId, UnsupportedVersion]]:
    """Split a peer's proposals into new ones, answers to duplicates, and errors.

    A proposal yields an error if this member could not apply it.
    """
    new = []
    answers = []
    errors = {}
    for proposal in message.proposals:
        try:
            outcomes = known_outcomes(proposal.data, machine, trust)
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
