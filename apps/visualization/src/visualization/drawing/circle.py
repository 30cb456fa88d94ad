"""The members on a circle, and the messages between them, as SVG."""

from math import cos, pi, sin
from typing import Final

from visualization.simulation.network import Flight
from visualization.simulation.world import MEMBERS, World
from visualization.story.words import kind, name
from wraft.core.consensus.election import campaigns
from wraft.core.consensus.raft import Raft
from wraft.core.types import COMMAND, CONFIGURATION, Entry, NodeId, Role
from wraft.core.wire.messages import AppendEntries, Message

SIZE: Final = 400
TOP: Final = -180
HEIGHT: Final = 356
"""The picture. The middle of the circle is at 0, 0."""
RADIUS: Final = 136
DISC: Final = 36
TERMS: Final = 8
"""After this many terms the colours repeat."""

_ROLES: Final = {
    Role.FOLLOWER: "follower",
    Role.PRE_CANDIDATE: "pre-candidate",
    Role.CANDIDATE: "candidate",
    Role.LEADER: "leader",
}

_ROUND: Final = '<circle r="9.5"/>'
SYMBOLS: Final = {
    "ask": f'{_ROUND}<text y="4.5">?</text>',
    "vote": f'{_ROUND}<text y="4.5">?</text>',
    "yes": f'{_ROUND}<path d="M-4 .5l3 3 5.5-6.5"/>',
    "no": f'{_ROUND}<path d="M-3.5-3.5l7 7m0-7l-7 7"/>',
    "entries": '<rect x="-9" y="-9" width="18" height="18" rx="4"/>',
    "heartbeat": '<circle r="5"/>',
    "stored": '<circle r="5"/>',
    "other": '<circle r="5"/>',
}
"""The shape of each kind of message."""


def place(member: NodeId) -> tuple[float, float]:
    """Return where a member stands. The first one is at the top."""
    angle = 2 * pi * MEMBERS.index(member) / len(MEMBERS) - pi / 2
    return RADIUS * cos(angle), RADIUS * sin(angle)


def on_its_way(flight: Flight, now: float) -> tuple[float, float]:
    """Return where a message is. It keeps to the right, so that it does not overlap a reply."""
    (x1, y1), (x2, y2) = place(flight.sender), place(flight.receiver)
    length = ((x2 - x1) ** 2 + (y2 - y1) ** 2) ** 0.5
    along_x, along_y = (x2 - x1) / length, (y2 - y1) / length
    way = DISC + 8 + flight.progress(now) * (length - 2 * (DISC + 8))
    return x1 + along_x * way - along_y * 6, y1 + along_y * way + along_x * 6


def colour(term: int) -> str:
    """Return the class that sets the colour of a term."""
    return f"term-{term % TERMS}"


def letter(entry: Entry) -> str:
    """Return one letter for the content of an entry."""
    if entry.kind == COMMAND:
        return entry.data.decode()
    return "M" if entry.kind == CONFIGURATION else "·"


def message(of: Message) -> str:
    """Draw a message around 0, 0."""
    text = ""
    if isinstance(of, AppendEntries) and of.entries:
        text = f'<text y="4.5">{letter(of.entries[-1])}</text>'
    return f'<circle class="touch" r="20"/>{SYMBOLS[kind(of)]}{text}'


def describe_role(world: World, member: NodeId) -> str:
    """Return a member's role in a word or two."""
    raft = world.raft(member)
    if raft is None:
        return "stopped"
    if not belongs(world, member):
        return "waits"
    return "no vote" if member in raft.configuration.learners else _ROLES[raft.role]


def belongs(world: World, member: NodeId) -> bool:
    """Whether a member is in its own configuration."""
    raft = world.raft(member)
    return raft is not None and member in raft.configuration.members


def member_class(world: World, member: NodeId) -> str:
    """Return the classes that decide how a member looks."""
    raft = world.raft(member)
    if raft is None:
        return "member stopped"
    parts = ["member", raft.role.replace("_", "-"), colour(raft.term)]
    if not belongs(world, member):
        parts.append("outside")
    if member in world.network.isolated:
        parts.append("isolated")
    if member in world.network.slow:
        parts.append("slow")
    return " ".join(parts)


def member_body(world: World, member: NodeId) -> str:
    """Draw a member around 0, 0, without its timer. The texts are also its accessible name."""
    raft = world.raft(member)
    term = "" if raft is None else f"term {raft.term}"
    return (
        f'<circle class="disc" r="{DISC - 6}"/><text class="name" y="3">{name(member)}</text> '
        f'<text class="term" y="17">{term}</text> '
        f'<text class="role" y="{DISC + 17}">{describe_role(world, member)}</text>'
    )


def timer(raft: Raft | None, now: float) -> float:
    """Return how much of a member's election timeout is left, from 0 to 1."""
    if raft is None or raft.role is Role.LEADER or not campaigns(raft):
        return 0.0
    left = (raft.election_deadline - now) / (2 * raft.config.election_timeout)
    return min(max(left, 0.0), 1.0)


def circle(world: World) -> str:
    """Draw all members at the start, with the elements that `page.stage` updates."""
    lines = []
    for position, one in enumerate(MEMBERS):
        for other in MEMBERS[position + 1 :]:
            (x1, y1), (x2, y2) = place(one), place(other)
            ends = f'x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}"'
            lines.append(f'<line id="link-{one}{other}" {ends}/>')
    groups = []
    for member in MEMBERS:
        x, y = place(member)
        left = timer(world.raft(member), world.now)
        groups.append(
            f'<g id="member-{member}" class="{member_class(world, member)}" role="button" '
            f'tabindex="0" transform="translate({x:.1f} {y:.1f})">'
            f'<circle class="track" r="{DISC}"/>'
            f'<circle class="timer" r="{DISC}" pathLength="1" transform="rotate(-90)" '
            f'stroke-dashoffset="{1 - left:.3f}"/>'
            f'<g class="body">{member_body(world, member)}</g></g>'
        )
    return (
        f'<svg id="circle" viewBox="{-SIZE // 2} {TOP} {SIZE} {HEIGHT}" role="group" '
        f'aria-label="Five members and their messages"><g id="links">{"".join(lines)}</g>'
        f'<g id="flights"></g>{"".join(groups)}</svg>'
    )
