"""The log as a coloured strip: its terms, what is committed, and how far each member is.

It is drawn in two scales: all entries in memory, and the newest ones, in which members differ.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Final

from bench.formatting import ago, count
from bench.view.members import Members
from bench.view.parts import panel
from wraft.core import Status
from wraft.web import html as h

COLOURS: Final = 6
"""The number of colours for terms, used in turn."""

MIN_ENTRIES: Final = 64
"""The smallest number of entries in the strip of the newest ones."""

_BORDERS: Final = {"snapshot": "in the snapshot", "applied": "applied", "committed": "committed"}
_KEY: Final = h.ul(
    (h.li(h.i(class_=["border", kind]), text) for kind, text in _BORDERS.items()),
    h.li(h.i(class_="uncommitted"), "not committed"),
    class_="key",
    aria_hidden=True,
    key="key",
)


def log_panel(members: Members, *more: h.Child) -> h.Element:
    """The newest entries, the position of each other member in them, and the whole log."""
    status = members.status
    last = max(status.log.last_index, status.commit_index, 1)
    matches = [peer.match_index for peer in status.peers.progress.values()]
    # A new leader knows 0 of its followers; entries before the first one cannot be shown.
    lowest = max(status.log.first_index, min([status.commit_index, *filter(None, matches)]))
    newest = range(max(last - _span(last - lowest) + 1, 1), last + 1)
    whole = range(min(max(status.log.snapshot_index, 1), status.log.first_index), last + 1)
    positions = (
        _position(members, member, newest) for member in members.ids if member != status.node_id
    )
    return panel(
        "log",
        "Replicated log",
        h.p(_describe(status), class_="unseen", data_testid="log-description"),
        h.p("Newest entries, coloured by term", class_="caption"),
        _strip(status, newest, "newest"),
        h.ul(positions, class_="positions", data_testid="positions"),
        h.p("All entries in memory", class_="caption"),
        _strip(status, whole, "whole"),
        _KEY,
        more,
    )


def _position(members: Members, member: str, entries: range) -> h.Child:
    """How far another member's log matches this one, as far as this member knows."""
    status = members.status
    if member in status.peers.progress:
        index, source = status.peers.progress[member].match_index, "from the leader"
        text = count(index) if index else "not known yet"
        if index and (behind := status.log.last_index - index):
            text += f", {count(behind)} behind"
    elif member in members.reports:
        # The log has grown since the report, so how far the member is behind is unknown.
        index = members.reports[member].last_index
        text, source = count(index), f"reported {ago(members.ages[member])}"
    else:
        return None
    return h.li(
        h.span(members.name(member), " ", h.b(text), h.small(source), class_="position-text"),
        h.span(h.i(style=f"width: {_end(index, entries):.2%}"), class_="position-bar"),
    )


def _strip(status: Status, entries: range, name: str) -> h.Element:
    terms = []
    for (start, term), (stop, _) in pairwise([*status.log.terms, (entries.stop, 0)]):
        left = _end(start - 1, entries)
        if width := _end(stop - 1, entries) - left:
            style = f"left: {left:.2%}; width: {width:.2%}"
            look = f"term t{term % COLOURS}"
            terms.append(
                h.span(width > 0.08 and term, class_=look, style=style, title=f"term {term}")
            )
    indexes = status.log.snapshot_index, status.applied_index, status.commit_index
    borders = (
        h.i(class_=f"border {kind}", style=f"left: {_end(index, entries):.2%}")
        for kind, index in zip(_BORDERS, indexes, strict=True)
        if index and index >= entries.start - 1
    )
    hatched = h.div(class_="uncommitted", style=f"left: {_end(status.commit_index, entries):.2%}")
    scale = h.div(h.span(count(entries[0])), h.span(count(entries[-1])), class_="scale")
    return h.div(h.div(terms, hatched, borders, class_=f"bar {name}"), scale, aria_hidden=True)


def _end(index: int, entries: range) -> float:
    """Return where an entry ends in a strip, from 0 to 1."""
    return min(1.0, max(0.0, (index + 1 - entries.start) / len(entries)))


def _span(needed: int) -> int:
    """Return a power of two of entries, so that the scale seldom changes."""
    span = MIN_ENTRIES
    while span < needed * 4 // 3:
        span *= 2
    return span


def _describe(status: Status) -> str:
    terms = [term for _, term in status.log.terms]
    parts = [
        f"The last entry of the log is {count(status.log.last_index)}",
        f"committed up to {count(status.commit_index)}",
        f"applied up to {count(status.applied_index)}",
    ]
    if status.log.snapshot_index:
        parts.append(f"snapshot up to {count(status.log.snapshot_index)}")
    if terms:
        parts.append(f"terms {terms[0]} to {terms[-1]}" if len(terms) > 1 else f"term {terms[0]}")
    return f"{'; '.join(parts)}."
