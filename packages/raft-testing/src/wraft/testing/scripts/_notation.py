"""Formats members, messages and results for scripts.

Fields with default values are omitted, so that adding a field does not change existing scripts.
"""

from collections.abc import Iterable
from typing import Final

import msgspec

from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.raft import Raft
from wraft.core._types import CONFIGURATION, NOOP, Entry
from wraft.core._wire.messages import (
    APPLIED,
    DONE,
    FAILED,
    NO_LEADER,
    NOT_LEADER,
    OVERLOADED,
    REFUSED,
    STALE,
    TOO_NEW,
    TRY_AGAIN,
    UNKNOWN,
    Answer,
    AppendEntries,
    Message,
    OperationReply,
)

_STATUS: Final = {
    APPLIED: "applied",
    FAILED: "failed",
    NOT_LEADER: "not the leader",
    OVERLOADED: "overloaded",
    UNKNOWN: "outcome unknown",
    TOO_NEW: "too new",
}

_OPERATION_STATUS: Final = {
    DONE: "done",
    TRY_AGAIN: "not now",
    STALE: "too late",
    REFUSED: "refused",
    NO_LEADER: "no leader",
}

_MAX_BYTES: Final = 60
"""Longer binary values are replaced by their length."""


def member(raft: Raft) -> str:
    """Describe a member's consensus state. The log is the list of its entries' terms."""
    log = raft.log
    terms = " ".join(
        str(log.term_at(index)) for index in range(log.first_index, log.last_index + 1)
    )
    compacted = f"after {log.first_index - 1}: " if log.first_index > 1 else ""
    pending = log.last_index - raft.durable_index
    return "".join(
        (
            f"{raft.role.replace('_', '-')}, term {raft.term}, vote {raft.voted_for or 'none'}, ",
            f"leader {raft.leader or 'none'}, log {compacted}{terms or 'empty'}",
            f", {pending} not durable" if pending else "",
            f", commit {raft.commit_index}",
            ", removed" if raft.removed else "",
            ", recovering" if raft.amnesia.recovering else "",
        )
    )


def configuration(of: Configuration) -> str:
    """List the members by role."""
    parts = (
        ("outgoing", of.outgoing),
        ("demoted", of.demoted),
        ("learners", of.learners),
        ("removed", of.tombstones),
    )
    return ", ".join(
        [
            f"voters {' '.join(of.voters) or 'none'}",
            *(f"{part} {' '.join(names)}" for part, names in parts if names),
        ]
    )


def entry(one: Entry) -> str:
    """Format an entry as ``index/term`` with its content."""
    place = f"{one.index}/{one.term}"
    if one.kind == NOOP:
        return f"{place} no-op"
    if one.kind == CONFIGURATION:
        return f"{place} {configuration(decode_configuration(one.data))}"
    return f"{place} {command(one.data)}"


def command(data: bytes) -> str:
    """Format a command as text."""
    return data.decode(errors="backslashreplace")


def message(one: Message) -> str:
    """Format a message as its type and its fields."""
    name = type(one).__name__
    if isinstance(one, AppendEntries):
        heartbeat = "" if one.entries else ", no entries"
        entries = "".join(f"; {entry(each)}" for each in one.entries)
        return (
            f"{name} of term {one.term} after {one.prev_log_index}/{one.prev_log_term}, "
            f"commit {one.commit_index}{heartbeat}{entries}"
        )
    fields = [f"{field} {_value(value)}" for field, value in _changed(one).items()]
    return f"{name}: {', '.join(fields)}"


def _changed(one: msgspec.Struct) -> dict[str, object]:
    """Return the fields whose values differ from their defaults."""
    return {
        field.name: value
        for field in msgspec.structs.fields(one)
        if (value := getattr(one, field.name)) != field.default
    }


def _value(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, bytes):
        text = value.decode("ascii", errors="replace")
        readable = value.isascii() and text.isprintable() and 0 < len(text) <= _MAX_BYTES
        return text if readable else f"{len(value)} bytes"
    if isinstance(value, Answer):
        return f"{value.request} {answer(value)}"
    if isinstance(value, tuple):
        return " ".join(map(_value, value)) or "none"
    if isinstance(value, msgspec.Struct):
        return "=".join(map(_value, _changed(value).values()))
    return str(value)


def answer(one: Answer) -> str:
    """Format the result of a proposal."""
    data = f" ({one.data.decode(errors='backslashreplace')})" if one.data else ""
    return _STATUS[one.status] + data


def seen(commands: Iterable[bytes]) -> str:
    """Format the commands that a read has seen."""
    return f"sees {' '.join(map(command, commands)) or 'nothing'}"


def reply(one: OperationReply) -> str:
    """Format the result of a change or a transfer."""
    reason = f" ({one.reason})" if one.reason else ""
    return _OPERATION_STATUS[one.status] + reason


def progress(one: PeerProgress) -> str:
    """Format what a leader knows about a peer."""
    inflight = f", {one.inflight_messages} in flight" if one.inflight_messages else ""
    paused = ", paused" if one.paused else ""
    return f"{one.state.value}, match {one.match_index}, next {one.next_index}{inflight}{paused}"
