"""Formats messages and their contents, for the page and for the scripts in tests/scenarios.

Fields with default values are omitted, so that adding a field does not change existing scripts.
"""

from typing import Final

import msgspec

from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._types import CONFIGURATION, NOOP, Entry
from wraft.core._wire.messages import (
    APPLIED,
    FAILED,
    NOT_LEADER,
    OVERLOADED,
    UNKNOWN,
    Answer,
    AppendEntries,
    Message,
)

_STATUS: Final = {
    APPLIED: "applied",
    FAILED: "failed",
    NOT_LEADER: "not the leader",
    OVERLOADED: "overloaded",
    UNKNOWN: "outcome unknown",
}

_MAX_BYTES: Final = 60
"""Longer binary values are replaced by their length."""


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
    """Format an entry as `index/term` with its content."""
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
        entries = "".join(f"; {entry(item)}" for item in one.entries)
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
