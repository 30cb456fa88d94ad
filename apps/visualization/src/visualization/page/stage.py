"""Moves the members' timers and the messages, and draws members that have changed."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from visualization.drawing import circle
from visualization.page.elements import find, make_group
from visualization.simulation.world import MEMBERS, World
from visualization.story.words import kind
from wraft.core.types import NodeId
from wraft.web.elements import listen

if TYPE_CHECKING:
    from wraft.web.elements import JsElement, JsEvent


class Stage:
    """The circle.

    :param on_member: called with a member that was selected
    :param on_message: called with the number of a message that was selected
    """

    def __init__(
        self, on_member: Callable[[NodeId], None], on_message: Callable[[int], None]
    ) -> None:
        self._groups = {member: find(f"member-{member}") for member in MEMBERS}
        self._timers = {one: group.children[1] for one, group in self._groups.items()}
        self._bodies = {one: group.children[2] for one, group in self._groups.items()}
        self._drawn: dict[NodeId, tuple[str, str]] = {}
        self._flights: dict[int, JsElement] = {}
        self._layer = find("flights")
        for member, group in self._groups.items():
            listen(group, "click", partial(_select, member, on_member))
            listen(group, "keydown", partial(_on_key, member, on_member))
        listen(self._layer, "click", lambda event: _on_flight(event, on_message))

    def draw(self, world: World, selected: NodeId) -> None:
        """Draw members and links that have changed."""
        for member, group in self._groups.items():
            state = circle.member_class(world, member), circle.member_body(world, member)
            if self._drawn.get(member) != state:
                self._drawn[member] = state
                group.setAttribute("class", state[0])
                self._bodies[member].innerHTML = state[1]
            group.setAttribute("aria-pressed", "true" if member == selected else "false")
        for position, one in enumerate(MEMBERS):
            for other in MEMBERS[position + 1 :]:
                cut = not world.network.connects(one, other)
                find(f"link-{one}{other}").setAttribute("class", "cut" if cut else "")

    def move(self, world: World) -> None:
        """Draw the animated parts: timers and messages."""
        for member, arc in self._timers.items():
            left = circle.timer(world.raft(member), world.now)
            arc.setAttribute("stroke-dashoffset", f"{1 - left:.3f}")
        flights = world.network.flights
        for gone in self._flights.keys() - {flight.number for flight in flights}:
            self._flights.pop(gone).remove()
        for flight in flights:
            element = self._flights.get(flight.number)
            if element is None:
                term = getattr(flight.message, "term", 0)
                classes = f"symbol {kind(flight.message)} {circle.colour(term)}"
                number = str(flight.number)
                element = make_group(classes, circle.message(flight.message), id=f"flight-{number}")
                self._flights[flight.number] = element
                self._layer.append(element)
            x, y = circle.on_its_way(flight, world.now)
            element.setAttribute("transform", f"translate({x:.1f} {y:.1f})")
            if flight.lost_at is not None:
                left = (flight.lost_at - world.now) / (flight.lost_at - flight.sent + 1e-9)
                element.setAttribute("opacity", f"{max(left, 0) ** 0.5:.2f}")


def _select(member: NodeId, on_member: Callable[[NodeId], None], _: "JsEvent") -> None:
    on_member(member)


def _on_key(member: NodeId, on_member: Callable[[NodeId], None], event: "JsEvent") -> None:
    if event.key in ("Enter", " "):
        event.preventDefault()
        on_member(member)


def _on_flight(event: "JsEvent", on_message: Callable[[int], None]) -> None:
    group = event.target.closest(".symbol")
    if group:
        on_message(int(group.id.removeprefix("flight-")))
