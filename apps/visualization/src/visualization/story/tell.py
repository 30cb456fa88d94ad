"""Describes any event."""

from collections.abc import Iterator

from visualization.simulation.actions import Action
from visualization.simulation.network import Flight
from visualization.simulation.world import Event, MemberStep, World
from visualization.story import actions, elections, entries
from visualization.story.words import Happening, configuration, describe, name, names
from wraft.core import NodeId, Role
from wraft.core._consensus.raft import Raft
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    Forward,
    Message,
    RequestVote,
    TimeoutNow,
    VoteReply,
)


def tell(world: World, event: Event) -> list[Happening]:
    """Describe an event that has just happened in `world`."""
    found: list[Happening] = []
    if isinstance(event.cause, Action):
        found.append(actions.describe(event, event.cause))
    elif not isinstance(event, MemberStep):
        assert event.cause is not None  # noqa: S101  (timers are steps)
        found.append(_describe_loss(event.cause))
    elif event.cause is None:
        found += _on_timer(event)
    else:
        raft = world.running()[event.member]
        found += _on_message(event, event.cause.sender, event.cause.message, raft)
    if isinstance(event, MemberStep):
        found += _on_configuration(event)
    return found


def _describe_loss(flight: Flight) -> Happening:
    sender, receiver = name(flight.sender), name(flight.receiver)
    if flight.lost_at is None:
        return Happening(
            f"{receiver} is stopped. The message from {sender} gets lost.", "", major=False
        )
    return Happening(f"The message from {sender} to {receiver} gets lost.", "", major=False)


def _on_timer(event: MemberStep) -> Iterator[Happening]:
    me = name(event.member)
    before = event.before
    after = event.after
    if after.role is Role.PRE_CANDIDATE:
        yield from elections.on_timer(event)
    elif before.role is Role.LEADER and after.role is not Role.LEADER:
        text = f"{me} has not heard from a majority for an election timeout, so it steps down: "
        yield Happening(
            f"{text}it cannot commit anything.", "wraft.core._consensus.leader:_hears_quorum"
        )
    elif after.role is Role.LEADER and event.sent:
        text = f"{me} tells the others that it still leads, and what is committed."
        yield Happening(text, "wraft.core._consensus.leader:on_step_end", major=False)


def _on_message(
    event: MemberStep, sender: NodeId, message: Message, raft: Raft
) -> Iterator[Happening]:
    me = name(event.member)
    before = event.before
    after = event.after
    if after.term > before.term and before.role is Role.LEADER:
        text = f"{me} hears of term {after.term}. Its own term {before.term} is over, so it is no "
        yield Happening(f"{text}longer the leader.", "wraft.core._consensus.raft:_accept_term")
    if isinstance(message, RequestVote):
        yield from elections.on_request(event, sender, message)
    elif isinstance(message, VoteReply):
        yield from elections.on_reply(event, sender, message)
    elif isinstance(message, AppendEntries):
        yield from entries.on_append(event, sender, message)
    elif isinstance(message, AppendReply):
        yield from entries.on_reply(event, sender, message, raft)
    elif isinstance(message, Forward):
        outcome = "and adds it to its log" if after.log != before.log else "but does not add it"
        text = f"{me} gets a new value from {name(sender)}, {outcome}."
        yield Happening(text, "wraft.core._consensus.leader:on_forward")
    elif isinstance(message, TimeoutNow):
        text = f"{name(sender)} wants {me} to lead, so {me} starts an election immediately."
        yield Happening(text, "wraft.core._consensus.election:on_timeout_now")
    else:
        text = f"{me} gets a message from {name(sender)}: {describe(message)}."
        yield Happening(text, "wraft.core._consensus.raft:_receive", major=False)


def _on_configuration(event: MemberStep) -> Iterator[Happening]:
    """Describe a membership change made by the leader."""
    before, after = event.before, event.after
    new = after.configuration
    if new == before.configuration or after.role is not Role.LEADER:
        return
    me = name(event.member)
    source = "wraft.core._consensus.membership.changes:reconfigure"
    if new.is_joint:
        text = f"{me} adds a joint configuration. From now on a decision needs two majorities: one "
        text += f"of {names(new.outgoing)}, and one of {names(new.voters)}."
    elif before.configuration.is_joint:
        text = f"Both majorities have the joint configuration, so {me} ends it. "
        text += f"From now on {names(new.voters)} are the voters."
    elif new.learners:
        text = f"{names(new.learners)} first get the log without a vote (learners). "
        text += "So no majority has to wait for them."
    else:
        text = f"{me} adds new members: {configuration(new)}."
    yield Happening(text, source)
