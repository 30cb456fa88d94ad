"""The words for members, entries and messages."""

from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from wraft.core import NodeId
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._types import COMMAND, CONFIGURATION, Entry
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    Message,
    RequestVote,
    TimeoutNow,
    VoteReply,
)


class Happening(Struct, frozen=True):
    """The description of an event."""

    text: str
    source: str
    """The function that decides it, as "module:name" in `wraft.core`; "" if a person did it."""
    major: bool = True
    """Whether it changes the course of events. Heartbeats, for example, do not."""


def name(member: NodeId) -> str:
    """Name a member as the paper does."""
    return f"S{member}"


def names(members: Iterable[NodeId]) -> str:
    """List members: "S1, S2 and S3"."""
    *first, last = [name(member) for member in sorted(members)] or ["nobody"]
    return f"{', '.join(first)} and {last}" if first else last


def entry(one: Entry) -> str:
    """Name an entry with its content."""
    return f"entry {one.index} ({content(one)})"


def content(one: Entry) -> str:
    """Describe the content of an entry."""
    if one.kind == COMMAND:
        return one.data.decode()
    if one.kind == CONFIGURATION:
        return f"members: {configuration(decode_configuration(one.data))}"
    return "empty"


def configuration(of: Configuration) -> str:
    """Describe a configuration."""
    voters = names(of.voters)
    if of.is_joint:
        voters = f"{names(of.outgoing)} together with {voters}"
    return f"{voters}; {names(of.learners)} without a vote" if of.learners else voters


KINDS: Final = {
    "ask": "would you vote for me?",
    "vote": "please vote for me",
    "yes": "yes",
    "no": "no",
    "entries": "new entries",
    "heartbeat": "I lead",
    "stored": "I have it",
    "other": "other",
}
"""The kinds of messages that a picture can tell apart."""


def kind(message: Message) -> str:
    """Return the kind of a message, one of `KINDS`."""
    if isinstance(message, RequestVote):
        return "ask" if message.pre else "vote"
    if isinstance(message, VoteReply):
        return "yes" if message.granted else "no"
    if isinstance(message, AppendReply):
        return "stored" if message.accepted else "no"
    if isinstance(message, AppendEntries):
        return "entries" if message.entries else "heartbeat"
    return "other"


def describe(message: Message) -> str:
    """Say what a message means."""
    if isinstance(message, RequestVote):
        log = f"My log ends with entry {message.last_log_index} of term {message.last_log_term}."
        wish = "Would you vote for me in" if message.pre else "Please vote for me in"
        return f"{wish} term {message.term}{'?' if message.pre else '.'} {log}"
    if isinstance(message, VoteReply):
        if message.pre:
            answer = "I would vote for you" if message.granted else "I would not vote for you"
        else:
            answer = "You have my vote" if message.granted else "You do not have my vote"
        return f"{answer} in term {message.term}."
    if isinstance(message, AppendEntries):
        return _describe_entries(message)
    if isinstance(message, AppendReply):
        if message.accepted:
            return f"My log matches yours up to entry {message.match_index}."
        return f"Rejected. My term is {message.term}. Try after entry {message.hint_index}."
    if isinstance(message, TimeoutNow):
        return "Start an election now: I want you to lead."
    return type(message).__name__


def _describe_entries(message: AppendEntries) -> str:
    committed = f"Everything up to entry {message.commit_index} is committed."
    if not message.entries:
        return f"I lead term {message.term}. {committed}"
    before = f"after entry {message.prev_log_index} of term {message.prev_log_term}"
    listed = ", ".join(f"{entry(item)} of term {item.term}" for item in message.entries)
    return f"Add {before}: {listed}. {committed}"
