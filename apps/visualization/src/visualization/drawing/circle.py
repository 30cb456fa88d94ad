"""The members on a circle, and the messages between them, as SVG."""

from functools import partial
from itertools import combinations
from math import cos, pi, sin
from typing import Final

from visualization.controls import Controls
from visualization.simulation.network import Flight
from visualization.simulation.world import MEMBERS, World
from visualization.story.words import kind, name
from wraft.core import NodeId, Role
from wraft.core._consensus.election import may_start_election
from wraft.core._consensus.raft import Raft
from wraft.core._types import COMMAND, CONFIGURATION, Entry
from wraft.core._wire.messages import AppendEntries
from wraft.web import html as h

SIZE: Final = 400
TOP: Final = -180
HEIGHT: Final = 356
"""The picture. The middle of the circle is at 0, 0."""
RADIUS: Final = 136
DISC: Final = 36
TERMS: Final = 8
"""After this many terms the colours repeat."""

_ROUND: Final = h.circle(r=9.5)
SYMBOLS: Final[dict[str, h.Child]] = {
    "ask": (_ROUND, h.text("?", y=4.5)),
    "vote": (_ROUND, h.text("?", y=4.5)),
    "yes": (_ROUND, h.path(d="M-4 .5l3 3 5.5-6.5")),
    "no": (_ROUND, h.path(d="M-3.5-3.5l7 7m0-7l-7 7")),
    "entries": h.rect(x=-9, y=-9, width=18, height=18, rx=4),
    "heartbeat": h.circle(r=5),
    "stored": h.circle(r=5),
    "other": h.circle(r=5),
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


def describe_role(world: World, member: NodeId) -> str:
    """Return a member's role in a word or two."""
    raft = world.raft(member)
    if raft is None:
        return "stopped"
    if not belongs(world, member):
        return "waits"
    return "no vote" if member in raft.configuration.learners else raft.role.replace("_", "-")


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


def timer(raft: Raft | None, now: float) -> float:
    """Return how much of a member's election timeout is left, from 0 to 1."""
    if raft is None or raft.role is Role.LEADER or not may_start_election(raft):
        return 0.0
    left = (raft.election_deadline - now) / (2 * raft.config.election_timeout)
    return min(max(left, 0.0), 1.0)


def circle(controls: Controls) -> h.Element:
    """Draw the members, their connections and the messages. This runs for every frame."""
    network = controls.world.network
    links = (_link(*pair, connected=network.connects(*pair)) for pair in combinations(MEMBERS, 2))
    return h.svg(
        h.g(links, id="links"),
        h.g((_message(controls, flight) for flight in network.flights), id="flights"),
        (_member(controls, member) for member in MEMBERS),
        id="circle",
        viewBox=f"{-SIZE // 2} {TOP} {SIZE} {HEIGHT}",
        role="group",
        aria_label="Five members and their messages",
    )


@h.memo
def _link(one: NodeId, other: NodeId, *, connected: bool) -> h.Element:
    (x1, y1), (x2, y2) = place(one), place(other)
    return h.line(x1=x1, y1=y1, x2=x2, y2=y2, class_=not connected and "cut", key=(one, other))


def _message(controls: Controls, flight: Flight) -> h.Element:
    message = flight.message
    now = controls.world.now
    left = 1.0
    if flight.lost_at is not None:
        left = max(0, flight.lost_at - now) / (flight.lost_at - flight.sent + 1e-9)
    entries = message.entries if isinstance(message, AppendEntries) else ()
    return h.g(
        h.circle(class_="touch", r=20),
        SYMBOLS[kind(message)],
        h.text(letter(entries[-1]), y=4.5) if entries else None,
        class_=["symbol", kind(message), colour(getattr(message, "term", 0))],
        transform=f"translate{on_its_way(flight, now)}",
        opacity=left**0.5,
        on_click=partial(controls.inspect, flight),
        key=flight.number,
    )


def _member(controls: Controls, member: NodeId) -> h.Element:
    world = controls.world
    select = partial(setattr, controls, "selected", member)
    raft = world.raft(member)
    gap = 1 - timer(raft, world.now)
    return h.g(
        h.circle(class_="track", r=DISC),
        h.circle(class_="timer", r=DISC, pathLength=1, stroke_dashoffset=gap),
        _body(member, "" if raft is None else f"term {raft.term}", describe_role(world, member)),
        class_=member_class(world, member),
        transform=f"translate{place(member)}",
        role="button",
        tabindex=0,
        aria_pressed=member == controls.selected,
        on_click=select,
        on_key={"Enter": select, " ": select},
    )


@h.memo
def _body(member: NodeId, term: str, role: str) -> h.Element:
    """The texts are also the member's accessible name."""
    return h.g(
        h.circle(class_="disc", r=DISC - 6),
        h.text(name(member), class_="name", y=3),
        h.text(term, class_="term", y=17),
        h.text(role, class_="role", y=DISC + 17),
        key="body",
    )
