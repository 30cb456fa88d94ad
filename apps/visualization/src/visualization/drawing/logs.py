"""The logs of all members side by side."""

from typing import Final

from visualization.drawing.circle import colour, letter
from visualization.simulation.world import MEMBERS, World
from visualization.story.words import content, name
from wraft.core._types import Entry
from wraft.web import html as h

SHOWN: Final = 11
"""How many entries fit on a phone."""


def logs(world: World) -> h.Element:
    """Draw the newest entries of all logs, one row for each member."""
    all_logs = {member: world.log(member) for member in MEMBERS}
    last = max(len(log) for log in all_logs.values())
    first = max(last - SHOWN, 0) + 1
    columns = range(first, first + SHOWN)
    rows = [h.div(h.b(), map(h.span, columns), class_="row head", aria_hidden=True)]
    for member, log in all_logs.items():
        commit_index = world.commit_index(member)
        entries = [entry for entry in log if entry.index >= first]
        cells = [_cell(entry, committed=entry.index <= commit_index) for entry in entries]
        spoken = ", ".join(
            f"{content(entry)} of term {entry.term}"
            f"{'' if entry.index <= commit_index else ' (not committed)'}"
            for entry in entries
        )
        state = " stopped" if world.raft(member) is None else ""
        label = f"Log of {name(member)}{state}: {spoken or 'empty'}"
        title = h.b(name(member))
        rows.append(h.div(title, cells, class_=f"row{state}", role="img", aria_label=label))
    return h.div(rows, id="logs")


def _cell(one: Entry, *, committed: bool) -> h.Element:
    state = "committed" if committed else "open"
    title = f"entry {one.index}, term {one.term}: {content(one)}"
    title += "" if committed else ", not committed here"
    return h.i(letter(one), class_=[colour(one.term), state], title=title)
