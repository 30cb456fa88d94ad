"""The logs of all members side by side, as HTML."""

from html import escape
from typing import Final

from visualization.drawing.circle import colour, letter
from visualization.simulation.world import MEMBERS, World
from visualization.story.words import content, name
from wraft.core.types import Entry

SHOWN: Final = 11
"""How many entries fit on a phone."""


def logs(world: World) -> str:
    """Draw the newest entries of all logs, one row for each member."""
    all_logs = {member: world.log(member) for member in MEMBERS}
    last = max(len(log) for log in all_logs.values())
    first = max(last - SHOWN, 0) + 1
    columns = range(first, first + SHOWN)
    head = "".join(f"<span>{index}</span>" for index in columns)
    rows = [f'<div class="row head" aria-hidden="true"><b></b>{head}</div>']
    for member, log in all_logs.items():
        commit_index = world.commit_index(member)
        entries = [one for one in log if one.index >= first]
        cells = "".join(_cell(one, committed=one.index <= commit_index) for one in entries)
        spoken = ", ".join(
            f"{content(one)} of term {one.term}"
            f"{'' if one.index <= commit_index else ' (not committed)'}"
            for one in entries
        )
        state = " stopped" if world.raft(member) is None else ""
        label = f"Log of {name(member)}{state}: {spoken or 'empty'}"
        rows.append(
            f'<div class="row{state}" role="img" aria-label="{escape(label)}">'
            f"<b>{name(member)}</b>{cells}</div>"
        )
    return "".join(rows)


def _cell(one: Entry, *, committed: bool) -> str:
    state = "committed" if committed else "open"
    title = f"entry {one.index}, term {one.term}: {content(one)}"
    title += "" if committed else ", not committed here"
    return f'<i class="{colour(one.term)} {state}" title="{escape(title)}">{letter(one)}</i>'
