"""The log as a coloured strip: its terms, what is committed, and how far each member is.

It is drawn in two scales: all entries in memory, and the newest ones, in which members differ.
"""

from __future__ import annotations

from collections.abc import Mapping
from itertools import pairwise
from typing import Final, NamedTuple

from bench.view_models.formatting import ago, count
from wraft.core import Status

COLOURS: Final = 6
"""The number of colours for terms, used in turn."""

MIN_ENTRIES: Final = 64
"""The smallest number of entries in the strip of the newest ones."""


class Segment(NamedTuple):
    """The entries of one term. Positions are in percent of the strip."""

    left: float
    width: float
    term: int
    colour: int


class Position(NamedTuple):
    """How far another member's log matches this one, as far as this member knows."""

    member: str
    name: str
    percent: float  # of the strip
    text: str  # "12,345, 3 behind"
    source: str  # "from the leader", "reported 4 s ago"


class Strip(NamedTuple):
    """Entries `first` to `last`. Borders are in percent; None if they are out of sight."""

    first: int
    last: int
    segments: tuple[Segment, ...]
    committed: float | None
    applied: float | None
    snapshot: float | None


class LogModel(NamedTuple):
    """Everything that is drawn."""

    whole: Strip
    newest: Strip
    positions: tuple[Position, ...]
    description: str  # for screen readers


def log_model(
    status: Status, reported: Mapping[str, tuple[int, float | None]], names: Mapping[str, str]
) -> LogModel:
    """Return what to draw of a member's log.

    :param reported: by member, its last entry and the age of its report in seconds; used where this
        member is not the leader and knows no better
    :param names: the members' names
    """
    last = max(status.last_log_index, status.commit_index, 1)
    matches = [peer.match_index for peer in status.progress.values()]
    # A new leader knows 0 of its followers; entries before the first one cannot be shown.
    lowest = max(status.first_log_index, min([status.commit_index, *filter(None, matches)]))
    newest = _strip(status, max(last - _span(last - lowest) + 1, 1), last)
    members = {*status.progress, *reported} - {status.node_id}
    positions = tuple(
        _position(status, member, names.get(member, member), newest, reported.get(member))
        for member in sorted(members, key=lambda member: names.get(member, member))
    )
    whole = _strip(status, min(max(status.snapshot_index, 1), status.first_log_index), last)
    return LogModel(whole, newest, positions, _describe(status, positions))


def _position(
    status: Status, member: str, name: str, newest: Strip, reported: tuple[int, float | None] | None
) -> Position:
    if member in status.progress:
        index = status.progress[member].match_index
        if not index:
            return Position(member, name, 0, "not known yet", "from the leader")
        behind = status.last_log_index - index
        text = f"{count(index)}, {count(behind)} behind" if behind else count(index)
        return Position(member, name, _place(newest, index), text, "from the leader")
    index, age = reported or (0, None)
    # The log has grown since the report, so how far the member is behind is unknown.
    return Position(member, name, _place(newest, index), count(index), f"reported {ago(age)}")


def _span(needed: int) -> int:
    """Return a power of two of entries, so that the scale seldom changes."""
    span = MIN_ENTRIES
    while span < needed * 4 // 3:
        span *= 2
    return span


def _strip(status: Status, first: int, last: int) -> Strip:
    runs = [*status.log_terms, (last + 1, 0)]
    segments = []
    length = last - first + 1
    for (start, term), (end, _) in pairwise(runs):
        left, right = max(start, first), min(end - 1, last)
        if left <= right:
            segments.append(
                Segment(
                    _percent(left - first, length),
                    _percent(right - left + 1, length),
                    term,
                    term % COLOURS,
                )
            )
    return Strip(
        first,
        last,
        tuple(segments),
        _border(status.commit_index, first, length),
        _border(status.applied_index, first, length),
        _border(status.snapshot_index, first, length),
    )


def _border(index: int, first: int, length: int) -> float | None:
    """Return the right side of an entry."""
    return _percent(index - first + 1, length) if first - 1 <= index and index else None


def _place(strip: Strip, index: int) -> float:
    return min(100.0, max(0.0, _percent(index - strip.first + 1, strip.last - strip.first + 1)))


def _percent(part: float, length: int) -> float:
    return round(100 * part / length, 2)


def _describe(status: Status, positions: tuple[Position, ...]) -> str:
    terms = [term for _, term in status.log_terms]
    parts = [
        f"The last entry of the log is {count(status.last_log_index)}",
        f"committed up to {count(status.commit_index)}",
        f"applied up to {count(status.applied_index)}",
    ]
    if status.snapshot_index:
        parts.append(f"snapshot up to {count(status.snapshot_index)}")
    if terms:
        parts.append(f"terms {terms[0]} to {terms[-1]}" if len(terms) > 1 else f"term {terms[0]}")
    parts += [f"{position.name} at {position.text}" for position in positions]
    return f"{'; '.join(parts)}."
